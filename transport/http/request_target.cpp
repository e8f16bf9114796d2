// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/request_target.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace troupe::transport {
namespace {

/// The character that "%xx" at this place stands for.
std::optional<char> escaped(std::string_view text, std::size_t at) {
  const auto* const digits = text.data() + at + 1;
  unsigned char value = 0;
  if (at + 2 >= text.size() || std::from_chars(digits, digits + 2, value, 16).ptr != digits + 2)
    return std::nullopt;
  return static_cast<char>(value);
}

/// `slash` is what %2F becomes.
std::optional<std::string> decoded_path(std::string_view text, std::string_view slash) {
  if (text.find('%') == text.npos)
    return std::string{text};
  std::string path;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      path += text[i];
      continue;
    }
    const auto letter = escaped(text, i);
    if (!letter)
      return std::nullopt;
    if (*letter == '/')
      path += slash;
    else if (*letter == '\0') // it would cut the name of a file short
      path += "%00";
    else
      path += *letter;
    i += 2;
  }
  return path;
}

/// As browsers do it: what is no valid escape stands for itself.
std::string decoded_value(std::string_view text) {
  std::string value;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (const auto letter = text[i] == '%' ? escaped(text, i) : std::nullopt) {
      value += *letter;
      i += 2;
    } else {
      value += text[i] == '+' ? ' ' : text[i];
    }
  }
  return value;
}

http_fields parse_query(std::string_view text) {
  http_fields all;
  while (!text.empty()) {
    const auto field = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(field.size() + 1, text.size()));
    const auto equals = std::min(field.find('='), field.size());
    if (!field.empty())
      all.emplace_back(decoded_value(field.substr(0, equals)),
                       decoded_value(field.substr(std::min(equals + 1, field.size()))));
  }
  return all;
}

bool starts_with_scheme(std::string_view target, std::string_view scheme) {
  return target.size() >= scheme.size() && std::equal(scheme.begin(), scheme.end(), target.begin(),
                                                      [](char low, char any) { return low == (any | 0x20); });
}

/// `plain` lists the characters that need no escape besides letters and digits.
std::string encoded(std::string_view text, std::string_view plain) {
  std::string made;
  for (const char each : text) {
    const char low = static_cast<char>(each | 0x20);
    if ((low >= 'a' && low <= 'z') || (each >= '0' && each <= '9') || plain.find(each) != plain.npos)
      made += each;
    else
      made += fmt::format("%{:02X}", static_cast<unsigned char>(each));
  }
  return made;
}

} // namespace

std::optional<request_target> parse_target(std::string_view target) {
  request_target parts;
  for (const std::string_view scheme : {"http://", "https://"})
    if (starts_with_scheme(target, scheme)) {
      target.remove_prefix(scheme.size());
      parts.authority = target.substr(0, target.find_first_of("/?#"));
      target.remove_prefix(parts.authority.size());
      if (parts.authority.empty())
        return std::nullopt;
      break;
    }
  const bool whole = !parts.authority.empty();
  if (!target.starts_with('/') && target != "*" && !whole)
    return std::nullopt;
  target = target.substr(0, target.find('#'));
  const auto end = std::min(target.find('?'), target.size());
  const auto escaped_path = target.substr(0, end);
  auto path = decoded_path(escaped_path, "%2F"); // an encoded slash does not separate segments
  if (!path)
    return std::nullopt;
  parts.path = path->empty() ? "/" : std::move(*path);
  parts.name = decoded_path(escaped_path.substr(escaped_path.rfind('/') + 1), "/").value_or("");
  parts.raw_path = escaped_path;
  parts.query = parse_query(target.substr(std::min(end + 1, target.size())));
  return parts;
}

std::string target_of(const http_request& request) {
  auto target = encoded(request.path, "-._~/:@!$&'()*+,;=");
  for (std::size_t at = 0; (at = target.find("%252F", at)) != target.npos;)
    target.erase(at + 1, 2); // an encoded slash is encoded already
  if (!request.raw_path.empty())
    target = request.raw_path;
  char before = '?';
  for (const auto& [name, value] : request.query) {
    target += before + encoded(name, "-._~") + '=' + encoded(value, "-._~");
    before = '&';
  }
  return target;
}

} // namespace troupe::transport
