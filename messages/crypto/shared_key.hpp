// SPDX-License-Identifier: BSD-3-Clause
// Encryption for those who share a secret key: libsodium's XChaCha20-Poly1305. Thread-safe.
#pragma once

#include "messages/types/bytes.hpp"

#include <array>
#include <optional>
#include <string>

namespace troupe {

class shared_key {
public:
  using nonce = std::array<std::uint8_t, 24>;
  static constexpr std::size_t tag_size = 16; ///< bytes that seal() adds
  static constexpr std::size_t message_overhead = sizeof(nonce) + tag_size;

  static shared_key generate();
  /// Takes 64 hexadecimal digits.
  static std::optional<shared_key> parse(std::string_view text);
  std::string text() const;

  /// Appends the ciphertext to `out`. Never use a nonce for two different contents.
  void seal(const nonce& once, byte_view plain, std::string& out, byte_view context = {}) const;
  /// Appends the content to `out`. Returns false, and appends nothing, unless seal() has made the ciphertext
  /// with this key, nonce and context.
  bool open(const nonce& once, byte_view sealed, std::string& out, byte_view context = {}) const;

  /// Like seal(), with the nonce in front. Messages only look alike if all three arguments are equal.
  std::string seal_message(byte_view plain, byte_view context, std::uint64_t number) const;
  std::optional<std::string> open_message(byte_view sealed, byte_view context) const;

private:
  shared_key() = default;

  std::array<std::uint8_t, 32> secret_{};
};

} // namespace troupe
