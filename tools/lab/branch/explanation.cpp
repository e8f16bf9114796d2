// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/branch/explanation.hpp"

#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace troupe::lab {
namespace {

// The work is counted in events, not in seconds, so that every machine gives the same answer.
constexpr std::uint64_t usual_events = 10'000'000;
constexpr std::uint64_t usual_runs_max = 2'400;
constexpr std::size_t happenings_told_max = 8;

/// Keeps the happenings that tell most.
class jump_story {
public:
  void add(happening::kind kind, const std::string& text) {
    if (std::ranges::any_of(lines_, [&](const auto& line) { return line.second == text; }))
      return;
    lines_.emplace(kind, text);
    if (lines_.size() > happenings_told_max) {
      // Of the kind that has the most lines, so that one kind does not hide all others.
      const auto fullest = std::ranges::max_element(
        lines_, {}, [this](const auto& line) { return std::pair{lines_.count(line.first), line.first}; });
      lines_.erase(std::prev(lines_.upper_bound(fullest->first)));
      ++left_out_;
    }
  }

  /// Faults and operations are no events, so their times place them.
  void add_agenda(const run_record& run, duration from, duration until) {
    const auto is_within = [&](duration at) { return from < at && at <= until; };
    for (const auto& fault : run.faults)
      if (is_within(fault.from) || is_within(fault.until))
        add(happening::kind::fault,
            fmt::format("{}: {} {}", is_within(fault.from) ? "fault" : "end of the fault", fault.kind,
                        fault.subject));
      else if (fault.from <= from && until < fault.until)
        add(happening::kind::actor, fmt::format("meanwhile: {} {}", fault.kind, fault.subject));
    for (const auto& operation : run.operations)
      if (is_within(operation.invoked))
        add(happening::kind::operation,
            fmt::format("request on {}: {}", node_name(operation.on), operation.what));
  }

  std::vector<std::string> lines() const {
    std::vector<std::string> all;
    for (const auto& [kind, text] : lines_)
      all.push_back(printable(text, printed_max));
    if (left_out_ > 0)
      all.push_back(fmt::format("and {} more", left_out_));
    return all;
  }

private:
  std::multimap<happening::kind, std::string> lines_;
  std::size_t left_out_ = 0;
};

class explainer {
public:
  explainer(const branch_order& failing, const branch_pool& pool) : failing_(failing), pool_(pool) {}

  expected<explanation, explained> run(std::uint64_t runs_max) {
    journal_.keeps_moments = true;
    const auto original = pool_.player(failing_.seed, failing_.path, journal_);
    const auto* const check = first_failed(original);
    if (!check)
      return unexpected(explained{"the run passes: there is no failure to explain"});
    result_.check = printable(check->name);
    result_.detail = printable(check->detail);
    result_.failed_at = check->violated_at.value_or(original.virtual_time);
    const auto& moments = journal_.moments;
    const auto before_failure = static_cast<std::size_t>(
      std::ranges::upper_bound(moments, result_.failed_at, {}, &run_moment::at) - moments.begin());
    if (before_failure >= run_journal::moments_max)
      return unexpected(explained{
        fmt::format("the run fails after more than {} events: shrink it first", run_journal::moments_max)});
    if (runs_max == 0)
      runs_max = std::clamp(usual_events / (original.events + 1), explain_runs_min, usual_runs_max);
    take(find_jumps(std::min(before_failure, moments.size() - 1), runs_max,
                    [this](std::size_t moment, std::uint64_t runs) { return sample(moment, runs); }));
    if (const auto again = tell_stories(); again.trace_hash != original.trace_hash ||
                                           again.events != original.events ||
                                           again.outcome != original.outcome)
      return unexpected(
        explained{"the same seed gave two different runs: the program must use no clock, random "
                  "numbers or global variables of its own"});
    return result_;
  }

private:
  struct played_seeds {
    std::uint64_t last = 0;
    std::vector<std::uint64_t> failed;
    branch_path passing;
  };

  branch_path path_from(std::size_t moment, std::uint64_t seed) const {
    return branched(failing_.path, {journal_.moments[moment].event, seed});
  }

  std::optional<std::uint64_t> sample(std::size_t moment, std::uint64_t runs) {
    auto& seeds = seeds_[moment];
    std::vector<branch_order> orders;
    while (orders.size() < runs)
      orders.push_back({failing_.seed, path_from(moment, ++seeds.last)});
    const auto outcomes = pool_.play(orders);
    if (!outcomes)
      return std::nullopt;
    result_.runs += runs;
    const auto failed_before = seeds.failed.size();
    for (auto order = orders.begin(); const auto& outcome : *outcomes) {
      const auto& path = order++->path;
      if (std::ranges::count(outcome.failed_checks, result_.check) > 0) {
        seeds.failed.push_back(path.back().seed);
        continue;
      }
      if (!outcome.broke_off && seeds.passing.empty())
        seeds.passing = path;
      if (!outcome.failure.empty() && ++result_.other_failures == 1) {
        result_.first_other_failure = outcome.failure;
        result_.first_other_branch = path;
      }
    }
    return seeds.failed.size() - failed_before;
  }

  void take(const share_curve& shares) {
    result_.is_partial = shares.is_partial;
    for (const auto& [moment, share, level] : shares.points)
      result_.points.push_back({journal_.moments[moment], share, level, seeds_[moment].failed});
    for (const auto& [from, until, before, after] : shares.jumps)
      result_.jumps.push_back({journal_.moments[from], journal_.moments[until], before, after,
                               seeds_[from].passing, path_from(until, seeds_[until].failed.front())});
  }

  /// Plays the run again, now that it is known where to listen.
  run_record tell_stories() {
    auto& jumps = result_.jumps;
    std::vector<jump_story> stories(jumps.size());
    run_journal listening;
    listening.tell = [&](const happening& told) {
      for (std::size_t i = 0; i < jumps.size(); ++i)
        if (jumps[i].from.event <= told.after.event && told.after.event < jumps[i].until.event)
          stories[i].add(told.of, told.text);
    };
    auto again = pool_.player(failing_.seed, failing_.path, listening);
    for (std::size_t i = 0; i < jumps.size(); ++i) {
      stories[i].add_agenda(again, jumps[i].from.at, jumps[i].until.at);
      jumps[i].happened = stories[i].lines();
    }
    return again;
  }

  const branch_order& failing_;
  const branch_pool& pool_;
  run_journal journal_;
  std::map<std::size_t, played_seeds> seeds_; // by moment
  explanation result_;
};

} // namespace

expected<explanation, explained> explain_failure(const branch_order& failing, const branch_pool& pool,
                                                 std::uint64_t runs_max) {
  return explainer{failing, pool}.run(runs_max);
}

} // namespace troupe::lab
