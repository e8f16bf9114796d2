// SPDX-License-Identifier: BSD-3-Clause
// A journal stores this digest in place of a step's message. A replay compares the stored digest with that of
// the message that the code builds now (docs/decisions/0069-flows-own-their-steps.md). Thread-safe.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::durable {

/// The members are stored. The release 0.4.0 has only stored `bytes`, which for a sleep has the length.
struct message_digest {
  std::uint32_t bytes = 0;
  /// A hash of the numbers and texts, in whichever fields they are. Replacing a field keeps this hash.
  std::uint32_t values = 0;
  /// Counts the deprecated and the required fields of the table, as only these give equal values other bytes.
  std::uint32_t encoding = 0;

  /// `body` must come from codec::pack().
  static message_digest of(std::string_view table, std::string_view body);

  bool matches(const message_digest& now) const;
};

/// Also looks into nested tables. If so, an earlier build may have encoded the same message differently.
bool has_deprecated_field(std::string_view table);

} // namespace troupe::durable
