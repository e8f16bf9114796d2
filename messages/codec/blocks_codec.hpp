// SPDX-License-Identifier: BSD-3-Clause
// The messages of the block exchange (docs/protocols/blocks.md): their table, their limits, and how to make
// them. Pure.
#pragma once

#include "messages/codec/manifest.hpp"
#include "messages/codec/message_table.hpp"
#include "messages/codec/signing.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/blocks_generated.h"

#include <optional>
#include <vector>

namespace troupe::blocks {
inline constexpr message_table exchange_messages{
  message_row<flat<wire::BlocksWant>>{{0x0901, "blocks.want"}},
  message_row<flat<wire::BlocksCancel>>{{0x0902, "blocks.cancel"}},
  message_row<flat<wire::BlocksHave>>{{0x0903, "blocks.have"}},
  message_row<flat<wire::BlocksGet>>{{0x0904, "blocks.get"}},
  message_row<batch<wire::BlocksPiece>>{{0x0905, "blocks.piece"}},
  message_row<flat<wire::BlocksRefusal>>{{0x0906, "blocks.refusal"}},
  message_row<flat<wire::BlocksAccount>>{{0x0907, "blocks.account"}},
  message_row<flat<wire::BlocksPayment>>{{0x0908, "blocks.payment"}}};
static_assert(has_unique_types(exchange_messages));
} // namespace troupe::blocks

template <class Table>
  requires(troupe::blocks::exchange_messages.type_of<Table>() != 0)
struct troupe::frame_type<Table>
  : std::integral_constant<std::uint16_t, troupe::blocks::exchange_messages.type_of<Table>()> {};

namespace troupe::blocks {

constexpr std::size_t ranges_max = 1'024; ///< in one message

/// Numbers of parts in ascending order, without overlaps.
struct part_range {
  std::uint32_t first;
  std::uint32_t count;
  friend bool operator==(const part_range&, const part_range&) = default;
};
using part_ranges = std::vector<part_range>;

/// The numbers must be ascending.
part_ranges ranges_of(const std::vector<std::uint32_t>& numbers);
/// How many parts these are.
std::uint64_t count_of(const part_ranges& ranges);
inline bool contains(const part_ranges& ranges, std::uint32_t number) {
  return std::ranges::any_of(
    ranges, [&](const auto& range) { return number >= range.first && number - range.first < range.count; });
}

enum class refusal : std::uint8_t {
  missing = 1, ///< the peer does not have the parts
  busy = 2,    ///< too much was requested
  unpaid = 3,  ///< the price is wrong, or the credit is used up
};

/// What messages call a file when this peer asks for it, also in the answers. Whoever knows an address can
/// read the file, so a question must not tell it. The alias proves that the asker knows it, and is of no use
/// to anybody else. It begins with the prefix_of the address, by which the receiver finds the file.
digest alias_of(const digest& file, const peer_id& asker);
/// Under this hash, the overlay knows who has the file.
digest announced_as(const digest& file);

/// The alias of the file that a message is about.
digest file_in(const auto& message) {
  return from_wire(*message.file());
}
part_ranges ranges_in(const flatbuffers::Vector<const wire::PartRange*>* field);
/// Nothing if there is none, or if its address begins differently from the alias.
std::optional<manifest> manifest_in(const wire::BlocksHave& have);
/// False if ranges overlap, are not ascending or go beyond the last possible part, or if there are more than
/// ranges_max.
bool is_valid(const part_ranges& ranges);
inline bool is_valid(const wire::BlocksWant&) {
  return true;
}
/// A request and a refusal must also name a part, and a manifest must be that of the file.
template <class Table>
bool is_valid(const Table& message) {
  const auto ranges = ranges_in(message.parts());
  if constexpr (std::is_same_v<Table, wire::BlocksHave>)
    return is_valid(ranges) && (!message.manifest() || manifest_in(message));
  else
    return is_valid(ranges) && (!ranges.empty() || std::is_same_v<Table, wire::BlocksCancel>);
}

chunk_ptr want_frame(const digest& file);
/// Without parts, it cancels everything.
chunk_ptr cancel_frame(const digest& file, const part_ranges& parts = {});
chunk_ptr have_frame(const digest& file, const std::optional<manifest>& about, const part_ranges& parts,
                     std::uint64_t price = 0);
chunk_ptr get_frame(const digest& file, const part_ranges& parts, std::uint64_t price = 0);
chunk_ptr refusal_frame(const digest& file, const part_ranges& parts, refusal why, std::uint64_t price = 0);

constexpr std::uint64_t price_max = 1'000'000'000; ///< for each byte; so the cost of a part has 50 bits
constexpr std::uint64_t total_max = INT64_MAX;     ///< of payments

/// All that one peer has ever owed another one.
struct signed_total {
  std::uint64_t total = 0;
  signature seal = {};
  friend bool operator==(const signed_total&, const signed_total&) = default;
};
signed_total payment_in(const auto& message) {
  return {message.total(), from_wire(*message.seal())};
}
/// What the payer signs.
bytes payment_statement(std::string_view network, const peer_id& payer, const peer_id& payee,
                        std::uint64_t total);
/// Both ids must be those of Ed25519 keys.
chunk_ptr payment_frame(const peer_id& payer, const peer_id& payee, const signed_total& payment,
                        bool is_awaited);
chunk_ptr account_frame(std::uint64_t price, std::uint64_t credit, const signed_total& latest);

/// 16 blocks with the proof that they belong to a file.
struct file_part {
  bytes data; ///< without the padding of the last block
  std::vector<digest> path;
};

/// The first 8 bytes, which an address shares with its aliases. Pieces name their file by them, as a whole
/// digest in each would add a third to the traffic besides content.
std::uint64_t prefix_of(const digest& file);
std::vector<digest> path_in(byte_view joined);
bytes joined(const std::vector<digest>& path);

constexpr std::size_t piece_size = 63 * 1'024; ///< bytes; with its proof, a piece fits into a pooled chunk

/// The whole part as frames.
std::vector<chunk_ptr> encode(const digest& file, std::uint32_t number, const file_part& what);

} // namespace troupe::blocks
