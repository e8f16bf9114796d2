// SPDX-License-Identifier: BSD-3-Clause
// The maps and logs in which an actor keeps more than fits into its state (docs/guides/collections.md). A
// kind declares each one as a constant, and a handler reaches its actor's entries with `turn[collection]`.
#pragma once

#include "actors/durable/api/message.hpp"
#include "actors/durable/collections/turn_entries.hpp"

#include <tuple>

namespace troupe::durable {

/// Converts between the key of a map and its stored bytes. A key that is no tuple counts as a tuple of one
/// part.
template <class Key>
struct key_codec {
  using as_tuple = key_codec<std::tuple<Key>>;
  static std::vector<std::string> types() { return as_tuple::types(); }
  static std::string pack(const Key& key) { return as_tuple::pack_parts(key); }
  static Key unpack(std::string_view stored) { return std::get<0>(as_tuple::unpack(stored)); }
};

template <class... Parts>
struct key_codec<std::tuple<Parts...>> {
  static_assert(sizeof...(Parts) > 0 &&
                  ((std::is_same_v<Parts, std::string> || std::is_integral_v<Parts>) && ...),
                "troupe: the key of a stored_map is a std::string, an integer, or a std::tuple of these");

  static std::vector<std::string> types() {
    return {(std::is_integral_v<Parts>
               ? (std::is_signed_v<Parts> ? "int" : "uint") + std::to_string(8 * sizeof(Parts))
               : "string")...};
  }
  static std::string pack(const std::tuple<Parts...>& key) { return std::apply(pack_parts, key); }
  static std::string pack_parts(const Parts&... parts) {
    std::string stored;
    auto left = sizeof...(Parts);
    (append(stored, parts, --left == 0), ...);
    return stored;
  }
  static std::tuple<Parts...> unpack(std::string_view stored) {
    std::tuple<Parts...> key;
    auto left = sizeof...(Parts);
    std::apply([&](Parts&... parts) { (take(stored, parts, --left == 0), ...); }, key);
    return key;
  }

private:
  template <class Part>
  static void append(std::string& to, const Part& part, [[maybe_unused]] bool is_last) {
    if constexpr (std::is_integral_v<Part>)
      append_key_number(to, static_cast<std::uint64_t>(part), std::is_signed_v<Part>);
    else
      append_key_text(to, part, is_last);
  }
  template <class Part>
  static void take(std::string_view& rest, Part& part, [[maybe_unused]] bool is_last) {
    if constexpr (std::is_integral_v<Part>)
      part = static_cast<Part>(take_key_number(rest, std::is_signed_v<Part>));
    else
      part = take_key_text(rest, is_last);
  }
};

/// Returns the entries with the types of the user. `Entry` has two members, for the key and the value.
template <class Entry, class Key>
std::vector<Entry> unpack_entries(const auto& encoded) {
  std::vector<Entry> entries;
  entries.reserve(encoded.size());
  for (const auto& [key, body] : encoded)
    entries.push_back({key_codec<Key>::unpack(key), codec<decltype(Entry::value)>::unpack(body)});
  return entries;
}

/// Declares a map that is sorted by its keys. `Value` is a table of a schema, or `done` for a set of keys.
template <class Key, class Value>
struct stored_map {
  using key_type = Key;
  using value_type = Value;
  struct entry {
    Key key;
    Value value;
  };

  /// The map of one actor during one turn.
  class view {
  public:
    view(turn_entries* entries, const stored_map& map)
      : map_(turn_entries::find(entries, map.name, typeid(map))), entries_(*entries) {}

    /// Returns a copy of the value. To change the entry, put() it again.
    std::optional<Value> get(const Key& key) const { return std::move(get_all({key}).front()); }
    /// Returns one value or nullopt for each key. This counts as one read.
    std::vector<std::optional<Value>> get_all(const std::vector<Key>& keys) const {
      std::vector<std::string> encoded;
      encoded.reserve(keys.size());
      for (const auto& key : keys)
        encoded.push_back(key_codec<Key>::pack(key));
      std::vector<std::optional<Value>> values;
      for (const auto& body : entries_.get(map_, encoded))
        values.push_back(body ? std::optional{codec<Value>::unpack(*body)} : std::nullopt);
      return values;
    }
    /// Returns the first `count` entries with `from` <= key < `until`. Write {} for an open end.
    std::vector<entry> range(const std::optional<Key>& from, const std::optional<Key>& until,
                             std::size_t count) const {
      return read(from, until, count, false);
    }
    /// Returns the last `count` entries of the same range, with the largest key first.
    std::vector<entry> range_backward(const std::optional<Key>& from, const std::optional<Key>& until,
                                      std::size_t count) const {
      return read(from, until, count, true);
    }

