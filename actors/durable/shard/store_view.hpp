// SPDX-License-Identifier: BSD-3-Clause
// What a shard has in memory of its records, and what it still has to write and read. Pure.
//
// A shard has at most one job at the store, which first commits and then reads. So a read misses only the
// changes that were made after its job was sent, and those are in the next job. take_page() relies on this
// when it merges the unwritten changes into a page. With two jobs at once, an erased letter could come back.
#pragma once

#include "actors/durable/store/records.hpp"
#include "actors/runtime/hash_map.hpp"
#include "messages/types/assert.hpp"

#include <algorithm>
#include <functional>
#include <memory>

namespace troupe::durable {

/// A job loads no further records once it has so many bytes. Otherwise a shard whose timers are all due after
/// an outage would load all their actors at once.
constexpr std::size_t job_load_bytes_max = 2U << 20U;

struct store_job {
  shard_commit commit = {};
  std::vector<std::string> loads = {};
  std::vector<key_range> scans = {};
};
struct job_result {
  commit_outcome outcome = commit_outcome::unknown; ///< Also `unknown` if a read has failed.
  std::vector<std::pair<std::string, std::optional<std::string>>> loaded = {};
  /// The results of the scans, each with the key at which its range begins. If a scan of entries has met
  /// damage, its page has an empty `next`.
  std::vector<std::pair<std::string, record_page>> pages = {};
  std::vector<std::string> left_out = {}; ///< The loads that were beyond job_load_bytes_max.
  bool is_damaged = false; ///< A scan has met damage, so the job has read nothing. Its commit is done.
};

/// Records that are loaded when they are needed, and written with the next job.
///
/// Turns do not run at the moment at which a job ends. So a record that was asked for counts as wanted, and
/// stays in memory until its turn has used it, or until the shard says anew what it wants. Otherwise a record
/// could be dropped between its load and its turn again and again.
template <class Record>
class record_cache {
public:
  struct entry {
    Record record = {};
    bool is_loaded = false;
    bool is_damaged = false;
    bool is_dirty = false;
    std::size_t size = 0; ///< The record's bytes in the store.
    time_point used = {};
    std::uint32_t wanted_in = 0; ///< The round in which the record was last asked for, or 0 once it was used.
    std::uint32_t pins = 0;      ///< How many running turns need the record when they end.
  };

  /// Returns null until the record is loaded, and adds the load to `next` once. A record that does not exist
  /// is loaded as an empty one. The pointer dangles once another key is looked for, or records are dropped.
  entry* find(const std::string& key, store_job& next, time_point now) {
    const auto [found, is_new] = entries_.try_emplace(key);
    if (is_new)
      next.loads.push_back(key);
    found->used = now;
    wanted_bytes_ += std::exchange(found->wanted_in, round_) != round_ ? found->size : 0;
    return found->is_loaded ? found : nullptr;
  }
  /// Returns a record that a running turn has pinned, and takes that pin away.
  entry& unpin(const std::string& key) {
    auto& pinned = known(key);
    TROUPE_ASSERT(pinned.pins > 0);
    --pinned.pins;
    pinned.wanted_in = 0;
    return pinned;
  }
  /// From now on, only the records that are asked for again count as wanted.
  void forget_wants() {
    round_ = round_ == UINT32_MAX ? 1 : round_ + 1;
    wanted_bytes_ = 0;
  }
  /// The size of the records that were found loaded since forget_wants().
  std::size_t wanted_bytes() const { return wanted_bytes_; }
  /// The store has left this load out. The next find() asks for the record again.
  void cancel_load(const std::string& key) {
    if (const auto* const asked = entries_.find(key); asked != nullptr && !asked->is_loaded)
      entries_.erase(key);
  }

  /// Returns an empty record without a load. Unless the store lacks the record, the caller must mark it as
  /// changed.
  entry& overwrite(const std::string& key) {
    auto& found = *entries_.try_emplace(key).first;
    note_erased(key);
    return found;
  }
  /// Tells the cache that the record was erased past it. A load that is under way would still find the
  /// record.
  void note_erased(const std::string& key) {
    if (auto* const found = entries_.empty() ? nullptr : entries_.find(key)) {
      found->record = {};
      found->is_loaded = true;
      found->is_damaged = false;
    }
  }
  void take_loaded(const std::string& key, const std::optional<std::string>& value) {
    // After note_erased(), the entry needs no load, and may even have been dropped.
    if (const auto* const asked = entries_.find(key); asked == nullptr || asked->is_loaded)
      return;
    auto& found = known(key);
    auto record = value ? decode<typename Record::stored>(*value) : typename Record::stored{};
    found.is_loaded = true;
    found.is_damaged = !record;
    if (record)
      static_cast<typename Record::stored&>(found.record) = *std::move(record);
    resize(found, value ? value->size() : 0);
  }
  void mark_changed(const std::string& key, entry& changed) {
    if (!std::exchange(changed.is_dirty, true))
      dirty_.push_back(key);
  }
  bool has_changes() const { return !dirty_.empty(); }
  void write(record_changes& changes) {
    write_with(
      [&](std::string key, const Record& each) { return write_record(std::move(key), each, changes); });
  }

