// SPDX-License-Identifier: BSD-3-Clause
// Whole operations on a cluster of replicas: the pipeline, resending, changes of membership
// meanwhile, and restarts at every record.
#include "tests/support/agreement_cluster.hpp"

#include <catch2/catch.hpp>

#include <utility>

namespace whole_broadcast_test {

using namespace troupe;
using namespace troupe::test;

TEST_CASE("broadcast: test_resend_msgs each echo and each delivery reduces what is resent", "[unit][brb]") {
  agreement_cluster cluster(3, 3);
  auto& source = cluster[0];
  source.execute("add", 32);
  const auto resent = [&] {
    cluster.links.clear();
    source.retry();
    std::ptrdiff_t count = 0;
    for (const auto& [ends, queue] : cluster.links)
      count += std::ranges::count_if(
        queue, [](const auto& one) { return !std::holds_alternative<brb::delivered_message>(one.what); });
    return count;
  };
  REQUIRE(resent() == 2);
  REQUIRE(cluster.deliver_one(actor_number(0), actor_number(1)));
  REQUIRE(cluster.deliver_one(actor_number(1), actor_number(0)));
  REQUIRE(resent() == 1);
  REQUIRE(cluster.deliver_one(actor_number(0), actor_number(2)));
  REQUIRE(cluster.deliver_one(actor_number(2), actor_number(0)));
  REQUIRE(source.read() == "{32}");
  REQUIRE(resent() == 2);
  REQUIRE(cluster.deliver_one(actor_number(0), actor_number(1)));
  cluster.pass(brb::heartbeat);
  REQUIRE(cluster.deliver_one(actor_number(1), actor_number(0)));
  REQUIRE(resent() == 1);
  cluster.run();
  cluster.pass(brb::heartbeat);
  cluster.run();
  REQUIRE(resent() == 0);
  REQUIRE(source.quiet());
  REQUIRE(cluster.all_read("{32}"));
}

TEST_CASE("broadcast: sequential adds run concurrently and both succeed", "[unit][brb]") {
  agreement_cluster cluster(3, 3);
  cluster[0].execute("add", 1);
  cluster[0].execute("add", 2);
  cluster.run();
  REQUIRE(cluster[0].answers == std::vector<std::string>{"", ""});
  REQUIRE(cluster.all_read("{1, 2}"));
}

TEST_CASE("broadcast: a command is answered when it is promised or when it is delivered", "[unit][brb]") {
  agreement_cluster cluster(3, 3);
  cluster[0].execute("add", 1, brb::answer_when::delivered);
  cluster[0].execute("add", 2);
  REQUIRE(cluster[0].answers.size() == 1); // the second: both are promised
  cluster.run();
  REQUIRE(cluster[0].answers == std::vector<std::string>{"", ""});
  agreement_cluster alone(1, 1);
  alone[0].execute("add", 1, brb::answer_when::delivered);
  REQUIRE(alone[0].answers == std::vector<std::string>{""});
  REQUIRE(alone[0].read() == "{1}");
}

TEST_CASE("broadcast: the window is full after eight undelivered operations", "[unit][brb]") {
  agreement_cluster cluster(3, 3);
  for (std::uint64_t value = 1; value <= brb::pipeline_max + 1; ++value)
    cluster[0].execute("add", value);
  REQUIRE(cluster[0].answers.size() == brb::pipeline_max);
  cluster.pass(brb::command_patience);
  REQUIRE(cluster[0].answers.size() == brb::pipeline_max + 1);
  REQUIRE(cluster[0].answers.back() == "SourceAlreadyHasPendingMsg");
  cluster.run();
  REQUIRE(cluster.all_read("{1, 2, 3, 4, 5, 6, 7, 8}"));
}

TEST_CASE("broadcast: commands are refused without a group and for non-members", "[unit][brb]") {
  agreement_cluster cluster(2);
  cluster[0].execute("add", 1);
  REQUIRE(cluster[0].answers.back() == "NoGroup");
  cluster[0].trust(1);
  cluster[0].execute("add", 1);
  REQUIRE(cluster[0].answers.back() == "SourceIsNotVotingMember");
  cluster[0].trust(0);
  cluster[0].execute("invent", 1);
  REQUIRE(cluster[0].answers.back() == "UnknownAction");
}

TEST_CASE("broadcast: a remove is refused until the value's add is delivered, then succeeds", "[unit][brb]") {
  agreement_cluster cluster(3, 3);
  cluster.lose = [](const auto&, const auto& to, const auto& what) {
    return to == actor_number(2) && std::holds_alternative<brb::certificate_packet>(what);
  };
  cluster[0].execute("add", 1);
  cluster.run();
  cluster[1].execute("remove", 1);
  cluster.run();
  const auto refusals = cluster[2].driver().take<brb::refusal>();
  REQUIRE(refusals.size() == 1);
  REQUIRE(refusals[0].why == brb::refusal::reason{brb::brb_errc::data_type_failed_validation});
  REQUIRE(refusals[0].detail == "RemovingDataWeHaventSeenYet");
  cluster.lose = nullptr;
  cluster[0].retry();
  cluster.run();
  cluster[1].retry();
  cluster.run();
  REQUIRE(cluster.all_read("{}"));
  REQUIRE(cluster[1].quiet());
}

TEST_CASE("broadcast: concurrent op and member change the certificate of the old generation is still applied",
          "[unit][brb]") {
  agreement_cluster cluster(3, 3);
  cluster[0].execute("add", 1);
  for (std::size_t i : {1u, 2u}) {
    cluster.deliver_one(actor_number(0), actor_number(i));
    cluster.deliver_one(actor_number(i), actor_number(0));
  }
  REQUIRE(cluster[0].read() == "{1}");
  auto certificates = std::exchange(cluster.links, {});
  cluster[0].leave(2);
  cluster.run();
  REQUIRE(cluster[1].members() == std::set<peer_id>{actor_number(0), actor_number(1)});
  cluster.links = std::move(certificates);
  cluster.run();
  REQUIRE(cluster.all_read("{1}"));
}

TEST_CASE("broadcast: B3 an operation begun before a change of membership is asked again and lands",
          "[unit][brb]") {
  agreement_cluster cluster(3, 3);
  cluster.lose = all_of_kind<brb::send_ptr>;
  cluster[0].execute("add", 1);
  cluster.run();
  cluster[0].leave(2);
  cluster.run();
  REQUIRE(cluster[0].members().size() == 2);
  cluster.lose = nullptr;
  cluster[0].retry();
  cluster.run();
  REQUIRE(cluster[0].read() == "{1}");
  REQUIRE(cluster[1].read() == "{1}");
}

TEST_CASE("broadcast: an operation without a quorum succeeds once dead members are no longer trusted",
          "[unit][brb]") {
  agreement_cluster cluster(4, 4);
  cluster[1].execute("add", 1);
  cluster.run();
  cluster[2].alive = cluster[3].alive = false;
  cluster[0].execute("add", 2);
  cluster.run();
  REQUIRE(cluster[0].read() == "{1}");
  for (const std::size_t i : {1u, 0u})
    for (const std::size_t dead : {2u, 3u})
      cluster[i].untrust(dead);
  cluster.run();
  REQUIRE(cluster[0].read() == "{1, 2}");
  REQUIRE(cluster[1].read() == "{1, 2}");
}

TEST_CASE("broadcast: an anti-entropy request of another group gets no answer", "[unit][brb]") {
  agreement_cluster cluster(2);
  cluster[0].trust(0);
  cluster[1].trust(1);
  cluster.links.clear();
  cluster[1].ask(0);
  REQUIRE(cluster.deliver_one(actor_number(1), actor_number(0)));
  REQUIRE(cluster[0].refused() == reasons(brb::brb_errc::foreign_group));
  REQUIRE(cluster.queued() == 0);
  REQUIRE(cluster[1].members() == std::set<peer_id>{actor_number(1)});
}

TEST_CASE("broadcast: a node killed at any record does not contradict itself and reads the same afterwards",
          "[unit][brb]") {
  // Node 0 adds twice and node 1 once, in a group of three. `victim` dies at its n-th record,
  // before or after storing it.
  for (const std::size_t victim : {0u, 1u})
    for (const int moment : {1, 2})
      for (std::size_t at = 3; at < 9; ++at) {
        INFO("node " << victim << ", record " << at << ", moment " << moment);
        agreement_cluster cluster(3, 3);
        std::map<std::tuple<peer_id, peer_id, std::uint64_t>, brb::operation_header> signed_for;
        cluster.lose = [&](const peer_id& from, const peer_id&, const brb::packet& what) {
          const auto* echo = std::get_if<brb::echo_message>(&what);
          const auto* request = std::get_if<brb::send_ptr>(&what);
          if (const auto* header = echo ? &echo->header : request ? &(*request)->header : nullptr)
            REQUIRE(
              signed_for.emplace(std::tuple{from, header->source, header->sequence}, *header).first->second ==
              *header);
          return false;
        };
        cluster.kill_at_record = [&](agreement_node& node, std::size_t n) {
          return node.id == actor_number(victim) && n == at ? moment : 0;
        };
        for (std::size_t value = 0; value < 3; ++value) {
          cluster[value % 2].execute("add", value);
          cluster.run();
          cluster.pass(brb::delivery_linger);
        }
        REQUIRE_FALSE(cluster[victim].alive);
        cluster.kill_at_record = nullptr;
        cluster.restart(victim);
        REQUIRE(cluster[victim].driver().records.size() == at + (moment == 2));
        const auto known = cluster[victim].read();
        cluster.restart(victim);
        REQUIRE(cluster[victim].read() == known);
        cluster[victim].execute("add", 9); // must not take a slot that is in use
        for (int round = 0; round < 3; ++round) {
          cluster.run();
          cluster.expire_all();
        }
        REQUIRE(cluster.all_read(cluster[0].read()));
        REQUIRE(cluster[0].read().ends_with("9}"));
        REQUIRE(cluster[0].quiet());
        REQUIRE(cluster[1].quiet());
      }
}

} // namespace whole_broadcast_test
