// SPDX-License-Identifier: BSD-3-Clause
// The workload "files". An operation is a file with all its downloads.
#include "actors/blocks/payments/account_book.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/files/drawn_folder.hpp"
#include "tools/lab/services/files/files.hpp"
#include "tools/lab/services/files/shared_files.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

constexpr duration pursue_every = 50ms;
constexpr std::uint32_t file_bytes_max = 64u << 20;

bool is_among(const std::vector<node_index>& list, node_index who) {
  return list.empty() || std::ranges::count(list, who) > 0;
}

class file_workload final : public workload {
public:
  file_workload(const files_spec& spec, workload_options options)
    : workload(std::move(options)), spec_(spec), files_(std::make_shared<shared_files>(*options_.nodes)) {}
  ~file_workload() override { files_->close(); }

  void start() override {
    pursue_again();
    plan_next(options_.load_from + spec_.first);
  }
  bool done() const override { return files_->all().size() == spec_.count; }
  std::string missing(const std::map<node_index, node_status>&) override;
  void add_operations(std::vector<operation_record>& to) const override;

private:
  void pursue_again() {
    files_->pursue();
    options_.plan->at(now() + pursue_every, [this] { pursue_again(); });
  }
  void plan_next(duration from) {
    options_.plan->at(drawn_after(from, options_.rng, spec_.every), [this](duration when) {
      add();
      if (!done())
        plan_next(when);
    });
  }
  void add();
  std::string error_of(const shared_files::file& one) const;

  const files_spec& spec_;
  std::shared_ptr<shared_files> files_;
};

void file_workload::add() {
  const auto& nodes = *options_.nodes;
  std::vector<node_index> sources;
  shared_files::file made;
  for (node_index i = 0; i < nodes.size(); ++i) {
    if (nodes.lies(i))
      continue;
    if (is_among(spec_.from, i))
      sources.push_back(i);
    if (is_among(spec_.to, i))
      made.copies[i];
  }
  made.name = fmt::format("file {}", files_->all().size() + 1);
  made.by = sources.empty() ? spec_.from.front() : sources[options_.rng.below(sources.size())];
  made.at = now();
  if (!sources.empty())
    made.copies[made.by];
  bytes content(spec_.bytes);
  options_.rng.fill(content);
  made.content =
    std::make_shared<const std::string>(file_or_pack(as_text(content), spec_.entries, options_.rng));
  made.is_folder = spec_.entries > 0;
  made.max_price = spec_.price;
  files_->add(std::move(made));
}

std::string file_workload::missing(const std::map<node_index, node_status>&) {
  files_->confirm();
  files_->pursue();
  for (const auto& one : files_->all())
    for (const auto& [who, at] : one.copies)
      if (options_.nodes->up(who) && !files_->has(who, at) && !files_->is_lost(one))
        return fmt::format("{} has not got {}{}{}", node_name(who), one.name, at.error.empty() ? "" : ": ",
                           at.error);
  return {};
}

/// Why a node that is up has no whole copy, or had it too late.
std::string file_workload::error_of(const shared_files::file& one) const {
  if (one.copies.empty())
    return "nobody was there to put it";
  if (files_->is_lost(one))
    return {};
  for (const auto& [who, at] : one.copies) {
    if (!options_.nodes->up(who))
      continue;
    if (!at.whole_at)
      return fmt::format("not whole on {}: {}", node_name(who), at.error.empty() ? "no answer" : at.error);
    if (spec_.within > 0s && *at.whole_at > one.ready_at.value_or(one.at) + spec_.within)
      return fmt::format("whole on {} after {:.3f} s only", node_name(who),
                         std::chrono::duration<double>(*at.whole_at - *one.ready_at).count());
  }
  return {};
}

void file_workload::add_operations(std::vector<operation_record>& to) const {
  for (const auto& one : files_->all()) {
    operation_record made;
    made.on = one.by;
    made.what = one.name;
    made.workload = files_spec::kind;
    made.invoked = one.at;
    made.answered = one.at;
    for (const auto& [who, at] : one.copies)
      made.answered = std::max(*made.answered, at.whole_at.value_or(one.at));
    made.error = error_of(one);
    made.outcome = made.error.empty() ? operation_record::result::ok : operation_record::result::failed;
    to.push_back(std::move(made));
  }
}

} // namespace

workload_kind files_kind() {
  workload_kind made{};
  made.name = files_spec::kind;
  made.fresh = []() -> workload_spec { return files_spec{}; };
  made.describe = [](form& on, workload_spec& value, const scenario& in, node_index nodes) {
    auto& keys = *value.as<files_spec>();
    on.number("count", keys.count, {1, 1'000});
    on.span("first", keys.first, {0s, 24h}, presence::optional);
    on.span("every", keys.every, {1us, 1h}, presence::optional);
    on.nodes("from", keys.from, nodes);
    on.nodes("to", keys.to, nodes);
    on.number("bytes", keys.bytes, {1, file_bytes_max});
    on.number("entries", keys.entries, {0, drawn_entries_max});
    on.number("price", keys.price, {0, 10});
    on.span("within", keys.within, {0s, 24h}, presence::optional);
    if (in.algorithm != algorithm::troupe)
      on.complain("kind", "this workload needs algorithm = \"troupe\"");
  };
  made.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    return std::make_unique<file_workload>(*spec.as<files_spec>(), std::move(options));
  };
  made.prepare = [](const workload_spec& spec, life_options& of) {
    if (const std::uint64_t price = spec.as<files_spec>()->price; price > 0) {
      of.settings["blocks.price"] = price;
      of.settings["blocks.strangers"] = std::uint64_t{blocks::account_book::strangers_max};
    }
  };
  made.operations = [](const workload_spec& spec) -> std::size_t { return spec.as<files_spec>()->count; };
  made.smaller = [](const workload_spec& of) {
    std::vector<smaller_workload> all;
    auto next = *of.as<files_spec>();
    for (const auto count : smaller_numbers(next.count, 1)) {
      next.count = static_cast<std::uint32_t>(count);
      all.push_back({next, fmt::format("files cut to {}", count)});
    }
    return all;
  };
  made.without = [](workload_spec& from, node_index gone) {
    auto& keys = *from.as<files_spec>();
    const bool has_readers = drop_node(keys.to, gone);
    return drop_node(keys.from, gone) && has_readers;
  };
  return made;
}

} // namespace troupe::lab
