// SPDX-License-Identifier: BSD-3-Clause
// The disk of a node, which outlives the node. It keeps files and records in memory and knows what was
// synced. Calls can be made to fail, and single records can be damaged. Faults are set on the laboratory's
// thread while the store may be writing on another one, so there is a lock.
#pragma once

#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "messages/types/random_stream.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

namespace troupe::lab {

class disk final : public store::storage, public store::record_store {
public:
  using outcome = expected<void, store::store_errc>;

  /// Power failure: only `kept` bytes of the next append reach the disk, and nothing after that until heal().
  void lose_power(std::size_t kept);
  /// The disk is full: files cannot be created or appended to, but can be cut and synced.
  void fill();
  /// Only `kept` bytes of the next append are written, and it fails. Later appends succeed.
  void tear_next(std::size_t kept);
  /// Only syncs fail.
  void fail_syncs();
  /// Ends all failures. Incomplete writes stay.
  void heal();
  /// Whether a failure lasts that heal() ends.
  bool is_failing() const {
    const std::scoped_lock lock{guard_};
    return powerless_ || full_ || failing_syncs_;
  }
  /// The process ended: drops records that were not synced.
  void forget();
  /// Flips one bit of the data written last, if there is any.
  bool flip(std::uint64_t drawn);
  /// Flips one bit of a record of the stored checkpoint, if there is any.
  void flip_checkpoint(std::uint64_t drawn);
  /// Flips one bit in each of so many millionths of the values, if this is the disk of a value store. Returns
  /// how many it has hit, deleted ones included.
  std::size_t flip_values(std::uint32_t share, random_stream& rng);
  /// Deletes everything.
  void lose();
  /// Further disks with the same faults, by name, for the files and chunks of users. Their content is large,
  /// so checks do not copy it. Unlike promises, it is rarely synced: a power failure takes what was not.
  std::shared_ptr<disk> files(const std::string& name);
  /// What could be read after a power cut.
  std::shared_ptr<store::memory_storage> copy() const;

  expected<std::vector<std::string>, store::store_errc> list() override;
  expected<bytes, store::store_errc> read(const std::string& name) override;
  expected<bytes, store::store_errc> read(const std::string& name, std::uint64_t offset,
                                          std::size_t size) override;
  expected<std::uint64_t, store::store_errc> size(const std::string& name) override;
  outcome create(const std::string& name, byte_view content) override;
  outcome begin(const std::string& name) override;
  outcome append(const std::string& name, byte_view data) override;
  outcome truncate(const std::string& name, std::size_t size) override;
  outcome sync(const std::string& name) override;
  outcome remove(const std::string& name) override;

  outcome write(const std::vector<store::record_change>& changes) override;
  expected<std::optional<bytes>, store::store_errc> read(byte_view key) override;
  expected<std::vector<store::record>, store::store_errc> scan(byte_view from, byte_view until,
                                                               std::size_t bytes_max) override;
  outcome sync() override;

private:
  mutable std::mutex guard_;
  store::memory_storage platter_;
  store::memory_record_store records_;
  bool powerless_ = false;
  bool full_ = false;
  bool failing_syncs_ = false;
  std::optional<std::size_t> kept_;                    ///< bytes of the next append to keep
  std::map<std::string, std::shared_ptr<disk>> files_; ///< made when somebody asks for them
  std::optional<std::size_t> cut_; ///< there only: a power failure keeps so many bytes that were not synced
};

/// Faults of single records on their way to the store. Thread-safe.
struct record_faults {
  std::atomic<bool> refuse{false};          ///< answer every record as not stored
  std::atomic<std::uint32_t> flips_left{0}; ///< number of next records to damage before they are written
  /// Number of next records to write only partly, as if they were complete.
  std::atomic<std::uint32_t> tears_left{0};
};

} // namespace troupe::lab
