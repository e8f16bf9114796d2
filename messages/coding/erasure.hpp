// SPDX-License-Identifier: BSD-3-Clause
// Reed-Solomon erasure code over GF(2^8): splits a payload into `total` fragments of equal size, any `needed`
// of which restore it. The first `needed` fragments are the payload itself. The code is defined in
// docs/protocols/brb.md, "Large payloads". Pure functions.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/expected.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace troupe::coding {

constexpr std::size_t fragments_max = 255; ///< maximum number of fragments of one payload

/// 1 <= needed <= total <= fragments_max.
struct erasure_code {
  std::size_t needed = 1;
  std::size_t total = 1;
};

struct indexed_fragment {
  std::size_t index = 0; ///< from 0
  byte_view data;
};

enum class erasure_errc : std::uint8_t {
  too_few = 1,      ///< fewer distinct fragments than needed
  wrong_index = 2,  ///< an index is not below the total
  wrong_length = 3, ///< a fragment has the wrong size for this payload
};

/// Size of each fragment of a payload of `size` bytes; 0 for an empty payload.
constexpr std::size_t fragment_size(std::size_t size, std::size_t needed) {
  return (size + needed - 1) / needed;
}

/// Returns all `total` fragments in order. The payload is padded with zeros to a multiple of `needed`.
std::vector<bytes> encode(byte_view payload, erasure_code code);
/// Only the fragments behind the first `needed`, of a payload that needs no padding.
std::vector<bytes> encode_parity(byte_view payload, erasure_code code);
/// Restores the payload of `size` bytes from any `needed` of its fragments; additional ones and
/// duplicates are ignored. Does not notice fragments of different payloads: compare hashes if the
/// fragments are not trusted.
expected<bytes, erasure_errc> decode(std::span<const indexed_fragment> fragments, erasure_code code,
                                     std::size_t size);

} // namespace troupe::coding
