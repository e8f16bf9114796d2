// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/checkpoint/checkpoints.hpp"

#include "actors/agreement/broadcast/former_quorum.hpp"
#include "actors/agreement/group/quorum.hpp"

namespace troupe::brb {

checkpoints::checkpoints(const replica_part& shared)
  : replica_part(shared), wake_(out_, [this] { on_progress(); }) {}

bool checkpoints::is_newer(const delivered_vector& vector) const {
  return covers(vector, memory_.checkpoint.delivered()) &&
         (is_spoiled() || !covers(memory_.checkpoint.delivered(), vector));
}

/// After `untrust`, a newcomer may not accept the signers of our checkpoint. An idle group makes no later
/// one.
void checkpoints::look_for_spoiled_proof() {
  const auto base = memory_.checkpoint.proof;
  const std::pair now{base, view_.repair_log.size()};
  if (!base || !view_.was_repaired(base->what.gen) || !view_.is_member(self_) ||
      std::exchange(looked_at_, now) == now)
    return;
  verify_any(out_, possible_seals(options_.network, *base, view_, self_), [this, base](bool is_valid) {
    spoiled_ = is_valid ? nullptr : base;
    on_progress();
  });
}

void checkpoints::on_delivered(const certificate& slot) {
  logged_bytes_ += slot_overhead + 2 * slot.payload.size(); // the lock has the payload, too
  // Promises wait while the store writes the history, so it gets many small parts and not one for a
  // checkpoint.
  unkept_bytes_ += slot_overhead + slot.payload.size();
  if (unkept_bytes_ >= history_part_bytes && options_.checkpoint_every > 0) {
    unkept_bytes_ = 0;
    keep_history(memory_.delivered());
  }
  on_progress();
}

void checkpoints::on_progress() {
  if (options_.checkpoint_every == 0 || memory_.lost)
    return;
  const auto now = out_.now();
  look_for_spoiled_proof();
  if (memory_.since_checkpoint() == 0 && !is_spoiled())
    first_delivery_.reset();
  else if (!first_delivery_)
    first_delivery_ = now;
  install_if_reached();
  auto next = time_point::max();
  std::erase_if(proposers_, [this](const auto& one) { return !view_.is_member(one.first); });
  for (auto& [member, one] : proposers_) {
    // The proposer may still have a spoiled proof of the vector that we have renewed.
    if (one.waiting && !is_newer(one.waiting->delivered) &&
        (view_.repair_log.empty() || one.waiting->delivered != memory_.checkpoint.delivered()))
      one.waiting.reset();
    if (!one.waiting || !memory_.has_delivered(one.waiting->delivered))
      continue;
    if (now < one.next_vote) {
      next = std::min(next, one.next_vote);
    } else {
      one.next_vote = now + checkpoint_votes_apart;
      vote_for(member, *std::exchange(one.waiting, std::nullopt));
    }
  }
  if (own_turn().value_or(time_point::max()) <= now)
    propose();
  next = std::min(next, own_turn().value_or(next));
  if (next != time_point::max())
    wake_.start(next - now);
}

void checkpoints::on_checkpointed() {
  first_delivery_.reset();
  logged_bytes_ = 0;
  quiet_until_ = {};
  has_yielded_ = false;
  on_progress();
}

// ---- proposing

/// When we are to propose. Each member waits a quarter longer than the one before it, and the order changes
/// with each checkpoint.
std::optional<time_point> checkpoints::own_turn() const {
  const auto& members = view_.voters();
  const auto own = members.find(self_);
  if (own == members.end() || !first_delivery_ || saving_ || view_.has_lost_promises)
    return std::nullopt;
  const std::size_t turned = memory_.checkpoint.proof ? memory_.checkpoint.proof->what.state[0] : 0;
  const auto quarters =
    4 + (static_cast<std::size_t>(std::distance(members.begin(), own)) + turned) % members.size();
  const auto state_size = memory_.checkpoint.state ? memory_.checkpoint.state->size() : 0;
  const bool pays_off = state_size <= small_state_max || logged_bytes_ >= state_size * quarters / 4;
  if (pays_off && memory_.since_checkpoint() >= options_.checkpoint_every * quarters / 4)
    return quiet_until_;
  return std::max(quiet_until_, *first_delivery_ + options_.checkpoint_at_least_every *
                                                     static_cast<duration::rep>(quarters) / 4);
}

std::optional<checkpoint_statement> checkpoints::statement_at(const delivered_vector& vector,
                                                              generation gen) {
  const auto& state = trailing_.at(vector, options_.type, memory_);
  if (state.content->size() <= state_size_max)
    return checkpoint_statement{*view_.group, gen, vector, state.id, state.content->size()};
  out_.log(error, "[BRB] the state is too large for a checkpoint: nothing is forgotten");
  return std::nullopt;
}

void checkpoints::propose() {
  const auto what = statement_at(memory_.delivered(), view_.gen);
  quiet_until_ = out_.now() + (what ? proposal_timeout : options_.checkpoint_at_least_every);
  if (!what)
    return;
  ours_ = proposal{*what};
  out_.sign(checkpoint_digest(options_.network, *what), [this, what = *what](const signature& seal) {
    send_to_members(checkpoint_vote{what, seal, true});
    count_signature(self_, what, seal);
  });
}

void checkpoints::count_signature(const peer_id& member, const checkpoint_statement& what,
                                  const signature& seal) {
  if (!ours_ || ours_->what != what)
    return;
  ours_->seals[member] = seal;
  const auto& members = *view_.members_of(what.gen);
  const auto made = std::make_shared<checkpoint>(checkpoint{what, {}, {}});
  add_signatures(*made, members, ours_->seals);
  if (!is_quorum(made->seals.size(), members.size()))
    return;
  ours_.reset();
  send_to_members(checkpoint_ptr{made});
  proven_ = made;
  install_if_reached();
}

void checkpoints::send_to_members(const packet& what) {
  for (const auto& member : view_.voters())
    if (member != self_)
      out_.send(member, what);
}

// ---- voting

void checkpoints::on_vote(const peer_id& from, const checkpoint_vote& vote) {
  const auto& what = vote.what;
  if (!check_group(from, what.group) || !view_.members_of(what.gen))
    return; // anti-entropy brings an unknown generation, and a newer proposal follows
  if (!view_.is_member(from, what.gen))
    return out_.refuse(from, brb_errc::source_is_not_voting_member);
  if (vote.proposes && what.gen == view_.gen && view_.is_member(self_)) {
    proposers_[from].waiting = what;
    on_progress();
  } else if (!vote.proposes && ours_ && ours_->what == what && ours_->heard.insert(from).second) {
    const signature_check check{from, checkpoint_digest(options_.network, what), vote.seal};
    out_.verify({&check, 1}, [=, this](bool valid) {
      valid ? count_signature(from, vote.what, vote.seal) : out_.refuse(from, brb_errc::signature);
    });
  }
}

void checkpoints::vote_for(const peer_id& member, const checkpoint_statement& what) {
  if (view_.has_lost_promises)
    return;
  if (statement_at(what.delivered, what.gen) != what)
    return log_divergence(member);
  // Its checkpoint would serve us, too. We wait only once, as a faulty member may never complete one.
  if (!std::exchange(has_yielded_, true))
    quiet_until_ = out_.now() + proposal_timeout;
  out_.sign(checkpoint_digest(options_.network, what), [=, this](const signature& seal) {
    out_.send(member, checkpoint_vote{what, seal, false});
  });
}

void checkpoints::log_divergence(const peer_id& member) {
  ++memory_.counters.diverged;
  out_.log(error,
           "[BRB] {} has another state after the same operations: it is faulty, or the data type is (check "
           "load, and that the order of sources does not matter)",
           short_name(member));
}

// ---- installing

void checkpoints::on_checkpoint(const peer_id& from, const checkpoint_ptr& proof) {
  const auto* members = view_.members_of(proof->what.gen);
  if (options_.checkpoint_every == 0 || !check_group(from, proof->what.group) || !members ||
      !is_newer(proof->what.delivered) || verifying_ >= checkpoint_checks_max)
    return;
  const auto checks = seals_to_verify(options_.network, *proof, *members);
  if (!checks)
    return out_.refuse(from, checks.error());
  ++verifying_;
  out_.verify(*checks, [=, this](bool valid) {
    --verifying_;
    if (!valid)
      return out_.refuse(from, false_quorum(view_, proof->what.gen, from));
    if (!proven_ || covers(proof->what.delivered, proven_->what.delivered))
      proven_ = proof;
    install_if_reached();
  });
}

void checkpoints::install_if_reached() {
  if (saving_ || !proven_ || !memory_.has_delivered(proven_->what.delivered))
    return;
  const auto proof = std::exchange(proven_, nullptr);
  if (!is_newer(proof->what.delivered))
    return;
  const auto& state = trailing_.at(proof->what.delivered, options_.type, memory_);
  if (state.id != proof->what.state)
    return log_divergence(self_);
  saving_ = true;
  keep_history(proof->what.delivered);
  journal_.save({proof, state.content}, [this](bool stored) {
    saving_ = false;
    if (stored)
      return;
    out_.log(error, "[BRB] a checkpoint could not be stored: nothing is forgotten yet");
    quiet_until_ = out_.now() + save_again_after;
    wake_.start(duration::zero());
  });
}

} // namespace troupe::brb
