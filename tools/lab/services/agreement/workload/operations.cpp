// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/agreement/workload/operations.hpp"

#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/agreement/role/role.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

constexpr std::array<std::string_view, 2> answered_names{"delivered", "promised"};

class operations_workload final : public workload {
public:
  operations_workload(const operations_spec& spec, workload_options options)
    : workload(std::move(options)), spec_(spec), liars_rng_(options_.rng.split("liars")) {}

  void start() override { plan_next(options_.load_from); }
  bool done() const override { return asked_ == spec_.count; }
  std::string missing(const std::map<node_index, node_status>&) override { return {}; }
  void add_operations(std::vector<operation_record>& to) const override {
    for (const auto& one : operations_)
      to.push_back(*one);
  }

private:
  void plan_next(duration from);
  void ask();
  void ask_liars();

  const operations_spec& spec_;
  random_stream liars_rng_;
  std::uint32_t asked_ = 0;
  std::deque<std::shared_ptr<operation_record>> operations_;
};

void operations_workload::plan_next(duration from) {
  options_.plan->at(drawn_after(from, options_.rng, spec_.every), [this](duration when) {
    ask();
    if (!done())
      plan_next(when);
  });
}

/// Faulty nodes with a broadcast of their own get commands at the same rate. Their results do not count.
void operations_workload::ask_liars() {
  auto& nodes = *options_.nodes;
  for (const auto& role : options_.what->roles) {
    const auto* liar = named(liars(), role.what);
    const bool named =
      spec_.from.empty() || std::find(spec_.from.begin(), spec_.from.end(), role.node) != spec_.from.end();
    const bool has_some = liar && (options_.what->algorithm != algorithm::troupe || liar->broadcasts);
    if (named && nodes.up(role.node) && has_some)
      nodes.life(role.node)->execute({"add", 1 + liars_rng_.below(spec_.values)}, [](const std::string&) {});
  }
}

void operations_workload::ask() {
  ++asked_;
  ask_liars();
  const bool removes = options_.rng.chance(spec_.removals);
  const command what{removes ? "remove" : "add", 1 + options_.rng.below(spec_.values), spec_.answered};
  const auto on = somebody(spec_.from);
  if (!on)
    return;
  const auto record = std::make_shared<operation_record>();
  record->on = *on;
  record->what = text(what);
  record->invoked = now();
  record->workload = operations_spec::kind;
  operations_.push_back(record);
  options_.nodes->life(*on)->execute(what, [record, &at = options_.nodes->at()](const std::string& error) {
    record->answered = at.now();
    record->error = error;
    record->outcome = error.empty()        ? operation_record::result::ok
                      : error == no_answer ? operation_record::result::unknown
                                           : operation_record::result::failed;
  });
}

void describe_operations(form& on, workload_spec& value, const scenario&, node_index nodes) {
  auto& keys = *value.as<operations_spec>();
  on.number("count", keys.count, {1, 100'000});
  on.span("every", keys.every, {1us, 1h}, presence::optional);
  on.nodes("from", keys.from, nodes);
  on.number("values", keys.values, {1, 1'000'000});
  on.fraction("removals", keys.removals);
  on.word("answered", keys.answered, answered_names, presence::optional);
}

std::vector<smaller_workload> fewer_operations(const workload_spec& of) {
  std::vector<smaller_workload> all;
  auto next = *of.as<operations_spec>();
  for (const auto count : smaller_numbers(next.count, 1)) {
    next.count = static_cast<std::uint32_t>(count);
    all.push_back({next, fmt::format("operations cut to {}", count)});
  }
  return all;
}

} // namespace

workload_kind operations_kind() {
  return {
    .name = operations_spec::kind,
    .fresh = []() -> workload_spec { return operations_spec{}; },
    .describe = describe_operations,
    .make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
      return std::make_unique<operations_workload>(*spec.as<operations_spec>(), std::move(options));
    },
    .operations = [](const workload_spec& spec) -> std::size_t { return spec.as<operations_spec>()->count; },
    .smaller = fewer_operations,
    .without = [](workload_spec& from,
                  node_index gone) { return drop_node(from.as<operations_spec>()->from, gone); },
  };
}

} // namespace troupe::lab
