// SPDX-License-Identifier: BSD-3-Clause
// Turns bearer tokens into callers. A thread of its own keeps the key set current, so a slow provider delays
// no caller whose key is known. Thread-safe.
#pragma once

#include "actors/durable/api/caller.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/crypto/web_token.hpp"
#include "node/public/key_provider.hpp"

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <optional>
#include <thread>

namespace troupe {

struct identified_caller {
  durable::caller who;
  std::string account; ///< The name for caller_limits, such as "subject ada" or "address 192.0.2.1".
  std::uint64_t expires_ms = INT64_MAX;
  std::shared_ptr<const std::atomic<bool>> is_revoked =
    nullptr; ///< Set once the token's key has left the key set.

  bool is_valid(std::uint64_t now_ms) const { return now_ms < expires_ms && !(is_revoked && *is_revoked); }
};
using identity_pointer = std::shared_ptr<const identified_caller>;

inline bool is_key_url(std::string_view source) {
  return source.find("://") != std::string_view::npos;
}
expected<key_set, explained> read_key_file(const std::string& path);
/// Reads a file, but does not ask a provider, whose absence must not keep a node from starting.
expected<void, explained> check_key_source(const std::string& source);

struct token_issuer {
  token_rules rules;
  std::string keys; ///< A file, or what key_provider takes.
  /// Each subject gets this text in front. A subject is only unique within its issuer.
  std::string prefix = {};
  std::vector<std::string> reserved = {}; ///< The prefixes of the others, if this issuer has none.
};

class token_checker {
public:
  /// The keys of a URL are copied to `copy_path`, unless that is empty.
  token_checker(token_issuer of, node_context context, const std::string& copy_path);

  const token_rules& rules() const { return rules_; }
  /// Returns the caller of a token that verify() has accepted before, or null. That token may have expired
  /// since.
  identity_pointer known(std::string_view token) const;
  expected<identity_pointer, token_error> verify(std::string_view token);
  /// Reads the keys again, and then calls `then` on another thread. Returns false instead if too many wait
  /// for that, or if the provider is away.
  bool refresh(std::function<void()> then);
  /// False until the keys were read once.
  bool has_keys() const;

private:
  void keep_current(const std::stop_token& stop);
  void read_keys(const std::stop_token& stop);
  void load_copy();
  void store_copy();

  const std::string source_;
  const token_rules rules_;
  const std::string prefix_;
  const std::vector<std::string> reserved_;
  const node_context context_;
  const std::string copy_path_; // Empty if no copy is kept.
  key_provider provider_;
  std::string text_;     // The text of keys_. Only the reading thread uses it, like trouble_.
  std::string trouble_;  // The last failure, so that the log has it only once.
  time_point next_copy_; // Even unchanged keys are copied again then, so that the age of the file is theirs.
  std::atomic<bool> is_provider_away_ = false;

  mutable std::mutex guard_;
  std::condition_variable_any wanted_;
  std::optional<key_set> keys_;
  // Invariant: keys_ has verified each of these tokens. The map has their hashes, so the time of a search
  // reveals nothing.
  std::map<digest, identity_pointer> verified_;
  std::size_t verified_bytes_ = 0;
  std::vector<std::function<void()>> waiting_;
  std::map<std::string, std::shared_ptr<std::atomic<bool>>> revocations_; // By valid_token::key.
  std::jthread reader_;
};

} // namespace troupe
