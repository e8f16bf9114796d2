// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/agreement/agreement.hpp"

#include "actors/agreement/group/quorum.hpp"
#include "tools/lab/cluster/production_life.hpp"
#include "tools/lab/services/agreement/check/end_checks.hpp"
#include "tools/lab/services/agreement/check/slot_checks.hpp"
#include "tools/lab/services/agreement/workload/membership.hpp"
#include "tools/lab/services/agreement/workload/operations.hpp"

namespace troupe::lab {

void add_agreement(service_tables& to) {
  to.workloads.insert(to.workloads.end(), {operations_kind(), membership_kind()});
  to.checks.insert(
    to.checks.end(),
    {
      {"agreement", "at most one content is delivered for a slot, by anybody", new_check<agreement_check>},
      {"no-double-echo", "no correct node vouches for two contents of one slot",
       new_check<double_echo_check>},
      {"locked-first", "no correct node vouches for what it has not stored", new_check<locked_first_check>},
      {"validity", "what correct sources were promised happens, once; what was refused does not",
       new_check<validity_check>},
      {"source-order", "each source's operations are delivered in order, without a gap",
       new_check<source_order_check>},
      {"membership-agreement", "correct nodes of one generation agree on its members",
       new_check<membership_check>},
      {"votes-cast", "a decision is made of votes that their voters have cast", new_check<votes_cast_check>},
      {"equal-states", "correct nodes that have delivered the same read the same",
       new_check<equal_states_check>},
      {"durability", "what a node has delivered is on its disk", new_check<durability_check>},
      {"bounded-memory", "windows, backlogs and queues stay within their caps",
       new_check<bounded_memory_check>},
      {"equivocators-expelled", "a source caught with two contents of one slot ends outside the group",
       new_check<expelled_check>, false},
      {"bounded-history", "no node keeps more than 128 delivered slots with what proves them",
       new_check<history_check>, false},
      {"no-takeover", "the group only changes as correct members have asked", new_check<takeover_check>,
       false},
    });
  to.actors.push_back("replica");
  to.make_life = make_voting_life;
  to.start_rival = start_broadcast;
  to.is_quorum = [](std::size_t up, std::size_t members) { return brb::is_quorum(up, members); };
  add_liars(to);
  add_frames(to);
  add_marks(to);
}

} // namespace troupe::lab
