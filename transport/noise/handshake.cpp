// SPDX-License-Identifier: BSD-3-Clause
#include "transport/noise/handshake.hpp"

#include "messages/crypto/random.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/types/assert.hpp"

#include <sodium.h>

#include <algorithm>
#include <string_view>

namespace troupe::transport::noise {
namespace {

// A name of exactly 32 bytes is the first hash as it is.
constexpr std::string_view protocol_name = "Noise_XX_25519_ChaChaPoly_SHA256";
static_assert(protocol_name.size() == sizeof(key));

key hmac(const key& secret, std::initializer_list<byte_view> parts) {
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, secret.data(), secret.size());
  for (const auto part : parts)
    if (!part.empty())
      crypto_auth_hmacsha256_update(&state, part.data(), part.size());
  key code{};
  crypto_auth_hmacsha256_final(&state, code.data());
  return code;
}

/// The two outputs of the specification's HKDF.
struct derived_keys {
  derived_keys(const key& chaining_key, byte_view input) {
    constexpr std::array<std::uint8_t, 1> one{1}, two{2};
    auto extracted = hmac(chaining_key, {input});
    first = hmac(extracted, {one});
    second = hmac(extracted, {first, two});
    sodium_memzero(extracted.data(), extracted.size());
  }
  derived_keys(const derived_keys&) = delete;
  derived_keys& operator=(const derived_keys&) = delete;
  ~derived_keys() {
    sodium_memzero(first.data(), first.size());
    sodium_memzero(second.data(), second.size());
  }

  key first{};
  key second{};
};

} // namespace

dh_key dh_key::generate() {
  key secret{};
  fill_from_system(secret);
  dh_key fresh{secret};
  sodium_memzero(secret.data(), secret.size());
  return fresh;
}

dh_key::dh_key(const key& secret_key) : secret(secret_key) {
  crypto_scalarmult_base(public_part.data(), secret.data());
}

dh_key::~dh_key() {
  sodium_memzero(secret.data(), secret.size());
}

xx_handshake::xx_handshake(role ours, const dh_key& static_key, const dh_key& ephemeral, byte_view prologue)
  : ours_(ours), static_(static_key), ephemeral_(ephemeral) {
  std::ranges::copy(as_bytes(protocol_name), hash_.begin());
  chaining_key_ = hash_;
  mix_hash(prologue);
}

xx_handshake::~xx_handshake() {
  sodium_memzero(chaining_key_.data(), chaining_key_.size());
}

std::optional<bytes> xx_handshake::write(byte_view payload) {
  TROUPE_ASSERT(is_our_turn());
  const auto number = ++messages_;
  bytes message;
  if (number < 3) {
    message = to_bytes(ephemeral_.public_part);
    mix_hash(message);
  }
  if (number == 2 && !mix_secret(ephemeral_, remote_ephemeral_))
    return std::nullopt;
  if (number > 1) {
    encrypt_and_hash(static_.public_part, message);
    if (!mix_secret(static_, remote_ephemeral_))
      return std::nullopt;
  }
  encrypt_and_hash(payload, message);
  return message;
}

std::optional<bytes> xx_handshake::read(byte_view message) {
  TROUPE_ASSERT(!is_done() && !is_our_turn());
  const auto number = ++messages_;
  if (number < 3) {
    if (message.size() < sizeof(key))
      return std::nullopt;
    std::copy_n(message.begin(), sizeof(key), remote_ephemeral_.begin());
    message = message.subspan(sizeof(key));
    mix_hash(remote_ephemeral_);
  }
  if (number == 2 && !mix_secret(ephemeral_, remote_ephemeral_))
    return std::nullopt;
  if (number > 1) {
    constexpr auto size = sizeof(key) + tag_size;
    const auto theirs = message.size() < size ? std::nullopt : decrypt_and_hash(message.first(size));
    if (!theirs)
      return std::nullopt;
    std::ranges::copy(*theirs, remote_static_.begin());
    message = message.subspan(size);
    if (!mix_secret(ephemeral_, remote_static_))
      return std::nullopt;
  }
  return decrypt_and_hash(message);
}

transport_ciphers xx_handshake::split() const {
  TROUPE_ASSERT(is_done());
  const derived_keys keys{chaining_key_, {}};
  if (ours_ == role::initiator)
    return {cipher{keys.first}, cipher{keys.second}};
  return {cipher{keys.second}, cipher{keys.first}};
}

void xx_handshake::mix_hash(byte_view data) {
  hash_ = sha256({hash_, data});
}

// Returns false if the peer's key has a low order, so that the secret would be known to all.
bool xx_handshake::mix_secret(const dh_key& ours, const key& theirs) {
  key shared{};
  if (crypto_scalarmult(shared.data(), ours.secret.data(), theirs.data()) != 0)
    return false;
  const derived_keys keys{chaining_key_, shared};
  sodium_memzero(shared.data(), shared.size());
  chaining_key_ = keys.first;
  cipher_.emplace(keys.second);
  return true;
}

void xx_handshake::encrypt_and_hash(byte_view plaintext, bytes& out) {
  const auto start = out.size();
  if (cipher_)
    cipher_->encrypt(hash_, plaintext, out);
  else
    out.insert(out.end(), plaintext.begin(), plaintext.end());
  mix_hash(byte_view{out}.subspan(start));
}

std::optional<bytes> xx_handshake::decrypt_and_hash(byte_view ciphertext) {
  auto plaintext = to_bytes(ciphertext);
  if (cipher_) {
    if (ciphertext.size() < tag_size)
      return std::nullopt;
    plaintext.resize(ciphertext.size() - tag_size);
    cipher_->begin_decrypting(hash_);
    cipher_->decrypt(ciphertext.first(plaintext.size()), plaintext.data());
    if (!cipher_->verify(ciphertext.last(tag_size)))
      return std::nullopt;
  }
  mix_hash(ciphertext);
  return plaintext;
}

} // namespace troupe::transport::noise
