// SPDX-License-Identifier: BSD-3-Clause
// The messages of a protocol in one table. Frame types come from it, and so do the handle, the sink and the
// handlers of the protocol's actor (actors/peer/protocol_interface.hpp), and the names in the laboratory.
#pragma once

#include "messages/codec/frame_writer.hpp"
#include "messages/types/flat.hpp"
#include "messages/types/peer_id.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <type_traits>

namespace troupe {

struct message_entry {
  std::uint16_t type; ///< of its frames
  std::string_view name;
};
/// `Message` is flat<Table>, or batch<Table> if consecutive frames are to be passed on together.
template <class Message>
struct message_row : message_entry {};

template <class... Messages>
struct message_table {
  std::array<message_entry, sizeof...(Messages)> rows;

  constexpr explicit message_table(message_row<Messages>... all) : rows{all...} {}

  /// 0 if the protocol has no such message.
  template <class Table>
  constexpr std::uint16_t type_of() const {
    const std::array fits{
      (std::is_same_v<Messages, flat<Table>> || std::is_same_v<Messages, batch<Table>>)...};
    const auto row = static_cast<std::size_t>(std::ranges::find(fits, true) - fits.begin());
    return row < rows.size() ? rows[row].type : 0;
  }
};

/// Whether no two messages of these tables have the same frame type.
constexpr bool has_unique_types(const auto&... tables) {
  const auto uses = [&](std::uint16_t type) {
    return (std::ranges::count(tables.rows, type, &message_entry::type) + ...);
  };
  return (std::ranges::all_of(tables.rows, [&](const message_entry& row) { return uses(row.type) == 1; }) &&
          ...);
}

/// A message and its sender, as the input of a machine.
template <class Table>
struct from_peer {
  peer_id peer;
  flat<Table> message;
};

/// Makes a frame with one of the functions that flatc generates: `make_frame(wire::CreateChunkCancel, id)`.
template <class Table, class... Fields>
chunk_ptr make_frame(flatbuffers::Offset<Table> (*create)(flatbuffers::FlatBufferBuilder&, Fields...),
                     std::type_identity_t<Fields>... fields) {
  flatbuffers::FlatBufferBuilder builder;
  builder.Finish(create(builder, fields...));
  return single_frame<Table>(builder);
}

/// Empty if the field is missing.
inline byte_view bytes_in(const flatbuffers::Vector<std::uint8_t>* field) {
  return field ? byte_view{field->data(), field->size()} : byte_view{};
}

} // namespace troupe
