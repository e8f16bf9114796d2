// SPDX-License-Identifier: BSD-3-Clause
// How indexes are stored and asked (docs/protocols/durable.md, "Indexes"). The key of an entry is the prefix
// of its index, the encoded value, and the key of the actor. The entry's own value is one byte, with the size
// of the first two parts. The functions are pure, so any thread may use them.
#pragma once

#include "actors/durable/store/records.hpp"

namespace troupe::durable {

constexpr char index_prefix = 'i';
constexpr char fill_prefix = 'x';

/// Returns how the keys of all index entries of a kind begin. Names are hashed, as a key has no room for
/// them.
std::string index_prefix_of(std::string_view kind_name);
std::string index_prefix_of(std::string_view kind_name, std::string_view index_name);
/// Returns the key of the actor that an entry belongs to, or nullopt if the entry is damaged.
std::optional<std::string> indexed_actor(const std::string& key, const std::string& value);
/// Replaces the index entries of an actor, in its record and in `changes`.
void set_indexed(state_record& actor, std::string_view record_key, std::vector<std::string> now,
                 record_changes& changes);

/// So many bytes of a text count for its order. A hash stands for the rest.
constexpr std::size_t indexed_text_max = 100;

// The encoded values of one type compare as the values do, and none of them begins with another one.
std::string encode_indexed(std::string_view text);
std::string encode_indexed(std::int64_t number);
std::string encode_indexed(std::uint64_t number);
std::string encode_indexed(double number);

/// Says how far a shard has brought the indexes of a kind up to date. Its key is fill_prefix and the kind.
struct fill_record {
  std::uint32_t version = 0;         ///< That of the kind.
  bool is_ready = false;             ///< A pass of this version has gone through all actors.
  std::uint64_t left_out = 0;        ///< The actors whose values could not be worked out.
  std::string cursor = {};           ///< The key at which an unfinished pass goes on.
  std::string trouble = {};          ///< Why that pass has stopped. Empty while it may go on.
  std::uint32_t earlier_version = 0; ///< ready_version() as of the start of this version's pass.
  std::uint64_t build = 0;           ///< That of the program which has begun the pass.

  /// The indexes that have not changed since this version are complete in the shard.
  std::uint32_t ready_version() const { return is_ready && !is_purging() ? version : earlier_version; }
  /// Whether the pass is still looking for entries that belong to no actor.
  bool is_purging() const { return cursor.starts_with(index_prefix); }
};

std::string stopped_fill_text(std::string_view kind_name, const std::string& trouble);

struct index_query {
  std::string from = {}; ///< An encoded value, like `until`. Empty for an open end.
  std::string until = {};
  std::string after = {}; ///< The `next` of the page before.
  std::uint64_t limit = 0;
  bool is_backward = false;

  /// Narrows the range to one value.
  void only(const std::string& value);
  /// Whether only() has set the end of the range.
  bool is_exact() const;
  /// `type` is that of kind::index. The worker checks it, as a client may have other code.
  call_request request(std::string_view kind_name, std::string_view index_name, std::string_view type) const;
};

/// One page of a query.
struct found_keys {
  std::vector<std::string> keys = {}; ///< Sorted by the actors' values, and then by the keys themselves.
  std::string next = {};              ///< The `after` for the next page. Empty on the last page.
  std::uint64_t left_out = 0;         ///< So many actors of the kind could not be indexed. The log says why.
};
/// Decodes the answer to `find`.
expected<found_keys, call_error> keys_in(const call_outcome& outcome);

std::string encode(const fill_record& record);
std::string encode(const found_keys& found);
template <>
std::optional<fill_record> decode(const std::string& value);
template <>
std::optional<index_query> decode(const std::string& value);

} // namespace troupe::durable