    void put(const Key& key, const Value& value) const {
      entries_.put(map_, key_codec<Key>::pack(key), codec<Value>::pack(value));
    }
    void erase(const Key& key) const { entries_.put(map_, key_codec<Key>::pack(key), std::nullopt); }
    /// Takes the same time for any number of entries.
    void clear() const { entries_.clear(map_); }

  private:
    std::vector<entry> read(const std::optional<Key>& from, const std::optional<Key>& until,
                            std::size_t count, bool is_backward) const {
      const auto last = until ? std::optional{key_codec<Key>::pack(*until)} : std::nullopt;
      return unpack_entries<entry, Key>(
        entries_.range(map_, {from ? key_codec<Key>::pack(*from) : "", last, count, is_backward}));
    }

    const kind::collection& map_;
    turn_entries& entries_;
  };

  static std::vector<std::string> key_types() { return key_codec<Key>::types(); }

  std::string_view name;
};

struct log_options {
  std::uint64_t keep = 0; ///< Each append trims the log to so many entries. 0 keeps all.
  bool is_open = false;   ///< On the public port, each caller whom the kind `allows` may read the log.
};

/// Declares a list that only grows at its end. Its entries are numbered from 1, without gaps.
template <class Value>
struct stored_log {
  using key_type = std::uint64_t;
  using value_type = Value;
  struct entry {
    std::uint64_t number;
    Value value;
  };

  /// What actor_ref::follow() passes on.
  struct page {
    std::vector<entry> entries;
    /// These entries do not go on from the last page, but from the oldest entry that the log has now.
    bool is_reset;
    log_position end; ///< Keep this position in order to go on from here later.
  };

  /// The log of one actor during one turn.
  class view {
  public:
    view(turn_entries* entries, const stored_log& log)
      : log_(turn_entries::find(entries, log.name, typeid(log))), entries_(*entries),
        keep_(log.options.keep) {}

    /// Returns the number of the oldest entry. If the log is empty, that is last() + 1.
    std::uint64_t first() const { return entries_.record_of(log_.name).first; }
    /// Returns the number that the latest append() has returned, or 0.
    std::uint64_t last() const { return entries_.record_of(log_.name).last; }
    /// Returns the place behind last(), from which a reader notices each gap. Throws if this turn has changed
    /// the log.
    log_position position() const { return entries_.position_of(log_.name); }
    /// Returns the first `count` entries with `from` <= number < `until`. Write {} for an open end.
    std::vector<entry> range(std::uint64_t from, std::optional<std::uint64_t> until,
                             std::size_t count) const {
      return unpack_entries<entry, key_type>(
        entries_.log_range(log_, from, until.value_or(UINT64_MAX), count));
    }

    /// Returns the number of the new entry.
    std::uint64_t append(const Value& value) const {
      const auto number = entries_.append(log_, codec<Value>::pack(value));
      if (keep_ != 0 && number > keep_)
        trim(number - keep_ + 1);
      return number;
    }
    /// Removes the entries with numbers below `until`. The other entries keep their numbers.
    void trim(std::uint64_t until) const { entries_.trim(log_.name, until); }

  private:
    const kind::collection& log_;
    turn_entries& entries_;
    std::uint64_t keep_;
  };

  static std::vector<std::string> key_types() { return {}; }

  std::string_view name;
  log_options options = {};
};

/// Lists the collections and indexes of a kind: `using keeps = troupe::collections<members, lines>;`
template <const auto&... Collections>
struct collections {
  static constexpr std::size_t collection_count = sizeof...(Collections);
};

} // namespace troupe::durable
