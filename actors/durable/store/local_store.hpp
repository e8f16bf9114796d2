// SPDX-License-Identifier: BSD-3-Clause
// The leases and shards of a store on this machine, on an ordered table that a derived class provides. If one
// process uses it, only the epochs are in the table. So that process takes the leases of its predecessor at
// once, and a renewal writes nothing. If several share it, the whole leases are in the table.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/runtime/node_context.hpp"

#include <functional>
#include <memory>

namespace troupe::durable {

class local_store : public actor_store {
public:
  explicit local_store(std::shared_ptr<const node_clock> clock, bool is_shared = false)
    : clock_(std::move(clock)), is_shared_(is_shared) {}

  result<std::vector<claim_result>> claim(const std::string& owner, std::span<const std::string> names,
                                          duration term) override;
  result<std::vector<bool>> renew(std::span<const lease> leases, duration term) override;
  result<> release(const std::string& owner, std::span<const std::string> names) override;
  result<> annotate(const std::string& owner, const std::string& name, const std::string& note) override;
  result<std::vector<std::string>> notes(const std::string& prefix) override;
  result<std::vector<std::optional<std::string>>> load(shard_id shard,
                                                       std::span<const std::string> keys) override;
  result<record_page> scan(shard_id shard, const key_range& range) override;
  std::vector<commit_outcome> commit(std::span<const shard_commit> commits) override;

protected:
  /// Returns whether to go on. A damaged value is empty.
  using visitor = std::function<bool(std::string_view key, std::string_view value)>;
  /// The key of a record in the table.
  static std::string table_key(shard_id shard, std::string_view key);
  /// Like walk(), for any table.
  using walker = std::function<result<>(std::string_view from, const visitor& visit)>;
  /// Walks a table as if these changes were made to it.
  static result<> walk_changed(const walker& table, const record_changes& changes, std::string_view from,
                               const visitor& visit);
  /// `table` must always show the same records.
  static std::unique_ptr<frozen_store> frozen(walker table);

  /// Visits the records of the table from this key on.
  virtual result<> walk(std::string_view from, const visitor& visit) = 0;
  /// Writes all or nothing, durably. Only after no_space is it certain that nothing was written.
  virtual result<> write(std::span<const shard_commit* const> commits) = 0;
  /// Other processes may have changed the table.
  void forget_leases() { leases_.clear(); }

private:
  struct lease_state {
    std::uint64_t epoch = 0;
    bool is_held = false;
    std::string owner = {}; ///< empty if an earlier process holds it
    time_point until = {};
    std::string note = {};
  };

  static result<record_page> scan_table(const walker& table, shard_id shard, const key_range& range);
  result<lease_state*> find_lease(const std::string& name);
  result<> save_leases(std::span<const std::string> names);
  result<bool> is_current(const std::string& name, std::uint64_t epoch);
  bool is_running(const lease_state& state) const;
  time_point now() const;

  std::shared_ptr<const node_clock> clock_;
  bool is_shared_;
  std::map<std::string, lease_state, std::less<>> leases_; // those that this process has asked for
};

} // namespace troupe::durable
