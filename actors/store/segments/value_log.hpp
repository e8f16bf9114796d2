// SPDX-License-Identifier: BSD-3-Clause
// The segments of a value store: append-only files of records. Blocking. Single-threaded.
#pragma once

#include "actors/store/segments/value_record.hpp"
#include "actors/store/storage.hpp"

#include <compare>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>

namespace troupe::store {

/// A position in the log. Segments are numbered from 1.
struct log_place {
  std::uint32_t segment = 0;
  std::uint64_t offset = 0;
  friend auto operator<=>(const log_place&, const log_place&) = default;
};

class value_log {
public:
  struct found {
    value_record what;
    log_place at;
    log_place data;                     ///< where its data begins
    std::set<std::size_t> damaged = {}; ///< entries of a part whose data has changed
  };
  struct new_record {
    value_record what;
    std::vector<byte_view> data = {}; ///< The data of a part's entries.
  };
  using visitor = std::function<expected<void, store_errc>(const found&)>;

  static constexpr std::uint64_t empty_size = 8; ///< bytes of a segment without records

  static std::string file_of(std::uint32_t segment);
  static std::uint64_t data_size_of(std::span<const new_record> records);

  /// A new segment begins when the last one is longer than `segment_size`.
  value_log(std::shared_ptr<storage> on, std::size_t segment_size);

  /// Visits the records from `from` on. Call it before all others, except for read() and read_part(). Returns
  /// how many bytes could not be read, because a write was interrupted or a head is damaged. It needs no room
  /// on the disk.
  expected<std::uint64_t, store_errc> replay(log_place from, const visitor& visit);
  /// Returns whether all of it could be read. What could not is copied to files of its own, so the segment
  /// can be deleted without destroying anything that a person might still rescue.
  expected<bool, store_errc> visit_segment(std::uint32_t which, const visitor& visit);
  /// Counts the stretches of damaged records that were ever found, except those whose copies the operator has
  /// deleted.
  expected<std::size_t, store_errc> count_damaged_stretches();

  /// Appends the records to one segment, and small ones with a single write. They are not durable before
  /// sync(). After an error they are cut off again, but a crash may leave the first ones.
  expected<std::vector<found>, store_errc> append(std::span<const new_record> records);
  /// Also done by append, when the last segment is long enough.
  expected<void, store_errc> begin_segment();
  /// After an error, the segment is doubtful().
  expected<void, store_errc> sync();
  /// Takes the segment out of the page cache, unless it is doubtful: then that may have the only good copy.
  void evict(std::uint32_t segment);
  expected<bytes, store_errc> read(log_place at, std::size_t size);
  /// Nothing if the record is damaged, or is not that of a part.
  expected<std::optional<part_record>, store_errc> read_part(log_place at);
  /// Deletes a segment, which must not be the last one.
  expected<void, store_errc> remove(std::uint32_t segment);

  const std::set<std::uint32_t>& segments() const { return segments_; }
  /// Segments that may have lost data. The system reports a failed sync only once: the next one can
  /// succeed although data is lost.
  const std::set<std::uint32_t>& doubtful() const { return doubtful_; }
  /// What is in this segment stays there, although some of it may be lost. Returns whether it was doubtful.
  bool accept(std::uint32_t segment) { return doubtful_.erase(segment) > 0; }
  log_place end() const { return end_; }
  std::size_t segment_size() const { return segment_size_; }
  std::uint64_t size() const { return size_; } ///< bytes of all segments
  /// Bytes; 0 if there is no such segment.
  std::uint64_t size_of(std::uint32_t segment) const;
  std::uint64_t largest_size() const; ///< bytes of the longest segment

private:
  /// Bytes of a segment that are no valid records.
  struct stretch {
    log_place at;
    std::uint64_t size;
    bool is_damage; ///< Otherwise an interrupted write may have left the bytes.
  };
  struct described {
    value_record what;
    std::uint32_t size; ///< Bytes of the head and the description.
    std::uint32_t data_size;
  };

  expected<std::vector<stretch>, store_errc> scan(log_place from, const visitor& visit);
  expected<void, store_errc> copy_aside(const stretch& unread);
  expected<void, store_errc> end_segment();
  expected<std::optional<described>, store_errc> read_record(log_place at);
  bool is_gone(std::uint32_t segment) const { return knows_segments_ && !segments_.contains(segment); }
  void set_size(std::uint32_t segment, std::uint64_t size);

  std::shared_ptr<storage> on_;
  std::size_t segment_size_;
  bool knows_segments_ = false; ///< It is set by replay().
  std::set<std::uint32_t> segments_;
  std::map<std::uint32_t, std::uint64_t> sizes_;
  std::uint64_t size_ = 0;
  std::set<std::uint32_t> unsynced_;
  std::set<std::uint32_t> doubtful_;
  log_place end_;
  std::size_t uncopied_damage_ = 0; ///< Damaged stretches for whose copies the disk had no room.
  bool is_torn_ = false; ///< nothing can be appended at the end, so the next record begins a segment
};

} // namespace troupe::store
