// SPDX-License-Identifier: BSD-3-Clause
// Signed JSON Web Tokens (RFC 7519), and the key sets that verify them (RFC 7517). A key decides its
// algorithms, and nothing in a token can name another key or algorithm (RFC 8725). A key_set never changes,
// so any thread may use it.
#pragma once

#include "messages/types/expected.hpp"

#include <cstdint>
#include <vector>

namespace troupe {

constexpr std::size_t web_token_max = 24U << 10U; ///< Entra's tokens with 200 groups have half as much.
constexpr std::size_t subject_max = 255;

struct token_rules {
  std::string issuer; ///< `{tenantid}` in it stands for the claim `tid`. A subject is then TID#SUB.
  std::vector<std::string> audiences;

  /// Looks at the claims without checking the signature. Google leaves https:// out of some tokens.
  bool is_issuer_of(std::string_view token) const;
};

struct valid_token {
  std::string subject;
  std::string claims;
  std::uint64_t expires_ms;
  std::string key = {}; ///< The key that has signed the token, for key_set::has().
};

struct token_error {
  std::string text;       ///< It quotes nothing from the token.
  bool lacks_key = false; ///< A newer key set might accept the token.
};

class key_set {
public:
  static constexpr std::size_t keys_max = 100;

  /// Reads a set, or a single key. Keys that cannot be used are left out. Without `is_private`, that includes
  /// each secret, as anybody could have read it.
  static expected<key_set, explained> parse(std::string_view json, bool is_private);
  /// Returns the text of a set with one new secret for HS256.
  static std::string generate();

  bool has(const std::string& signer) const;
  bool empty() const { return keys_.empty(); }
  /// The ids of the keys that were left out, other than those for encryption.
  const std::vector<std::string>& unusable() const { return unusable_; }
  expected<valid_token, token_error> verify(std::string_view token, const token_rules& rules,
                                            std::uint64_t now_ms) const;
  /// Signs a token with the first secret or private key of the set.
  expected<std::string, explained> sign(std::string_view claims) const;

private:
  struct key {
    std::string id;
    std::vector<std::string_view> algorithms;
    std::string json;
  };
  std::vector<key> keys_;
  std::vector<std::string> unusable_;
};

/// Takes constant time. A malformed text gives no bytes.
std::vector<std::uint8_t> secret_in_base64(std::string_view text);
/// Whether `signature` is the HMAC-SHA256 of `content`, in hexadecimal or base64. The comparison takes
/// constant time.
bool is_hmac_of(std::string_view content, std::string_view secret, std::string_view signature);

} // namespace troupe
