// SPDX-License-Identifier: BSD-3-Clause
// The workload "chunks". An operation puts one file on a node. The rest happens in the quiet phase: first the
// chunks must be where they should be, and only then they are read, as that brings chunks to other nodes.
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/chunks/chunked_files.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

constexpr duration puts_pursued_every = 50ms;
constexpr std::uint32_t chunked_bytes_max = 64u << 20;

class chunk_workload final : public workload {
public:
  chunk_workload(const chunks_spec& spec, workload_options options)
    : workload(std::move(options)), spec_(spec),
      files_(std::make_shared<chunked_files>(*options_.nodes, !spec.sync)),
      tables_(std::make_shared<table_reader>(*options_.nodes)) {}
  ~chunk_workload() override {
    files_->close();
    tables_->close();
  }

  void start() override {
    pursue_again();
    plan_next(options_.load_from + spec_.first);
  }
  bool done() const override { return files_->chunk_count() >= spec_.chunks; }
  std::string missing(const std::map<node_index, node_status>&) override;
  void add_operations(std::vector<operation_record>& to) const override;

private:
  void pursue_again() {
    files_->pursue();
    options_.plan->at(now() + puts_pursued_every, [this] { pursue_again(); });
  }
  void plan_next(duration from) {
    options_.plan->at(drawn_after(from, options_.rng, spec_.every), [this](duration when) {
      add();
      if (!done())
        plan_next(when);
    });
  }
  void add();
  std::string flaw();

  const chunks_spec& spec_;
  std::shared_ptr<chunked_files> files_;
  std::shared_ptr<table_reader> tables_;
  std::optional<duration> quiet_since_;
  std::shared_ptr<const chunked_files::audit> audit_; ///< the last one
  bool is_audited_ = false;
};

void chunk_workload::add() {
  const auto by = somebody({});
  if (!by)
    return;
  bytes content(spec_.bytes);
  options_.rng.fill(content);
  files_->add(*by, std::string{as_text(content)});
}

std::string chunk_workload::missing(const std::map<node_index, node_status>&) {
  files_->pursue();
  if (auto text = files_->unstored(); !text.empty())
    return text;
  // Before that, nodes may not have noticed yet which connections are gone.
  if (!quiet_since_)
    quiet_since_ = now() + (options_.what->faults.empty() ? 0s : options_.what->network.detection);
  if (now() < *quiet_since_)
    return "faults may not be noticed yet";
  if (!is_audited_) {
    auto text = flaw();
    const bool is_late = spec_.within > 0s && now() > *quiet_since_ + spec_.within;
    if (!text.empty() && !is_late)
      return text;
    is_audited_ = true;
    files_->tell_audit(text);
    files_->read(spec_.reads, options_.rng);
  }
  return files_->unread();
}

/// Judges the answers that have come since the last time, and asks again.
std::string chunk_workload::flaw() {
  auto text = tables_->tables().flaw(*options_.nodes);
  tables_->ask();
  if (!text.empty())
    return text;
  const auto last = std::exchange(audit_, files_->ask_stores(tables_->tables()));
  return !last || last->open > 0 ? "some stores have not answered" : last->flaw;
}

void chunk_workload::add_operations(std::vector<operation_record>& to) const {
  using result = operation_record::result;
  std::size_t number = 0;
  for (const auto& one : files_->all()) {
    operation_record made;
    made.on = one.by;
    made.what = fmt::format("file {}", ++number);
    made.workload = chunks_spec::kind;
    made.invoked = one.at;
    made.answered = one.stored_at;
    made.error = one.error;
    made.outcome = one.stored_at ? result::ok : one.error.empty() ? result::unknown : result::failed;
    to.push_back(std::move(made));
  }
}

} // namespace

workload_kind chunks_kind() {
  workload_kind made{};
  made.name = chunks_spec::kind;
  made.fresh = []() -> workload_spec { return chunks_spec{}; };
  made.describe = [](form& on, workload_spec& value, const scenario& in, node_index) {
    auto& keys = *value.as<chunks_spec>();
    on.number("chunks", keys.chunks, {1, 100'000});
    on.number("bytes", keys.bytes, {1, chunked_bytes_max});
    on.span("first", keys.first, {0s, 24h}, presence::optional);
    on.span("every", keys.every, {1us, 1h}, presence::optional);
    on.number("reads", keys.reads, {0, 100'000});
    on.span("within", keys.within, {0s, 24h}, presence::optional);
    on.flag("sync", keys.sync);
    if (in.algorithm != algorithm::troupe)
      on.complain("kind", "this workload needs algorithm = \"troupe\"");
  };
  made.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    return std::make_unique<chunk_workload>(*spec.as<chunks_spec>(), std::move(options));
  };
  made.smaller = [](const workload_spec& of) {
    std::vector<smaller_workload> all;
    auto next = *of.as<chunks_spec>();
    for (const auto count : smaller_numbers(next.chunks, 1)) {
      next.chunks = static_cast<std::uint32_t>(count);
      all.push_back({next, fmt::format("chunks cut to {}", count)});
    }
    return all;
  };
  made.prepare = [](const workload_spec& spec, life_options& of) {
    if (!spec.as<chunks_spec>()->sync)
      of.settings["chunks.sync"] = false;
  };
  return made;
}

} // namespace troupe::lab
