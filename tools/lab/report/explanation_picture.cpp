// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/report/explanation_picture.hpp"

#include "tools/lab/branch/explanation_text.hpp"
#include "tools/lab/report/plot.hpp"
#include "tools/lab/report/report_style.hpp"
#include "tools/lab/result/number_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace troupe::lab {

std::string explanation_picture(const explanation& found, const run_record& run) {
  constexpr std::size_t caption_characters = 140;
  constexpr double line_height = 18, plot_top = 30;
  const plot_frame frame{std::max(found.failed_at, duration{1}), 220};
  const auto caption_y = [&](std::size_t line) {
    return frame.bottom() + line_height * static_cast<double>(line + 2) + 6;
  };
  const auto left = coordinate(frame.left);
  markup picture;
  picture.open("svg", {{"xmlns", "http://www.w3.org/2000/svg"},
                       {"style", "background: var(--card)"},
                       {"viewBox", fmt::format("0 {} {} {}", -plot_top, frame.width,
                                               plot_top + caption_y(found.jumps.size() + 1))}});
  picture.style(report_style);
  picture.element("text", {{"class", "strong"}, {"x", left}, {"y", "-8"}},
                  fmt::format("{}, seed {}: share of the branches from each moment that fail {}",
                              run.scenario, run.seed, found.check));
  draw_bands(picture, frame, joined_spans(run.faults, frame.end / 500));
  draw_axes(picture, frame, {{0, "0 %"}, {0.5, "50 %"}, {1, "100 %"}});
  std::string line;
  for (const auto& point : found.points) {
    const auto x = coordinate(frame.x(point.moment.at));
    line += fmt::format("{}{} {}", line.empty() ? "M" : "L", x, coordinate(frame.y(point.level)));
    picture.open("circle",
                 {{"class", "f0"}, {"cx", x}, {"cy", coordinate(frame.y(point.share.value()))}, {"r", "3"}});
    picture.element(
      "title", fmt::format("event {}: {} of {}", point.moment.event, point.share.failed, point.share.runs));
    picture.close();
  }
  picture.leaf("path", {{"class", "curve cbad"}, {"d", line}});
  picture.element("text", {{"x", left}, {"y", coordinate(caption_y(0))}}, explanation_summary(found));
  for (std::size_t number = 0; const auto& jump : found.jumps) {
    draw_instant(picture, frame, jump.until.at, std::to_string(++number));
    picture.element(
      "text", {{"x", left}, {"y", coordinate(caption_y(number))}},
      shortened(fmt::format("{}: {}", number, fmt::join(jump.happened, "; ")), caption_characters));
  }
  picture.close();
  return picture.finished();
}

} // namespace troupe::lab
