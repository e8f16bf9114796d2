// SPDX-License-Identifier: BSD-3-Clause
// SHA-256 of two messages at once. Each round of one hash waits for the round before it, so the SHA
// instructions of x86 have time for a second hash. Pure.
#pragma once

#include "messages/crypto/sha256.hpp"

namespace troupe {

/// The hashes of both. That is faster than sha256() if they have the same size, a multiple of 64 bytes.
std::array<digest, 2> sha256_pair(byte_view first, byte_view second);

} // namespace troupe
