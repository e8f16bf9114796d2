// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/agreement/role/role.hpp"

#include "tools/lab/services/agreement/algorithm/wrapped_liars.hpp"
#include "tools/lab/services/agreement/role/makers.hpp"

namespace troupe::lab {

const std::vector<liar_kind>& liars() {
  // The roles, and how they work with the other algorithms. Those have no votes to forge, and their packets
  // contain no group, so both of these roles confirm invalid operations instead. They have no locks that
  // could outlive a change of the group.
  static const std::vector<liar_kind> all{
    {.name = "equivocate", .make = make_equivocate, .broadcasts = true, .machine = lie::equivocate},
    {.name = "withhold-certificate",
     .make = make_withhold_certificate,
     .broadcasts = true,
     .machine = lie::withhold},
    {.name = "forge-votes", .make = make_forge_votes, .machine = lie::double_echo},
    {.name = "outsider-echoes", .make = make_outsider_echoes, .outside = true, .machine = lie::outsider},
    {.name = "replay", .make = make_replay, .broadcasts = true, .machine = lie::double_echo},
    {.name = "anti-entropy-flood", .make = make_anti_entropy_flood, .around = make_flooding},
    {.name = "mute", .make = make_mute, .machine = lie::mute},
    {.name = "slow-drip", .make = make_slow_drip, .around = make_dripping},
    {.name = "crashing-input", .make = make_crashing_input, .broadcasts = true},
    {.name = "outlive-locks", .make = make_outlive_locks, .broadcasts = true, .machine = lie::equivocate},
    {.name = "other-network", .make = make_other_network, .machine = lie::other_network},
    {.name = "spoil-fragments", .make = make_spoil_fragments},
    {.name = "take-over", .make = make_take_over},
  };
  return all;
}

} // namespace troupe::lab
