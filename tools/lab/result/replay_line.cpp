// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/result/replay_line.hpp"

#include "tools/lab/result/results_json.hpp"
#include "tools/testkit/shell_word.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

constexpr std::size_t revision_digits = 7;

} // namespace

std::string replay_line(const run_record& run) {
  const auto file = shell_word(run.scenario_file.empty() ? run.scenario : run.scenario_file);
  const auto revision = run.revision.substr(0, revision_digits);
  const auto suffix = revision.empty() ? "" : fmt::format("  # (rev {})", revision);
  if (run.mode != run_mode::sim)
    return fmt::format("troupe lab run {} --mode {} --seed {}{}", file, mode_name(run.mode), run.seed,
                       suffix);
  return fmt::format("troupe lab replay {} --seed {}{}", file, run.seed, suffix);
}

} // namespace troupe::lab
