// SPDX-License-Identifier: BSD-3-Clause
// Who has made a call on the public port (docs/guides/public-port.md). A caller is a plain value.
#pragma once

#include <string>

namespace troupe::durable {

struct caller {
  std::string subject; ///< The claim `sub` of the token. It is empty without a token.
  /// All claims of the token, as a JSON object. Without a token, the only claim is `address_hash`. This text
  /// is empty if the message has not come through the public port.
  std::string claims = "{}";

  /// False for the messages of operators, webhooks, actors, timers and tasks.
  bool is_public() const { return !claims.empty(); }
  /// Whether the key, up to its first slash, is the percent-encoded subject. False without a subject.
  bool owns(std::string_view key) const;
  /// Returns the subject as JavaScript's encodeURIComponent() does, which is a key that this caller owns.
  std::string key() const;

  // A name that begins with a slash is a JSON pointer, such as "/realm_access/roles".

  /// Returns a text claim as it is, any other claim as JSON, and "" for a missing one.
  std::string claim(std::string_view name) const;
  /// Whether claim() gives this text, or the claim is a list with it. The claims `scope` and `scp` may be
  /// lists with spaces.
  bool has(std::string_view name, std::string_view value) const;

  /// Returns the caller without a subject or claims, for which is_public() is false.
  static const caller& none();
};

} // namespace troupe::durable
