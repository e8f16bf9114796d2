// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/toml_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace troupe {
namespace {

/// Returns the position of the last quote of the string that begins at `first`, or the end of the text.
std::size_t end_of_toml_string(std::string_view text, std::size_t first) {
  const char quote = text[first];
  const std::string three(3, quote);
  const bool has_lines = text.substr(first).starts_with(three);
  for (auto at = first + (has_lines ? three.size() : 1); at < text.size(); ++at) {
    if (text[at] == '\\' && quote == '"')
      ++at;
    else if (text[at] == quote && !has_lines)
      return at;
    else if (text.substr(at).starts_with(three)) // The content may end with quotes, too.
      return std::min(text.find_first_not_of(quote, at), text.size()) - 1;
  }
  return text.size();
}

/// Counts levels and entries outside of strings and comments. It may miscount behind a syntax error, which
/// does no harm, as the parser stops there.
expected<void, explained> check_toml_limits(std::string_view text, const std::string& file) {
  std::vector<std::size_t> open; // the level inside of each bracket or brace
  std::size_t level = 0;
  std::size_t entries = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char next = text[at];
    if (next == '"' || next == '\'')
      at = end_of_toml_string(text, at);
    else if (next == '#')
      at = std::min(text.find('\n', at), text.size()) - 1;
    else if (next == '[' || next == '{')
      open.push_back(++level);
    else if ((next == ']' || next == '}') && !open.empty())
      open.pop_back();
    else if (next == ',' || next == '\n')
      level = open.empty() ? 0 : open.back();
    else if (next == '.')
      ++level;
    if (std::string_view{"=.[{"}.find(next) != std::string_view::npos)
      ++entries;
    if (level > toml_levels_max)
      return unexpected(explained{fmt::format(
        "{}:{}: is nested more than {} levels deep (each bracket, brace and dot of a key is a level)", file,
        1 + std::ranges::count(text.substr(0, at), '\n'), toml_levels_max)});
    if (entries > toml_entries_max)
      return unexpected(explained{fmt::format(
        "{}: has more than {} keys, tables and arrays: is it the right file?", file, toml_entries_max)});
  }
  return {};
}

} // namespace

expected<toml::table, explained> parse_toml(std::string_view text, const std::string& file) {
  if (text.size() > toml_bytes_max)
    return unexpected(
      explained{fmt::format("{}: is larger than {} bytes: is it the right file?", file, toml_bytes_max)});
  if (const auto within = check_toml_limits(text, file); !within)
    return unexpected(within.error());
  try {
    return toml::parse(text);
  } catch (const toml::parse_error& error) {
    return unexpected(explained{
      fmt::format("{}:{}: is not valid TOML: {}", file, error.source().begin.line, error.description())});
  }
}

} // namespace troupe