  /// Drops the records that were last used before this time.
  void drop_unused(time_point since) {
    entries_.erase_if([&](const entry& each) {
      const bool is_unused = may_drop(each) && each.used < since;
      bytes_ -= is_unused ? each.size : 0;
      return is_unused;
    });
    entries_.shrink_if_sparse();
  }
  /// While the cache exceeds a limit, drops the quarter of the records that has been unused for longest.
  /// Dropping them one by one would search the whole cache for each load.
  void limit(std::size_t count_max, std::size_t bytes_max) {
    while (entries_.size() > count_max || bytes_ > bytes_max) {
      auto times = entries_.template rank<time_point>([this](const std::string&, const entry& each) {
        return may_drop(each) ? std::optional{each.used} : std::nullopt;
      });
      if (times.size() == 0 || (times.size() <= count_max && bytes_ <= bytes_max))
        return;
      drop_unused(times.nth(times.size() / 4) + duration{1});
    }
  }

  const hash_map<std::string, entry>& entries() const { return entries_; }

protected:
  /// `write_one` takes the key and the record of each changed entry, and returns its new size.
  void write_with(const auto& write_one) {
    for (auto& key : dirty_) {
      auto& changed = known(key);
      changed.is_dirty = false;
      resize(changed, write_one(std::move(key), changed.record));
    }
    dirty_.clear();
  }
  entry& known(const std::string& key) {
    auto* const found = entries_.find(key);
    TROUPE_ASSERT(found != nullptr);
    return *found;
  }
  void resize(entry& changed, std::size_t size) {
    bytes_ = bytes_ - std::exchange(changed.size, size) + size;
  }

private:
  /// Changed records stay, or their changes would be lost. So do those that are being loaded, as
  /// take_loaded() needs their entries.
  bool may_drop(const entry& each) const {
    return each.is_loaded && !each.is_dirty && each.pins == 0 && each.wanted_in != round_;
  }

  hash_map<std::string, entry> entries_;
  std::vector<std::string> dirty_;
  std::uint32_t round_ = 1;
  std::size_t wanted_bytes_ = 0;
  std::size_t bytes_ = 0;
};

using shared_letter = std::shared_ptr<const letter>;

/// The letters of the outbox, the agenda, the tasks or a mailbox, in the order of their keys. Only the first
/// ones, the window, are in memory, so a long queue costs no more memory than a short one.
class letter_queue {
public:
  /// The window may exceed this size by one letter, or a large letter could never be loaded.
  static constexpr std::size_t window_bytes = 128U << 10U;

  using filter = std::function<bool(const letter&)>;

  /// The letters for which `is_left_out` is true stay in the store, and never come into the window.
  explicit letter_queue(std::string prefix, filter is_left_out = nullptr);

  void put(const std::string& key, letter value, store_job& next);
  void erase(const std::string& key, store_job& next);
  /// Takes a letter out of the window, but not out of the store, to make room for later ones. A later page
  /// may bring the letter back.
  void skip(const std::string& key);
  /// Empties the window, and reads the queue from its start again. Call it when the filter's answers change.
  void reload() { *this = letter_queue{prefix_, is_left_out_}; }
  /// All letters below some key, without gaps except for the filter and for damaged records. Later letters
  /// are loaded when these have gone.
  const std::map<std::string, shared_letter, std::less<>>& window() const { return window_; }

  bool is_all_loaded() const { return rest_.from >= rest_.until; }

  bool wants_refill() const { return !is_all_loaded() && bytes_ < bytes_max_ / 2; }
  /// Makes the window so many times as large as usual. A smaller limit takes effect with the next letter.
  void scale_window(std::size_t factor) {
    bytes_max_ = factor * window_bytes;
    rest_.bytes_max = bytes_max_ / 4;
  }
  /// Adds a scan to the job if the window has room.
  void refill(store_job& next) const;
  /// Adds the page of a scan to the window, together with the changes in `next` that the scan could not see.
  /// Returns the keys of damaged records. Those stay in the store, and are left out of the window.
  std::vector<std::string> take_page(const std::string& from, const record_page& page, const store_job& next);

private:
  void insert(const std::string& key, letter value);
  void trim();

  std::map<std::string, shared_letter, std::less<>> window_;
  std::size_t bytes_ = 0;
  std::size_t bytes_max_ = window_bytes;
  std::string prefix_;
  key_range rest_; // The keys behind the window, which are only in the store.
  filter is_left_out_;
};

} // namespace troupe::durable
