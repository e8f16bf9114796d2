// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tls/traffic_key.hpp"

#include "messages/types/assert.hpp"

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>

#include <algorithm>

namespace troupe::transport::tls {
namespace {

constexpr std::size_t nonce_size = 12;

} // namespace

secret::~secret() {
  OPENSSL_cleanse(value.data(), value.size());
}

traffic_key::traffic_key(const ssl_cipher_st& suite, const secret& first)
  : suite_(suite), secret_(first), cipher_(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free) {
  derive();
}

// This is HKDF-Expand-Label for results of at most one hash. The result is empty if it fails.
secret traffic_key::expand(std::string_view label, std::size_t size) const {
  std::string info{'\0', static_cast<char>(size), static_cast<char>(label.size())};
  info.append(label).append({'\0', '\1'}); // The context is empty, and the block is the first.
  const auto* hash = SSL_CIPHER_get_handshake_digest(&suite_);
  const auto secret_size = static_cast<int>(secret_.size);
  secret result;
  if (hash && EVP_MD_get_size(hash) == secret_size &&
      HMAC(hash, secret_.value.data(), secret_size, as_bytes(info).data(), info.size(), result.value.data(),
           nullptr))
    result.size = size;
  return result;
}

void traffic_key::derive() {
  const auto* algorithm = EVP_get_cipherbynid(SSL_CIPHER_get_cipher_nid(&suite_));
  const auto key =
    expand("tls13 key", algorithm ? static_cast<std::size_t>(EVP_CIPHER_get_key_length(algorithm)) : 0);
  iv_ = expand("tls13 iv", nonce_size);
  sequence_ = 0;
  if (!cipher_ || key.size == 0 || iv_.size == 0 ||
      EVP_CipherInit_ex(cipher_.get(), algorithm, nullptr, key.value.data(), nullptr, 1) != 1)
    cipher_.reset();
}

void traffic_key::update() {
  secret_ = expand("tls13 traffic upd", secret_.size);
  derive();
}

bool traffic_key::begin(bool encrypts, const record_header& header) {
  std::array<std::uint8_t, nonce_size> nonce{};
  std::copy_n(iv_.value.begin(), nonce_size, nonce.begin());
  for (std::size_t i = 0; i < sizeof sequence_; ++i)
    nonce[nonce_size - 1 - i] ^= static_cast<std::uint8_t>(sequence_ >> (8 * i));
  if (++sequence_ == 0) // No nonce may be used twice.
    cipher_.reset();
  return cipher_ &&
         EVP_CipherInit_ex(cipher_.get(), nullptr, nullptr, nullptr, nonce.data(), encrypts ? 1 : 0) == 1 &&
         transform(header, nullptr);
}

bool traffic_key::transform(byte_view in, std::uint8_t* out) {
  int written = 0;
  return in.empty() ||
         EVP_CipherUpdate(cipher_.get(), out, &written, in.data(), static_cast<int>(in.size())) == 1;
}

bool traffic_key::seal(content_type type, byte_view content, bytes& out) {
  TROUPE_ASSERT(content.size() <= record_content_max);
  const auto length = content.size() + record_trailer_size;
  const record_header header{static_cast<std::uint8_t>(content_type::data), 3, 3,
                             static_cast<std::uint8_t>(length >> 8), static_cast<std::uint8_t>(length)};
  const auto start = out.size();
  out.resize(start + header.size() + length);
  auto* body = std::ranges::copy(header, out.data() + start).out;
  auto* tag = body + content.size() + 1;
  const auto last = static_cast<std::uint8_t>(type);
  int written = 0;
  if (begin(true, header) && transform(content, body) && transform({&last, 1}, tag - 1) &&
      EVP_CipherFinal_ex(cipher_.get(), tag, &written) == 1 &&
      EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_AEAD_GET_TAG, record_tag_size, tag) == 1)
    return true;
  out.resize(start);
  ERR_clear_error();
  return false;
}

std::optional<content_type> traffic_key::open(const record_header& header, byte_view body,
                                              std::uint8_t* out) {
  TROUPE_ASSERT(body.size() >= record_trailer_size);
  const auto size = body.size() - record_trailer_size;
  std::array<std::uint8_t, record_tag_size> tag{};
  std::ranges::copy(body.last(tag.size()), tag.begin());
  std::uint8_t last = 0;
  int written = 0;
  if (begin(false, header) && transform(body.first(size), out) && transform(body.subspan(size, 1), &last) &&
      EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_AEAD_SET_TAG, record_tag_size, tag.data()) == 1 &&
      EVP_CipherFinal_ex(cipher_.get(), tag.data(), &written) == 1)
    return content_type{last};
  OPENSSL_cleanse(out, size);
  ERR_clear_error();
  return std::nullopt;
}

} // namespace troupe::transport::tls
