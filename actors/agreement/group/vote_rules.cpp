// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/vote_rules.hpp"

#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/ballot.hpp"
#include "actors/agreement/group/consents.hpp"

namespace troupe::membership {

namespace {

bool accuses_rightly(const signed_vote& vote) {
  return std::ranges::all_of(vote.faults,
                             [](const fault& one) { return contradict(*one.first, *one.second); });
}

/// In rounds, a ballot nests one vote of each voter, all of the step before, and for its own round and
/// change. Votes of different rounds prove nothing together, and padding would leave a decision no room.
bool fits_rule(const signed_vote& vote, const view& now) {
  if (!now.needs_approval)
    return vote.ballot != ballot_kind::round_change;
  std::set<peer_id> voters;
  const auto belongs = [&](const signed_vote_ptr& below) {
    return below->round == vote.round && below->depth + 1 == vote.depth && below->changes.size() == 1 &&
           below->changes == vote.changes && voters.insert(below->voter).second;
  };
  return vote.ballot != ballot_kind::merge && vote.faults.empty() &&
         std::ranges::all_of(vote.nested, belongs);
}

std::optional<membership_errc> check_one(const signed_vote& vote, const view& now, std::size_t members_max) {
  if (vote.ballot == ballot_kind::propose) {
    if (const auto wrong = check_change(vote.change, now, members_max);
        wrong && !(now.needs_approval && now.has_accepted(vote.change)))
      return wrong;
    if (vote.change.kind == change_kind::join && !(vote.consent && is_valid_in(*vote.consent, vote.gen)))
      return membership_errc::join_without_consent;
  }
  if (!fits_rule(vote, now))
    return membership_errc::invalid_ballot;
  if (!accuses_rightly(vote))
    return membership_errc::invalid_fault;
  // A valid summary of super majorities is a decision, and does not get here.
  if (vote.ballot == ballot_kind::super_majority &&
      (is_summary(vote) || !shows_super_majority(vote, now.voters())))
    return membership_errc::super_majority_ballot_is_not_super_majority;
  if (!now.is_member(vote.voter))
    return membership_errc::non_member;
  return std::nullopt;
}

bool proves_decision(const signed_vote& vote, const view& now) {
  const auto fits = [&](const signed_vote& one) {
    return one.gen == now.gen.next() && one.group == now.group && fits_rule(one, now) && accuses_rightly(one);
  };
  const auto holds = [&](const signed_vote_ptr& below) {
    return fits(*below) &&
           (below->ballot != ballot_kind::super_majority || shows_super_majority(*below, now.voters()));
  };
  return fits(vote) && !vote.changes.empty() && shows_decision(vote, now.voters()) &&
         std::ranges::all_of(vote.all_nested, holds);
}

} // namespace

std::optional<membership_errc> check_change(const reconfig& change, const view& now,
                                            std::size_t members_max) {
  const bool joins = change.kind == change_kind::join;
  const bool replaces = !change.replaces.empty();
  if (replaces && !now.needs_approval)
    return membership_errc::open_group;
  // Two keys could otherwise spend from one account.
  if (joins && (now.is_replaced(change.who) || now.is_replaced(change.replaces)))
    return membership_errc::key_replaced;
  // A former member may have an account of its own.
  if (joins &&
      (replaces ? now.was_member(change.who) || change.who == change.replaces : now.is_member(change.who)))
    return membership_errc::join_request_for_existing_member;
  if (joins && !now.is_member(change.replaces) && now.voters().size() >= members_max)
    return membership_errc::members_at_capacity;
  if (!joins && !now.is_member(change.who))
    return membership_errc::leave_request_for_non_member;
  return std::nullopt;
}

std::optional<membership_errc> check_sponsor(const peer_id& self, const reconfig& change, const view& now,
                                             std::size_t members_max) {
  if (!change.who.ed25519_key())
    return membership_errc::not_an_actor;
  if (now.has_lost_promises)
    return membership_errc::promises_lost;
  if (now.voters().empty())
    return membership_errc::no_members;
  if (const auto& old = change.replaces; !old.empty() && !now.was_member(old) && !now.has_first_value)
    return membership_errc::leave_request_for_non_member;
  if (const auto wrong = check_change(change, now, members_max))
    return wrong;
  return now.is_member(self) ? std::nullopt : std::optional{membership_errc::non_member};
}

std::optional<membership_errc> check_vote(const signed_vote& vote, const view& now, std::size_t members_max) {
  if (now.voters().empty())
    return membership_errc::no_members;
  if (vote.group != now.group)
    return membership_errc::foreign_group;
  if (vote.gen != now.gen.next())
    return membership_errc::vote_not_for_next_generation;
  for (const auto& below : vote.all_nested) {
    if (below->gen != vote.gen)
      return membership_errc::merged_votes_must_be_from_same_gen;
    if (below->group != now.group)
      return membership_errc::foreign_group;
    if (const auto wrong = check_one(*below, now, members_max))
      return wrong;
  }
  if (const auto wrong = check_one(vote, now, members_max))
    return wrong;
  return is_approved(vote, now) ? std::nullopt : std::optional{membership_errc::not_approved};
}

signed_vote_ptr decision_in(const signed_vote_ptr& vote, const view& now) {
  if (proves_decision(*vote, now))
    return vote;
  const auto below =
    std::ranges::find_if(vote->all_nested, [&](auto& one) { return proves_decision(*one, now); });
  return below == vote->all_nested.end() ? nullptr : *below;
}

bool agrees_with_history(const signed_vote& vote, const view& now) {
  const auto decided = now.history.find(vote.gen);
  return decided != now.history.end() && decided->second->changes == vote.changes;
}

} // namespace troupe::membership
