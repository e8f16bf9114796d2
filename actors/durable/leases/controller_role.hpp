// SPDX-License-Identifier: BSD-3-Clause
// The part of a worker that competes for the lease `controller`, and makes the plans while it holds that
// lease (docs/protocols/cluster.md, "The plan"). next_plan() decides what a plan says. This class decides
// when the notes of the workers can be trusted enough to make one. Pure.
#pragma once

#include "actors/durable/leases/keeper_messages.hpp"
#include "actors/durable/leases/loss_history.hpp"

#include <utility>

namespace troupe::durable {

class controller_role {
public:
  explicit controller_role(std::size_t shards) : shards_(shards) {}

  bool is_held() const { return epoch_ != 0; }
  /// The epoch of the controller's lease, or 0 if this worker is not the controller.
  std::uint64_t epoch() const { return epoch_; }
  /// The notes of the live workers, as of the last lead().
  const std::vector<member>& live() const { return live_; }
  const loss_history& losses() const { return losses_; }

  /// Adds the claim of the controller's lease to the job, or its renewal if `renews`.
  void add_lease(lease_job& job, bool renews, time_point now) const;
  void elected(std::uint64_t epoch) {
    epoch_ = epoch;
    inherited_version_.reset();
  }
  /// Drops the role, with the wishes and the plan that were not stored. Returns whether the worker had the
  /// role. The caller must then release the lease.
  bool resign();

  /// Must be told of every round that succeeds, also while another worker is the controller. A gap between
  /// two rounds is how a later controller knows that the store was away.
  void store_answered(time_point now);
  void wish(plan_wishes wishes);
  /// Makes a new plan if the notes that a round has read call for one. Returns false if the
  /// controller itself is cut off from the other workers. The caller must then make it resign.
  bool lead(const cluster_plan& plan, const member& self, const member_notes& notes, std::uint64_t wall_ms,
            time_point now);
  bool has_next_plan() const { return next_plan_.has_value(); }
  /// Returns the plan that the next round should store. If that round fails, lead() makes the plan again.
  std::optional<cluster_plan> take_next_plan() { return std::exchange(next_plan_, std::nullopt); }

private:
  std::size_t shards_;
  std::uint64_t epoch_ = 0;
  std::vector<member> live_;
  loss_history losses_;
  std::optional<std::uint64_t> inherited_version_; // That of the plan which was there at the election.
  std::optional<cluster_plan> next_plan_;
  // The operator's wishes stay here until the stored plan fulfils them, so a failed round loses none.
  std::optional<plan_wishes> wishes_;
  std::optional<time_point> answered_at_;
  time_point grace_until_{};        // Until then, a worker whose note is missing does not count as lost.
  time_point no_candidacy_until_{}; // Until then, this worker does not claim the role.
};

} // namespace troupe::durable
