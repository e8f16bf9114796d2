// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/member_history.hpp"

#include <utility>

namespace troupe::membership {

namespace {

void apply_all(const std::set<reconfig>& changes, std::set<peer_id>& members) {
  for (const auto& change : changes) {
    members.erase(change.kind == change_kind::join ? change.replaces : change.who);
    if (change.kind == change_kind::join)
      members.insert(change.who);
  }
}

} // namespace

bool member_history::may_force(const reconfig& change) const {
  std::size_t count = 0;
  for (const auto& [gen, changes] : forced_)
    count += changes.size() - (gen == view.gen && changes.contains(change));
  return count < forced_max && (!view.needs_approval || former_voters_.size() < forced_max);
}

void member_history::force(generation gen, const reconfig& change) {
  const bool joins = change.kind == change_kind::join;
  const auto opposite = opposite_of(change);
  if (gen == view.gen) {
    if (is_voting_)
      former_voters_.insert(view.voters());
    view.forced.erase(opposite);
    if (frozen_ || !joins)
      view.forced.insert(change);
  }
  forced_[gen].erase(opposite);
  forced_[gen].insert(change);
  if (frozen_ && !view.founders.empty())
    ever_forced_.emplace(gen, change);
  update_members_from(gen);
  const auto& first = view.members.begin()->second;
  const auto group = first.empty() ? std::nullopt : std::optional{make_group_id(network_, first)};
  if (!frozen_)
    view.group = group;
  // At a start, a checkpoint freezes the group id before the log names the founders.
  if (view.group == group)
    view.founders = first;
  update_repairs();
}

void member_history::decide(const signed_vote_ptr& vote) {
  if (vote->gen <= view.gen)
    return;
  freeze(vote->group);
  is_voting_ = false;
  former_voters_.clear();
  view.forced.clear();
  view.prevoted.clear();
  view.gen = vote->gen;
  view.history[vote->gen] = vote;
  view.members.try_emplace(vote->gen);
  for (const auto& change : vote->changes)
    if (!change.replaces.empty())
      view.predecessors.emplace(change.who, change.replaces);
  update_members_from(vote->gen);
  update_repairs();
}

void member_history::freeze(const group_id& group) {
  if (!std::exchange(frozen_, true))
    view.group = group;
}

/// Empty for generation 0.
std::set<peer_id> member_history::voted_members(generation gen) const {
  const auto vote = view.history.find(gen);
  if (vote == view.history.end())
    return {};
  auto members = std::prev(view.members.lower_bound(gen))->second;
  apply_all(vote->second->changes, members);
  return members;
}

// `first` is usually the current generation. The file of the group, or an old log, may repair an earlier one.
void member_history::update_members_from(generation first) {
  for (auto at = view.members.lower_bound(first); at != view.members.end(); ++at) {
    auto& [gen, members] = *at;
    members = voted_members(gen);
    if (const auto forced = forced_.find(gen); forced != forced_.end())
      apply_all(forced->second, members); // after the vote, so that `untrust` can undo it
  }
}

// Commands that have changed nothing are left out, so that all nodes with the same members get the same list.
void member_history::update_repairs() {
  view.repairs.clear();
  view.undone.clear();
  for (const auto& [gen, changes] : forced_) {
    const auto before = gen == generation{} ? view.founders : voted_members(gen);
    for (const auto& change : changes) {
      const bool has_opposite = was_forced(gen, opposite_of(change));
      // Commands for a later generation come from a file, which only lists those that did something.
      if (gen > view.gen ? !has_opposite : before.contains(change.who) != (change.kind == change_kind::join))
        view.repairs[gen].insert(change);
      else if (has_opposite)
        view.undone[gen].insert(opposite_of(change));
    }
  }
}

} // namespace troupe::membership
