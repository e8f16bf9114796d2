// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/requested_part.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>

namespace troupe::transport {
namespace {

/// Nothing if it is no number. One that is too large counts as the largest.
std::optional<std::uint64_t> parse_number(std::string_view digits) {
  std::uint64_t number = 0;
  const auto* const end = digits.data() + digits.size();
  const auto [read, failed] = std::from_chars(digits.data(), end, number);
  if (digits.empty() || read != end || failed == std::errc::invalid_argument)
    return std::nullopt;
  return failed == std::errc{} ? number : std::numeric_limits<std::uint64_t>::max();
}

std::string_view trimmed(std::string_view text) {
  const auto first = std::min(text.find_first_not_of(" \t"), text.size());
  return text.substr(first, text.find_last_not_of(" \t") + 1 - first);
}

std::string_view without_weakness(std::string_view tag) {
  return tag.starts_with("W/") ? tag.substr(2) : tag;
}

/// `list` is the value of If-Match or If-None-Match: `*`, or tags with commas between them. A tag may contain
/// commas.
bool lists(std::string_view list, std::string_view tag, bool takes_weak) {
  if (trimmed(list) == "*")
    return true;
  for (;;) {
    const auto begin = list.find('"');
    const auto end = begin == list.npos ? begin : list.find('"', begin + 1);
    if (end == list.npos)
      return false;
    if (list.substr(begin, end + 1 - begin) == (takes_weak ? without_weakness(tag) : tag) &&
        (takes_weak || !list.substr(0, begin).ends_with("W/")))
      return true;
    list.remove_prefix(end + 1);
  }
}

/// Returns nothing if the request lacks the header, which may have several lines.
std::optional<bool> header_lists(const http_request& asked, std::string_view header, std::string_view tag) {
  std::optional<bool> is_listed;
  for (const auto& [name, value] : asked.headers)
    if (name == header)
      is_listed = is_listed == true || lists(value, tag, header == "if-none-match");
  return is_listed;
}

std::string_view etag_of(const http_response& response) {
  for (const auto& [name, value] : response.headers)
    if (name == "ETag")
      return value;
  return {};
}

} // namespace

std::optional<byte_range> parse_range(std::string_view header, std::uint64_t body_size) {
  const auto equals = header.find('=');
  if (body_size == 0 || equals == header.npos || trimmed(header.substr(0, equals)) != "bytes")
    return std::nullopt;
  const auto range = trimmed(header.substr(equals + 1));
  const auto dash = range.find('-');
  if (dash == range.npos)
    return std::nullopt;
  const auto first = parse_number(trimmed(range.substr(0, dash)));
  const auto last = parse_number(trimmed(range.substr(dash + 1)));
  if (dash == 0) // the last bytes
    return last ? std::optional{byte_range{body_size - std::min(*last, body_size), body_size - 1}}
                : std::nullopt;
  if (!first || (!last && dash + 1 != range.size()) || (last && *last < *first))
    return std::nullopt;
  return byte_range{*first, std::min(last.value_or(body_size), body_size - 1)};
}

http_response requested_part(const http_request& asked, http_response whole, bool with_body) {
  const std::string tag{etag_of(whole)};
  if (whole.status != 200 || asked.method != "GET" || tag.empty())
    return whole;
  if (header_lists(asked, "if-match", tag) == false)
    return http_error(412, "the content is not the one that If-Match names");
  if (header_lists(asked, "if-none-match", tag) == true) {
    whole.status = 304;
    whole.body.clear();
    whole.stream = nullptr;
    whole.file.reset();
    return whole;
  }
  if (whole.stream)
    return whole;
  whole.headers.emplace_back("Accept-Ranges", "bytes");
  const auto only_if = asked.header("if-range");
  const bool current = only_if.empty() || (only_if == tag && !tag.starts_with("W/"));
  const auto size = whole.file ? whole.file->size : whole.body.size();
  const auto range = with_body && current ? parse_range(asked.header("range"), size) : std::nullopt;
  if (!range)
    return whole;
  if (!range->satisfiable()) {
    auto refusal = http_error(416, fmt::format("the body has only {} bytes", size));
    refusal.headers.emplace_back("Content-Range", fmt::format("bytes */{}", size));
    return refusal;
  }
  whole.status = 206;
  whole.headers.emplace_back("Content-Range", fmt::format("bytes {}-{}/{}", range->first, range->last, size));
  const auto length = range->last + 1 - range->first;
  if (whole.file) {
    whole.file->first = range->first;
    whole.file->size = length;
  } else {
    whole.body = whole.body.substr(range->first, length);
  }
  return whole;
}

} // namespace troupe::transport
