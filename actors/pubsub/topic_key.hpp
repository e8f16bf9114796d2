// SPDX-License-Identifier: BSD-3-Clause
// Encrypts the messages of a topic that has a shared key (docs/protocols/pubsub.md, "Keys"). The ciphertext
// is bound to the topic and the author, so nobody can publish a copy under another name. Pure.
#pragma once

#include "actors/pubsub/message.hpp"
#include "messages/codec/packed.hpp"
#include "messages/crypto/shared_key.hpp"

namespace troupe::pubsub {

/// `author` is empty in a topic without signatures.
inline bytes context_of(std::string_view topic, const peer_id& author) {
  return packer{}.text(as_bytes(topic)).raw(author.multihash()).take();
}

/// Returns a message whose data() is the plaintext, or null if the author did not use this key.
inline message_ptr opened(const message& sealed, const shared_key& key) {
  auto plain = key.open_message(sealed.data(), context_of(sealed.topic(), sealed.author()));
  return plain ? std::make_shared<const message>(sealed, *std::move(plain)) : nullptr;
}

} // namespace troupe::pubsub
