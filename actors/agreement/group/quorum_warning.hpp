// SPDX-License-Identifier: BSD-3-Clause
// Checks whether a change of the voters leaves fewer of them reachable than a quorum needs, and makes the
// warning. Pure. The console uses it for health, and before trust, untrust, join and leave.
#pragma once

#include "messages/types/peer_id.hpp"

#include <optional>
#include <set>
#include <string>

namespace troupe::agreement {

/// Returns a warning if the `reachable` voters are a quorum now, but would not be after `who` becomes a
/// voter or stops being one.
std::optional<std::string> quorum_warning(const std::set<peer_id>& voters, const std::set<peer_id>& reachable,
                                          const peer_id& who, bool comes);
/// Names the voters that are not reachable, if there are any. The line begins with "not healthy" if the others
/// are no quorum.
std::optional<std::string> absence_line(const std::set<peer_id>& voters, const std::set<peer_id>& reachable);

} // namespace troupe::agreement
