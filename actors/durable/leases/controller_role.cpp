// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/leases/controller_role.hpp"

#include "actors/durable/leases/held_leases.hpp"

#include <algorithm>

namespace troupe::durable {

void controller_role::add_lease(lease_job& job, bool renews, time_point now) const {
  if (!is_held() && now >= no_candidacy_until_)
    job.claim.emplace_back(controller_lease);
  else if (is_held() && renews)
    job.renew.push_back({controller_lease, epoch_});
}

bool controller_role::resign() {
  live_.clear();
  losses_ = {};
  next_plan_.reset();
  wishes_.reset();
  return std::exchange(epoch_, 0) != 0;
}

void controller_role::store_answered(time_point now) {
  const auto before = std::exchange(answered_at_, now);
  if (!before || now - *before <= 2 * renew_every)
    return;
  // If the store was away for all workers, all their leases have expired. Without time to renew them, the
  // first worker that comes back would take every shard, and then have to give most of them back. Nor is the
  // outage the fault of any worker.
  grace_until_ = now + lease_term / 2;
  losses_ = {};
}

void controller_role::wish(plan_wishes wishes) {
  if (wishes_) {
    wishes.forgotten.merge(wishes_->forgotten);
    wishes.forced_build = wishes.forced_build != 0 ? wishes.forced_build : wishes_->forced_build;
  }
  wishes_ = std::move(wishes);
}

bool controller_role::lead(const cluster_plan& plan, const member& self, const member_notes& notes,
                           std::uint64_t wall_ms, time_point now) {
  // The controller's own note in the store can be a round old.
  auto live = notes.live;
  std::erase_if(live, [&](const member& each) { return each.name == self.name; });
  live.push_back(self);
  live_ = live;
  const auto is_missing = [&](const member& each) {
    return !each.is_gone() && !each.address.empty() &&
           std::ranges::count(live, each.name, &member::name) == 0;
  };
  if (now < grace_until_ && std::ranges::any_of(plan.members, is_missing))
    return true;
  auto wishes = wishes_.value_or(plan_wishes{plan.drained});
  plan_inputs round{.shards = shards_,
                    .controller = self.name,
                    .live = std::move(live),
                    .drained = std::move(wishes.drained),
                    .forgotten = std::move(wishes.forgotten),
                    .stopped = notes.stopped,
                    .forced_build = wishes.forced_build};
  losses_.observe(plan, round, notes.long_lost, now);
  inherited_version_ = inherited_version_.value_or(plan.version);
  // A node that runs alone takes over from a cluster, and awaits none of its workers.
  if (self.address.empty())
    std::ranges::transform(plan.members, std::inserter(round.given_up, round.given_up.end()), &member::name);
  // A new controller always stores a plan. The store may have lost a later one, which clients would keep.
  if (auto next = next_plan(plan, std::move(round)); plan.version == inherited_version_ || next != plan) {
    // Clients only take a plan with a higher version than theirs. A mere counter would go back when a backup
    // is restored, and clients would then ignore all new plans. So the version also follows the clock.
    next.version = std::max(plan.version + 1, wall_ms);
    next_plan_ = std::move(next);
    return true;
  }
  wishes_.reset();
  if (plan.find(self.name)->standing != standing::cut_off)
    return true;
  // Whole nodes need a controller that their workers reach. The pause lets another worker win the lease.
  no_candidacy_until_ = now + 2 * lease_term;
  return false;
}

} // namespace troupe::durable
