// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/voting.hpp"

#include "actors/agreement/broadcast/former_quorum.hpp"
#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/rounds.hpp"
#include "actors/agreement/group/vote_rules.hpp"

namespace troupe::membership {

namespace {

// The key includes the signature, as a copy of a valid vote may have a false one. It includes the signer, as
// all members approve the same statement, and one signature could otherwise stand for each of them.
digest key_of_check(const signature_check& check) {
  return sha256({check.signer.multihash(), check.message, check.seal});
}

/// The signatures in a bundle that are not known to be valid, each once.
std::vector<signature_check> unverified_in(const signed_vote& vote, std::string_view network,
                                           bool with_approvals, const crypto::seen_cache& known) {
  std::vector<signature_check> checks;
  std::set<digest> added;
  const auto add = [&](const signature_check& check) {
    if (const auto key = key_of_check(check); !known.contains(key) && added.insert(key).second)
      checks.push_back(check);
  };
  const auto add_vote = [&](const signed_vote& one) {
    add({one.voter, one.id, one.seal});
    if (const auto& given = one.consent)
      add({one.change.who, consent_digest(network, one.group, one.change.who, given->first, given->last),
           given->seal});
    if (with_approvals)
      for (const auto& given : one.approvals)
        add({given.member, approval_digest(network, one.group, given), given.seal});
  };
  for (const auto& below : vote.all_nested)
    add_vote(*below);
  add_vote(vote);
  return checks;
}

} // namespace

voting::voting(const replica_part& shared, consents& joiners)
  : replica_part(shared), consents_(joiners), resend_after_(options_.vote_resend_first),
    resend_timer_(out_, [this] { on_resend_timer(); }) {
  memory_.members.view.needs_approval = options_.type.needs_approval;
  memory_.members.view.has_first_value = options_.type.begins_with != nullptr;
  std::vector stored{memory_.own_vote};
  if (view_.needs_approval) {
    election_ = std::make_unique<rounds>(shared, [this] { respond_to(vote_of(self_)); });
    stored.push_back(memory_.own_lock);
  } else {
    election_ = std::make_unique<merging>(shared);
  }
  for (const auto& own : stored)
    if (own && own->gen == view_.gen.next()) {
      count_in(self_, own);
      resend_timer_.start(resend_after_);
    }
  publish_votes();
}

// ---- commands

std::optional<membership_errc> voting::force(const reconfig& change) {
  if (!change.who.ed25519_key())
    return membership_errc::not_an_actor;
  if (change.kind == change_kind::join && view_.is_replaced(change.who))
    return membership_errc::key_replaced;
  if (change.kind == change_kind::join && brb::would_outgrow_proofs(memory_, change.who))
    return membership_errc::too_late_to_trust;
  if (journal_.is_full() || !memory_.members.may_force(change))
    return membership_errc::overloaded;
  out_.log(info, "[BRB] {} is forcing {} to {}", short_name(self_), short_name(change.who),
           change.kind == change_kind::join ? "join" : "leave");
  write_forced(view_.gen, change);
  out_.push(brb::members_changed{});
  return std::nullopt;
}

void voting::write_forced(generation gen, const reconfig& change) {
  // If the settings name the founders, `trust` and `untrust` must not change the group id. An empty list of
  // approvals freezes that id, also after a restart.
  if (!options_.founders.empty() && !memory_.members.is_frozen())
    journal_.write(approved_promise{{*view_.group, {}}});
  journal_.write(forced_promise{gen, change});
}

std::optional<membership_errc> voting::check_proposal(const reconfig& change) const {
  if (signing_)
    return membership_errc::vote_in_progress;
  if (journal_.is_full())
    return membership_errc::overloaded;
  if (const auto wrong = check_sponsor(self_, change, view_, options_.members_soft_max))
    return wrong;
  if (!may_vote() || !election_->may_propose(change))
    return membership_errc::existing_vote_incompatible_with_new_vote;
  return std::nullopt;
}

void voting::propose(const reconfig& change, const completion& done) {
  if (const auto wrong = check_proposal(change))
    return done(wrong);
  const auto consent = change.kind == change_kind::join ? consents_.held(change.who) : std::nullopt;
  if (change.kind == change_kind::join && !consent)
    return consents_.ask(change.who, [=, this](auto wrong) { wrong ? done(wrong) : propose(change, done); });
  const auto asked = view_.requests.find(change);
  auto vote = make_proposal(options_.network, *view_.group, view_.gen.next(), self_, change, consent,
                            asked == view_.requests.end() ? std::vector<approval>{} : asked->second);
  if (!is_approved(vote, view_))
    return done(membership_errc::not_approved);
  cast(election_->propose(std::move(vote)));
  out_.verify({}, [done](bool) { done(std::nullopt); }); // runs after the signing, which writes the vote
}

void voting::propose_confirmed(const reconfig& change, const completion& done) {
  election_->accept_risk(change);
  const auto own = vote_of(self_);
  if (!own || own->ballot != ballot_kind::merge || !own->changes.contains(change))
    return propose(change, done);
  respond_to(own);
  out_.verify({}, [done](bool) { done(std::nullopt); });
}

// ---- votes of others

void voting::on_vote(const peer_id& from, const signed_vote_ptr& vote) {
  tell_decision(from, *vote);
  if (agrees_with_history(*vote, view_))
    return;
  if (view_.group && vote->group != view_.group)
    return out_.refuse(from, membership_errc::foreign_group);
  if (verifying_ + inbox_.size() >= waiting_votes_max)
    return out_.refuse(from, membership_errc::overloaded);
  ++verifying_;
  const auto checks = unverified_in(*vote, options_.network, view_.needs_approval, verified_);
  out_.verify(checks, [=, this](bool valid) {
    --verifying_;
    if (!valid)
      return out_.refuse(from, membership_errc::signature);
    for (const auto& check : checks)
      verified_.insert(key_of_check(check));
    inbox_.push_back({from, vote});
    process_inbox();
  });
}

void voting::process_inbox() {
  while (!signing_ && !inbox_.empty()) {
    const auto next = std::move(inbox_.front());
    inbox_.pop_front();
    process(next);
  }
}

void voting::process(const received& input) {
  const auto& [from, vote] = input;
  if (agrees_with_history(*vote, view_) || (vote->gen > view_.gen.next() && hold_for_later(input)))
    return;
  log_handling(from);
  if (journal_.is_full())
    return out_.refuse(from, membership_errc::overloaded); // it is resent, or comes by anti-entropy
  // A decision counts whatever single votes we hold, so that a faulty voter cannot block us.
  if (const auto decision = decision_in(vote, view_)) {
    out_.log(info, "[MBR] Detected super majority over super majorities");
    out_.log(info, "[MBR] Adding vote to history");
    return decide(decision);
  }
  if (const auto change = view_.forced.empty() ? std::nullopt : prevoted_in(*vote, view_))
    memory_.members.view.prevoted.insert(*change);
  if (const auto wrong = check_vote(*vote, view_, options_.members_soft_max); wrong && !was_valid_lock(*vote))
    return out_.refuse(from, *wrong);
  memory_.members.freeze(vote->group);
  const auto known = vote_of(vote->voter);
  if (count_in(from, vote))
    resend(); // the others need the proof of the fault, too
  if (vote->voter == from && election_->faults().contains(from))
    out_.refuse(from, known && contradict(*known, *vote)
                        ? membership_errc::existing_vote_incompatible_with_new_vote
                        : membership_errc::voter_changed_mind);
  respond_to(vote);
}

/// A precommit still locks its voter after `trust` or `untrust`. If the others refused it, they would never
/// learn which change that voter insists on.
bool voting::was_valid_lock(const signed_vote& vote) const {
  return view_.needs_approval && is_binding(vote) && view_.is_member(vote.voter) &&
         std::ranges::any_of(memory_.members.former_voters(), [&](const auto& voters) {
           auto then = view_;
           then.members[then.gen] = voters;
           return !check_vote(vote, then, options_.members_soft_max);
         });
}

// A joiner gets the decision that let it in before the decisions that led to it.
bool voting::hold_for_later(const received& input) {
  if (later_.size() == waiting_votes_max) {
    const auto farthest = std::ranges::max_element(later_, {}, [](const auto& one) { return one.vote->gen; });
    if (farthest->vote->gen <= input.vote->gen)
      return false;
    later_.erase(farthest);
  }
  if (later_.empty())
    out_.push(brb::behind{});
  later_.push_back(input);
  return true;
}

/// Counts a vote and those that it nests. Returns whether that has proven a voter faulty.
bool voting::count_in(const peer_id& from, const signed_vote_ptr& vote) {
  const auto convicted = election_->add(from, vote);
  for (const auto& who : convicted) {
    out_.log(warn, "[MBR] {} contradicts itself: its votes for generation {} do not count", short_name(who),
             vote->gen.value());
    if (view_.needs_approval)
      out_.push(brb::expel{who});
  }
  publish_votes();
  return !convicted.empty();
}

void voting::publish_votes() {
  auto& shown = memory_.members.view;
  shown.in_progress.clear();
  shown.faulty.clear();
  for (const auto& [voter, vote] : election_->votes())
    shown.in_progress.push_back(vote);
  if (const auto highest = election_->justification())
    shown.in_progress.push_back(highest);
  for (const auto& [voter, proof] : election_->faults()) {
    shown.faulty.insert(voter);
    shown.in_progress.insert(shown.in_progress.end(), {proof.first, proof.second});
  }
}

// ---- our votes

bool voting::may_vote() const {
  return view_.is_member(self_) && !view_.has_lost_promises && !election_->faults().contains(self_);
}

signed_vote_ptr voting::vote_of(const peer_id& voter) const {
  const auto found = election_->votes().find(voter);
  return found == election_->votes().end() ? nullptr : found->second;
}

void voting::respond_to(const signed_vote_ptr& latest) {
  if (latest && may_vote() && !signing_)
    cast(election_->respond_to(*latest));
}

void voting::cast(election::next_vote vote) {
  if (!vote)
    return;
  signing_ = true;
  memory_.members.freeze(vote->group);
  const auto own = std::make_shared<signed_vote>(*std::move(vote));
  out_.sign(own->id, [=, this](const signature& seal) {
    signing_ = false;
    own->seal = seal;
    verified_.insert(key_of_check({self_, own->id, seal}));
    if (is_summary(*own)) {
      auto told = view_.voters();
      decide(own);
      if (!options_.manual_anti_entropy)
        told.insert(view_.voters().begin(), view_.voters().end());
      told.erase(self_);
      for (const auto& member : told)
        journal_.send_when_synced(member, signed_vote_ptr{own});
    } else {
      on_own_vote(own);
    }
    process_inbox();
  });
}

void voting::on_own_vote(const signed_vote_ptr& vote) {
  journal_.write(own_vote_promise{vote});
  if (const auto last = vote_of(self_);
      !last || last->changes != vote->changes || last->ballot != vote->ballot)
    resend_timer_.start(resend_after_ = options_.vote_resend_first);
  count_in(self_, vote);
  for (const auto& member : view_.voters())
    if (member != self_)
      send_vote(member, vote);
  log_handling(self_);
  respond_to(vote);
}

void voting::decide(const signed_vote_ptr& vote) {
  journal_.write(decided_promise{vote});
  election_->reset();
  publish_votes();
  resend_timer_.stop();
  for (const auto& change : vote->changes) {
    consents_.forget(change.who);
    out_.log(info, "[MBR] {} has {} the group", change.who == self_ ? "this node" : short_name(change.who),
             change.kind == change_kind::join ? "joined" : "left");
    if (!change.replaces.empty())
      out_.log(info, "[MBR] {} has replaced {}", short_name(change.who), short_name(change.replaces));
  }
  if (told_decision_.size() > forced_max)
    told_decision_.clear();
  const auto due =
    std::ranges::stable_partition(later_, [&](auto& one) { return one.vote->gen > view_.gen.next(); });
  inbox_.insert(inbox_.begin(), due.begin(), due.end());
  later_.erase(due.begin(), due.end());
  out_.push(brb::members_changed{});
}

// ---- resending

/// Tells a member that still votes on a generation, once, how it was decided.
void voting::tell_decision(const peer_id& who, const signed_vote& late) {
  const auto decided = view_.history.find(late.gen);
  if (decided == view_.history.end() || is_summary(late) ||
      !view_.is_member(who, generation{late.gen.value() - 1}))
    return;
  if (auto& told = told_decision_[who]; told < late.gen) {
    told = late.gen;
    journal_.send_when_synced(who, decided->second);
  }
}

void voting::on_connected(const peer_id& peer) {
  told_decision_.erase(peer);
  resend_to(peer);
}

void voting::send_vote(const peer_id& member, const signed_vote_ptr& vote) {
  if (const auto first = is_binding(*vote) ? nullptr : election_->justification())
    journal_.send_when_synced(member, first);
  journal_.send_when_synced(member, vote);
}

void voting::resend_to(const peer_id& member) {
  if (member == self_ || !view_.is_member(member))
    return;
  if (const auto own = vote_of(self_))
    send_vote(member, own);
  for (const auto& [voter, proof] : election_->faults())
    if (voter != member)
      for (const auto& vote : {proof.first, proof.second})
        journal_.send_when_synced(member, vote);
}

void voting::resend() {
  for (const auto& member : view_.voters())
    resend_to(member);
}

void voting::on_resend_timer() {
  const auto own = vote_of(self_);
  if (!own)
    return;
  resend();
  out_.push(brb::behind{});
  respond_to(own); // after a restart or `untrust`, the votes that we have may be enough
  if (may_vote() && !signing_)
    cast(election_->on_resend(resend_after_));
  resend_timer_.start(resend_after_ = std::min(2 * resend_after_, options_.resend_max));
}

} // namespace troupe::membership
