// SPDX-License-Identifier: BSD-3-Clause
#include "messages/crypto/box.hpp"

#include <sodium.h>

namespace troupe {
namespace {

constexpr std::size_t box_nonce_size = crypto_box_NONCEBYTES;
constexpr std::size_t box_overhead = box_nonce_size + crypto_box_MACBYTES;

struct box_keys {
  std::array<std::uint8_t, crypto_box_SECRETKEYBYTES> own{};
  std::array<std::uint8_t, crypto_box_PUBLICKEYBYTES> remote{};
  bool is_valid = false;

  box_keys(const key_pair& identity, const peer_id& peer) {
    auto encoded = identity.to_protobuf(); // ends with the secret, in libsodium's layout
    const auto secret = std::span{encoded}.last(crypto_sign_SECRETKEYBYTES);
    const auto key = peer.ed25519_key();
    is_valid = key && crypto_sign_ed25519_sk_to_curve25519(own.data(), secret.data()) == 0 &&
               crypto_sign_ed25519_pk_to_curve25519(remote.data(), key->data()) == 0;
    sodium_memzero(encoded.data(), encoded.size());
  }
  box_keys(const box_keys&) = delete;
  box_keys& operator=(const box_keys&) = delete;
  ~box_keys() { sodium_memzero(own.data(), own.size()); }
};

} // namespace

std::optional<bytes> close_box(const key_pair& sender, const peer_id& receiver, byte_view message) {
  const box_keys keys{sender, receiver};
  bytes box(box_overhead + message.size());
  // The nonce is a keyed hash of the message. So two messages never share one, and simulations repeat.
  crypto_generichash(box.data(), box_nonce_size, message.data(), message.size(), keys.own.data(),
                     keys.own.size());
  if (!keys.is_valid || crypto_box_easy(box.data() + box_nonce_size, message.data(), message.size(),
                                        box.data(), keys.remote.data(), keys.own.data()) != 0)
    return std::nullopt;
  return box;
}

std::optional<bytes> open_box(const key_pair& receiver, const peer_id& sender, byte_view box) {
  const box_keys keys{receiver, sender};
  if (!keys.is_valid || box.size() < box_overhead)
    return std::nullopt;
  bytes message(box.size() - box_overhead);
  if (crypto_box_open_easy(message.data(), box.data() + box_nonce_size, box.size() - box_nonce_size,
                           box.data(), keys.remote.data(), keys.own.data()) != 0)
    return std::nullopt;
  return message;
}

} // namespace troupe
