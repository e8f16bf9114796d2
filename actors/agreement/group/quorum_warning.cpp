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
                                        const membership::reconfig& change) {
  const auto& who = change.who;
  const bool comes = change.kind == membership::change_kind::join;
  if (!comes && voters == std::set{who})
    return "it is the last member, so the group would end, and nobody could join it again";
  auto then = voters;
  then.erase(change.replaces);
  auto reached = reachable;
  reached.insert(who); // A join fails anyway unless the newcomer consents.
  const bool changes = comes ? then.insert(who).second : then.erase(who) > 0;
  if (voters.empty() || !changes || has_quorum(then, reached))
    return std::nullopt;
  return shortage(then, reached);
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
    return absence_line(now.voters(), reachable);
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
