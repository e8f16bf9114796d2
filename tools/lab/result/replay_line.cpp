// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/result/replay_line.hpp"

#include "node/program.hpp"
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
  const auto command = shell_word(program_path());
  if (run.mode != run_mode::sim)
    return fmt::format("{} lab run {} --mode {} --seed {}{}", command, file, mode_name(run.mode), run.seed,
                       suffix);
  return fmt::format("{} lab replay {} --seed {}{}{}", command, file, run.seed, branch_flag(run.branch),
                     suffix);
}

} // namespace troupe::lab
