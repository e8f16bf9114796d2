// SPDX-License-Identifier: BSD-3-Clause
// The handshake Noise_XX_25519_ChaChaPoly_SHA256, without anything of libp2p (docs/protocols/noise.md):
//   -> e
//   <- e, ee, s, es
//   -> s, se
// Each message also carries a payload. Pure: the keys are arguments.
#pragma once

#include "transport/noise/cipher.hpp"

#include <optional>

namespace troupe::transport::noise {

enum class role : std::uint8_t { initiator, responder };

/// A key pair of X25519. The secret is wiped when it is destroyed.
struct dh_key {
  static dh_key generate();
  explicit dh_key(const key& secret_key);
  dh_key(const dh_key&) = default;
  dh_key& operator=(const dh_key&) = default;
  ~dh_key();

  key secret;
  key public_part{};
};

struct transport_ciphers {
  cipher sending;
  cipher receiving;
};

class xx_handshake {
public:
  xx_handshake(role ours, const dh_key& static_key, const dh_key& ephemeral, byte_view prologue = {});
  ~xx_handshake();
  xx_handshake(const xx_handshake&) = delete;
  xx_handshake& operator=(const xx_handshake&) = delete;

  bool is_done() const { return messages_ == 3; }
  bool is_our_turn() const { return !is_done() && (messages_ % 2 == 0) == (ours_ == role::initiator); }
  /// False before the first message, which is not encrypted and proves nothing.
  bool has_begun() const { return messages_ > 0; }

  // After one of these two has returned nothing, the handshake has failed.

  /// Returns our next message. Fails if the peer has sent a key of low order.
  std::optional<bytes> write(byte_view payload);
  /// Returns the payload of the peer's message.
  std::optional<bytes> read(byte_view message);

  /// Valid from the peer's encrypted message on.
  const key& remote_static() const { return remote_static_; }
  const key& hash() const { return hash_; }
  /// Only when it is done.
  transport_ciphers split() const;

private:
  void mix_hash(byte_view data);
  bool mix_secret(const dh_key& ours, const key& theirs);
  void encrypt_and_hash(byte_view plaintext, bytes& out);
  std::optional<bytes> decrypt_and_hash(byte_view ciphertext);

  role ours_;
  dh_key static_;
  dh_key ephemeral_;
  key remote_static_{};
  key remote_ephemeral_{};
  key chaining_key_{};
  key hash_{};
  std::optional<cipher> cipher_;
  unsigned messages_ = 0; ///< written and read
};

} // namespace troupe::transport::noise
