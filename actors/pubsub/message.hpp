// SPDX-License-Identifier: BSD-3-Clause
// A message of a topic.
#pragma once

#include "messages/codec/pubsub_codec.hpp"

#include <memory>

namespace troupe::pubsub {

/// Immutable, so that all who handle the message can share it.
class message {
public:
  /// `frame` comes from frame_message(), and `key` is a short hash of the id.
  message(chunk_ptr frame, bytes id, std::uint64_t key)
    : frame_(std::move(frame)), id_(std::move(id)), key_(key),
      fields_(decode_message(message_in(*frame_)).value()) {
    if (fields_.from)
      author_ = peer_id::from_multihash(*fields_.from).value_or(peer_id{});
  }
  /// `encoded` must be a valid message.
  message(const bytes& encoded, bytes id, std::uint64_t key)
    : message(frame_message(decode_message(encoded).value()), std::move(id), key) {}
  /// The same message for the subscribers of a topic with a key.
  message(const message& sealed, std::string plain)
    : frame_(sealed.frame_), id_(sealed.id_), key_(sealed.key_), fields_(sealed.fields_),
      author_(sealed.author_), plain_(std::move(plain)) {
    fields_.data = as_bytes(plain_);
  }
  message(const message&) = delete;
  message& operator=(const message&) = delete;

  byte_view data() const { return fields_.data; }
  std::string_view topic() const { return fields_.topic; }
  const peer_id& author() const { return author_; } ///< empty if the topic has no signatures
  byte_view id() const { return id_; }              ///< the same on all nodes
  std::uint64_t key() const { return key_; }        ///< only valid on this node
  byte_view encoded() const { return fields_.encoded; }
  const chunk_ptr& frame() const { return frame_; } ///< as all peers get it
  const message_view& fields() const { return fields_; }

private:
  chunk_ptr frame_;
  bytes id_;
  std::uint64_t key_;
  message_view fields_;
  peer_id author_;
  std::string plain_;
};

using message_ptr = std::shared_ptr<const message>;

} // namespace troupe::pubsub
