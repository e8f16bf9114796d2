// SPDX-License-Identifier: BSD-3-Clause
// Protects the records of one direction after a handshake (RFC 8446, sections 5.2, 5.3, 7.2 and 7.3). The
// cipher and the hash are those of OpenSSL.
#pragma once

#include "messages/types/bytes.hpp"

#include <array>
#include <memory>
#include <optional>

struct evp_cipher_ctx_st; // OpenSSL's EVP_CIPHER_CTX
struct ssl_cipher_st;     // OpenSSL's SSL_CIPHER

namespace troupe::transport::tls {

enum class content_type : std::uint8_t { padding = 0, alert = 21, handshake = 22, data = 23 };

using record_header = std::array<std::uint8_t, 5>;
constexpr std::size_t record_content_max = 16 * 1024;
constexpr std::size_t record_tag_size = 16;
/// The type and the tag follow the content.
constexpr std::size_t record_trailer_size = 1 + record_tag_size;

/// Key material that is overwritten at the end of its life.
struct secret {
  ~secret();

  std::array<std::uint8_t, 48> value{};
  std::size_t size = 0;
};

/// If OpenSSL cannot make the key, every later seal() and open() fails.
class traffic_key {
public:
  traffic_key(const ssl_cipher_st& suite, const secret& first);

  /// Appends a whole record to `out`. Appends nothing if it fails.
  bool seal(content_type type, byte_view content, bytes& out);
  /// Decrypts all of `body` but its trailer to `out`, which may be the body itself, and returns the byte that
  /// follows. If the record is not genuine, it returns nothing and leaves no plaintext in `out`.
  std::optional<content_type> open(const record_header& header, byte_view body, std::uint8_t* out);
  /// How many records this key has sealed or opened.
  std::uint64_t records() const { return sequence_; }
  /// Changes to the next key, and forgets this one.
  void update();

private:
  secret expand(std::string_view label, std::size_t size) const;
  void derive();
  bool begin(bool encrypts, const record_header& header);
  bool transform(byte_view in, std::uint8_t* out);

  const ssl_cipher_st& suite_;
  secret secret_;
  secret iv_;
  std::uint64_t sequence_ = 0;
  std::unique_ptr<evp_cipher_ctx_st, void (*)(evp_cipher_ctx_st*)> cipher_;
};

} // namespace troupe::transport::tls
