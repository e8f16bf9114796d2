// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/leases/lease_keeper.hpp"

#include <algorithm>
#include <functional>

namespace troupe::durable {
namespace {

/// The pause between rounds while a shard or a plan waits. Without a pause, a worker would flood the store
/// while the old owner still has the shard, or while the store fails each commit.
constexpr duration claim_pause = std::chrono::milliseconds{50};
constexpr timer_id keeper_timer{1};
/// A lease must last from the start of the round that renews it until the end of the next round. A round with
/// claims takes three times as long as a plain one, so these two can take as long as six plain rounds. Eight
/// leave a margin.
constexpr int rounds_in_term = 8;

} // namespace

// ---- what arrives

void lease_keeper::handle(lease_wanted wanted, time_point now) {
  leases_.reclaim(wanted.shard);
  // If the shard's actor has restarted, it no longer knows that it has the permit, and would never return it.
  handle(retry_permit_wanted{wanted.shard, false}, now);
  if (!sent_)
    wake_after(claim_pause, now);
}

void lease_keeper::handle(retry_permit_wanted wanted, time_point) {
  if (const auto holder = wanted.is_wanted ? permit_.request(wanted.shard) : permit_.release(wanted.shard))
    effects_.push(to_shard<retry_permit_given>{*holder, {}});
}

void lease_keeper::handle(leave_wanted, time_point now) {
  self_.is_leaving = true;
  hurry(now);
}

void lease_keeper::handle(plan_hinted, time_point now) {
  // A newer plan after this worker's leases have expired means that another worker is the controller now.
  if (now >= leases_.name_until())
    resign();
  hurry(now);
}

void lease_keeper::handle(links_broken broken, time_point now) {
  self_.unreachable = std::move(broken.processes);
  resign_if_alone(now);
}

void lease_keeper::handle(plan_wishes wishes, time_point now) {
  if (!controller_.is_held())
    return;
  controller_.wish(std::move(wishes));
  hurry(now);
}

// ---- starting a round

void lease_keeper::hurry(time_point now) {
  if (sent_)
    is_hurried_ = true;
  else
    send_job(now);
}

/// Never delays a round that is due earlier. Otherwise a stream of requests could put off the renewals.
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
  next_job_at_.reset();
  is_hurried_ = false;
  // A renewal must never shorten a lease. If its answer were lost, the shards would still rely on the former
  // end.
  const auto term = std::max(term_, leases_.name_until() - now);
  lease_job job{.controller_epoch = controller_.epoch(),
                .known_version = stored_version_,
                .term = term,
                .generation = generation_};
  job.release.assign(leases_.to_release().begin(), leases_.to_release().end());
  job.limits_leases = !leases_.has_name() || now >= strays_due_;
  for (const auto& each : plan_->members)
    if (controller_.is_held() && each.standing != standing::ended && !each.is_given_up)
      job.planned.insert(each.process);
  if (leases_.has_name())
    add_leases(job, now);
  else
    job.claim = {leases_.name().name};
  // A claim keeps the note of the lease's previous holder, so the claim of the name brings a new note along.
  if (!leases_.has_name() || stored_note_ != self_)
    job.note = self_;
  job.plan = controller_.take_next_plan();
  sent_ = {now, job};
  effects_.push(std::move(job));
}

void lease_keeper::add_leases(lease_job& job, time_point now) {
  const bool renews = leases_.is_renewal_due(now);
  if (renews)
    job.renew = {leases_.name()};
  controller_.add_lease(job, renews, now);
  // The newcomer's lease comes before the shards, so take_claims() knows of a crash when it grants them.
  const bool claims_shards = lacks_shards();
  if (claims_shards && !suspicion_.has_lease())
    job.claim.push_back(newcomer_lease(self_.name));
  if (!claims_shards && suspicion_.end_probation(now))
    leases_.release(newcomer_lease(self_.name));
  leases_.add_shards(job, renews, std::bind_front(&lease_keeper::is_planned, this));
  if (now >= strays_due_) {
    strays_due_ = now + lease_term;
    leases_.add_strays(job, std::bind_front(&lease_keeper::is_planned, this));
  }
}

// ---- the end of a round

