// SPDX-License-Identifier: BSD-3-Clause
// The leases and shards of a store that only one process uses, on an ordered table that a derived class
// provides. Epochs are in the table. Owners and terms are only in memory, so a process takes the leases of
// its predecessor at once, and a renewal writes nothing.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/runtime/node_context.hpp"

#include <functional>
#include <memory>

namespace troupe::durable {

class local_store : public actor_store {
public:
  explicit local_store(std::shared_ptr<const node_clock> clock) : clock_(std::move(clock)) {}

  result<std::vector<claim_result>> claim(const std::string& owner, std::span<const std::string> names,
                                          duration term) override;
  result<std::vector<bool>> renew(std::span<const lease> leases, duration term) override;
  result<> release(const std::string& owner, std::span<const std::string> names) override;
  result<std::vector<std::optional<std::string>>> load(shard_id shard,
                                                       std::span<const std::string> keys) override;
  result<record_page> scan(shard_id shard, const key_range& range) override;
  std::vector<commit_outcome> commit(std::span<const shard_commit> commits) override;

protected:
  /// Returns whether to go on. A damaged value is empty.
  using visitor = std::function<bool(std::string_view key, std::string_view value)>;
  /// The key of a record in the table.
  static std::string table_key(shard_id shard, std::string_view key);

  /// Visits the records of the table from this key on.
  virtual result<> walk(std::string_view from, const visitor& visit) = 0;
  /// Writes all or nothing, durably. Only after no_space is it certain that nothing was written.
  virtual result<> write(std::span<const shard_commit* const> commits) = 0;

private:
  struct lease_state {
    std::uint64_t epoch = 0;
    bool is_held = false;
    std::string owner = {}; ///< empty if an earlier process holds it
    time_point until = {};
  };

  result<lease_state*> find_lease(const std::string& name);
  result<> save_leases(std::span<const std::string> names);
  bool is_current(const std::string& name, std::uint64_t epoch) const;

  std::shared_ptr<const node_clock> clock_;
  std::map<std::string, lease_state, std::less<>> leases_; // those that this process has asked for
};

} // namespace troupe::durable
