// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/utf8.hpp"

#include <algorithm>

namespace troupe {
namespace {

constexpr std::string_view replacement = "\xef\xbf\xbd";

/// C0, DEL and C1.
bool is_control(std::string_view character) {
  const auto first = static_cast<std::uint8_t>(character[0]);
  return first < 0x20 || first == 0x7f || (first == 0xc2 && static_cast<std::uint8_t>(character[1]) < 0xa0);
}

bool is_continuation(char c) {
  return (static_cast<std::uint8_t>(c) & 0xc0) == 0x80;
}

/// Replaces invalid bytes, and characters that are not allowed.
template <class Allowed>
std::string cleaned(std::string_view text, const Allowed& allowed) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto length = utf8_character_size(as_bytes(text));
    out += length > 0 && allowed(text.substr(0, length)) ? text.substr(0, length) : replacement;
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out;
}

} // namespace

std::size_t utf8_character_size(byte_view rest) {
  const auto lead = rest[0];
  if (lead < 0x80)
    return 1;
  const std::size_t length = lead >= 0xc2 && lead <= 0xdf   ? 2
                             : (lead & 0xf0) == 0xe0        ? 3
                             : lead >= 0xf0 && lead <= 0xf4 ? 4
                                                            : 0;
  if (length == 0 || rest.size() < length ||
      !std::ranges::all_of(rest.subspan(1, length - 1), [](std::uint8_t c) { return (c & 0xc0) == 0x80; }))
    return 0;
  const bool overlong = (lead == 0xe0 && rest[1] < 0xa0) || (lead == 0xf0 && rest[1] < 0x90);
  const bool surrogate = lead == 0xed && rest[1] > 0x9f;
  const bool above_range = lead == 0xf4 && rest[1] > 0x8f;
  return overlong || surrogate || above_range ? 0 : length;
}

bool is_utf8(byte_view data) {
  while (!data.empty()) {
    const auto length = utf8_character_size(data);
    if (length == 0)
      return false;
    data = data.subspan(length);
  }
  return true;
}

std::string mended_utf8(std::string_view text) {
  return cleaned(text, [](std::string_view) { return true; });
}

std::string mended_json(std::string_view text) {
  constexpr std::size_t escape_size = 6;
  text.remove_prefix(text.starts_with("\xef\xbb\xbf") ? 3 : 0);
  auto json = is_utf8(as_bytes(text)) ? std::string{text} : mended_utf8(text);
  const auto is_half = [&](std::size_t at, std::string_view second_digits) {
    return at + escape_size <= json.size() && json.compare(at, 2, "\\u") == 0 &&
           (json[at + 2] | 0x20) == 'd' && second_digits.find(json[at + 3]) != std::string_view::npos;
  };
  for (auto at = json.find('\\'); at != std::string::npos; at = json.find('\\', at + 2))
    if (is_half(at, "89abAB") && is_half(at + escape_size, "cdefCDEF"))
      at += escape_size;
    else if (is_half(at, "89abcdefABCDEF"))
      json.replace(at, escape_size, "\\ufffd");
  return json;
}

std::string printable(std::string_view text, std::size_t bytes_max) {
  auto end = std::min(text.size(), bytes_max);
  for (int i = 0; i < 3 && end > 0 && end < text.size() && is_continuation(text[end]); ++i)
    --end; // do not cut a character
  auto made = cleaned(text.substr(0, end), [](std::string_view character) { return !is_control(character); });
  return end < text.size() ? made + "..." : made;
}

} // namespace troupe
