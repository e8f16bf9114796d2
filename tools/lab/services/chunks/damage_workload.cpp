// SPDX-License-Identifier: BSD-3-Clause
// The workload "damage". In each round a node puts files into its two empty stores, and one bit flips
// anywhere in the log of one of them. The node then reads all files and runs `troupe check`, with or without
// a restart before.
#include "actors/blocks/blocks_interface.hpp"
#include "actors/chunks/chunks_interface.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/chunks/chunks.hpp"
#include "tools/lab/services/overlay/overlay_tables.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/compare_body.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

#include <bit>
#include <deque>

namespace troupe::lab {
namespace {

struct damage_spec {
  static constexpr std::string_view kind = "damage";
  std::uint32_t rounds = 10;
  std::uint32_t files = 4; ///< In each store.
  std::uint32_t bytes = 200'000;
  friend bool operator==(const damage_spec&, const damage_spec&) = default;
};

class damage_workload final : public workload {
public:
  damage_workload(const damage_spec& spec, workload_options options)
    : workload(std::move(options)), spec_(spec) {}

  void start() override {
    options_.plan->at(options_.load_from, [this] { begin_round(); });
  }
  bool done() const override { return rounds_ == spec_.rounds; }
  std::string missing(const std::map<node_index, node_status>&) override {
    return done() ? "" : fmt::format("round {} of the flipped bits has not ended", rounds_ + 1);
  }

private:
  struct file {
    bool in_overlay;
    std::shared_ptr<const std::string> content;
    digest address = {};
  };
  struct round {
    node_index on = 0;
    std::uint64_t life = 0;
    std::vector<file> files = {};
    std::deque<std::function<void()>> steps = {}; ///< Each of them ends with a call of go_on().
    std::size_t unreadable = 0;                   ///< Files.
    std::uint64_t missing = 0;                    ///< Chunks and parts, as the checks of both stores say.
    std::string error = {};
  };

  cluster& nodes() const { return *options_.nodes; }
  tree_host host() const { return tree_host{*nodes().life(round_.on)->tree()}; }

  void begin_round() {
    const auto on = somebody({});
    if (!on)
      return options_.plan->at(now() + std::chrono::seconds{1}, [this] { begin_round(); });
    round_ = {*on};
    auto& steps = round_.steps;
    for (std::size_t i = 0; i < 2 * std::size_t{spec_.files}; ++i) {
      // Each power of two is as likely as any other. With only large files, hardly a bit would hit a record.
      const auto bits = static_cast<std::uint64_t>(std::bit_width(spec_.bytes));
      const auto most = std::max(spec_.bytes >> options_.rng.below(bits), 1U);
      bytes content(most - options_.rng.below(most / 2 + 1) + 16); // No two files are equal.
      options_.rng.fill(content);
      round_.files.push_back({i % 2 == 0, std::make_shared<const std::string>(as_text(content))});
      steps.emplace_back([this, i] { put(round_.files[i]); });
    }
    steps.emplace_back([this] {
      nodes()
        .storage(round_.on)
        .files(options_.rng.below(2) == 0 ? "files" : "chunks")
        ->flip(options_.rng.next());
      options_.rng.below(2) == 0 ? restart(false) : go_on();
    });
    const bool checks_first = options_.rng.below(2) == 0;
    const auto checks = steps.size() + (checks_first ? 0 : round_.files.size());
    for (std::size_t i = 0; i < round_.files.size(); ++i)
      steps.emplace_back([this, i] { read(round_.files[i]); });
    steps.insert(steps.begin() + static_cast<std::ptrdiff_t>(checks),
                 {[this] { check(blocks::files{host()}); }, [this] { check(chunks::files{host()}); }});
    restart(true);
  }

  /// A fault that ends the node's life ends the round, too, without a verdict.
  void go_on(const std::string& error = {}) {
    round_.error = error;
    if (life_number(nodes(), round_.on) != round_.life || !nodes().up(round_.on))
      return options_.plan->at(now(), [this] { begin_round(); });
    if (round_.steps.empty() || !error.empty())
      return end_round();
    const auto step = std::move(round_.steps.front());
    round_.steps.pop_front();
    step();
  }

