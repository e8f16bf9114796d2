// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/lease_keeper.hpp"

#include <algorithm>

namespace troupe::durable {
namespace {

/// A process holds it for its first seconds. If it was abandoned, that process has ended soon after its
/// start, which is what a stored message does that crashes its handler.
constexpr auto newcomer_lease = "newcomer";
constexpr duration newcomer_time = std::chrono::seconds{10};
constexpr duration renew_every = lease_term / 3;
constexpr duration claim_pause = std::chrono::milliseconds{50}; // a store that fails is not asked without one
constexpr timer_id keeper_timer{1};

} // namespace

std::vector<std::string> lease_names(std::size_t shards) {
  std::vector<std::string> names{controller_lease, newcomer_lease};
  for (shard_id shard = 0; shard < static_cast<shard_id>(shards); ++shard)
    names.push_back(lease_of(shard));
  return names;
}

void lease_keeper::handle(lease_wanted wanted, time_point now) {
  epochs_.at(wanted.shard) = 0;
  handle(floor_wanted{wanted.shard, false}, now); // its actor may have restarted
  if (!sent_)
    wake_after(claim_pause, now);
}

void lease_keeper::handle(floor_wanted wanted, time_point) {
  const auto holder = floor_.empty() ? std::nullopt : std::optional{floor_.front()};
  std::erase(floor_, wanted.shard);
  if (wanted.is_wanted)
    floor_.push_back(wanted.shard);
  if (!floor_.empty() && (!holder || holder == wanted.shard))
    effects_.push(to_shard<floor_given>{floor_.front(), {}});
}

void lease_keeper::wake_after(duration pause, time_point now) {
  if (next_job_at_ && *next_job_at_ <= now + pause)
    return;
  next_job_at_ = now + pause;
  effects_.push(arm{keeper_timer, pause});
}

void lease_keeper::expire(timer_id, time_point now) {
  if (!sent_)
    send_job(now);
}

void lease_keeper::send_job(time_point now) {
  lease_job job;
  sent_job sent{now};
  next_job_at_.reset();
  if (controller_epoch_ == 0) {
    if (may_hold_shards_)
      job.release = lease_names(epochs_.size());
    job.claim = {controller_lease};
  } else {
    job.renew = {{controller_lease, controller_epoch_}};
    for (shard_id shard = 0; shard < static_cast<shard_id>(epochs_.size()); ++shard) {
      const auto epoch = epochs_[shard];
      (epoch == 0 ? sent.claimed : sent.renewed).push_back(shard);
      epoch == 0 ? job.claim.push_back(lease_of(shard)) : job.renew.push_back({lease_of(shard), epoch});
    }
    sent.claims_newcomer = !settled_at_;
    sent.releases_newcomer = is_newcomer_ && now >= *settled_at_;
    if (sent.claims_newcomer)
      job.claim.emplace_back(newcomer_lease);
    if (sent.releases_newcomer)
      job.release = {newcomer_lease};
    may_hold_shards_ = true;
  }
  sent_ = std::move(sent);
  effects_.push(std::move(job));
}

void lease_keeper::handle(const lease_job_ended& ended, time_point now) {
  const auto sent = *std::exchange(sent_, std::nullopt);
  if (!ended.result) {
    if (!std::exchange(has_warned_, true))
      effects_.push(
        note{note::level::warn, std::string{"the store does not answer: "} + describe(ended.result.error())});
    return wake_after(renew_every / 4, now);
  }
  has_warned_ = false;
  if (controller_epoch_ == 0) {
    may_hold_shards_ = false;
    controller_epoch_ = ended.result->claimed.front().epoch;
    return controller_epoch_ != 0 ? send_job(now) : wake_after(renew_every, now);
  }
  take_result(sent, *ended.result, now);
  wake_after(std::ranges::count(epochs_, 0U) > 0 ? claim_pause : renew_every, now);
}

void lease_keeper::take_result(const sent_job& sent, const lease_job_result& result, time_point now) {
  if (!result.renewed.front()) {
    effects_.push(note{note::level::warn, "another process has taken over the durable actors"});
    controller_epoch_ = 0;
    settled_at_.reset();
    is_newcomer_ = false;
    for (shard_id shard = 0; shard < static_cast<shard_id>(epochs_.size()); ++shard)
      revoke(shard);
    return;
  }
  is_newcomer_ = is_newcomer_ && !sent.releases_newcomer;
  if (sent.claims_newcomer) {
    is_newcomer_ = true;
    settled_at_ = now + newcomer_time;
    if (result.claimed.back().was_abandoned)
      careful_until_ = *settled_at_;
  }
  const auto until = sent.at + lease_term; // the store has begun to count later than this
  for (std::size_t i = 0; i < sent.renewed.size(); ++i)
    if (const auto shard = sent.renewed[i]; !result.renewed[i + 1])
      revoke(shard);
    else if (epochs_[shard] != 0)
      effects_.push(to_shard<lease_renewed>{shard, {epochs_[shard], until}});
  for (std::size_t i = 0; i < sent.claimed.size(); ++i)
    if (const auto shard = sent.claimed[i]; (epochs_[shard] = result.claimed[i].epoch) != 0)
      effects_.push(to_shard<lease_granted>{shard, {epochs_[shard], until, careful_until_}});
}

void lease_keeper::revoke(shard_id shard) {
  if (std::exchange(epochs_[shard], 0) != 0)
    effects_.push(to_shard<lease_renewed>{shard, {0, {}}});
}

} // namespace troupe::durable
