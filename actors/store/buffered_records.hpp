// SPDX-License-Identifier: BSD-3-Clause
// The common part of the record stores. Writes wait in memory until the next sync and are then committed
// together, so the medium never holds a partial write. Reads check the waiting writes first. Every value is
// stored with a checksum over key and value. A medium overrides the three private functions. Single-threaded,
// except that other threads may call read() if the medium says so.
#pragma once

#include "actors/store/record_store.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>

namespace troupe::store {

/// Bytes waiting for a sync; a write that would exceed it syncs first.
constexpr std::size_t unsynced_records_max = 6u << 20;

class buffered_records : public record_store {
public:
  expected<void, store_errc> write(const std::vector<record_change>& changes) override;
  expected<std::optional<bytes>, store_errc> read(byte_view key) override;
  expected<std::vector<record>, store_errc> scan(byte_view from, byte_view until,
                                                 std::size_t bytes_max) override;
  expected<void, store_errc> sync() override;

protected:
  using sealed_changes = std::map<bytes, std::optional<bytes>>; ///< no value = erase
  /// Returns false to stop.
  using visitor = std::function<bool(byte_view key, byte_view sealed)>;

  /// Drops unsynced writes, as a crash does.
  void forget_unsynced();
  /// Keeps out the reads of other threads. load() runs under this lock, but walk() and commit() do not.
  [[nodiscard]] std::unique_lock<std::mutex> lock_out_reads() { return std::unique_lock{*guard_}; }

private:
  /// The value with its checksum, if the key exists.
  virtual expected<std::optional<bytes>, store_errc> load(byte_view key) = 0;
  /// Visits all records from `from` on, ascending.
  virtual expected<void, store_errc> walk(byte_view from, const visitor& visit) = 0;
  /// Durable when it returns; all changes or none.
  virtual expected<void, store_errc> commit(const sealed_changes& changes) = 0;

  std::shared_ptr<std::mutex> guard_ = std::make_shared<std::mutex>(); // Stores in memory can be copied.
  sealed_changes unsynced_;                                            // It only changes under the lock.
  std::size_t unsynced_bytes_ = 0;
};

/// Returns checksum and value, as a medium stores them. `key` must have at most record_key_max bytes.
bytes seal_record(byte_view key, byte_view value);
/// Returns nothing if the value is damaged or was stored under another key.
std::optional<byte_view> unseal_record(byte_view key, byte_view sealed);

} // namespace troupe::store
