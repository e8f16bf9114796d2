// SPDX-License-Identifier: BSD-3-Clause
// Stores large numbers of values by their 32-byte keys, such as the blocks of files
// (docs/protocols/segments.md). Values belong to numbered parts of collections. A value that several parts
// contain is stored once, and deleted with the last of them. Blocking. Single-threaded.
#pragma once

#include "actors/store/segments/compactor.hpp"
#include "actors/store/segments/disk_reserve.hpp"
#include "actors/store/segments/value_audit.hpp"
#include "actors/store/segments/value_reader.hpp"

namespace troupe::store {

/// The log is enough to make changes durable, and much faster: with random keys, a sync rewrites most of the
/// index. But the next start has to read all of the log that the index does not cover.
enum class sync_scope : std::uint8_t { log, all };

class planned_records;

class value_store {
public:
  struct options {
    /// Bytes of stored values. On the disk, the segments may have half more than that, and two segments,
    /// until the space of deleted values is freed.
    std::uint64_t quota = std::uint64_t{20} << 30;
    std::size_t segment_size = 64u << 20; ///< bytes; less on a small disk
    /// What the disk has left, such as free_space_of(folder). Null: it has no limit.
    std::function<disk_space()> free_space = nullptr;
    /// For the segments, such as holes_in(folder). Null: only compaction frees space.
    hole_puncher punch_hole = nullptr;
    /// A segment with only values of peers leaves the page cache once the next one is full, too.
    bool evicts_downloads = false;
  };
  struct value {
    digest key;
    byte_view data; ///< may be empty if the value is stored already
  };
  using collection_entry = value_index::collection_entry;
  /// A collection with the single part 0, which has a single value.
  struct small_collection {
    collection_entry entry;
    value content;
  };

  /// What was found when the store was opened.
  struct opened {
    std::shared_ptr<value_store> store;
    bool rebuilt = false;    ///< the index was missing or did not fit
    std::uint64_t lost = 0;  ///< bytes of interrupted writes or damaged records
    std::size_t damaged = 0; ///< values that were lost since the last start
    bool was_index_damaged = false;
  };
  /// Both must be used by this store alone. The disk may be full.
  static expected<opened, store_errc> open(std::shared_ptr<storage> log, std::shared_ptr<record_store> index,
                                           options how);

  /// Makes a collection, or changes it.
  expected<void, store_errc> declare(const collection_entry& what);
  /// Adds a part with up to 16,384 values and 64 MiB. If the part exists, only the values that it has lost
  /// are stored. Its values must be those that the keys stand for. Not durable before sync. If it adds data,
  /// it fails with quota_exceeded above the quota, or for the owner above twice the quota. It fails with
  /// no_space if it needs more than room(by), after it has freed the space of deleted values.
  expected<void, store_errc> put(const digest& collection, std::uint32_t number, byte_view about,
                                 std::span<const value> values, writer by = writer::peer);
  /// Does put() and then declare() for each collection, in one append. If there is no room for all, none is
  /// stored. An append cannot span segments, so the data should not exceed that of a usual part.
  expected<void, store_errc> put_small(std::span<const small_collection> all);
  /// Makes a part that has turned out wrong ready to be put again. It forgets the values whose data has
  /// changed, and keeps the others. If none has changed, it forgets the part.
  expected<void, store_errc> drop(const digest& collection, std::uint32_t number);
  /// Forgets the data of a value, because it has changed. The next put can bring it again.
  expected<void, store_errc> forget(const digest& key);
  /// Deletes a collection with all its parts. Does nothing if there is none. Also works on a full disk.
  /// The disk gets the space back from compact(), or at once if it has no room for that.
  expected<void, store_errc> remove(const digest& collection);
  /// Likewise. If that fails, expire() tries again, unless the collection is declared before.
  void discard(const digest& collection);
  /// Removes the collections that have expired, and what discard() has left. Returns how many.
  expected<std::size_t, store_errc> expire(std::uint64_t now_ms);
  /// Discards collections that have parts, but were never declared, or lost that in a power cut. Does nothing
  /// while there are damaged stretches, as one of them may have been the declaration.
  expected<void, store_errc> remove_undeclared();
  /// Frees the space of deleted values in one segment, if half of it is unused. Returns whether it did. Fails
  /// if there are such segments, but none could be freed. Call it from time to time: put() only does it when
  /// the log is longer than the quota allows, or the disk is full. `thoroughly`: also if little is unused, or
  /// the segment is small. Either way, it returns false after a limited number of calls.
  expected<bool, store_errc> compact(bool thoroughly = false);
  /// Makes everything durable. After an error, the next call first writes again what may have been lost. If
  /// some of that is damaged, it fails once more, with record_damaged. The rest is durable then.
  expected<void, store_errc> sync(sync_scope what = sync_scope::all);

