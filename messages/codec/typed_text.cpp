// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/typed_text.hpp"

#include "messages/codec/hex.hpp"
#include "messages/types/multiaddr_protocol.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace troupe::typed {
namespace {

constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
constexpr std::string_view no_break_space = "\xc2\xa0"; // comes with text that is copied from a web page
constexpr std::array<std::string_view, 6> invisible{" ", "\t", "\r", "\n", byte_order_mark, no_break_space};

} // namespace

std::string_view trimmed(std::string_view text) {
  for (std::size_t size_before = 0; size_before != text.size();) {
    size_before = text.size();
    for (const auto blank : invisible) {
      if (text.starts_with(blank))
        text.remove_prefix(blank.size());
      if (text.ends_with(blank))
        text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::string lower_case(std::string_view text) {
  std::string lower{text};
  for (char& letter : lower)
    if (letter >= 'A' && letter <= 'Z')
      letter = static_cast<char>(letter - 'A' + 'a');
  return lower;
}

bool is_quoted(std::string_view text) {
  text = trimmed(text);
  return text.size() > 1 && text.front() == text.back() && (text.front() == '"' || text.front() == '\'');
}

bool is_wide(std::string_view text) {
  return text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
         text.substr(0, 2).find('\0') != std::string_view::npos;
}

expected<std::string, explained> plain_text(std::string_view content) {
  if (is_wide(content))
    return unexpected(explained{"seems to be UTF-16 or UTF-32: save it as UTF-8"});
  if (content.starts_with(byte_order_mark))
    content.remove_prefix(byte_order_mark.size());
  std::string text;
  text.reserve(content.size());
  char before = 0;
  for (const char letter : content) {
    if (letter != '\n' || before != '\r')
      text += letter == '\r' ? '\n' : letter;
    before = letter;
  }
  return text;
}

std::optional<std::uint64_t> parse_number(std::string_view text) {
  text = trimmed(text);
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size())
    return std::nullopt;
  return number;
}

std::optional<bool> parse_switch(std::string_view text) {
  const auto word = lower_case(trimmed(text));
  if (word == "true" || word == "yes" || word == "on" || word == "1")
    return true;
  if (word == "false" || word == "no" || word == "off" || word == "0")
    return false;
  return std::nullopt;
}

std::string canonical_id(std::string_view text) {
  text = trimmed(text);
  auto lower = lower_case(text);
  if (lower.starts_with("0x") && from_hex(std::string_view{lower}.substr(2)))
    return lower.substr(2);
  // In multibase, b is base32, f is base16 and k is base36.
  const bool caseless = lower.find_first_of("bfk") == 0 || lower == "me" || lower.starts_with("i:") ||
                        lower.starts_with("id:") || from_hex(lower);
  return caseless ? lower : std::string{text};
}

std::string canonical_multiaddr(std::string_view text) {
  text = trimmed(text);
  std::string address;
  auto awaited = multiaddr_value::none; // the value that the last protocol needs
  while (text.starts_with('/') && awaited != multiaddr_value::path) {
    const auto part = text.substr(1, text.find('/', 1) - 1);
    text.remove_prefix(part.size() + 1);
    const auto name = lower_case(part);
    const auto* protocol =
      awaited == multiaddr_value::none ? find_multiaddr_protocol(std::string_view{name}) : nullptr;
    address += '/';
    address += protocol ? name : awaited == multiaddr_value::peer ? canonical_id(part) : std::string{part};
    awaited = protocol ? protocol->value : multiaddr_value::none;
  }
  return address.append(text);
}

std::string canonical_host_port(std::string_view text) {
  constexpr std::string_view scheme = "http://";
  text = trimmed(text);
  if (lower_case(text).starts_with(scheme)) {
    text.remove_prefix(scheme.size());
    if (text.ends_with('/'))
      text.remove_suffix(1);
  }
  // The zone of an IPv6 address names an interface, whose letter case matters.
  const auto zone = std::min(text.find('%'), text.size());
  return lower_case(text.substr(0, zone)).append(text.substr(zone));
}

} // namespace troupe::typed
