// SPDX-License-Identifier: BSD-3-Clause
// The grammars of Idempotency-Key (RFC 8941, 3.3) and If-Match (RFC 9110, 13.1.1). They run on the caller's
// thread.
#include "actors/durable/http/call_headers.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

constexpr std::string_view header_blanks = " \t";

/// Returns the values of all lines with this name.
std::vector<std::string_view> header_lines(const http_request& request, std::string_view name) {
  std::vector<std::string_view> lines;
  for (const auto& [field, value] : request.headers)
    if (field == name)
      lines.emplace_back(value);
  return lines;
}

// The functions whose names begin with `take_` remove what they have read from the start of `rest`.

bool take_prefix(std::string_view& rest, std::string_view prefix) {
  const bool is_there = rest.starts_with(prefix);
  rest.remove_prefix(is_there ? prefix.size() : 0);
  return is_there;
}

void take_any_of(std::string_view& rest, std::string_view letters) {
  rest.remove_prefix(std::min(rest.find_first_not_of(letters), rest.size()));
}

std::string_view take_until(std::string_view& rest, std::string_view ends) {
  const auto taken = rest.substr(0, rest.find_first_of(ends));
  rest.remove_prefix(taken.size());
  return taken;
}

/// Reads a String whose opening quote has been taken. Unlike RFC 8941 it allows bytes beyond ASCII, so that
/// each key that works without quotes can also be put in quotes.
std::optional<std::string> take_string(std::string_view& rest) {
  for (std::string text;;) {
    text += take_until(rest, R"("\)");
    if (take_prefix(rest, "\""))
      return text;
    if (take_prefix(rest, R"(\")"))
      text += '"';
    else if (take_prefix(rest, R"(\\)"))
      text += '\\';
    else
      return std::nullopt;
  }
}

/// Skips the parameters of an Item, such as `;try=2;late`. Returns false if one is malformed.
bool take_parameters(std::string_view& rest) {
  while (take_prefix(rest, ";")) {
    take_any_of(rest, header_blanks);
    if (take_until(rest, "=;,\" \t").empty())
      return false;
    if (!take_prefix(rest, "="))
      continue;
    if (take_prefix(rest, "\"") ? !take_string(rest) : take_until(rest, ";,\" \t").empty())
      return false;
  }
  return true;
}

/// Returns whether a value that does not begin with a quote is several words with commas between them. A
/// proxy makes such a value of several lines of the header.
bool is_list_of_keys(std::string_view rest) {
  for (std::size_t count = 1;; ++count) {
    if (take_prefix(rest, "\"") ? !take_string(rest) || !take_parameters(rest)
                                : take_until(rest, ", \t").empty())
      return false;
    take_any_of(rest, header_blanks);
    if (!take_prefix(rest, ","))
      return rest.empty() && count > 1;
    take_any_of(rest, header_blanks);
  }
}

/// Returns the entity tags of one line of If-Match, as they are written. Returns nullopt if the line is
/// malformed.
std::optional<std::vector<std::string_view>> entity_tags_in(std::string_view rest) {
  const auto is_allowed = [](unsigned char letter) { return letter > ' ' && letter != 0x7f; };
  std::vector<std::string_view> tags;
  for (take_any_of(rest, ", \t"); !rest.empty(); take_any_of(rest, ", \t")) {
    const auto start = rest;
    take_prefix(rest, "W/");
    if (!take_prefix(rest, "\"") || !std::ranges::all_of(take_until(rest, "\""), is_allowed) ||
        !take_prefix(rest, "\""))
      return std::nullopt;
    tags.push_back(start.substr(0, start.size() - rest.size()));
    take_any_of(rest, header_blanks);
    if (!rest.empty() && !rest.starts_with(','))
      return std::nullopt;
  }
  return tags;
}

} // namespace

bool has_idempotency_key(const http_request& request) {
  // The names that other services use.
  return std::ranges::any_of(request.headers,
                             [](const auto& field) {
                               const std::string_view name = field.first;
                               return name == "idempotency-key" || name == "x-idempotency-key" ||
                                      name == "idempotency_key" || name == "idempotencykey";
                             }) ||
         request.has_parameter("idempotency_key") || request.has_parameter("idempotency-key");
}

expected<std::string, explained> idempotency_key_of(const http_request& request) {
  if (!has_idempotency_key(request))
    return std::string{};
  const auto lines = header_lines(request, "idempotency-key");
  if (lines.empty())
    return unexpected(explained{"an idempotency key only counts in the header Idempotency-Key"});
  if (lines.size() > 1 || is_list_of_keys(lines.front()))
    return unexpected(
      explained{"the request has more than one Idempotency-Key: send one, in quotes if it has a comma"});
  return idempotency_key_in(lines.front());
}

expected<std::string, explained> idempotency_key_in(std::string_view value) {
  auto rest = value;
  std::optional<std::string> key{rest};
  if (take_prefix(rest, "\"")) {
    key = take_string(rest);
    if (!key || !take_parameters(rest) || !rest.empty())
      return unexpected(explained{"the Idempotency-Key is malformed: put the whole key in quotes, and a "
                                  "backslash before each quote or backslash within it"});
  }
  // An empty key would count as none, and the client would wrongly believe that it can repeat the call
  // safely.
  if (key->empty())
    return unexpected(explained{"the Idempotency-Key is empty"});
  return *std::move(key);
}

expected<std::vector<std::string>, explained> if_match_of(const http_request& request) {
  const auto lines = header_lines(request, "if-match");
  const auto has = [&](std::string_view name) { return !header_lines(request, name).empty(); };
  if (request.method != "GET") {
    if (has("if-none-match"))
      return unexpected(explained{"If-None-Match cannot be checked here: only If-Match can"});
    // RFC 9110, 13.1.4 lets If-Match take the place of this header.
    if (has("if-unmodified-since") && lines.empty())
      return unexpected(
        explained{"If-Unmodified-Since cannot be checked, as no time of a change is stored: use If-Match"});
  }
  if (lines.size() == 1 && lines.front() == "*")
    return std::vector<std::string>{"*"};
  std::vector<std::string> wanted;
  std::size_t count = 0;
  for (const auto line : lines) {
    const auto tags = entity_tags_in(line);
    if (!tags)
      return unexpected(explained{"If-Match must be *, or ETags in quotes with commas between them"});
    count += tags->size();
    // Tags that no state can have are left out: weak ones, long ones, and "*" in quotes, which the shard
    // would take for any state.
    for (const auto tag : *tags)
      if (tag.starts_with('"') && tag.size() - 2 <= entity_tag_max && tag != R"("*")")
        wanted.emplace_back(tag.substr(1, tag.size() - 2));
  }
  if (count > entity_tags_max)
    return unexpected(explained{fmt::format("If-Match has at most {} ETags", entity_tags_max)});
  // An empty list would mean that there is no condition. The tag of a state is hexadecimal, so none has this
  // one.
  if (wanted.empty() && !lines.empty())
    wanted.emplace_back("none");
  return wanted;
}

} // namespace troupe::durable