  expected<bool, store_errc> has(const digest& key) {
    return index_.find_value(key).map([](const auto& found) { return found && found->at.segment > 0; });
  }
  expected<void, store_errc> each_key(const std::function<void(const digest&)>& visit) {
    return index_.each_value([&](const digest& key, const auto&) { visit(key); });
  }
  /// Bytes from `from` on, fewer at the end of the value. Nothing if it is not stored.
  expected<std::optional<bytes>, store_errc> read(const digest& key, std::size_t from, std::size_t size) {
    return reader().read(key, from, size);
  }
  /// Several values at once, each at a multiple of `spacing`, with zeros behind shorter ones. Fails with
  /// record_damaged if one is missing or has changed.
  expected<bytes, store_errc> read_all(std::span<const digest> keys, std::size_t spacing) {
    return reader().read_all(keys, spacing);
  }
  value_reader reader() { return {log_, index_}; }
  /// Forgets a part whose record is damaged, and then returns nothing.
  expected<std::optional<part_record>, store_errc> part(const digest& collection, std::uint32_t number);
  bool has_all_of(const part_record& part);
  /// Leaves out the parts that have lost a value.
  expected<std::vector<std::uint32_t>, store_errc> parts_of(const digest& collection);
  expected<std::optional<collection_entry>, store_errc> find(const digest& id) {
    return index_.find_collection(id);
  }
  expected<std::vector<collection_entry>, store_errc> collections(byte_view id_start = {}) {
    return index_.collections(id_start);
  }
  expected<std::vector<collection_entry>, store_errc> outer_collections() {
    return index_.outer_collections();
  }
  std::optional<std::vector<digest>> take_changed() { return index_.take_changed(); }

  /// False if no value and no part is known to be lost, so that nobody has to look for such losses.
  bool has_losses() const { return has_losses_; }
  /// See value_log::count_damaged_stretches().
  expected<std::size_t, store_errc> count_damaged_stretches() { return log_.count_damaged_stretches(); }
  /// Throws if the index was found damaged. The owner's actor then restarts, and opening the store again
  /// makes a new index.
  void require_intact_index() const;

  /// Tells what removing collections would free.
  value_audit audit() { return {log_, index_}; }
  /// Empty if all is well, or else one line. Reads all parts and the whole index, and changes nothing.
  std::string broken_invariant();

  /// Bytes that the disk can still take for this writer, whatever the quota is. That includes the space of
  /// deleted values. Records and the index need some of it.
  std::uint64_t room(writer by) const { return reserve_.room(by, usage_.deleted()); }
  std::uint64_t size() const { return usage_.values(); } ///< number of values
  std::uint64_t used() const { return usage_.used(); }   ///< bytes of values
  /// Counts the damaged values and records of parts that open() or later calls have found.
  std::uint64_t forgotten() const { return forgotten_; }
  std::uint64_t quota() const { return is_.quota; }

private:
  using result = expected<void, store_errc>;

  value_store(std::shared_ptr<storage> log, std::shared_ptr<record_store> index, options how);

  expected<opened, store_errc> recover();
  result note_losses(std::size_t& damaged);
  result apply(const value_log::found& what);
  result apply(const part_record& what, const value_log::found& in);
  result release(const digest& collection, std::uint32_t number, const part_record& part);
  result remove_all(const digest& collection);
  result punch_out(const digest& collection, const std::vector<std::uint32_t>& numbers);
  /// Syncs the log before the index, as the index must not refer to lost data. Unlike sync(), it does not
  /// repair what an earlier failure may have lost.
  result flush();
  void evict_behind(writer by);
  bool is_crowded() const;
  result free_segment(std::uint32_t which);
  result append(std::span<const value_log::new_record> records);
  result plan_part(planned_records& in, part_record made, std::span<const value> values);
  result write_planned(const planned_records& planned, writer by);
  result check_room(std::uint64_t size, writer by);

  options is_;
  disk_reserve reserve_;
  value_log log_;
  value_index index_;
  segment_usage usage_;
  compactor compactor_;
  std::uint64_t forgotten_ = 0;
  bool has_losses_ = false;
  // For each collection that was looked at since the last loss, the parts that lacked a value then.
  std::map<digest, std::vector<std::uint32_t>> incomplete_;
  std::set<digest> discarded_; // collections that could not be removed yet
  bool is_rebuilding_ = false; // the index
  std::uint32_t spared_ = 0;   // segments up to this one are not evicted any more
};

} // namespace troupe::store
