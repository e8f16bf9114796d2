// SPDX-License-Identifier: BSD-3-Clause
// The store of a node without a data directory, and the records of the laboratory's store.
#pragma once

#include "actors/durable/store/local_store.hpp"

#include <mutex>

namespace troupe::durable {

class memory_store final : public local_store {
public:
  static constexpr std::size_t usual_quota = 1U << 30U;

  /// Beyond `quota` bytes, it only takes commits that do not make it grow.
  explicit memory_store(std::shared_ptr<const node_clock> clock, std::size_t quota = usual_quota)
    : local_store(std::move(clock)), quota_(quota) {}

  expected<std::unique_ptr<frozen_store>, explained> freeze() override;

private:
  struct undo_log {
    std::mutex guard;        ///< also for changes of the table
    record_changes replaced; ///< what the changed records were at freeze()
  };

  result<> walk(std::string_view from, const visitor& visit) override;
  result<> write(std::span<const shard_commit* const> commits) override;

  std::map<std::string, std::string, std::less<>> table_;
  std::size_t quota_;
  std::size_t used_ = 0;
  std::shared_ptr<undo_log> undo_; // shared with a frozen_store
};

} // namespace troupe::durable
