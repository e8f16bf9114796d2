// SPDX-License-Identifier: BSD-3-Clause
// A store that keeps its records in memory, and so loses them when the process ends. A node without a data
// directory owns one, and the laboratory builds its simulated store on one. One thread at a time may use the
// store, while another thread reads a frozen view.
#pragma once

#include "actors/durable/store/local_store.hpp"

#include <mutex>

namespace troupe::durable {

class memory_store final : public local_store {
public:
  static constexpr std::size_t usual_quota = 1U << 30U;

  /// A write that would make the store grow beyond `quota` bytes fails as on a full disk, so that the actors
  /// cannot exhaust the memory. Writes that do not make it grow are always taken. The reserve is a further
  /// sixteenth of the quota.
  explicit memory_store(std::shared_ptr<const node_clock> clock, std::size_t quota = usual_quota)
    : local_store(std::move(clock)), quota_(quota) {}

  expected<std::unique_ptr<frozen_store>, explained> freeze() override;

private:
  /// Lets a frozen view show the old records without a copy of the whole table.
  struct undo_log {
    /// Protects `replaced`, and also the table while a view exists, as the view reads both on its own thread.
    std::mutex guard;
    /// The value that each changed record had at freeze(), or nullopt if the record did not exist then.
    record_changes replaced;
  };

  result<> walk(walked_keys keys, const record_visitor& visit) override;
  result<> write(std::span<const shard_commit* const> commits) override;

  std::map<std::string, std::string, std::less<>> table_;
  std::size_t quota_;
  std::size_t used_ = 0;
  std::shared_ptr<undo_log> undo_; // Shared with the frozen view. Null while no view is known to exist.
};

} // namespace troupe::durable
