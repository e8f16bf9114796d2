// SPDX-License-Identifier: BSD-3-Clause
// Converts the frames of broadcasts and of their tree to structs and back (docs/protocols/broadcast.md,
// docs/protocols/raintree.md). Pure.
#pragma once

#include "messages/crypto/keys.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/types/chunk.hpp"
#include "messages/types/flat.hpp"
#include "messages/types/frame.hpp"
#include "messages/types/trace_context.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::wire {
struct BackgroundMessage;
struct BroadcastEnvelope;
struct RainTreeMessage;
struct RainTreeAck;
} // namespace troupe::wire

template <>
struct troupe::frame_type<troupe::wire::RainTreeMessage> : std::integral_constant<std::uint16_t, 0x0701> {};
template <>
struct troupe::frame_type<troupe::wire::RainTreeAck> : std::integral_constant<std::uint16_t, 0x0702> {};
template <>
struct troupe::frame_type<troupe::wire::BackgroundMessage> : std::integral_constant<std::uint16_t, 0x0801> {};

namespace troupe {

/// Shared by all who forward or deliver the same data.
using bytes_ptr = std::shared_ptr<const bytes>;

namespace raintree {

struct message {
  std::uint64_t hand_over = 0; ///< returned by the acknowledgement
  std::uint64_t epoch = 0;     ///< of the sender's list
  digest members{};            ///< its hash
  std::uint32_t origin = 0;    ///< position of the originator in the list
  std::uint32_t end = 0;       ///< interval mode: the receiver takes care of the positions up to here
  std::uint32_t level = 0;     ///< pocket mode
  bytes_ptr data = nullptr;
};
struct acknowledgement {
  std::uint64_t hand_over;
  bool taken; ///< false: the receiver has another list, so it cannot forward the message
};

message decode(const wire::RainTreeMessage& frame);
acknowledgement decode(const wire::RainTreeAck& frame);
chunk_ptr encode(const message& what);
chunk_ptr encode(const acknowledgement& what);

} // namespace raintree

namespace broadcast {

constexpr std::size_t content_max = 900'000; ///< bytes; with all around it, it fits into 1 MiB
constexpr std::size_t type_max = 255;        ///< bytes of the name of a type

/// True for 1 to type_max ASCII characters, without spaces and control characters.
bool is_type_name(std::string_view type);

/// A message of an application, before it is encoded.
struct envelope {
  peer_id origin;                 ///< an Ed25519 id
  std::optional<peer_id> to = {}; ///< the only receiver, also an Ed25519 id; empty: everybody
  std::uint64_t sent_ms = 0;      ///< since 1970
  std::uint64_t nonce = 0;
  bytes content = {};
  signature signed_by{};
  trace_context trace{};
  digest content_hash{}; ///< SHA-256 of the content
  std::string type = {}; ///< empty: it has none
};

/// What the origin signs. `network` is the id of the node's network.
digest signed_part(std::string_view network, const envelope& what);
digest signed_part(std::string_view network, const wire::BroadcastEnvelope& received);
bytes encode(const envelope& what);

/// Reads the envelope at `encoded`, which lies in `owner`. It is only copied if it is not aligned. The result
/// is null if the bytes are no envelope, if its nonce is 0 or its type no name, or if its content is too long
/// or has another hash than the header says. The signature is not checked.
flat<wire::BroadcastEnvelope> open_envelope(const chunk_ptr& owner, byte_view encoded);
peer_id origin_of(const wire::BroadcastEnvelope& received);
/// Empty if the message is for everybody.
std::optional<peer_id> receiver_of(const wire::BroadcastEnvelope& received);
byte_view content_of(const wire::BroadcastEnvelope& received);
std::string_view type_of(const wire::BroadcastEnvelope& received);
trace_context trace_of(const wire::BroadcastEnvelope& received);

/// Puts an envelope into a BackgroundMessage, which all routers but the tree carry.
bytes encode_background(byte_view encoded_envelope);
/// The same as a frame for a lane of a session.
chunk_ptr background_frame(byte_view encoded_envelope);

} // namespace broadcast

} // namespace troupe
