// SPDX-License-Identifier: BSD-3-Clause
// The base of the stores on this machine: the embedded, the shared and the memory store. It implements
// leases, fencing and shards on top of one ordered table, which a derived class provides with walk() and
// write().
//
// If a single process uses the table, the owners and the ends of leases stay in memory. So a new process
// takes the leases of its predecessor without waiting, and a renewal writes nothing. If several processes
// share the table, the whole leases are stored, as each process must see those of the others.
//
// Like any actor_store, it belongs to whoever opened it, and is used by one thread at a time.
#pragma once

#include "actors/durable/store/table.hpp"
#include "actors/runtime/node_context.hpp"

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
  result<std::vector<std::string>> notes(const std::string& prefix, lease_state state) override;
  result<std::vector<std::optional<std::string>>> load(shard_id shard,
                                                       std::span<const std::string> keys) override;
  result<record_page> scan(shard_id shard, const key_range& range) override;
  std::vector<commit_outcome> commit(std::span<const shard_commit> commits) override;

  /// Makes a frozen_store from a walker. The walker must always show the same records, or a snapshot would
  /// mix several moments.
  static std::unique_ptr<frozen_store> frozen(table_walker table);

protected:
  virtual result<> walk(walked_keys keys, const record_visitor& visit) = 0;
  /// Returns the value under a key of the table, as load() does. By default it calls walk().
  virtual result<std::optional<std::string>> find(const std::string& key);
  /// Writes the changes of all commits durably, and either all or none. Their epochs were checked already.
  /// Return no_space only if it is certain that nothing was written, as callers are then told that their
  /// calls had no effect. The commits may only use a reserve if may_use_reserve() says so.
  virtual result<> write(std::span<const shard_commit* const> commits) = 0;
  static bool may_use_reserve(std::span<const shard_commit* const> commits);
  /// Drops the cached leases. A shared store must call this before each operation that uses leases, or it
  /// would accept commits with an epoch that another process has replaced.
  void forget_leases() { leases_.clear(); }

private:
  struct held_lease {
    std::uint64_t epoch = 0;
    bool is_held = false; ///< The lease was claimed and not released, perhaps by an earlier process.
    /// Empty if the lease is free. In a store that is not shared, also empty if an earlier process had the
    /// lease.
    std::string owner = {};
    time_point until = {}; ///< 0 for the term while_member.
    std::string note = {};
  };

  static result<record_page> scan_table(const table_walker& table, shard_id shard, const key_range& range);
  /// Returns the cached state of a lease, and loads it first if needed. A lease that was never claimed has
  /// epoch 0.
  result<held_lease*> find_lease(const std::string& name);
  result<> save_leases(std::span<const std::string> names);
  /// Returns whether the lease is held with this epoch. Its expiry does not matter: as long as nobody has
  /// claimed the lease, nobody else can have changed its shard.
  result<bool> is_current(const std::string& name, std::uint64_t epoch);
  /// Puts all leases with this prefix into the cache.
  result<> find_leases(const std::string& prefix);
  /// Returns whether the lease has an owner and has not expired, so that others cannot claim it. For the term
  /// while_member, the leases of the members must be in the cache.
  bool is_running(const held_lease& state) const;
  time_point end_of(duration term) const { return term == while_member ? time_point{} : now() + term; }
  time_point now() const;

  std::shared_ptr<const node_clock> clock_;
  bool is_shared_;
  std::map<std::string, held_lease, std::less<>> leases_; // A cache of the leases that were looked up.
};

} // namespace troupe::durable
