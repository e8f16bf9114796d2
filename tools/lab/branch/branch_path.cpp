// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/branch/branch_path.hpp"

#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace troupe::lab {

std::string branch_text(const branch_path& path) {
  std::string text;
  for (const auto& [event, seed] : path)
    text += fmt::format("{}{}:{}", text.empty() ? "" : ",", event, seed);
  return text;
}

expected<branch_path, explained> parse_branch(std::string_view text) {
  const auto read = [](std::string_view digits, std::uint64_t& number) {
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return error == std::errc{} && end == digits.data() + digits.size();
  };
  branch_path path;
  for (std::size_t begin = 0; !text.empty() && begin <= text.size();) {
    const auto part = text.substr(begin, text.find(',', begin) - begin);
    const auto colon = part.find(':');
    branch_point point;
    if (colon == part.npos || !read(part.substr(0, colon), point.event) ||
        !read(part.substr(colon + 1), point.seed) || (!path.empty() && point.event <= path.back().event))
      return unexpected(
        explained{"a branch is EVENT:SEED, or several with ascending events as in 1200:7,3400:2, not " +
                  printable(text, printed_max)});
    path.push_back(point);
    begin += part.size() + 1;
  }
  return path;
}

std::string branch_flag(const branch_path& path) {
  return path.empty() ? "" : " --branch " + branch_text(path);
}

branch_path branched(branch_path trunk, branch_point point) {
  std::erase_if(trunk, [&](const branch_point& later) { return later.event >= point.event; });
  trunk.push_back(point);
  return trunk;
}

} // namespace troupe::lab
