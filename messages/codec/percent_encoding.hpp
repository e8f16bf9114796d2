// SPDX-License-Identifier: BSD-3-Clause
// Any bytes as one segment of a URL's path, and back (RFC 3986). Pure.
#pragma once

#include "messages/codec/hex.hpp"

#include <string>

namespace troupe {

/// Dots are encoded too, as the segments "." and ".." have a meaning of their own.
inline std::string percent_encoded(std::string_view segment) {
  std::string text;
  for (const char each : segment) {
    const bool is_plain = (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
                          (each >= '0' && each <= '9') || each == '-' || each == '_' || each == '~';
    text += is_plain ? std::string{each} : "%" + to_hex(as_bytes({&each, 1}));
  }
  return text;
}

/// Nothing if a % is not followed by two hexadecimal digits.
inline std::optional<std::string> percent_decoded(std::string_view text) {
  std::string segment;
  for (auto at = text.find('%'); at != std::string_view::npos; at = text.find('%')) {
    const auto escaped = from_hex(text.substr(at + 1, 2));
    if (!escaped || escaped->size() != 1)
      return std::nullopt;
    segment.append(text.substr(0, at)).append(as_text(*escaped));
    text.remove_prefix(at + 3);
  }
  return segment.append(text);
}

} // namespace troupe
