// SPDX-License-Identifier: BSD-3-Clause
// The messages about chunks (docs/protocols/chunks.md): their tables, their limits, and how to make them.
// Addresses of chunks are not verified here. Pure.
#pragma once

#include "messages/codec/message_table.hpp"
#include "messages/crypto/sha256.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/chunks_generated.h"

#include <optional>
#include <string>
#include <vector>

namespace troupe::chunks {

inline constexpr message_table retrieval_messages{
  message_row<flat<wire::ChunkRequest>>{{0x0b01, "chunks.request"}},
  message_row<flat<wire::ChunkCancel>>{{0x0b02, "chunks.cancel"}},
  message_row<flat<wire::ChunkAnswer>>{{0x0b03, "chunks.answer"}}};
inline constexpr message_table stream_messages{
  message_row<flat<wire::StreamInvite>>{{0x0b04, "chunks.invite"}},
  message_row<flat<wire::StreamSubscribe>>{{0x0b05, "chunks.subscribe"}},
  message_row<flat<wire::StreamOffered>>{{0x0b06, "chunks.offered"}},
  message_row<flat<wire::StreamWanted>>{{0x0b07, "chunks.wanted"}},
  message_row<batch<wire::StreamDelivery>>{{0x0b08, "chunks.delivery"}},
  message_row<flat<wire::StreamUnsubscribe>>{{0x0b09, "chunks.unsubscribe"}},
  message_row<flat<wire::StreamQuit>>{{0x0b0a, "chunks.quit"}},
  message_row<flat<wire::ChunksSynced>>{{0x0b0b, "chunks.synced"}},
  message_row<flat<wire::StreamStored>>{{0x0b0c, "chunks.stored"}},
  message_row<flat<wire::StreamRefused>>{{0x0b0d, "chunks.refused"}}};
inline constexpr message_table feed_messages{
  message_row<flat<wire::FeedQuestion>>{{0x0b21, "feeds.question"}},
  message_row<flat<wire::FeedFollow>>{{0x0b22, "feeds.follow"}},
  message_row<flat<wire::FeedUpdate>>{{0x0b23, "feeds.update"}}};
static_assert(has_unique_types(retrieval_messages, stream_messages, feed_messages));
template <class Table>
constexpr auto type_of = std::max(
  {retrieval_messages.type_of<Table>(), stream_messages.type_of<Table>(), feed_messages.type_of<Table>()});

} // namespace troupe::chunks

template <class Table>
  requires(troupe::chunks::type_of<Table> != 0)
struct troupe::frame_type<Table> : std::integral_constant<std::uint16_t, troupe::chunks::type_of<Table>> {};

