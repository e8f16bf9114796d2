// SPDX-License-Identifier: BSD-3-Clause
// `troupe lab shrink`: finds a smaller scenario in which the same check fails first.
#include "node/version.hpp"
#include "tools/cli/commands.hpp"
#include "tools/lab/command/crash_notice.hpp"
#include "tools/lab/command/interrupt.hpp"
#include "tools/lab/command/lab_commands.hpp"
#include "tools/lab/command/new_file.hpp"
#include "tools/lab/command/progress_line.hpp"
#include "tools/lab/result/replay_line.hpp"
#include "tools/lab/run/experiment.hpp"
#include "tools/lab/scenario/duration_text.hpp"
#include "tools/lab/scenario/scenario_text.hpp"
#include "tools/lab/services/services.hpp"
#include "tools/lab/shrink/shrink.hpp"

#include <fmt/ostream.h>

#include <iostream>

namespace troupe::lab {
namespace {

/// Each change shifts the random numbers, so a smaller scenario may fail only with another seed.
constexpr std::uint64_t seeds_per_candidate = 5;
/// A single operation runs quickly, but has only one chance to meet a rare failure.
constexpr std::uint64_t seeds_per_tiny_candidate = 30;

struct outcome_of_run {
  std::string failed; ///< the check that failed first, or empty
  bool partial = false;
};

outcome_of_run played(const scenario& what, std::uint64_t seed) {
  experiment_options how;
  how.seed = seed;
  how.for_report = false;
  how.interrupted = interrupt_watch::raised;
  const auto run = play(what, how);
  const auto* const first = first_failed(run);
  return {first ? first->name : "", run.outcome == verdict::partial};
}

std::size_t operations_of(const scenario& what) {
  std::size_t all = 0;
  for (const auto& each : what.workloads)
    if (const auto* kind = named(services().workloads, each.kind()); kind->operations)
      all += kind->operations(each);
  return all;
}

std::string size_of(const scenario& what) {
  return fmt::format("{} nodes, {} faults, {} liars, {} operations, load {}", what.nodes, what.faults.size(),
                     what.roles.size(), operations_of(what), exact_text(what.load));
}

std::string replay_of(const std::string& file, std::uint64_t seed) {
  run_record named;
  named.scenario_file = file;
  named.seed = seed;
  named.revision = source_revision();
  return replay_line(named);
}

/// Tries the seed that failed last, then the following ones.
shrink_oracle fails_alike(const std::string& failed) {
  return [failed](const scenario& what, std::uint64_t seed) -> std::optional<std::uint64_t> {
    const auto seeds = operations_of(what) == 1 ? seeds_per_tiny_candidate : seeds_per_candidate;
    for (std::uint64_t i = 0; i < seeds && !interrupt_watch::raised(); ++i)
      if (played(what, seed + i).failed == failed)
        return seed + i;
    return std::nullopt;
  };
}

int shrink_into(new_file& out, const scenario& what, const shrink_command& options,
                const std::string& failed) {
  fmt::print(std::cout, "{} fails first with seed {}: {}\n", failed, options.seed, size_of(what));
  shrink_options how;
  how.tries_max = options.tries;
  how.interrupted = interrupt_watch::raised;
  shrunk_scenario least;
  {
    progress_line line;
    how.tell = [&](std::size_t tries, const std::string& change) {
      line.show(fmt::format("{} of at most {} tries", tries, options.tries));
      if (change.empty())
        return;
      line.clear();
      fmt::print(std::cout, "  {}\n", change);
      std::cout.flush();
    };
    least = shrink(what, options.seed, shrink_passes(failed), fails_alike(failed), how);
  }
  const auto replay = replay_of(options.out, least.seed);
  const auto text =
    fmt::format("# From {}, seed {}, by troupe lab shrink: {} fails first with seed {}.\n# replay: {}\n{}",
                what.name, options.seed, failed, least.seed, replay, to_toml(least.what));
  if (const auto kept = out.keep(text); !kept) {
    cli::complain(kept.error().text);
    return cli::exit_failed;
  }
  const bool partial = interrupt_watch::raised();
  const auto* const end = partial          ? "partial: interrupted"
                          : least.finished ? "nothing else can go"
                                           : "tries spent";
  fmt::print(std::cout, "{} after {} tries: {}\nwrote {}\n", end, least.tries, size_of(least.what),
             options.out);
  if (least.seed != options.seed)
    fmt::print(std::cout, "the seed is {} now, not {}: with a smaller file the same seed draws otherwise\n",
               least.seed, options.seed);
  fmt::print(std::cout, "replay: {}\n", replay);
  return partial ? cli::exit_partial : cli::exit_ok;
}

} // namespace

int run(const shrink_command& options) {
  const auto what = loaded_scenario(options.file);
  if (!what)
    return cli::exit_usage;
  auto out = new_file::make(options.out);
  if (!out)
    return cli::usage_error("lab shrink", out.error().text);
  const interrupt_watch watch;
  const auto first = [&] {
    experiment_options how;
    how.seed = options.seed;
    const crash_notice notice{*what, how}; // the smaller scenarios have no file that a replay could name
    return played(*what, options.seed);
  }();
  if (first.partial) {
    cli::complain("lab shrink: interrupted before it was known how the run fails: nothing is written");
    return cli::exit_partial;
  }
  if (first.failed.empty())
    return cli::usage_error(
      "lab shrink", fmt::format("{} passes with seed {}: there is no failure to keep; troupe lab sweep finds "
                                "seeds that fail",
                                options.file, options.seed));
  return shrink_into(*out, *what, options, first.failed);
}

} // namespace troupe::lab
