// SPDX-License-Identifier: BSD-3-Clause
// CAF reads a mailbox in rounds: up to six urgent messages, and then up to three others. A message that
// arrives meanwhile waits for the next round, even if it is urgent.
#pragma once

#include <caf/scheduled_actor.hpp>

namespace troupe {

/// For a handler that takes long. Urgent messages that have come meanwhile go before the next normal one.
/// Each round still has one normal message, so these do not starve.
inline void end_mailbox_round(caf::scheduled_actor& self) {
  auto& normal = self.get_normal_queue();
  normal.inc_deficit(-normal.deficit()); // it wraps to 0: CAF has no setter
}

} // namespace troupe
