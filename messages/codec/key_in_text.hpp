// SPDX-License-Identifier: BSD-3-Clause
// Finds the key of a private address in any text, also if the address is mistyped, cut off or part of a
// link. Such a text must not reach a node, a feed or a log. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace troupe {

/// Returns the digits of the first key, as a part of `text`. The result is empty if there is no key.
inline std::string_view key_in(std::string_view text) {
  constexpr std::string_view hex_digits = "0123456789abcdefABCDEF";
  constexpr std::size_t digits_min = 48; // An address and a key have 64 each, and a commit of git has 40.
  if (!text.contains('#') && !text.contains("%23"))
    return {};
  auto is_behind_address = false;
  for (auto at = text.find_first_of(hex_digits); at < text.size();) {
    const auto end = std::min(text.find_first_not_of(hex_digits, at), text.size());
    if (end - at >= digits_min) {
      const auto before = text.substr(0, at);
      const bool has_sign = before.ends_with('#') || (before.ends_with('%') && text.substr(at, 2) == "23");
      if (has_sign && (is_behind_address || before.contains("zDv")))
        return text.substr(at, end - at);
      is_behind_address = true;
    }
    at = text.find_first_of(hex_digits, end);
  }
  return {};
}

inline std::string with_keys_hidden(std::string text) {
  for (auto key = key_in(text); !key.empty(); key = key_in(text))
    text.replace(static_cast<std::size_t>(key.data() - text.data()), key.size(), "KEY");
  return text;
}

} // namespace troupe
