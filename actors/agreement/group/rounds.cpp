// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/rounds.hpp"

#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/quorum.hpp"
#include "actors/agreement/group/vote_rules.hpp"

namespace troupe::membership {
namespace {

/// Orders the votes of one voter. In each round, it casts a round change, a prevote and a precommit at most.
auto position_of(const signed_vote& vote) {
  return std::tuple{vote.round, vote.ballot != ballot_kind::round_change, vote.ballot};
}

const reconfig& change_of(const signed_vote& vote) {
  return *vote.changes.begin();
}

/// Whether each quorum of today's members has a correct member whose prevote is in this precommit. That holds
/// for any precommit, unless `trust` and `untrust` have changed more than one member since it was made.
bool meets_each_quorum(const signed_vote& precommit, const view& now) {
  const auto members = now.voters().size();
  const auto present =
    std::ranges::count_if(precommit.nested, [&](const auto& one) { return now.is_member(one->voter); });
  return static_cast<std::size_t>(present) + brb::quorum(members) >= members + approvals_needed(members);
}

/// Orders precommits. Those of today's members come last, as only they can still be part of a decision.
auto rank_of(const signed_vote_ptr& precommit, const view& now) {
  return precommit ? std::optional{std::pair{meets_each_quorum(*precommit, now), precommit->round}}
                   : std::nullopt;
}

} // namespace

// ---- counting

std::vector<peer_id> rounds::add(const peer_id&, const signed_vote_ptr& vote) {
  std::vector bundles{vote};
  if (vote->voter == self_ && vote->round > round_.number) {
    round_ = {vote->round};
    for (const auto& [voter, early] : latest_)
      bundles.push_back(early);
  }
  std::vector<peer_id> convicted;
  for (const auto& bundle : bundles) {
    auto all = bundle->nested;
    all.push_back(bundle);
    for (const auto& one : all) {
      const auto known = faults_.size();
      count_one(one);
      if (faults_.size() > known)
        convicted.push_back(one->voter);
    }
  }
  return convicted;
}

void rounds::count_one(const signed_vote_ptr& vote) {
  if (!vote->changes.empty()) {
    auto& known = candidates_[change_of(*vote)];
    if (!is_binding(*vote) && (!known.prevote || !sufficient_approvals(vote->approvals, view_).empty()))
      known.prevote = vote;
    if (is_binding(*vote) && rank_of(known.precommit, view_) < rank_of(vote, view_))
      known.precommit = vote;
  }
  // Own votes always count. A node that trusts itself again could otherwise prevote twice.
  if (faults_.contains(vote->voter) || (vote->voter != self_ && !view_.is_member(vote->voter)))
    return;

  if (vote->ballot == ballot_kind::round_change)
    if (auto& known = round_changes_[vote->voter]; !known || known->round < vote->round)
      known = vote;
  auto& latest = latest_[vote->voter];
  if (!latest || position_of(*latest) < position_of(*vote))
    latest = vote;
  auto first = latest;
  if (vote->round == round_.number && !vote->changes.empty())
    first =
      (is_binding(*vote) ? round_.precommits : round_.prevotes).try_emplace(vote->voter, vote).first->second;
  if (vote->ballot != ballot_kind::propose || position_of(*first) != position_of(*vote) ||
      first->id == vote->id)
    return;
  faults_[vote->voter] = {first, vote};
  latest_.erase(vote->voter);
}

void rounds::reset() {
  round_ = {};
  latest_.clear();
  round_changes_.clear();
  faults_.clear();
  candidates_.clear();
  timer_.stop();
}

std::optional<std::uint32_t> rounds::round_reached_by(std::size_t members) const {
  std::vector<std::uint32_t> reached;
  for (const auto& [voter, vote] : latest_)
    if (counts(voter))
      reached.push_back(vote->round);
  std::ranges::sort(reached, std::greater{});
  return reached.size() < members ? std::nullopt : std::optional{reached[members - 1]};
}

signed_vote_ptr rounds::justification() const {
  signed_vote_ptr highest;
  for (const auto& [change, known] : candidates_)
    if (rank_of(highest, view_) < rank_of(known.precommit, view_))
      highest = known.precommit;
  return highest;
}

// ---- this node's votes

election::next_vote rounds::propose(signed_vote proposal) {
  auto& known = candidates_[proposal.change];
  known.prevote = std::make_shared<const signed_vote>(std::move(proposal));
  return advance();
}

election::next_vote rounds::advance() {
  const auto& members = view_.voters();
  if (auto decision = sum_up(round_.precommits)) {
    out_.log(info, "[MBR] Detected super majority over super majorities");
    return decision;
  }
  // More than a third includes a correct member, so faulty ones cannot end a round early.
  if (const auto later = round_reached_by(approvals_needed(members.size())); later > round_.number)
    return change_round(*later);
  const bool has_precommitted = round_.precommits.contains(self_);
  if (auto precommit = has_precommitted ? std::nullopt : sum_up(round_.prevotes)) {
    out_.log(info, "[MBR] Detected super majority");
    out_.log(info, "[MBR] broadcasting super majority");
    return precommit;
  }

  const auto choice = own_choice();
  // A member that is ahead may know of a change, and needs the rounds to go on until it leads.
  if (!choice && round_reached_by(1) <= round_.number)
    return std::nullopt;
  // Round 0 has no leader, as the members mostly want the same change.
  const bool may_prevote = !has_precommitted && !round_.prevotes.contains(self_);
  if (choice && may_prevote && round_.number == 0)
    return prevote(*choice);
  const auto turn = (view_.gen.next().value() + round_.number) % members.size();
  const auto& leader = *std::next(members.begin(), static_cast<std::ptrdiff_t>(turn));
  if (may_prevote && round_.prevotes.contains(leader))
    if (auto same = prevote(round_.prevotes.at(leader)->change))
      return same;

  // Time only runs with a quorum, or a member that is cut off would get far ahead of the others.
  if (round_reached_by(brb::quorum(members.size())) < round_.number)
    return std::nullopt;
  round_.began = round_.began.value_or(out_.now());
  // The leader waits half a round for the locks of slower members. They would refuse any other change.
  const bool leads = choice && may_prevote && leader == self_;
  const auto due = *round_.began + options_.vote_resend_first * (round_.number + 1) * (leads ? 1 : 2);
  if (out_.now() >= due)
    return leads ? prevote(*choice) : change_round(round_.number + 1);
  timer_.start(due - out_.now());
  return std::nullopt;
}

/// Whether this node's lock forbids a prevote for the change that has `precommit`, which may be null, as its
/// highest one.
bool rounds::is_locked_against(const signed_vote_ptr& precommit) const {
  const auto& lock = memory_.own_lock;
  const bool is_locked = lock && lock->gen == view_.gen.next();
  if (!is_locked || !precommit)
    return is_locked;
  if (precommit->changes == lock->changes)
    return false;
  // A quorum of former members does not rule out that today's members have decided the locked change.
  if (meets_each_quorum(*lock, view_))
    return rank_of(precommit, view_) < rank_of(lock, view_);
  // A lock of former members must give way in turn, or both locks would hold for ever.
  return precommit->round < lock->round &&
         (!meets_each_quorum(*precommit, view_) || !have_all_same_members());
}

/// Whether each member has entered this round with today's members. A member that is missing may have taken
/// the decision of the former members, and one that lacks a `trust` or `untrust` may still do so.
bool rounds::have_all_same_members() const {
  const auto today = make_group_id(options_.network, view_.voters());
  return std::ranges::all_of(view_.voters(), [&](const peer_id& member) {
    const auto found = round_changes_.find(member);
    return found != round_changes_.end() && found->second->round >= round_.number &&
           found->second->voters == today;
  });
}

std::optional<reconfig> rounds::own_choice() const {
  if (const auto highest = justification())
    return change_of(is_locked_against(highest) ? *memory_.own_lock : *highest);
  for (const auto& [change, known] : candidates_)
    if ((view_.forced.contains(change) || !check_change(change, view_, options_.members_soft_max)) &&
        is_approved(*known.prevote, view_))
      return change;
  return std::nullopt;
}

/// Returns nothing if this node is locked on another change.
election::next_vote rounds::prevote(const reconfig& change) const {
  const auto& known = candidates_.at(change);
  if (is_locked_against(known.precommit))
    return std::nullopt;
  return make_proposal(options_.network, *view_.group, view_.gen.next(), self_, change,
                       known.prevote->consent, sufficient_approvals(known.prevote->approvals, view_),
                       round_.number);
}

election::next_vote rounds::change_round(std::uint32_t number) const {
  out_.log(info, "[MBR] the vote on generation {} goes into round {}", view_.gen.next().value(), number);
  return *make_ballot(options_.network, *view_.group, view_.gen.next(), self_, ballot_kind::round_change, {},
                      {}, number, make_group_id(options_.network, view_.voters()));
}

/// Makes a precommit of a quorum of prevotes, or a decision of a quorum of precommits.
election::next_vote rounds::sum_up(const votes_by_voter& step) const {
  const auto quorum = brb::quorum(view_.voters().size());
  if (step.size() < quorum)
    return std::nullopt;
  std::map<reconfig, std::vector<signed_vote_ptr>> by_change;
  for (const auto& [voter, vote] : step)
    if (counts(voter) && (!is_binding(*vote) || shows_super_majority(*vote, view_.voters())))
      by_change[change_of(*vote)].push_back(vote);
  for (auto& [change, agreeing] : by_change) {
    if (agreeing.size() < quorum)
      continue;
    // Precommits with the fewest prevotes of faulty voters come first. Those voters can give each precommit
    // other prevotes, and a bundle has no room for all of them.
    std::ranges::stable_sort(agreeing, {}, [this](const signed_vote_ptr& vote) {
      return std::ranges::count_if(vote->nested, [this](const auto& below) { return !counts(below->voter); });
    });
    agreeing.resize(quorum);
    auto ballot = make_ballot(options_.network, *view_.group, view_.gen.next(), self_,
                              ballot_kind::super_majority, agreeing, {}, round_.number);
    if (ballot)
      return *std::move(ballot);
    out_.log(warn, "[MBR] waiting for other votes, as this quorum fits into no ballot: {}",
             name(ballot.error()));
  }
  return std::nullopt;
}

} // namespace troupe::membership
