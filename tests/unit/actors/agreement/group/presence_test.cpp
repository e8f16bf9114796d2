// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/presence.hpp"

#include "tests/support/agreement_cluster.hpp"

#include <catch2/catch.hpp>

namespace presence_test {

using namespace troupe;
using namespace troupe::test;

TEST_CASE("presence: a connected member with other founders counts as away", "[unit][membership]") {
  agreement_cluster cluster{4};
  for (std::size_t node = 0; node < 3; ++node)
    for (std::size_t founder = 0; founder < 4; ++founder)
      cluster[node].trust(founder);
  cluster[3].trust(3);
  cluster.pass(membership::silence_max);
  cluster.run();
  CHECK(cluster[0].change_carefully(membership::change_kind::leave, 1) == "QuorumAtRisk");
  for (std::size_t founder = 0; founder < 3; ++founder)
    cluster[3].trust(founder);
  drain(cluster);
  CHECK(cluster[0].change_carefully(membership::change_kind::leave, 1).empty());
}

} // namespace presence_test