void lease_keeper::handle(const lease_job_ended& ended, time_point now) {
  const auto sent = *std::exchange(sent_, std::nullopt);
  if (!ended.result) {
    warn(ended.result.error() == store::store_errc::io_failed
           ? "the store does not answer, or cannot be used"
           : std::string{"the store cannot be used: "} + describe(ended.result.error()));
    if (ended.result.error() == store::store_errc::no_space)
      self_.store_trouble = store_full_text;
    resign_if_alone(now);
    return wake_after(round_every, now);
  }
  const auto& result = *ended.result;
  controller_.store_answered(now);
  if (result.generation != generation_) {
    start_over(result.generation);
    return send_job(now);
  }
  self_.store_trouble = result.store_trouble;
  const bool was_slow = 2 * (now - sent.at) > sent.job.term;
  if (!sent.job.renew.empty() || !leases_.has_name() || was_slow)
    term_ = std::clamp(rounds_in_term * (now - sent.at), lease_term, lease_term_max);
  leases_.released(sent.job.release);
  take_renewals(sent, result);
  take_claims(sent, result, now);
  stored_note_ = sent.job.note ? sent.job.note : stored_note_;
  const bool waits_for_name = !leases_.has_name() && !self_.address.empty();
  const bool is_held_up = plan_->owner_of(0) == nullptr && plan_->find_upgraded() != nullptr;
  warn(waits_for_name ? self_.name + " is connected already, or has just ended: this process waits"
       : is_held_up ? "no actor is answered, as this version waits for a lost worker (see `cluster upgrade`)"
       : term_ > 2 * lease_term
         ? "the store answers slowly, so this worker takes longer leases, and a failover takes longer"
         : "");
  take_plan(sent, result);
  // Only a round that began under the controller's lease has read the notes. After any other round, all
  // workers would seem to be lost.
  if (sent.job.controller_epoch != 0 && controller_.is_held() &&
      !controller_.lead(*plan_, self_, result.members, ended.wall_ms, now))
    resign();

  // After a round that has taken half of the term, a pause could let the leases expire.
  is_hurried_ = is_hurried_ || was_slow;
  // A new plan is stored at once, unless this round has just tried that. A full disk would otherwise be asked
  // in a tight loop.
  if (is_hurried_ || !leases_.to_release().empty() || (controller_.has_next_plan() && !sent.job.plan))
    return send_job(now);
  // Nobody else changes the plan of a node that runs alone, so such a node only has to renew.
  wake_after(lacks_shards() || controller_.has_next_plan() ? claim_pause
             : self_.address.empty()                       ? renew_every
                                                           : round_every,
             now);
}

void lease_keeper::take_renewals(const sent_job& sent, const lease_job_result& result) {
  // The term counts from when the round was sent. The store began to count later, so the worker never
  // believes in a lease that the store regards as expired.
  const auto until = sent.at + sent.job.term;
  for (std::size_t i = 0; i < result.renewed.size(); ++i) {
    const auto& [name, epoch] = sent.job.renew[i];
    if (const auto shard = shard_with_lease(name)) {
      if (!result.renewed[i])
        give_up(*shard);
      else if (leases_.epoch_of(*shard) == epoch) // The shard may have asked for a new epoch meanwhile.
        effects_.push(to_shard<lease_renewed>{*shard, {epoch, until}});
    } else if (name == controller_lease) {
      if (!result.renewed[i])
        resign();
    } else if (result.renewed[i]) {
      leases_.name_renewed(sent.at, until);
    } else {
      effects_.push(note{note::level::warn, "another process has taken over the durable actors"});
      leases_.name_lost();
      suspicion_.lease_lost();
      resign();
    }
  }
}

