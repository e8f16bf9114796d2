// SPDX-License-Identifier: BSD-3-Clause
// Records on disk in an LMDB environment with its own folder. The data directory's lock admits only one
// process, so LMDB's own lock is off. Each sync is one transaction in LMDB's default, safe mode.
// MDB_NOSYNC is not used: after a power cut it could also lose records that were durable before.
// Blocking. Other threads may call read(), which does not wait for a commit.
#pragma once

#include "actors/store/buffered_records.hpp"
#include "messages/types/peer_id.hpp"

#include <filesystem>
#include <memory>

namespace troupe::store {

constexpr std::uint32_t record_format_version = 1; ///< newer formats are refused and left unchanged
constexpr std::size_t record_map_size = 64u << 20; ///< initial address space in bytes; it doubles when full
constexpr std::size_t record_map_max = std::size_t{1} << 38; ///< size at which the store counts as full

class lmdb_record_store final : public buffered_records {
public:
  /// Makes an empty store. After a crash, the folder has a complete one or none. Fails if it exists.
  static expected<void, explained> make(const std::filesystem::path& folder, const peer_id& identity);
  /// Fails, and changes nothing, if there is no store, or if it has another identity or a newer format.
  static expected<std::shared_ptr<lmdb_record_store>, explained>
  open(const std::filesystem::path& folder, const peer_id& identity, std::size_t map_size = record_map_size);

  /// Like open(), for records that can be made again. It fails if any page or record is damaged. Later, a key
  /// only reads as missing if its neighbours are intact, as one of them could be that key with a wrong bit.
  static expected<std::shared_ptr<lmdb_record_store>, explained>
  open_intact(const std::filesystem::path& folder, const peer_id& identity);

  ~lmdb_record_store() override;

  /// Nothing is written once another process has the lock of this data directory.
  void depend_on_lock(std::filesystem::path directory) { locked_ = std::move(directory); }

private:
  struct environment;

  explicit lmdb_record_store(std::unique_ptr<environment> in);
  expected<std::optional<bytes>, store_errc> load(byte_view key) override;
  expected<void, store_errc> walk(byte_view from, const visitor& visit) override;
  expected<void, store_errc> commit(const sealed_changes& changes) override;

  std::unique_ptr<environment> in_;
  std::filesystem::path locked_;
  bool checks_neighbours_ = false;
  bool is_committing_ = false; // It only changes under lock_out_reads().
};

} // namespace troupe::store
