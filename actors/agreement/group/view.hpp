// SPDX-License-Identifier: BSD-3-Clause
// What a node knows about its voting group.
#pragma once

#include "messages/codec/membership_codec.hpp"

#include <algorithm>
#include <map>
#include <optional>

namespace troupe::membership {

/// By generation, how `trust` and `untrust` have changed the founders, or the members that a vote decided.
using repair_list = std::map<generation, std::set<reconfig>>;
/// `trust` and `untrust` commands in their order, each with its generation.
using repair_commands = std::vector<std::pair<generation, reconfig>>;

struct view {
  std::optional<group_id> group;                                          ///< none until somebody is trusted
  generation gen;                                                         ///< the current one
  std::map<generation, std::set<peer_id>> members = {{generation{}, {}}}; ///< of each generation up to it
  std::map<generation, signed_vote_ptr> history;                          ///< the votes that decided them
  /// The latest vote of each voter for the next generation, the highest precommit if the group votes in
  /// rounds, and both votes of each faulty voter.
  std::vector<signed_vote_ptr> in_progress;
  std::set<peer_id> faulty; ///< voters that are proven to contradict themselves in that vote
  bool needs_approval = false; ///< the group's rule for changes, see approval_rules.hpp
  /// The changes that members have asked for and that have not happened, each with its verified approvals.
  std::map<reconfig, std::vector<approval>> requests = {};
  std::set<reconfig> forced = {}; ///< by `trust` and `untrust` in this generation, apart from the founders
  /// The changes that more than a third of the members have prevoted for the next generation.
  std::set<reconfig> prevoted = {};
  /// Those whose keys make the group id. After a `trust` or `untrust`, generation 0 may have other members.
  std::set<peer_id> founders = {};
  bool has_lost_promises = false; ///< This node then signs nothing more (sync/last_slot.hpp).
  std::set<peer_id> retired = {}; ///< the connected members that have said this of themselves
  /// Connected members that have sent nothing of this group, as they run with other settings (presence.hpp).
  std::set<peer_id> silent = {};
  std::set<peer_id> heard = {}; ///< the connected peers that have told us what they have delivered
  std::map<peer_id, peer_id> predecessors = {}; ///< the key that each new key has replaced
  repair_list repairs = {};   ///< A joiner also knows those of generations that it has not reached yet.
  repair_commands repair_log = {}; ///< the commands that have made or undone a repair
  bool has_first_value = false;    ///< Keys that have never been members may own a part of that value.
  bool refuses_ids = false; ///< This node lacks earlier ids (broadcast/id_handover.hpp).
  bool has_consented = false; ///< Since its start, this node has agreed to join.
  bool has_caught_up = false; ///< Since its start, this node has once had all that a peer had delivered.
  /// This node is no member, and gets nothing new from the members that it is connected to (presence.hpp).
  bool is_cut_off = false;
  std::set<peer_id> reachable = {}; ///< this node, and the members that could take part in a vote now

  /// The members of the current generation.
  const std::set<peer_id>& voters() const { return members.at(gen); }
  /// Null for an unknown generation.
  const std::set<peer_id>* members_of(generation g) const {
    const auto found = members.find(g);
    return found == members.end() ? nullptr : &found->second;
  }
  bool is_member(const peer_id& who) const { return voters().contains(who); }
  bool is_member(const peer_id& who, generation g) const {
    const auto* all = members_of(g);
    return all && all->contains(who);
  }
  /// The last generation of which it is a member.
  std::optional<generation> last_generation(const peer_id& who) const;
  /// Whether it is a member of any generation, or was one until `untrust`.
  bool was_member(const peer_id& who) const;
  /// Whether `untrust` has removed it, and it has not come back.
  bool is_untrusted(const peer_id& who) const;
  bool was_repaired(generation g) const {
    return std::ranges::contains(repair_log, g, &repair_commands::value_type::first);
  }
  bool is_voted_on(const reconfig& change) const {
    return std::ranges::any_of(in_progress, [&](const auto& vote) { return vote->changes.contains(change); });
  }
  /// Whether a vote for this change may pass although `trust` or `untrust` has made the change meanwhile.
  /// Other members may be locked on it, and would then refuse any other change.
  bool has_accepted(const reconfig& change) const { return is_voted_on(change) || forced.contains(change); }
  /// Whether it is a member, or a vote on its join is under way.
  bool is_invited(const peer_id& who) const {
    const auto joins = [&](const reconfig& one) { return one.kind == change_kind::join && one.who == who; };
    return is_member(who) || std::ranges::any_of(in_progress, [&](auto& vote) {
             return std::ranges::any_of(vote->changes, joins);
           });
  }

  /// The keys that the owner of this key had before it, the newest first.
  std::vector<peer_id> earlier_keys(const peer_id& key) const;
  /// The keys that the owner of this key got after it, the oldest first.
  std::vector<peer_id> later_keys(const peer_id& key) const;
  /// The key that the owner of this key has now.
  peer_id latest_key(const peer_id& key) const;
  bool is_replaced(const peer_id& key) const { return latest_key(key) != key; }
};

using view_ptr = std::shared_ptr<const view>;

} // namespace troupe::membership
