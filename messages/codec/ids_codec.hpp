// SPDX-License-Identifier: BSD-3-Clause
// The ids of operations as bytes, and the frames in which an old key hands them to its successor. Pure. See
// docs/protocols/brb.md, "Ids".
#pragma once

#include "messages/codec/brb_codec.hpp"

namespace troupe {

using id_hash = std::array<std::uint8_t, 16>;
using command_hash = std::array<std::uint8_t, 8>;
struct named_operation {
  id_hash id;
  command_hash command;
};

void append_ids(bytes& to, std::span<const named_operation> all);
expected<std::vector<named_operation>, agreement_codec_errc> read_ids(byte_view from);

} // namespace troupe

namespace troupe::brb {

constexpr std::size_t page_ids_max = 8192;

struct ids_query {
  group_id group{};
  std::uint64_t delivered = 0; ///< the last slot of the old key that has happened
  id_hash after{};
};

struct ids_page {
  id_hash after{};
  std::vector<named_operation> all; ///< ascending; empty after the last id
};

flat<wire::BrbIdsQuery> encode(const ids_query& message);
flat<wire::BrbIds> encode(const ids_page& message);

expected<ids_query, agreement_codec_errc> decode(const wire::BrbIdsQuery& from);
/// Malformed unless each id is greater than `after` and than the id before it.
expected<ids_page, agreement_codec_errc> decode(const wire::BrbIds& from);

} // namespace troupe::brb
