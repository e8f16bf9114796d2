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
  return count < forced_max && view.repair_log.size() < repair_log_max &&
         (!view.needs_approval || former_voters_.size() < forced_max);
}

void member_history::force(generation gen, const reconfig& change) {
  const bool joins = change.kind == change_kind::join;
  const reconfig opposite{joins ? change_kind::leave : change_kind::join, change.who};
  if (frozen_ && !view.founders.empty())
    note_repair(gen, change, opposite);
  if (gen == view.gen) {
    if (is_voting_)
      former_voters_.insert(view.voters());
    view.forced.erase(opposite);
    if (frozen_ || !joins)
      view.forced.insert(change);
  }
  forced_[gen].erase(opposite);
  forced_[gen].insert(change);
  update_members_from(gen);
  const auto& first = view.members.begin()->second;
  const auto group = first.empty() ? std::nullopt : std::optional{make_group_id(network_, first)};
  if (!frozen_)
    view.group = group;
  // At a start, a checkpoint freezes the group id before the log names the founders.
  if (view.group == group)
    view.founders = first;
}

// A command that changes nothing is left out, so that all nodes with the same members have the same repairs.
void member_history::note_repair(generation gen, const reconfig& change, const reconfig& opposite) {
  const auto* const members = view.members_of(gen); // Null if the file names a later generation.
  if (members != nullptr ? members->contains(change.who) == (change.kind == change_kind::join)
                         : forced_[gen].contains(change))
    return;
  view.repair_log.emplace_back(gen, change);
  auto& open = view.repairs[gen];
  if (open.erase(opposite) == 0)
    open.insert(change);
  if (open.empty())
    view.repairs.erase(gen);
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
}

void member_history::freeze(const group_id& group) {
  if (!std::exchange(frozen_, true))
    view.group = group;
}

// `first` is usually the current generation. The file of the group, or an old log, may repair an earlier one.
void member_history::update_members_from(generation first) {
  for (auto at = view.members.lower_bound(first); at != view.members.end(); ++at) {
    auto& [gen, members] = *at;
    members = at == view.members.begin() ? std::set<peer_id>{} : std::prev(at)->second;
    if (const auto vote = view.history.find(gen); vote != view.history.end())
      apply_all(vote->second->changes, members);
    if (const auto forced = forced_.find(gen); forced != forced_.end())
      apply_all(forced->second, members); // after the vote, so that `untrust` can undo it
  }
}

} // namespace troupe::membership
