// SPDX-License-Identifier: BSD-3-Clause
// A claim says that a node still wants the chunks of an upload. The claim's id is the address of a secret
// chunk, called its ending. To end the claim, the owner publishes that chunk. This file does no I/O. See
// docs/protocols/chunks.md, "Claims".
#pragma once

#include "messages/coding/chunk_kinds.hpp"

namespace troupe::chunks {

/// For chunks that have come without a claim. Nobody can end it.
constexpr digest no_claim{};
/// The claim of cached chunks, which a node has fetched for a reader. It counts as ended from the start.
constexpr digest cache_claim{1};

constexpr std::size_t ending_size = 8 + sizeof(digest); ///< bytes, with the span

inline bytes ending_of(const digest& secret) {
  return make_chunk(secret.size(), secret);
}
inline digest claim_of(const digest& secret) {
  return address_of(secret.size(), secret);
}

} // namespace troupe::chunks
