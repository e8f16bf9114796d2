// SPDX-License-Identifier: BSD-3-Clause
#include "transport/noise/cipher.hpp"

#include "messages/types/assert.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <stdexcept>

namespace troupe::transport::noise {
namespace {

/// With valid arguments, OpenSSL only fails if it has no memory, or is configured without ChaCha20. The
/// exception closes the connection.
void require_success(int result) {
  if (result != 1)
    throw std::runtime_error{"OpenSSL cannot use ChaCha20-Poly1305, which Noise needs"};
}

void update(EVP_CIPHER_CTX* context, byte_view in, std::uint8_t* out) {
  int written = 0;
  if (!in.empty())
    require_success(EVP_CipherUpdate(context, out, &written, in.data(), static_cast<int>(in.size())));
}

} // namespace

cipher::cipher(const key& secret) : context_(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free) {
  require_success(
    context_ ? EVP_CipherInit_ex(context_.get(), EVP_chacha20_poly1305(), nullptr, secret.data(), nullptr, 1)
             : 0);
}

void cipher::begin(bool encrypts, byte_view associated) {
  std::array<std::uint8_t, 12> nonce{}; // 4 zeros, then the counter in little endian
  for (std::size_t i = 0; i < 8; ++i)
    nonce[4 + i] = static_cast<std::uint8_t>(nonce_ >> (8 * i));
  ++nonce_;
  require_success(
    EVP_CipherInit_ex(context_.get(), nullptr, nullptr, nullptr, nonce.data(), encrypts ? 1 : 0));
  update(context_.get(), associated, nullptr);
}

void cipher::encrypt(byte_view associated, byte_view plaintext, bytes& out) {
  begin(true, associated);
  const auto start = out.size();
  out.resize(start + plaintext.size() + tag_size);
  update(context_.get(), plaintext, out.data() + start);
  auto* tag = out.data() + start + plaintext.size();
  int written = 0;
  require_success(EVP_CipherFinal_ex(context_.get(), tag, &written));
  require_success(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, tag_size, tag));
}

void cipher::begin_decrypting(byte_view associated) {
  begin(false, associated);
}

void cipher::decrypt(byte_view piece, std::uint8_t* out) {
  update(context_.get(), piece, out);
}

bool cipher::verify(byte_view tag) {
  TROUPE_ASSERT(tag.size() == tag_size);
  std::array<std::uint8_t, tag_size> writable{};
  std::ranges::copy(tag, writable.begin());
  require_success(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_SET_TAG, tag_size, writable.data()));
  int written = 0;
  return EVP_CipherFinal_ex(context_.get(), writable.data(), &written) == 1;
}

} // namespace troupe::transport::noise
