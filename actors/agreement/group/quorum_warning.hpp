// SPDX-License-Identifier: BSD-3-Clause
// Checks whether a change of the voters leaves fewer of them reachable than a quorum needs, and makes the
// warning. Pure. It also has the lines of the command health.
#pragma once

#include "actors/agreement/group/view.hpp"

#include <optional>
#include <set>
#include <string>

namespace troupe::agreement {

inline constexpr const char* lost_promises_text = "the group knows an operation of this node that its data "
                                                  "directory lacks, as after a lost disk or a restore "
                                                  "from a backup. So this node signs nothing more (start a "
                                                  "node with a new key, and let the others type replace)";

inline constexpr const char* no_consent_text =
  " (the new node must be connected, and have the --type, --group-changes, founders and repairs of the file "
  "that the command group prints now)";

inline constexpr const char* too_late_to_trust_text =
  " (a node that comes later could not verify what the smaller group has signed: use join)";

bool has_quorum(const std::set<peer_id>& voters, const std::set<peer_id>& reachable);
/// Returns a warning if the `reachable` voters are a quorum now, but would not be after `who` becomes a
/// voter or stops being one.
std::optional<std::string> quorum_warning(const std::set<peer_id>& voters, const std::set<peer_id>& reachable,
                                          const peer_id& who, bool comes);
/// A join or a leave cannot be undone without a quorum. So it gets a warning whenever the new quorum is not
/// reachable, and so does the leave of the last member. In an open group, the changes under vote count, too.
std::optional<std::string> vote_warning(const membership::view& now, const std::set<peer_id>& reachable,
                                        const membership::reconfig& change);
/// The same warning for several changes that one vote makes together.
std::optional<std::string> vote_warning(const std::set<peer_id>& voters, const std::set<peer_id>& reachable,
                                        const std::set<membership::reconfig>& changes);
/// Names the voters that are not reachable, if there are any. The line begins with "not healthy" if the others
/// are no quorum.
std::optional<std::string> absence_line(const std::set<peer_id>& voters, const std::set<peer_id>& reachable);
/// What the operator of `self` should know about its place in the group, if anything.
std::optional<std::string> standing_line(const membership::view& now, const peer_id& self,
                                         const std::set<peer_id>& reachable);

} // namespace troupe::agreement
