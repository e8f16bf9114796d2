// SPDX-License-Identifier: BSD-3-Clause
// The ids by which peers recognise messages (docs/protocols/pubsub.md, "Message ids"). Pure.
#pragma once

#include "actors/pubsub/message.hpp"
#include "messages/crypto/short_hash.hpp"
#include "messages/types/random_stream.hpp"

#include <array>
#include <atomic>
#include <functional>

namespace troupe::pubsub {

/// Without signatures, a message has neither author nor number, so its id is always that of its content.
enum class message_ids : std::uint8_t {
  automatic, ///< `standard`, but peers that identify as rust- or js-libp2p are told theirs
  standard,  ///< the bytes of author and number, as in the specification
  rust,      ///< the same as text, as in rust-libp2p
  js,        ///< the bytes of the author's key and the number, as in js-libp2p
  content    ///< SHA-256 of the data
};
constexpr std::array<std::string_view, 5> message_id_names{"automatic", "standard", "rust", "js", "content"};

/// Returns the id of a message that has not been checked yet. It runs on a thread of the runtime.
using id_function = std::function<bytes(const message_view&)>;

/// Except for `content`, the message must have an author and a number of 8 bytes.
bytes id_of(const message_view& message, message_ids form);
/// What the library with this name in identify uses by default.
message_ids ids_of_agent(std::string_view agent);

/// An id as a peer has sent it.
struct received_id {
  explicit received_id(byte_view id);

  message_ids form = message_ids::automatic; ///< stays so if it is not made of author and number
  bytes standard;                            ///< the same id in that form, if it has another one
};

/// What is known about the ids of a peer. Thread-safe.
struct id_habits {
  std::atomic<message_ids> used = message_ids::automatic; ///< by the peer itself
  std::atomic<message_ids> of_agent = message_ids::automatic;
};

/// The ids of one topic, and the short keys by which the node knows them.
class id_scheme {
public:
  id_scheme(message_ids form, id_function custom, random_stream rng)
    : form_(form), custom_(std::move(custom)) {
    rng.fill(hash_key_);
  }

  /// True if ids are made of author and number. Each peer may then have its own form of them.
  bool has_numbers() const { return !custom_ && form_ != message_ids::content; }
  /// The id whose hash is the key of the message.
  bytes common_id(const message_view& message) const;
  /// Returns the id that the program sees.
  bytes own_form(const message_view& message, bytes common) const;
  /// Copies a message. `common` must come from common_id(fields), and `key` from hash_of(common).
  message_ptr copy_of(const message_view& fields, bytes common, std::uint64_t key) const;
  /// Decodes and copies a well-formed message, and computes its id.
  message_ptr copy_of(byte_view encoded) const;
  message_ids form_for(const id_habits& peer) const;
  bytes in_form(const message& known, message_ids form) const;
  /// The key for an id of a peer. `standard` is that of its received_id.
  std::uint64_t key_of(byte_view raw, byte_view standard) const {
    return hash_of(has_numbers() && !standard.empty() ? standard : raw);
  }
  std::uint64_t hash_of(byte_view text) const { return short_hash(text, hash_key_); }

private:
  message_ids form_;
  id_function custom_;
  short_hash_key hash_key_{};
};

} // namespace troupe::pubsub
