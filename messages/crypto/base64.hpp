// SPDX-License-Identifier: BSD-3-Clause
// Bytes as base64 (RFC 4648), and back. The time depends on the bytes, so this is not for secrets. Pure.
#pragma once

#include "messages/types/bytes.hpp"

#include <optional>
#include <string>

namespace troupe {

/// Writes the form that every language can decode: the first alphabet, with padding.
std::string base64_encoded(byte_view data);
/// Reads either alphabet, with or without padding, as libraries differ in both.
std::optional<std::string> base64_decoded(std::string_view text);

} // namespace troupe