namespace troupe::chunks {

constexpr std::size_t span_size = 8;          ///< bytes before the content of a chunk, little endian
constexpr std::size_t chunk_data_max = 4'112; ///< bytes of a chunk with its span, and a marker
constexpr std::size_t batch_max = 512;        ///< hashes in one offer
constexpr std::size_t proof_max = 8'192;      ///< bytes
constexpr std::size_t claim_runs_max = 128;   ///< in one offer
constexpr std::size_t claim_run_size = 2 + sizeof(digest); ///< bytes

/// It stands for the kinds of chunks that a node knows. A peer that knows fewer would confirm chunks that it
/// has not stored, so its messages are not valid.
constexpr std::uint8_t chunks_version = 2;

/// The chunks of one kind that a node has. Each has a number.
struct stream_name {
  std::string name; ///< 1 to 16 bytes: "SYNC" for a bin, "FILE" for a file
  bytes key;        ///< at most 32 bytes: the number of the bin, or the address of the file
  friend auto operator<=>(const stream_name&, const stream_name&) = default;
};
enum class quit_reason : std::uint8_t {
  complete = 1,
  unknown_stream = 2,
  too_many = 3,
  failed = 4,
  unsubscribed = 5, ///< the answer to StreamUnsubscribe; the id can be used again
  no_room = 6,      ///< only in StreamRefused
};

// ---- reading

/// False if a name, key, chunk or proof has a wrong length, a list of hashes has no multiple of 32 bytes or
/// more than batch_max hashes, a range ends before it begins, a reason is unknown, or the version is too low.
template <class Table>
bool is_valid(const Table& message) {
  bool good = true;
  if constexpr (requires { message.key(); })
    good &= message.name()->size() > 0 && message.name()->size() <= 16 && message.key()->size() <= 32;
  if constexpr (requires { message.data(); })
    good &=
      !message.data() || (message.data()->size() >= span_size && message.data()->size() <= chunk_data_max);
  if constexpr (requires { message.hashes(); })
    good &= message.hashes()->size() % sizeof(digest) == 0 && message.first() <= message.last() &&
            message.hashes()->size() <= batch_max * sizeof(digest) &&
            bytes_in(message.proof()).size() <= proof_max &&
            bytes_in(message.claims()).size() <= claim_runs_max * claim_run_size;
  if constexpr (requires { message.first(); })
    good &= message.last() == 0 || message.first() <= message.last();
  if constexpr (requires { message.wanted(); })
    good &= message.wanted()->size() <= batch_max / 8;
  if constexpr (requires { message.why(); })
    good &= message.why() >= 1 && message.why() <= (std::is_same_v<Table, wire::StreamRefused> ? 6 : 5);
  if constexpr (requires { message.version(); })
    good &= message.version() >= chunks_version;
  return good;
}
stream_name stream_in(const auto& message) {
  return {message.name()->str(), to_bytes(bytes_in(message.key()))};
}
digest address_in(const wire::ChunkRequest& request);
std::vector<digest> hashes_in(const wire::StreamOffered& offer);
/// One for each hash. A chunk without a claim has only zeros.
std::vector<digest> claims_in(const wire::StreamOffered& offer);
digest claim_in(const wire::StreamInvite& invite);
/// Whether the hash at this place of the offer is wanted.
bool is_wanted(const wire::StreamWanted& answer, std::size_t place);

// ---- writing; messages/schema/chunks.fbs explains the fields. For the others, make_frame() is enough

chunk_ptr request_frame(std::uint64_t id, const digest& address, std::uint8_t hops);
/// `chunk` is null if it was not found.
inline chunk_ptr answer_frame(std::uint64_t id, const bytes* chunk) {
  return make_frame(wire::CreateChunkAnswerDirect, id, chunk);
}
chunk_ptr invite_frame(const stream_name& stream, std::uint64_t epoch, std::uint64_t last,
                       const digest& claim = {});
inline chunk_ptr subscribe_frame(std::uint32_t id, const stream_name& stream, std::uint64_t first,
                                 std::uint64_t last) {
  return make_frame(wire::CreateStreamSubscribeDirect, id, stream.name.c_str(), &stream.key, first, last,
                    chunks_version);
}
chunk_ptr offered_frame(std::uint32_t id, std::uint64_t first, std::uint64_t last, std::uint64_t newest,
                        const std::vector<digest>& hashes, const bytes& proof = {},
                        const std::vector<digest>& claims = {});
chunk_ptr wanted_frame(std::uint32_t id, const std::vector<bool>& wanted, std::uint64_t first,
                       std::uint64_t last, bool more);
inline chunk_ptr unsubscribe_frame(std::uint32_t id) {
  return make_frame(wire::CreateStreamUnsubscribe, id);
}
inline chunk_ptr quit_frame(std::uint32_t id, quit_reason why) {
  return make_frame(wire::CreateStreamQuit, id, static_cast<std::uint8_t>(why));
}
inline chunk_ptr refused_frame(const stream_name& stream, quit_reason why) {
  return make_frame(wire::CreateStreamRefusedDirect, stream.name.c_str(), &stream.key,
                    static_cast<std::uint8_t>(why));
}
inline chunk_ptr stored_frame(const stream_name& stream, std::uint64_t last) {
  return make_frame(wire::CreateStreamStoredDirect, stream.name.c_str(), &stream.key, last, chunks_version);
}
chunk_ptr feed_question_frame(std::uint64_t id, const digest& feed);
chunk_ptr feed_follow_frame(const digest& feed);
/// `update` is empty if the sender has none.
inline chunk_ptr feed_update_frame(std::uint64_t id, const bytes& update) {
  return make_frame(wire::CreateFeedUpdateDirect, id, update.empty() ? nullptr : &update);
}
/// Many deliveries in few buffers. Chunks without data are left out.
std::vector<chunk_ptr> encode_deliveries(std::uint32_t id, const std::vector<bytes>& chunks);

} // namespace troupe::chunks
