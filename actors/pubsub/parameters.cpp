// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/parameters.hpp"

namespace troupe::pubsub {

expected<void, explained> parameters::check() const {
  if (d_low > d || d > d_high)
    return unexpected(explained{"the degree must be between its lower and upper limit"});
  if (d_out > 0 && (d_out >= d_low || 2 * d_out > d))
    return unexpected(explained{"d_out must be below d_low, and at most half of d"});
  if (gossip_heartbeats > cache_heartbeats)
    return unexpected(explained{"messages cannot be announced for longer than they are kept"});
  if (opportunistic_heartbeats == 0 || ihave_messages_max == 0 || idontwant_ids_max == 0)
    return unexpected(
      explained{"opportunistic_heartbeats, ihave_messages_max and idontwant_ids_max cannot be 0"});
  return scoring.check();
}

} // namespace troupe::pubsub
