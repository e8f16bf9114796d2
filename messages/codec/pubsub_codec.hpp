// SPDX-License-Identifier: BSD-3-Clause
// The protobuf messages of gossipsub (docs/protocols/pubsub.md). Decoding copies nothing: the result refers
// to the encoded bytes. Pure.
#pragma once

#include "messages/codec/codec_errc.hpp"
#include "messages/types/bytes.hpp"
#include "messages/types/chunk.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/peer_id.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::pubsub {

constexpr std::size_t rpc_size_max = 1u << 20; ///< bytes of an encoded RPC
/// Entries of one kind in an RPC, such as messages or ids. js-libp2p refuses more, and so do we.
constexpr std::size_t rpc_entries_max = 5'000;
constexpr std::size_t topic_size_max = 1'024; ///< bytes of a topic's name

// What this node bundles in one RPC. rust-libp2p refuses more by default, and then closes the stream.
/// It takes 64 KiB, but counts what it has read ahead.
constexpr std::size_t bundle_size_max = 56u << 10;
constexpr std::size_t bundle_messages_max = 500;
constexpr std::size_t bundle_control_max = 16'000; ///< bytes of subscriptions and control messages
/// A message of this size is an RPC of its own, whose buffer all peers share.
constexpr std::size_t shared_size_min = 4'096;

/// An encoded message. The fields refer to `encoded`.
struct message_view {
  byte_view encoded;
  byte_view data = {}; ///< its pointer is null if the field is missing
  std::string_view topic = {};
  // Only with signatures:
  std::optional<byte_view> from = {};      ///< the author's peer id, as a multihash
  std::optional<byte_view> seqno = {};     ///< 8 bytes, big endian
  std::optional<byte_view> signed_by = {}; ///< the signature
  std::optional<byte_view> key = {};       ///< the author's key, unless its peer id contains it
  bool is_plain = true;                    ///< it has no unknown field, and none twice
  bool has_wrong_type = false;             ///< of a known field; go-libp2p would refuse the whole RPC
};

struct subscription_change {
  bool on;
  std::string_view topic;
};
struct announced {
  std::string_view topic;
  std::vector<byte_view> ids;
};
/// A peer that the receiver of a PRUNE may try instead.
struct suggested_peer {
  byte_view id;            ///< as a multihash
  byte_view signed_record; ///< with its addresses; may be empty
};
struct pruned {
  std::string_view topic;
  std::optional<std::uint64_t> backoff_s; ///< absent in version 1.0
  std::vector<suggested_peer> peers = {};
};

struct rpc {
  std::vector<subscription_change> subscriptions;
  std::vector<message_view> messages;
  std::vector<announced> ihave;
  std::vector<byte_view> iwant;
  std::vector<std::string_view> graft;
  std::vector<pruned> prune;
  std::vector<byte_view> idontwant;
};

/// Fails if the bytes are not an RPC, or it has more than rpc_entries_max entries of one kind. Of ids, it
/// ignores the excess: go-libp2p may send so many for each topic.
expected<rpc, codec_errc> decode_rpc(byte_view encoded);
/// A single message, for example one that encode_message made. Nothing if it is malformed.
std::optional<message_view> decode_message(byte_view encoded);

/// What the signature of a message covers: a prefix, and the message without signature and key. It is encoded
/// again as go-libp2p does it: the known fields in their order, and then the unknown ones.
bytes signed_part(const message_view& what);

/// A message without signature and key.
bytes encode_message(std::string_view topic, byte_view data);
bytes encode_message(std::string_view topic, byte_view data, const peer_id& from, std::uint64_t seqno);
void add_signature(bytes& encoded_message, byte_view signed_by);

/// Returns an RPC with only this message, behind its length. Of a repeated field only the last value is kept,
/// as the signature does not cover the others.
chunk_ptr frame_message(const message_view& message);
/// The encoded message in a result of frame_message().
byte_view message_in(const chunk& frame);

/// Collects what is to be sent to one peer.
class rpc_writer {
public:
  /// The bytes that an id takes at most besides its own. A topic's name takes twice as many.
  static constexpr std::size_t field_overhead = 4;

  void subscribe(std::string_view topic, bool on);
  void publish(byte_view encoded_message);
  void publish(chunk_ptr frame); ///< from frame_message()
  void ihave(std::string_view topic, const std::vector<byte_view>& ids);
  void iwant(const std::vector<byte_view>& ids);
  void graft(std::string_view topic);
  void prune(std::string_view topic, std::optional<std::uint64_t> backoff_s,
             std::span<const suggested_peer> peers = {});
  void idontwant(const std::vector<byte_view>& ids);

  bool empty() const { return size() == 0; }
  std::size_t size() const { return message_bytes_ + control_bytes_; }
  std::size_t message_count() const { return messages_.size(); }
  /// Removes the messages, and keeps the rest.
  void drop_messages();
  /// Splits the content into length-prefixed RPCs within the bundle limits. The writer is empty afterwards.
  std::vector<chunk_ptr> take_frames();
  /// Returns the content as a single RPC, without a limit on its size. The writer is empty afterwards.
  std::string take();

private:
  template <class Write>
  void add(std::vector<std::string>& to, std::uint32_t field, const Write& write);
  void add_ids(std::uint32_t field, std::optional<std::string_view> topic, std::span<const byte_view> ids);

  std::vector<std::string> subscriptions_; // encoded fields of an RPC
  std::vector<chunk_ptr> messages_;
  std::vector<std::string> control_; // encoded fields of its control message
  std::size_t message_bytes_ = 0;
  std::size_t control_bytes_ = 0; // with the subscriptions
};

} // namespace troupe::pubsub
