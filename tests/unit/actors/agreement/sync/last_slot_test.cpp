// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/last_slot.hpp"

#include "tests/support/agreement_cluster.hpp"

#include <catch2/catch.hpp>

namespace last_slot_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using outcomes = std::vector<std::string>;

struct group_of_four {
  void settle() {
    for (int round = 0; round < 3; ++round) {
      cluster.run();
      cluster.expire_all();
    }
    cluster.run();
  }

  agreement_cluster cluster{4, 4};
  agreement_node& node = cluster[0];
};

TEST_CASE_METHOD(group_of_four, "last slot: after a start, only own operations wait for a quorum",
                 "[unit][brb]") {
  cluster.lose = [&](const peer_id& from, const peer_id&, const packet& what) {
    return std::holds_alternative<lock_answer_ptr>(what) && from != cluster[1].id;
  };
  cluster.restart(0);
  cluster[3].alive = false;
  node.execute("add", 1);
  cluster[1].execute("add", 2);
  settle();
  CHECK(node.read() == "{2}");
  CHECK(node.answers.empty());
  cluster.lose = nullptr;
  settle();
  CHECK(node.read() == "{1, 2}");
  CHECK(node.answers == outcomes{""});
}

TEST_CASE_METHOD(group_of_four, "last slot: a restored member signs nothing more, and stays a member",
                 "[unit][brb]") {
  const auto backup = node.driver().records;
  const bool is_delivered = GENERATE(true, false);
  if (!is_delivered)
    cluster.lose = all_of_kind<echo_message>;
  node.execute("add", 1);
  settle();
  // Without answers, the node learns of its lost slot through anti-entropy.
  cluster.lose = nullptr;
  if (is_delivered && GENERATE(true, false))
    cluster.lose = all_of_kind<lock_answer_ptr>;
  node.driver().records = backup;
  for (int start = 0; start < 2; ++start) {
    cluster.restart(0);
    node.answers.clear();
    node.execute("add", 2);
    cluster[1].execute("add", 3);
    settle();
    CHECK(node.answers == outcomes{"PromisesLost"});
    CHECK(cluster[1].members().size() == 4);
    CHECK(cluster[1].memory().evidence.empty());
  }
  CHECK(node.leave(1) == "PromisesLost");
  CHECK(cluster[1].change_carefully(membership::change_kind::leave, 2) == "QuorumAtRisk");
  cluster[1].leave(0);
  settle();
  CHECK(node.members().size() == 3);
  CHECK(node.driver().signatures_made == 0);
}

TEST_CASE_METHOD(group_of_four, "last slot: a member cannot silence another with a claim", "[unit][brb]") {
  cluster.restart(0);
  lock_answer claim{*node.view().group, node.id, {}, 0, {}, {}, {}};
  if (GENERATE(true, false))
    claim.delivered = 5;
  else
    claim.locks = {{request_of(node.view(), 0, 1, 9)->header, {}}};
  node.receive(cluster[3].id, std::make_shared<const lock_answer>(claim));
  CHECK(node.refused().size() == 1);
  node.execute("add", 1);
  settle();
  CHECK(cluster.all_read("{1}"));
}

TEST_CASE("last slot: a node that has trusted only itself asks again when it trusts more", "[unit][brb]") {
  agreement_cluster cluster{4, 4};
  cluster[0].execute("add", 1);
  cluster.run();
  cluster[0].driver().records.clear();
  cluster.restart(0);
  for (std::size_t founder = 0; founder < 4; ++founder)
    cluster[0].trust(founder);
  cluster[0].execute("add", 2);
  cluster.run();
  CHECK(cluster[0].answers == outcomes{"", "PromisesLost"});
  CHECK(cluster[1].memory().evidence.empty());
}

TEST_CASE("last slot: a founder's backup from before a join shows when the founder catches up",
          "[unit][brb]") {
  agreement_cluster cluster{2, 1};
  const auto backup = cluster[0].driver().records;
  cluster[0].join(1);
  drain(cluster);
  cluster[0].execute("add", 1);
  drain(cluster);
  cluster[0].driver().records = backup;
  cluster.restart(0);
  cluster[0].execute("add", 2); // It is its own quorum.
  drain(cluster);
  CHECK(cluster[0].view().has_lost_promises);
  CHECK(cluster[1].view().retired == std::set{cluster[0].id});
}

TEST_CASE_METHOD(group_of_four, "last slot: an answer includes slots that wait behind a gap", "[unit][brb]") {
  const auto backup = node.driver().records;
  cluster.lose = [](const peer_id&, const peer_id&, const packet& what) {
    const auto* const request = std::get_if<send_ptr>(&what);
    return request != nullptr && (*request)->header.sequence == 1;
  };
  node.execute("add", 1);
  node.execute("add", 2);
  settle();
  node.driver().records = backup;
  cluster.lose = nullptr;
  cluster.restart(0);
  settle();
  CHECK(node.view().has_lost_promises);
}

} // namespace last_slot_test
