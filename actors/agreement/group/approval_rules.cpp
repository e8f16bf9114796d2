// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/approval_rules.hpp"

#include "messages/codec/peer_id_text.hpp"

namespace troupe::membership {
namespace {

/// A new key gets an account. So unless the old key agrees, all other members must, and never one alone.
std::size_t needed_for(const std::vector<approval>& given, const view& now) {
  const auto members = now.voters().size();
  const auto& old = given.front().change.replaces;
  if (old.empty() || std::ranges::count(given, old, &approval::member) > 0)
    return approvals_needed(members);
  return now.is_member(old) ? std::max<std::size_t>(members - 1, 2) : members;
}

} // namespace

bool counts_now(const approval& given, const view& now) {
  const auto next = now.gen.next();
  // A member's wish to leave outlasts its removal by `untrust`, as others may be locked on that leave.
  const bool is_granted_wish =
    given.change == reconfig{change_kind::leave, given.member} && now.forced.contains(given.change);
  if (!(now.is_member(given.member) || is_granted_wish) || next < given.first || given.last < next ||
      given.last.value() - given.first.value() >= approval_window)
    return false;
  // An approval is used up once the node that it names has joined or left by a vote. Otherwise, anybody who
  // has kept the approvals of a join could bring that node back after the group has removed it.
  const auto uses_it = [&](const auto& decided) {
    return std::ranges::count(decided.second->changes, given.change.who, &reconfig::who) > 0;
  };
  return std::none_of(now.history.lower_bound(given.first), now.history.end(), uses_it);
}

std::vector<approval> sufficient_approvals(const std::vector<approval>& given, const view& now) {
  std::vector<approval> counted;
  for (const auto& one : given) {
    if (!counts_now(one, now) || std::ranges::count(counted, one.member, &approval::member) > 0)
      continue;
    if (one.change == reconfig{change_kind::leave, one.member})
      return {one};
    counted.push_back(one);
    if (counted.size() >= needed_for(counted, now))
      return counted;
  }
  return {};
}

std::size_t approvals_missing(const reconfig& change, const view& now) {
  const auto asked = now.requests.find(change);
  if (asked == now.requests.end() || !sufficient_approvals(asked->second, now).empty())
    return 0;
  return needed_for(asked->second, now) - asked->second.size();
}

std::string command_for(const reconfig& change) {
  if (!change.replaces.empty())
    return "replace " + to_base58(change.replaces) + " " + to_base58(change.who);
  return (change.kind == change_kind::join ? "join " : "leave ") + to_base58(change.who);
}

std::optional<reconfig> prevoted_in(const signed_vote& vote, const view& now) {
  std::map<reconfig, std::set<peer_id>> voters;
  for (const auto& one : vote.nested) {
    if (one->ballot != ballot_kind::propose || one->gen != now.gen.next() || one->group != now.group ||
        !now.is_member(one->voter))
      continue;
    voters[one->change].insert(one->voter);
    if (voters[one->change].size() >= approvals_needed(now.voters().size()))
      return one->change;
  }
  return std::nullopt;
}

bool is_approved(const signed_vote& vote, const view& now) {
  // `untrust` is the remedy for lost members, so it must not spoil a change that was accepted before.
  const auto is_allowed = [&](const reconfig& change) {
    const auto proves_it = [&](const signed_vote& one) {
      return one.change == change && !sufficient_approvals(one.approvals, now).empty();
    };
    return now.is_voted_on(change) || now.prevoted.contains(change) || proves_it(vote) ||
           std::ranges::any_of(vote.all_nested, [&](const auto& below) { return proves_it(*below); });
  };
  return !now.needs_approval || std::ranges::all_of(vote.changes, is_allowed);
}

} // namespace troupe::membership
