// SPDX-License-Identifier: BSD-3-Clause
// A claim says that a node still wants the chunks of an upload. Its id is the address of a chunk that holds a
// secret, and its owner ends the claim by publishing that chunk, the ending. Pure. See
// docs/protocols/chunks.md, "Claims".
#pragma once

#include "messages/coding/chunk_kinds.hpp"

namespace troupe::chunks {

/// For chunks that have come without a claim. Nobody can end it.
constexpr digest no_claim{};
/// For chunks that a node has only fetched for a reader. This claim has always ended.
constexpr digest cache_claim{1};

constexpr std::size_t ending_size = 8 + sizeof(digest); ///< bytes, with the span

inline bytes ending_of(const digest& secret) {
  return make_chunk(secret.size(), secret);
}
inline digest claim_of(const digest& secret) {
  return address_of(secret.size(), secret);
}

} // namespace troupe::chunks
