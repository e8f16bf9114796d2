// SPDX-License-Identifier: BSD-3-Clause
// Where the values and parts of a value store are in its log. Kept in a record store, from which it can be
// lost: the log has all that is needed to make it again. Blocking. Single-threaded.
#pragma once

#include "actors/store/record_store.hpp"
#include "actors/store/segments/value_log.hpp"

#include <functional>
#include <map>
#include <set>
#include <utility>

namespace troupe::store {

class value_index {
public:
  struct value {
    log_place at;                 ///< segment 0: its data has not been found yet
    std::uint32_t size = 0;       ///< bytes
    std::uint32_t sum = 0;        ///< CRC-32C of its data
    std::uint32_t references = 0; ///< by parts
  };
  struct collection_entry {
    digest id;
    std::uint64_t expires_ms; ///< since 1970; 0: never
    bytes content;
  };

  /// In place of an expiry: the collection lasts as long as another one needs it.
  static constexpr std::uint64_t nested = ~std::uint64_t{1};

  explicit value_index(std::shared_ptr<record_store> in) : in_(std::move(in)) {}

  expected<std::optional<value>, store_errc> find_value(const digest& key);
  expected<std::optional<log_place>, store_errc> find_part(const digest& collection, std::uint32_t number);
  expected<std::optional<collection_entry>, store_errc> find_collection(const digest& id);
  /// The place up to which the log is covered.
  expected<std::optional<log_place>, store_errc> find_end();
  /// Whether a part was forgotten without its values, which so have too many references.
  expected<bool, store_errc> has_lost_parts();

  // These changes wait until commit(), which makes all of them or none.
  void set_value(const digest& key, const std::optional<value>& to);
  void set_part(const digest& collection, std::uint32_t number, const std::optional<log_place>& to);
  void set_collection(const digest& id, const std::optional<collection_entry>& to);
  void set_end(log_place to);
  /// Forgets a part whose values are not known.
  void lose_part(const digest& collection, std::uint32_t number);
  expected<void, store_errc> commit();

  // What is committed, in ascending order:
  expected<void, store_errc> each_value(const std::function<void(const digest&, const value&)>& visit);
  expected<std::vector<std::uint32_t>, store_errc> parts_of(const digest& collection);
  expected<std::vector<std::pair<digest, std::uint32_t>>, store_errc> all_parts();
  expected<std::vector<collection_entry>, store_errc> collections(byte_view id_start = {});
  /// Those whose expiry is not `nested`. Only the first call reads the others, too.
  expected<std::vector<collection_entry>, store_errc> outer_collections();
  /// The ids of those whose time is over.
  expected<std::vector<digest>, store_errc> expired(std::uint64_t now_ms);
  /// Collections that have parts, but were never declared.
  expected<std::vector<digest>, store_errc> undeclared();

  /// Returns the collections that have changed since the last call, or whose parts have. The result is
  /// nothing for the first call, and after very many changes.
  std::optional<std::vector<digest>> take_changed() { return std::exchange(changed_, std::vector<digest>{}); }

  expected<void, store_errc> clear();
  /// Makes everything durable. Sync the log first.
  expected<void, store_errc> sync();
  /// About how many bytes wait for sync(). The record store syncs by itself above 4 MiB.
  std::size_t unsynced() const { return unsynced_; }
  /// Whether a read has met damage. Such a read fails with io_failed, as record_damaged would make its caller
  /// give up a value that the log still has.
  bool is_damaged() const { return is_damaged_; }

private:
  expected<std::optional<bytes>, store_errc> find(const bytes& key);
  void set(bytes key, std::optional<bytes> to) { changes_.insert_or_assign(std::move(key), std::move(to)); }
  expected<void, store_errc> each(byte_view prefix, const std::function<void(const record&)>& visit);

  store_errc note_failure(store_errc why);
  void note_change(const digest& collection);

  static constexpr std::size_t missing_max = 16'384;

  std::shared_ptr<record_store> in_;
  std::map<bytes, std::optional<bytes>> changes_;
  std::size_t unsynced_ = 0;
  bool is_damaged_ = false;
  /// A cache of values that are not in the index, as storing a value looks it up several times.
  std::set<digest> missing_;
  /// Has the ids of all outer collections, and may have others. Nothing: nobody has asked for them yet.
  std::optional<std::set<digest>> outer_;
  std::optional<std::vector<digest>> changed_; ///< See take_changed().
};

} // namespace troupe::store
