// SPDX-License-Identifier: BSD-3-Clause
// Any bytes as parts of a URL, and back (RFC 3986). Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace troupe {

/// Writes one segment of a path. Dots are encoded too, as the segments "." and ".." have a meaning of their
/// own.
std::string percent_encoded(std::string_view segment);
/// Encodes all but letters, digits and the characters in `plain`, with upper-case digits.
std::string percent_encoded(std::string_view text, const char* plain);
/// Nothing if a % is not followed by two hexadecimal digits.
std::optional<std::string> percent_decoded(std::string_view text);

/// Reads a query or a form as browsers do, so what is no valid escape stands for itself.
std::vector<std::pair<std::string, std::string>> form_fields(std::string_view text);

} // namespace troupe
