// SPDX-License-Identifier: BSD-3-Clause
// SHA-256 of several messages at once. Each round of one hash waits for the round before it, so the SHA
// instructions of x86 have time for a second hash. Pure.
#pragma once

#include "messages/crypto/sha256.hpp"

#include <vector>

namespace troupe {

/// The hashes of both. That is faster than sha256() if they have the same size, a multiple of 64 bytes.
std::array<digest, 2> sha256_pair(byte_view first, byte_view second);

/// sha256_padded() is fastest with a multiple of so many messages.
constexpr std::size_t sha256_lanes = 16;
/// The hashes of these messages, each filled up with zeros to `size`, which must be a multiple of 64 bytes.
/// That is faster than sha256(), most of all if the zeros are the larger part.
std::vector<digest> sha256_padded(std::span<const byte_view> messages, std::size_t size);

} // namespace troupe
