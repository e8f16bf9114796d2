// SPDX-License-Identifier: BSD-3-Clause
// The promise log: everything that this node has promised (own sequence numbers, locks, trust, votes), in
// order. A record is synced before the message that depends on it is sent. The log consists of append-only
// segments with checksums (docs/protocols/promise-log.md). A compaction replaces all segments by one with the
// records still needed. An incomplete record at the end is removed when the log is opened. After any other
// damage, opening fails, and the node must not promise anything. Owned by the store actor. Single-threaded.
#pragma once

#include "actors/store/storage.hpp"
#include "messages/types/peer_id.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::store {

constexpr std::size_t record_size_max = 1u << 20;   ///< bytes of one record, at least 1
constexpr std::size_t segment_size_max = 16u << 20; ///< size at which the next segment is started
/// Size limit of a compaction; if more is still needed, nothing is compacted.
constexpr std::size_t compacted_size_max = 128u << 20;

/// Whether a record is still needed after a compaction.
using live_test = std::function<bool(byte_view record)>;

/// The interface through which the store writes promises: a promise_log, or a wrapper around one.
class promise_journal {
public:
  virtual ~promise_journal() = default;

  /// Writes and syncs all records, each of 1..record_size_max bytes. After an error, nothing may depend on
  /// any of them. They will not be replayed either, except that this is unknown after log_failed.
  virtual expected<void, store_errc> append(const std::vector<bytes>& records) = 0;

  /// Keeps only the records for which `live` is true, in their order. After an error the log is unchanged.
  /// After a crash it has either all records or only those kept. `live` may call append(), or let another
  /// thread do so while it runs. Those records are kept without a question.
  virtual expected<void, store_errc> compact(const live_test& live) = 0;

  virtual std::uint64_t records() const = 0; ///< synced records since the log was made
  virtual bool failed() const = 0;           ///< true if nothing can be written any more
};

class promise_log;

struct opened_promises {
  std::shared_ptr<promise_log> log;
  std::vector<bytes> records; ///< all of them, oldest first
  std::size_t torn_bytes = 0; ///< incomplete records that were removed from the end
  /// The log starts with a compaction, so other stores hold the records that it left out.
  bool compacted = false;
};

class promise_log final : public promise_journal {
public:
  /// Starts an empty log for `identity`. Fails if the storage has one already.
  static expected<opened_promises, explained> create(std::shared_ptr<storage> on, const peer_id& identity,
                                                     std::size_t segment_max = segment_size_max);
  /// Opens the log and reads all records. Fails, and changes nothing, if there is no log or if it is damaged,
  /// newer, or of another identity.
  static expected<opened_promises, explained> open(std::shared_ptr<storage> on, const peer_id& identity,
                                                   std::size_t segment_max = segment_size_max);

  expected<void, store_errc> append(const std::vector<bytes>& records) override;
  expected<void, store_errc> compact(const live_test& live) override;
  std::uint64_t records() const override { return records_; }
  bool failed() const override { return failed_; }

private:
  promise_log(std::shared_ptr<storage> on, const peer_id& identity, std::size_t segment_max);
  expected<void, store_errc> start_segment();
  expected<void, store_errc> undo(store_errc why);
  expected<bytes, store_errc> alive(const live_test& live, std::size_t& kept) const;
  void remove_before(std::uint32_t number);

  std::shared_ptr<storage> storage_;
  peer_id identity_;
  std::size_t segment_max_;
  std::string segment_; // name of the current segment
  std::uint32_t segment_number_ = 0;
  std::uint32_t first_segment_ = 1;  // the log starts with this one
  std::uint32_t oldest_segment_ = 1; // may still exist on disk
  std::size_t segment_size_ = 0;     // bytes that are certainly complete
  std::uint64_t records_ = 0;
  bool failed_ = false;
};

} // namespace troupe::store
