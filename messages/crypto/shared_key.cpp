// SPDX-License-Identifier: BSD-3-Clause
#include "messages/crypto/shared_key.hpp"

#include "messages/codec/hex.hpp"
#include "messages/crypto/random.hpp"
#include "messages/types/assert.hpp"

#include <sodium.h>

#include <algorithm>
#include <bit>

namespace troupe {
namespace {

/// Without sodium_init(), the library would use its slow, portable code.
void choose_fastest_cipher() {
  static const bool is_ready = sodium_init() >= 0;
  TROUPE_ASSERT(is_ready);
}

} // namespace

shared_key shared_key::generate() {
  shared_key made;
  fill_from_system(made.secret_);
  return made;
}

std::optional<shared_key> shared_key::parse(std::string_view text) {
  const auto digits = from_hex(text);
  shared_key made;
  if (!digits || digits->size() != made.secret_.size())
    return std::nullopt;
  std::ranges::copy(*digits, made.secret_.begin());
  return made;
}

std::string shared_key::text() const {
  return to_hex(secret_);
}

void shared_key::seal(const nonce& once, byte_view plain, std::string& out, byte_view context) const {
  choose_fastest_cipher();
  const auto before = out.size();
  const auto after = before + plain.size() + tag_size;
  out.resize_and_overwrite(after, [&](char* all, std::size_t) {
    crypto_aead_xchacha20poly1305_ietf_encrypt(std::bit_cast<std::uint8_t*>(all) + before, nullptr,
                                               plain.data(), plain.size(), context.data(), context.size(),
                                               nullptr, once.data(), secret_.data());
    return after;
  });
}

bool shared_key::open(const nonce& once, byte_view sealed, std::string& out, byte_view context) const {
  choose_fastest_cipher();
  if (sealed.size() < tag_size)
    return false;
  const auto before = out.size();
  const auto after = before + sealed.size() - tag_size;
  bool is_genuine = false;
  out.resize_and_overwrite(after, [&](char* all, std::size_t) {
    is_genuine = crypto_aead_xchacha20poly1305_ietf_decrypt(
                   std::bit_cast<std::uint8_t*>(all) + before, nullptr, nullptr, sealed.data(), sealed.size(),
                   context.data(), context.size(), once.data(), secret_.data()) == 0;
    return is_genuine ? after : before;
  });
  return is_genuine;
}

// The nonce is a keyed hash of all that is sealed. So two messages never share one, and simulations repeat.
std::string shared_key::seal_message(byte_view plain, byte_view context, std::uint64_t number) const {
  const auto sizes =
    std::bit_cast<std::array<std::uint8_t, 16>>(std::array<std::uint64_t, 2>{number, context.size()});
  nonce once{};
  crypto_generichash_state hash;
  crypto_generichash_init(&hash, secret_.data(), secret_.size(), once.size());
  for (const auto part : {byte_view{sizes}, context, plain})
    crypto_generichash_update(&hash, part.data(), part.size());
  crypto_generichash_final(&hash, once.data(), once.size());
  std::string sealed{as_text(once)};
  seal(once, plain, sealed, context);
  return sealed;
}

std::optional<std::string> shared_key::open_message(byte_view sealed, byte_view context) const {
  nonce once{};
  if (sealed.size() < once.size())
    return std::nullopt;
  std::copy_n(sealed.begin(), once.size(), once.begin());
  std::string plain;
  return open(once, sealed.subspan(once.size()), plain, context) ? std::optional{std::move(plain)}
                                                                 : std::nullopt;
}

} // namespace troupe
