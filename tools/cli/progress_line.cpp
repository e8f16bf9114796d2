// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/progress_line.hpp"

#include <fmt/format.h>

#include <array>
#include <iostream>
#include <string_view>

#include <unistd.h>

namespace troupe::cli {

std::string size_text(std::uint64_t bytes) {
  constexpr std::array<std::string_view, 5> units{"B", "KiB", "MiB", "GiB", "TiB"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1'024 && unit + 1 < units.size(); ++unit)
    value /= 1'024;
  return fmt::format("{:.{}f} {}", value, unit == 0 || value >= 100 ? 0 : 1, units[unit]);
}

progress_line::progress_line(std::string title, std::uint64_t size) : title_(std::move(title)), size_(size) {
  if (::isatty(STDERR_FILENO) == 0)
    title_.clear();
}

void progress_line::add(std::uint64_t bytes) {
  constexpr std::chrono::milliseconds every{200};
  done_ += bytes;
  const auto now = clock::now();
  if (title_.empty() || now - shown_ < every)
    return;
  const auto rate = static_cast<double>(done_) / std::chrono::duration<double>(now - begun_).count();
  const auto all = skipped_ + done_;
  shown_ = now;
  is_shown_ = true;
  const auto share = size_ > 0 ? fmt::format(" {:>3}%", 100 * all / size_) : "";
  std::cerr << fmt::format("\r\033[K{}{} {}, {}/s", title_, share, size_text(all),
                           size_text(static_cast<std::uint64_t>(rate)))
            << std::flush;
}

void progress_line::say(const std::string& text) {
  if (title_.empty())
    return;
  is_shown_ = true;
  std::cerr << fmt::format("\r\033[K{} {}: {}", title_, size_text(skipped_ + done_), text) << std::flush;
}

void progress_line::show(const std::string& text) {
  if (title_.empty())
    return;
  is_shown_ = true;
  std::cerr << fmt::format("\r\033[K{}: {}", title_, text) << std::flush;
}

void progress_line::end() {
  if (is_shown_)
    std::cerr << "\r\033[K" << std::flush;
  is_shown_ = false;
}

} // namespace troupe::cli
