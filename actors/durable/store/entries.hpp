// SPDX-License-Identifier: BSD-3-Clause
// How the maps and logs of actors are stored (docs/protocols/durable.md, "Collections"). Like records.hpp,
// this is part of the stored format. The functions are pure, so any thread may use them.
#pragma once

#include "actors/durable/store/actor_store.hpp"

namespace troupe::durable {

constexpr char entry_prefix = 'e';
/// Such a record names a range of entries that no actor has any more, and that still has to be erased.
constexpr char garbage_prefix = 'g';

/// The place behind an entry of a log.
struct log_position {
  std::uint64_t number = 0; ///< 0 is the place before the first entry.
  /// The term is a random id of the lease under which the entry was read. Without the term, a reader would
  /// not notice that a deletion or a restore has given its number to another entry. A term of 0 is not
  /// checked.
  std::uint64_t term = 0;

  /// Returns the id of an event, which `after` takes over HTTP and in troupe.js.
  std::string text() const { return std::to_string(term) + '-' + std::to_string(number); }
  friend auto operator<=>(const log_position&, const log_position&) = default;
};
/// A log remembers so many terms. A reader whose position has an older one is reset.
constexpr std::size_t log_terms_max = 64;

/// What the record of an actor says about one of its collections.
struct collection_record {
  /// The keys of the entries begin with this serial, so giving it up removes them all at once. It is 0 until
  /// the first entry is written.
  std::uint64_t space = 0;
  // The numbers of a log's oldest and latest entry. In an empty log, `first` is `last` + 1.
  std::uint64_t first = 1;
  std::uint64_t last = 0;
  std::vector<log_position> terms = {}; ///< Where each term of a log begins, in their order.

  std::uint64_t term() const { return terms.empty() ? 0 : terms.back().term; }
  /// Whether the log goes on behind this position without a gap.
  bool continues(log_position from) const;
  bool is_log() const { return last > 0; }
  friend bool operator==(const collection_record&, const collection_record&) = default;
};
using collection_records = std::map<std::string, collection_record, std::less<>>;
/// The runtime's own log in an actor. It has a letter for each send_to_all() that is not finished. The
/// letter's `tag` names the map, and `to.key` is the last key that has been sent to.
constexpr std::string_view fan_outs_name = "(fan-outs)";
/// Whether the collection is that log, or another one that send_to_all() needs (collections/fan_outs.hpp).
inline bool belongs_to_runtime(std::string_view collection) {
  return collection.starts_with('(');
}

/// Returns the key of an entry's record. The key of an entry in a log is its big_endian() number.
std::string entry_key(std::uint64_t space, std::string_view key = {});
inline std::string_view key_in_space(std::string_view record_key) {
  return record_key.substr(1 + sizeof(std::uint64_t));
}
/// Returns the range of the entries that the collection has now.
key_range entries_of(const collection_record& collection, std::size_t bytes_max = SIZE_MAX);

struct entry_record {
  std::uint32_t version; ///< The version of the kind that stored the entry.
  std::string body;
};
std::string encode_entry(std::uint32_t version, std::string_view body);
/// Returns nullopt if the value is damaged.
std::optional<entry_record> decode_entry(std::string_view value);

// ---- the keys of maps. The bytes of two keys compare as the keys themselves do.

void append_key_text(std::string& to, std::string_view text, bool is_last);
void append_key_number(std::string& to, std::uint64_t bits, bool is_signed);
// These two remove a part from the front of `rest`.
std::string take_key_text(std::string_view& rest, bool is_last);
std::uint64_t take_key_number(std::string_view& rest, bool is_signed);

} // namespace troupe::durable
