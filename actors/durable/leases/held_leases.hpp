// SPDX-License-Identifier: BSD-3-Clause
// The leases that a worker holds on its name and on shards, and all leases that it still has to release. It
// says what the next round claims and renews (docs/protocols/cluster.md, "Leases"). Pure.
#pragma once

#include "actors/durable/leases/lease_job.hpp"

#include <algorithm>
#include <utility>

namespace troupe::durable {

/// A third of the term, so that a lease survives one renewal that fails.
constexpr duration renew_every = lease_term / 3;
/// How often a worker of a cluster goes to the store, to see whether the plan has changed.
constexpr duration round_every = renew_every / 4;

class held_leases {
public:
  held_leases(const std::string& worker, std::size_t shards)
    : name_{member_lease(worker), 0}, epochs_(shards), last_epochs_(shards) {}

  // ---- the lease on the worker's name. Without it a worker claims nothing else, so two processes with one
  // name never both act as that worker.
  bool has_name() const { return name_.epoch != 0; }
  const lease& name() const { return name_; }
  time_point name_until() const { return name_until_; }
  void name_claimed(std::uint64_t epoch, time_point at, time_point until) {
    name_.epoch = epoch;
    name_renewed(at, until);
  }
  void name_renewed(time_point at, time_point until) {
    renewed_at_ = at;
    name_until_ = until;
  }
  void name_lost() { name_claimed(0, {}, {}); }
  /// All leases are renewed together with the name. The margin of half a round keeps a round that comes a
  /// little early from putting the renewal off until the next one.
  bool is_renewal_due(time_point now) const { return now - renewed_at_ >= renew_every - round_every / 2; }

  // ---- the leases on shards
  shard_id shards() const { return static_cast<shard_id>(epochs_.size()); }
  std::size_t shards_held() const {
    return epochs_.size() - static_cast<std::size_t>(std::ranges::count(epochs_, 0U));
  }
  /// Returns 0 if the worker does not hold the shard's lease.
  std::uint64_t epoch_of(shard_id shard) const { return epochs_[shard]; }
  void shard_claimed(shard_id shard, std::uint64_t epoch) { epochs_[shard] = last_epochs_[shard] = epoch; }
  /// Whether nobody else has had the shard between this worker's last epoch and this one.
  bool follows_own(shard_id shard, std::uint64_t epoch) const {
    return last_epochs_[shard] != 0 && epoch == last_epochs_[shard] + 1;
  }
  /// Forgets the epoch without releasing the lease. The next round claims it again, which raises the epoch.
  void reclaim(shard_id shard) { epochs_.at(shard) = 0; }
  /// Releases the shard's lease with the next round. Returns false if the worker did not hold it.
  bool give_up(shard_id shard) {
    if (std::exchange(epochs_[shard], 0) == 0)
      return false;
    release(lease_of(shard));
    return true;
  }
  /// `is_planned(shard)` says whether the plan gives a shard to this worker.
  bool lacks_shards(const auto& is_planned) const {
    for (shard_id shard = 0; shard < shards(); ++shard)
      if (epochs_[shard] == 0 && is_planned(shard))
        return true;
    return false;
  }
  /// Adds the claims of the planned shards that the worker lacks, and if `renews`, the renewals of its own.
  void add_shards(lease_job& job, bool renews, const auto& is_planned) const {
    for (shard_id shard = 0; shard < shards(); ++shard)
      if (epochs_[shard] == 0 && is_planned(shard))
        job.claim.push_back(lease_of(shard));
      else if (epochs_[shard] != 0 && renews)
        job.renew.push_back({lease_of(shard), epochs_[shard]});
  }

  /// Adds the releases of all shards that are neither held nor planned. The worker may have such a lease
  /// without knowing, as after a claim whose answer was lost, and with the term while_member it would stay.
  void add_strays(lease_job& job, const auto& is_planned) const {
    for (shard_id shard = 0; shard < shards(); ++shard)
      if (epochs_[shard] == 0 && !is_planned(shard) && !to_release_.contains(lease_of(shard)))
        job.release.push_back(lease_of(shard));
  }

  // ---- releases. Each one is repeated until a round with it has succeeded. Otherwise the next holder would
  // have to wait for the lease to expire.
  void release(const std::string& name) { to_release_.insert(name); }
  const std::set<std::string>& to_release() const { return to_release_; }
  void released(const std::vector<std::string>& names) {
    for (const auto& name : names)
      to_release_.erase(name);
  }

private:
  lease name_;
  time_point renewed_at_{};
  time_point name_until_{};
  std::vector<std::uint64_t> epochs_;
  std::vector<std::uint64_t> last_epochs_; // Unlike epochs_, these stay when a lease is given up.
  std::set<std::string> to_release_;
};

} // namespace troupe::durable
