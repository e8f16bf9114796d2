// SPDX-License-Identifier: BSD-3-Clause
// The workload "lookup". An operation is one lookup, which is repeated until it succeeds.
#include "actors/overlay/overlay_interface.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/overlay/overlay.hpp"
#include "tools/lab/services/overlay/overlay_tables.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

#include <deque>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

constexpr duration searches_every = 50ms;
constexpr duration searched_again_after = 500ms;

struct node_search {
  node_index by;
  node_index whom;
  duration at;
  std::uint64_t asked_in = 0; ///< the life of the node that was asked and has not answered; 0: none
  duration again_at{};        ///< it is not asked earlier
  std::optional<duration> found_at{};
  std::string error{}; ///< of the last attempt
};

/// Answers may come after the workload is gone.
class node_searches : public std::enable_shared_from_this<node_searches> {
public:
  explicit node_searches(cluster& nodes) : nodes_(&nodes), at_(&nodes.at()) {}

  void add(node_index by, node_index whom) {
    all_.push_back({by, whom, at_->now()});
    pursue();
  }
  const std::deque<node_search>& all() const { return all_; }
  /// Asks all nodes that have not found what they look for and are not being asked.
  void pursue();
  bool can_end(const node_search& one) const { return nodes_ && nodes_->up(one.by) && nodes_->up(one.whom); }
  void close() { nodes_ = nullptr; }

private:
  void ended(std::size_t index, std::uint64_t life, const std::string& error);

  cluster* nodes_; ///< null after close()
  venue* at_;
  std::deque<node_search> all_;
};

void node_searches::pursue() {
  for (std::size_t i = 0; i < all_.size(); ++i) {
    auto& one = all_[i];
    if (one.found_at || !can_end(one) || at_->now() < one.again_at)
      continue;
    const auto life = life_number(*nodes_, one.by);
    if (std::exchange(one.asked_in, life) == life)
      continue;
    const overlay::nodes on{tree_host{*nodes_->life(one.by)->tree()}};
    const auto& whom = nodes_->who().id(one.whom);
    on.find(whom, [=, all = shared_from_this()](const expected<overlay::lookup::found, explained>& found) {
      const std::string error = !found                              ? found.error().text
                                : found->nodes.front()->who != whom ? "found another node"
                                                                    : "";
      all->at_->hand_over([=] { all->ended(i, life, error); });
    });
  }
}

void node_searches::ended(std::size_t index, std::uint64_t life, const std::string& error) {
  auto& one = all_[index];
  if (one.asked_in != life)
    return; // it has restarted meanwhile
  one.asked_in = 0;
  one.again_at = at_->now() + searched_again_after;
  one.error = error;
  if (error.empty())
    one.found_at = at_->now();
}

class lookup_workload final : public workload {
public:
  lookup_workload(const lookup_spec& spec, workload_options options)
    : workload(std::move(options)), spec_(spec), searches_(std::make_shared<node_searches>(*options_.nodes)) {
  }
  ~lookup_workload() override { searches_->close(); }

  void start() override {
    pursue_again();
    plan_next(options_.load_from + spec_.first);
  }
  bool done() const override { return begun_ == spec_.count; }
  std::string missing(const std::map<node_index, node_status>&) override;
  void add_operations(std::vector<operation_record>& to) const override;

private:
  void pursue_again() {
    searches_->pursue();
    options_.plan->at(now() + searches_every, [this] { pursue_again(); });
  }
  void plan_next(duration from) {
    options_.plan->at(drawn_after(from, options_.rng, spec_.every), [this](duration when) {
      begin();
      if (!done())
        plan_next(when);
    });
  }
  void begin();

  const lookup_spec& spec_;
  std::shared_ptr<node_searches> searches_;
  std::uint32_t begun_ = 0;
};

void lookup_workload::begin() {
  ++begun_;
  const auto by = somebody(spec_.from);
  std::vector<node_index> others;
  for (node_index i = 0; by && i < options_.nodes->size(); ++i)
    if (i != *by && options_.nodes->up(i) && !options_.nodes->lies(i) &&
        (spec_.to.empty() || std::ranges::count(spec_.to, i) > 0))
      others.push_back(i);
  if (!others.empty()) // otherwise nobody is there to look for
    searches_->add(*by, others[options_.rng.below(others.size())]);
}

std::string lookup_workload::missing(const std::map<node_index, node_status>&) {
  searches_->pursue();
  for (const auto& one : searches_->all())
    if (!one.found_at && searches_->can_end(one))
      return fmt::format("{} has not found {}{}{}", node_name(one.by), node_name(one.whom),
                         one.error.empty() ? "" : ": ", one.error);
  return {};
}

void lookup_workload::add_operations(std::vector<operation_record>& to) const {
  using result = operation_record::result;
  for (const auto& one : searches_->all()) {
    operation_record made;
    made.on = one.by;
    made.what = "lookup of " + node_name(one.whom);
    made.workload = lookup_spec::kind;
    made.invoked = one.at;
    made.answered = one.found_at;
    const bool is_late = one.found_at && spec_.within > 0s && *one.found_at - one.at > spec_.within;
    if (is_late)
      made.error =
        fmt::format("took {:.3f} s", std::chrono::duration<double>(*one.found_at - one.at).count());
    else if (!one.found_at && searches_->can_end(one))
      made.error = one.error.empty() ? "no answer" : one.error;
    made.outcome = !made.error.empty() ? result::failed : one.found_at ? result::ok : result::unknown;
    to.push_back(std::move(made));
  }
}

} // namespace

workload_kind lookup_kind() {
  workload_kind made{};
  made.name = lookup_spec::kind;
  made.fresh = []() -> workload_spec { return lookup_spec{}; };
  made.describe = [](form& on, workload_spec& value, const scenario& in, node_index nodes) {
    auto& keys = *value.as<lookup_spec>();
    on.number("count", keys.count, {1, 100'000});
    on.span("first", keys.first, {0s, 24h}, presence::optional);
    on.span("every", keys.every, {1us, 1h}, presence::optional);
    on.nodes("from", keys.from, nodes);
    on.nodes("to", keys.to, nodes);
    on.span("within", keys.within, {0s, 24h}, presence::optional);
    if (in.algorithm != algorithm::troupe)
      on.complain("kind", "this workload needs algorithm = \"troupe\"");
  };
  made.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    return std::make_unique<lookup_workload>(*spec.as<lookup_spec>(), std::move(options));
  };
  made.operations = [](const workload_spec& spec) -> std::size_t { return spec.as<lookup_spec>()->count; };
  made.smaller = [](const workload_spec& of) {
    std::vector<smaller_workload> all;
    auto next = *of.as<lookup_spec>();
    for (const auto count : smaller_numbers(next.count, 1)) {
      next.count = static_cast<std::uint32_t>(count);
      all.push_back({next, fmt::format("lookups cut to {}", count)});
    }
    return all;
  };
  made.without = [](workload_spec& from, node_index gone) {
    auto& keys = *from.as<lookup_spec>();
    const bool has_targets = drop_node(keys.to, gone);
    return drop_node(keys.from, gone) && has_targets;
  };
  return made;
}

} // namespace troupe::lab
