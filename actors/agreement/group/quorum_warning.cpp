// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/quorum_warning.hpp"

#include "actors/agreement/group/quorum.hpp"
#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace troupe::agreement {
namespace {

std::size_t count_of(const std::set<peer_id>& voters, const std::set<peer_id>& reachable) {
  return static_cast<std::size_t>(
    std::ranges::count_if(voters, [&](const peer_id& one) { return reachable.contains(one); }));
}

std::string shortage(const std::set<peer_id>& voters, const std::set<peer_id>& reachable) {
  return fmt::format("of {} votes {} would be reachable and {} are needed, so the group could decide nothing",
                     voters.size(), count_of(voters, reachable), brb::quorum(voters.size()));
}

/// An open group merges all changes that are under vote.
std::set<membership::reconfig> merging_changes(const membership::view& now) {
  std::set<membership::reconfig> all;
  if (!now.needs_approval)
    for (const auto& vote : now.in_progress)
      all.insert_range(vote->changes);
  return all;
}

std::optional<std::string> member_line(const membership::view& now, const std::set<peer_id>& reachable) {
  if (!has_quorum(now.voters(), reachable))
    return absence_line(now.voters(), reachable);
  if (now.refuses_ids)
    return "not healthy: this node lacks the ids of earlier operations, so it refuses new ones. If its key has "
           "replaced another, connect the old node. Otherwise type forget_ids as soon as no client repeats "
           "such an operation";
  if (const auto changes = merging_changes(now); changes.size() > 1)
    if (const auto why = vote_warning(now.voters(), reachable, changes))
      return fmt::format("{} changes wait, as together they are a risk: {}. Bring the missing members back, "
                         "or untrust them on each member. To go on all the same, confirm one of the changes",
                         changes.size(), *why);
  return absence_line(now.voters(), reachable);
}

} // namespace

bool has_quorum(const std::set<peer_id>& voters, const std::set<peer_id>& reachable) {
  return voters.empty() || brb::is_quorum(count_of(voters, reachable), voters.size());
}

std::optional<std::string> quorum_warning(const std::set<peer_id>& voters, const std::set<peer_id>& reachable,
                                          const peer_id& who, bool comes) {
  auto then = voters;
  if (comes)
    then.insert(who);
  else
    then.erase(who);
  if (voters.empty() || !has_quorum(voters, reachable) || has_quorum(then, reachable))
    return std::nullopt;
  return shortage(then, reachable);
}

std::optional<std::string> vote_warning(const std::set<peer_id>& voters, const std::set<peer_id>& reachable,
                                        const std::set<membership::reconfig>& changes) {
  auto then = voters;
  auto reached = reachable;
  for (const auto& change : changes) {
    const bool comes = change.kind == membership::change_kind::join;
    then.erase(comes ? change.replaces : change.who);
    if (comes) {
      then.insert(change.who);
      reached.insert(change.who); // A join fails anyway unless the newcomer consents.
    }
  }
  if (voters.empty() || then == voters)
    return std::nullopt;
  if (then.empty())
    return "the last member would leave, so the group would end, and nobody could join it again";
  return has_quorum(then, reached) ? std::nullopt : std::optional{shortage(then, reached)};
}

std::optional<std::string> vote_warning(const membership::view& now, const std::set<peer_id>& reachable,
                                        const membership::reconfig& change) {
  if (now.is_member(change.who) == (change.kind == membership::change_kind::join))
    return std::nullopt;
  auto changes = merging_changes(now);
  changes.insert(change);
  return vote_warning(now.voters(), reachable, changes);
}

std::optional<std::string> absence_line(const std::set<peer_id>& voters, const std::set<peer_id>& reachable) {
  std::vector<std::string> missing;
  for (const auto& one : voters)
    if (!reachable.contains(one))
      missing.push_back(short_name(one));
  if (missing.empty())
    return std::nullopt;
  return fmt::format("{}: it needs {} of its {} members, and this node cannot reach {}",
                     has_quorum(voters, reachable) ? "the group can decide" : "not healthy: the group cannot decide",
                     brb::quorum(voters.size()), voters.size(), fmt::join(missing, ", "));
}

std::optional<std::string> standing_line(const membership::view& now, const peer_id& self,
                                         const std::set<peer_id>& reachable) {
  if (now.has_lost_promises)
    return std::string{"not healthy: "} + lost_promises_text;
  if (now.is_member(self))
    return member_line(now, reachable);
  if (now.was_member(self))
    return now.is_replaced(self) ? "the key of this node has been replaced" : "this node has left its group";
  if (now.has_consented)
    return "this node has agreed to join, and has seen no vote that lets it in. If the members list it "
           "already, start it with the file that the command group prints there";
  if (now.group && (now.heard.empty() || now.is_cut_off))
    return "this node is no member, and its value may be old: it needs today's file of the group, and a "
           "connected member that lists it in agreement.readers";
  return std::nullopt;
}

} // namespace troupe::agreement
