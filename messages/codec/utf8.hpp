// SPDX-License-Identifier: BSD-3-Clause
// Checks whether received bytes are UTF-8 text (RFC 3629): no overlong forms, no
// surrogates, nothing above U+10FFFF.
#pragma once

#include "messages/types/bytes.hpp"

#include <string>
#include <string_view>

namespace troupe {

bool is_utf8(byte_view data);
/// Length in bytes of the character at the start of `rest`, 1 to 4, or 0 if it is invalid.
/// `rest` must not be empty.
std::size_t utf8_character_size(byte_view rest);
/// Returns the text with each invalid byte replaced by U+FFFD.
std::string mended_utf8(std::string_view text);
/// The same for a JSON text, where half of a surrogate pair is replaced, too. JavaScript's slice() leaves
/// such halves. A byte order mark is dropped.
std::string mended_json(std::string_view text);
constexpr std::size_t printed_max = 1'024;
/// The same, and control characters are replaced as well. For texts of strangers in terminals and logs. What
/// is longer than `bytes_max` ends with "...".
std::string printable(std::string_view text, std::size_t bytes_max = std::string_view::npos);

} // namespace troupe
