// SPDX-License-Identifier: BSD-3-Clause
// ChaCha20-Poly1305 with a counter as its nonce: the CipherState of the Noise specification. Pure.
#pragma once

#include "messages/types/bytes.hpp"

#include <array>
#include <memory>

struct evp_cipher_ctx_st; // OpenSSL's EVP_CIPHER_CTX

namespace troupe::transport::noise {

using key = std::array<std::uint8_t, 32>;
constexpr std::size_t tag_size = 16;

/// Each message takes the next nonce.
class cipher {
public:
  explicit cipher(const key& secret);

  /// Appends the encrypted `plaintext` and its tag to `out`.
  void encrypt(byte_view associated, byte_view plaintext, bytes& out);

  // A message is decrypted in pieces, as they arrive. They must not be used before the tag is verified.
  void begin_decrypting(byte_view associated);
  /// Writes as many bytes to `out` as `piece` has.
  void decrypt(byte_view piece, std::uint8_t* out);
  /// Returns false if the message is forged or damaged.
  bool verify(byte_view tag);

private:
  void begin(bool encrypts, byte_view associated);

  std::unique_ptr<evp_cipher_ctx_st, void (*)(evp_cipher_ctx_st*)> context_;
  std::uint64_t nonce_ = 0; // cannot run out: 2^64 messages take centuries
};

} // namespace troupe::transport::noise
