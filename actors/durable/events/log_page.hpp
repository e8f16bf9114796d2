// SPDX-License-Identifier: BSD-3-Clause
// What readers outside of an actor ask of its logs, and what they get (docs/protocols/durable.md, "Events").
// These are plain values, which any thread may own.
#pragma once

#include "actors/durable/store/records.hpp"

namespace troupe::durable {

/// The timeout of a watch. A shard with nothing new answers after half of that time, so that the watch of a
/// reader who has left comes to an end.
constexpr std::chrono::seconds watch_timeout{20};

struct log_read {
  log_position after;
  std::uint64_t count;
};

struct log_page {
  log_position end; ///< The position behind the last of these entries.
  /// The log does not go on from the reader's position, so the page begins with the oldest entry.
  bool is_reset = false;
  std::uint64_t first = 1; ///< As in collection_record, like `last`.
  std::uint64_t last = 0;
  std::vector<std::string> entries = {}; ///< As they are stored. Each one passes decode_entry().

  log_position start() const { return {end.number - entries.size(), end.term}; }
  bool has_news() const { return is_reset || !entries.empty(); }
};

std::string encode(const log_read& wanted);
std::string encode(const log_page& page);
template <>
std::optional<log_read> decode(const std::string& value);
template <>
std::optional<log_page> decode(const std::string& value);

} // namespace troupe::durable
