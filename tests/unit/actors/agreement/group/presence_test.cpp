// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/presence.hpp"

#include "actors/agreement/group/quorum_warning.hpp"
#include "tests/support/bank_cluster.hpp"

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

TEST_CASE("presence: of leaves at the same time, the one that would cost the quorum waits",
          "[unit][membership]") {
  const auto members = GENERATE(2U, 5U);
  agreement_cluster cluster{members, members, 1, bank_cluster::rules()};
  const auto settle = [&] {
    for (int round = 0; round < 60; ++round) {
      cluster.run();
      cluster.pass(std::chrono::milliseconds{500});
    }
  };
  settle();
  if (members == 5) {
    cluster[4].alive = false;
    for (std::size_t node = 0; node < 4; ++node)
      cluster[node].disconnect(4);
  }
  CHECK(cluster[0].change_carefully(membership::change_kind::leave, 0).empty());
  CHECK(cluster[1].change_carefully(membership::change_kind::leave, 1).empty());
  settle();
  REQUIRE(cluster[0].members().size() == members - 1);
  const std::size_t staying = cluster[0].view().is_member(cluster[0].id) ? 0 : 1;
  CHECK(cluster[staying].leave(staying).empty());
  settle();
  CHECK(cluster[staying].members().size() == members - 2);
}

TEST_CASE("presence: a node that untrust has removed does not count on the others", "[unit][membership]") {
  bank_cluster bank;
  bank.cluster[3].alive = false;
  for (std::size_t node = 0; node < 3; ++node)
    bank.cluster[node].untrust(3);
  bank.cluster.restart(3);
  bank.settle();
  CHECK(bank.cluster[3].change_carefully(membership::change_kind::leave, 0) == "QuorumAtRisk");
}

TEST_CASE("presence: an open group holds back leaves that only together cost the quorum",
          "[unit][membership]") {
  using enum membership::change_kind;
  agreement_cluster cluster{5, 5};
  cluster[4].alive = false;
  for (std::size_t node = 0; node < 4; ++node)
    cluster[node].disconnect(4);
  CHECK(cluster[2].join(0) == "JoinRequestForExistingMember"); // It confirms no other change.
  CHECK(cluster[0].change_carefully(leave, 0).empty());
  CHECK(cluster[1].change_carefully(leave, 1).empty());
  cluster.deliver_one(cluster[0].id, cluster[2].id);
  cluster.deliver_one(cluster[1].id, cluster[3].id);
  cluster.run();
  REQUIRE(cluster[2].members().size() == 5);
  CHECK_THAT(agreement::standing_line(cluster[2].view(), cluster[2].id, cluster[2].view().reachable).value(),
             Catch::StartsWith("2 changes wait"));
  CHECK(cluster[2].change_carefully(leave, 0) == "QuorumAtRisk");

  SECTION("until the missing member is back") {
    cluster.restart(4);
    cluster.expire_all();
  }
  SECTION("until an operator confirms one") {
    CHECK(cluster[2].leave(0).empty());
  }
  cluster.run();
  CHECK(cluster[2].members().size() == 3);
}

} // namespace presence_test
