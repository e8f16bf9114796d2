// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/approval_rules.hpp"

namespace troupe::membership {

bool counts_now(const approval& given, const view& now) {
  const auto next = now.gen.next();
  if (!now.is_member(given.member) || next < given.first || given.last < next ||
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
    if (counted.size() >= approvals_needed(now.voters().size()))
      return counted;
  }
  return {};
}

std::size_t approvals_missing(const reconfig& change, const view& now) {
  const auto asked = now.requests.find(change);
  if (asked == now.requests.end() || !sufficient_approvals(asked->second, now).empty())
    return 0;
  return approvals_needed(now.voters().size()) - asked->second.size();
}

bool is_approved(const signed_vote& vote, const view& now) {
  // `untrust` is the remedy for a stalled vote, so it must not spoil the proposals that were accepted before.
  const auto was_accepted = [&](const signed_vote& one) {
    return std::ranges::any_of(now.in_progress, [&](const auto& held) {
      return held->id == one.id || std::ranges::count(held->all_nested, one.id, &signed_vote::id) > 0;
    });
  };
  const auto is_allowed = [&](const signed_vote& one) {
    return one.ballot != ballot_kind::propose || !sufficient_approvals(one.approvals, now).empty() ||
           was_accepted(one);
  };
  return !now.needs_approval ||
         (is_allowed(vote) &&
          std::ranges::all_of(vote.all_nested, [&](const auto& below) { return is_allowed(*below); }));
}

} // namespace troupe::membership