  void restart(bool with_empty_stores) {
    nodes().crash(round_.on);
    if (with_empty_stores)
      for (const auto* name : {"files", "chunks"})
        nodes().storage(round_.on).files(name)->lose();
    options_.plan->at(now() + std::chrono::milliseconds{10}, [this] {
      if (!nodes().start(round_.on)) {
        round_.error = "the node does not start: " + nodes().why_broken(round_.on);
        return end_round();
      }
      round_.life = life_number(nodes(), round_.on);
      go_on();
    });
  }

  void put(file& next) {
    const auto stored = [this, &next](const auto& address) {
      if (!address)
        return go_on("a put has failed: " + address.error().text);
      if constexpr (requires { address->hash; })
        next.address = address->hash;
      else
        next.address = *address;
      go_on();
    };
    next.in_overlay ? chunks::files{host()}.put(whole_body(*next.content), handed_over(stored))
                    : blocks::files{host()}.put(whole_body(*next.content), "", "", handed_over(stored));
  }

  void read(const file& stored) {
    const auto body = stored.in_overlay
                        ? chunks::files{host()}.read(stored.address)
                        : blocks::files{host()}.read({blocks::content::manifest, stored.address});
    compare_body(body, stored.content, handed_over([this](const std::string& error, bool is_wrong) {
                   round_.unreadable += error.empty() ? 0U : 1U;
                   go_on(is_wrong ? error : "");
                 }));
  }

  void check(const auto& store) {
    store.check(nullptr, handed_over([this](const auto& report) {
                  if (!report)
                    return go_on("`check` has failed: " + report.error().text);
                  round_.missing += report->missing;
                  go_on(report->damaged > 1 || report->unreadable > 0
                          ? "`check` has found more than one bit can damage"
                          : "");
                }));
  }

  void end_round() {
    if (round_.error.empty() && (round_.missing > 1 || round_.unreadable > round_.missing))
      round_.error = fmt::format("{} files cannot be read, and `check` misses {} chunks or parts",
                                 round_.unreadable, round_.missing);
    const auto error = round_.error.empty() ? ""
                                            : fmt::format("after flipped bit {} on {}: {}", rounds_ + 1,
                                                          node_name(round_.on), round_.error);
    nodes().tell(
      {now(), round_.on, std::make_shared<const chunk_event>(chunk_event::step::damaged, 1, error)});
    if (++rounds_ < spec_.rounds)
      options_.plan->at(now(), [this] { begin_round(); });
  }

  const damage_spec& spec_;
  std::uint32_t rounds_ = 0;
  round round_;
};

} // namespace

workload_kind damage_kind() {
  workload_kind made{};
  made.name = damage_spec::kind;
  made.fresh = []() -> workload_spec { return damage_spec{}; };
  made.describe = [](form& on, workload_spec& value, const scenario& in, node_index) {
    auto& keys = *value.as<damage_spec>();
    on.number("rounds", keys.rounds, {1, 1'000});
    on.number("files", keys.files, {1, 100});
    on.number("bytes", keys.bytes, {1, 64U << 20U});
    if (in.algorithm != algorithm::troupe)
      on.complain("kind", "this workload needs algorithm = \"troupe\"");
  };
  made.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    return std::make_unique<damage_workload>(*spec.as<damage_spec>(), std::move(options));
  };
  made.smaller = [](const workload_spec& of) {
    std::vector<smaller_workload> all;
    auto next = *of.as<damage_spec>();
    for (const auto count : smaller_numbers(next.rounds, 1)) {
      next.rounds = static_cast<std::uint32_t>(count);
      all.push_back({next, fmt::format("rounds cut to {}", count)});
    }
    return all;
  };
  made.without = [](workload_spec&, node_index) { return true; };
  return made;
}

} // namespace troupe::lab