void lease_keeper::take_claims(const sent_job& sent, const lease_job_result& result, time_point now) {
  // After `cluster upgrade --now`, an old worker may go on with a shard that no newer program has written to.
  bool has_foreign_shard = false;
  for (std::size_t i = 0; i < result.claimed.size(); ++i)
    if (const auto shard = shard_with_lease(sent.job.claim[i]); shard && result.claimed[i].epoch != 0)
      has_foreign_shard = has_foreign_shard || !leases_.follows_own(*shard, result.claimed[i].epoch);
  if (!result.refusal.empty() && has_foreign_shard && std::exchange(refusal_, result.refusal).empty())
    effects_.push(note{note::level::error, result.refusal});
  self_.is_refused = !refusal_.empty();
  const auto until = sent.at + sent.job.term;
  for (std::size_t i = 0; i < result.claimed.size(); ++i) {
    const auto& name = sent.job.claim[i];
    const auto [epoch, was_abandoned] = result.claimed[i];
    const auto shard = shard_with_lease(name);
    if (epoch == 0)
      continue;
    if (name == leases_.name().name) {
      leases_.name_claimed(epoch, sent.at, until);
      is_hurried_ = true;
    } else if (!leases_.has_name() || (shard && self_.is_refused)) {
      // The claim has succeeded, but the same round has cost the worker its name, or has shown that its kinds
      // do not fit the store. It must not use the lease, and would keep another worker from it.
      leases_.release(name);
    } else if (name == controller_lease) {
      controller_.elected(epoch);
      is_hurried_ = true;
    } else if (!shard) { // The newcomer's lease is the only one left.
      suspicion_.lease_claimed(was_abandoned, now);
    } else {
      leases_.shard_claimed(*shard, epoch); // The shard's lease may end with that on the name.
      effects_.push(to_shard<lease_granted>{
        *shard, {epoch, leases_.name_until(), suspicion_.shard_claimed(now), was_abandoned}});
    }
  }
}

void lease_keeper::take_plan(const sent_job& sent, const lease_job_result& result) {
  if (result.plan)
    stored_version_ = result.plan->version;
  // A node that runs alone follows its own plan even if the disk had no room for it. Otherwise a node that
  // starts on a full disk would get no shards, and could not even answer reads.
  if (const auto& plan = !result.had_room && self_.address.empty() ? sent.job.plan : result.plan) {
    plan_ = std::make_shared<const cluster_plan>(*plan);
    is_hurried_ = is_hurried_ || lacks_shards();
  }
  for (shard_id shard = 0; shard < leases_.shards(); ++shard)
    if (!is_planned(shard))
      give_up(shard);
  self_.shards = leases_.shards_held();
}

/// The store has gone back in time, so all that the worker knows of its leases and of the plan may be wrong.
void lease_keeper::start_over(std::uint64_t generation) {
  generation_ = generation;
  stored_version_ = UINT64_MAX;
  leases_.name_lost();
  suspicion_.lease_lost();
  resign();
  // A shard that already waits for a new epoch is told, too, as its tasks may come from lost commits.
  for (shard_id shard = 0; shard < leases_.shards(); ++shard) {
    leases_.give_up(shard);
    effects_.push(to_shard<lease_renewed>{shard, {0, {}}});
  }
  self_.shards = 0;
}

/// Logs a trouble once, and not with each round. An empty text says that the trouble is over.
void lease_keeper::warn(const std::string& text) {
  if (std::exchange(warning_, text) != text && !text.empty())
    effects_.push(note{note::level::warn, text});
}

// ---- the controller

/// A controller that has lost the store keeps its role, because whole nodes can run without the store. But if
/// it cannot reach half of the workers either, those may have the store and elect another controller.
void lease_keeper::resign_if_alone(time_point now) {
  const auto workers = static_cast<std::size_t>(std::ranges::count(plan_->members, false, &member::is_gone));
  if (now >= leases_.name_until() && 2 * self_.unreachable.size() >= workers)
    resign();
}

void lease_keeper::resign() {
  if (controller_.resign())
    leases_.release(controller_lease);
}

// ---- shards

bool lease_keeper::is_planned(shard_id shard) const {
  const auto* const owner = plan_->owner_of(shard);
  return leases_.has_name() && !self_.is_refused && owner != nullptr && owner->process == self_.process &&
         owner->name == self_.name;
}

bool lease_keeper::lacks_shards() const {
  return leases_.lacks_shards(std::bind_front(&lease_keeper::is_planned, this));
}

void lease_keeper::give_up(shard_id shard) {
  if (leases_.give_up(shard))
    effects_.push(to_shard<lease_renewed>{shard, {0, {}}});
}

} // namespace troupe::durable
