// SPDX-License-Identifier: BSD-3-Clause
// libsodium takes constant time, and so is ten times slower than OpenSSL
// (docs/decisions/0070-exact-values-on-the-public-port.md).
#include "messages/crypto/base64.hpp"

#include <openssl/evp.h>

#include <algorithm>

namespace troupe {

std::string base64_encoded(byte_view data) {
  std::string text((data.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<std::uint8_t*>(text.data()), data.data(), static_cast<int>(data.size()));
  return text;
}

std::optional<std::string> base64_decoded(std::string_view text) {
  if (text.size() % 4 == 0 && text.ends_with('='))
    text.remove_suffix(text.ends_with("==") ? 2 : 1);
  std::string padded{text};
  for (const auto& [of_urls, usual] : {std::pair{'-', '+'}, {'_', '/'}})
    for (auto at = padded.find(of_urls); at != std::string::npos; at = padded.find(of_urls, at))
      padded[at] = usual;
  padded.resize((text.size() + 3) / 4 * 4, '=');
  std::string data(padded.size() / 4 * 3, '\0');
  EVP_DecodeBlock(reinterpret_cast<std::uint8_t*>(data.data()), as_bytes(padded).data(),
                  static_cast<int>(padded.size()));
  data.resize(text.size() * 3 / 4);
  // OpenSSL passes over blanks, inner padding and superfluous bits.
  return base64_encoded(as_bytes(data)) == padded ? std::optional{std::move(data)} : std::nullopt;
}

} // namespace troupe
