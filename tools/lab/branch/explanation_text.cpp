// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/branch/explanation_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace troupe::lab {
namespace {

constexpr std::size_t share_columns = 64;
constexpr int share_rows = 10;

std::string percent_of(const failure_share& share) {
  return fmt::format("{:.0f} % ({} of {})", 100 * share.value(), share.failed, share.runs);
}

std::string share_plot(const explanation& found) {
  const auto column_of = [&](duration at) {
    const auto part = in_seconds(at) / in_seconds(std::max(found.failed_at, duration{1}));
    return static_cast<std::size_t>(std::min(part * share_columns, share_columns - 1.0));
  };
  std::vector<double> levels(share_columns);
  for (const auto& point : found.points)
    std::fill(levels.begin() + static_cast<std::ptrdiff_t>(column_of(point.moment.at)), levels.end(),
              point.level);
  if (found.is_partial && !found.points.empty()) // the rest was not measured
    levels.resize(column_of(found.points.back().moment.at) + 1);
  std::string text = "share of the branches from each moment that fail in the same way\n";
  for (int row = share_rows; row > 0; --row) {
    std::string bars;
    for (const auto level : levels)
      bars += std::lround(level * share_rows) >= row ? '#' : row == 1 && level > 0 ? '.' : ' ';
    bars.erase(bars.find_last_not_of(' ') + 1);
    text += fmt::format("{:>5} |{}\n", row % 5 == 0 ? fmt::format("{} %", 100 * row / share_rows) : "", bars);
  }
  std::string axis(share_columns, '-');
  for (auto number = std::min<std::size_t>(found.jumps.size(), 9); number > 0; --number)
    axis[column_of(found.jumps[number - 1].until.at)] = static_cast<char>('0' + number);
  return text + fmt::format("  0 % +{}\n       0 s{:>{}.3f} s\n", axis, in_seconds(found.failed_at),
                            share_columns - 5);
}

} // namespace

std::string explanation_summary(const explanation& found) {
  if (found.is_partial)
    return "Interrupted: jumps may be missing.";
  if (!found.jumps.empty()) {
    const auto at = std::min(found.jumps.front().until.at, found.failed_at);
    return fmt::format("The largest jump is at {:.3f} s, {:.3f} s before the check failed.", in_seconds(at),
                       in_seconds(found.failed_at - at));
  }
  if (std::ranges::all_of(found.points,
                          [](const auto& point) { return point.share.failed == point.share.runs; }))
    return "No jump: every branch fails, even from the start. The cause is in the scenario and the code, or "
           "in the keys "
           "and tunables of this seed.";
  return fmt::format(
    "No jump stands out from chance. From the start, {} fail. More branches can find smaller jumps.",
    percent_of(found.points.front().share));
}

std::string explanation_text(const explanation& found, const branch_command& replay) {
  auto text = fmt::format("FAIL at {:.3f} s: {}\n\n{}\n{}\n", in_seconds(found.failed_at), found.detail,
                          share_plot(found), explanation_summary(found));
  for (std::size_t number = 0; const auto& jump : found.jumps) {
    text += fmt::format("\njump {}: from {} to {} at {:.6f} s, between events {} and {}\n", ++number,
                        percent_of(jump.before), percent_of(jump.after), in_seconds(jump.until.at),
                        jump.from.event, jump.until.event);
    if (jump.until.event - jump.from.event > 1 && jump.from.at != jump.until.at)
      text += fmt::format("  the rise begins after {:.6f} s\n", in_seconds(jump.from.at));
    for (const auto& line : jump.happened)
      text += fmt::format("  - {}\n", line);
    if (!jump.passing.empty())
      text += fmt::format("  holds: {}\n", replay(jump.passing));
    text += fmt::format("  fails: {}\n", replay(jump.failing));
  }
  text += fmt::format("\n{} branches from {} moments\n", found.runs, found.points.size());
  if (found.other_failures > 0)
    text +=
      fmt::format("{} of them went wrong in another way, and do not count as failed. The first: {}\n  {}\n",
                  found.other_failures, found.first_other_failure, replay(found.first_other_branch));
  return text;
}

} // namespace troupe::lab
