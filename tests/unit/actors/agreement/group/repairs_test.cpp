// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/repairs.hpp"

#include "actors/agreement/broadcast/former_quorum.hpp"
#include "tests/support/bank_cluster.hpp"

#include <catch2/catch.hpp>

namespace repairs_test {

using namespace troupe;
using namespace troupe::test;
using membership::change_kind;

namespace {

/// Starts the node again with the file that node 0 prints.
void give_file(agreement_cluster& cluster, std::size_t to) {
  cluster[to].driver().options.founders = cluster[0].view().founders;
  cluster[to].driver().options.repairs = cluster[0].view().repair_log;
  cluster.restart(to);
}

void remove_by_force(bank_cluster& bank, std::size_t lost, std::initializer_list<std::size_t> others) {
  bank.cluster[lost].alive = false;
  for (const auto member : others)
    REQUIRE(bank.cluster[member].untrust(lost).empty());
}

} // namespace

TEST_CASE("repairs: a new key needs them, and then verifies what came before and after", "[unit][brb]") {
  bank_cluster bank{7};
  auto& cluster = bank.cluster;
  cluster.configure([every = GENERATE(0U, 8U)](auto& options) { options.checkpoint_every = every; });
  for (int paid = 0; paid < 80; ++paid) // more than the certificates that outlast a checkpoint
    REQUIRE(bank.run(3, bank_cluster::transfer(0, 1)).empty());
  remove_by_force(bank, 2, {0, 1, 3});
  REQUIRE(bank.run(3, bank_cluster::transfer(1, 5)).empty());
  remove_by_force(bank, 3, {0, 1});
  REQUIRE(bank.run(0, bank_cluster::transfer(1, 7)).empty());

  cluster[0].replace(3, 4);
  bank.settle();
  CHECK(cluster[0].view().requests.empty());
  CHECK(cluster[0].members().size() == 2);

  give_file(cluster, 4);
  CHECK(cluster[0].replace(3, 4).empty());
  CHECK(cluster[1].replace(3, 4).empty());
  bank.settle();
  REQUIRE(cluster[4].members() == cluster[0].members());
  CHECK(bank.run(4, bank_cluster::transfer(0, 15)).empty());
  CHECK(bank.balance(0, 4) == 188);

  // A repair of a later generation waits in the joiner's log until the joiner gets there.
  remove_by_force(bank, 1, {0, 4});
  give_file(cluster, 5);
  cluster.restart(5);
  CHECK(cluster[0].replace(2, 5).empty());
  CHECK(cluster[4].replace(2, 5).empty());
  bank.settle();
  CHECK(bank.run(5, bank_cluster::transfer(0, 100)).empty());
  CHECK(cluster[5].read() == cluster[0].read());
}

TEST_CASE("repairs: an old file does not bring back one that the operator has undone", "[unit][brb]") {
  bank_cluster bank;
  remove_by_force(bank, 3, {0});
  give_file(bank.cluster, 1);
  CHECK(bank.cluster[1].members().size() == 3);
  bank.cluster[1].trust(3);
  bank.cluster.restart(1);
  CHECK(bank.cluster[1].members().size() == 4);
  CHECK(bank.cluster[1].view().repairs.empty());
  bank.cluster[0].trust(3);
  bank.cluster[0].untrust(3);
  give_file(bank.cluster, 1);
  CHECK(bank.cluster[1].members().size() == 3);
}

TEST_CASE("repairs: a node that is trusted later verifies what came before", "[unit][brb]") {
  bank_cluster bank;
  auto& cluster = bank.cluster;
  const auto lost = GENERATE(1U, 2U, 3U);
  const auto trusted = GENERATE(true, false) ? lost : 4U;
  cluster[lost].alive = false;
  for (std::size_t member = 0; member < 4; ++member)
    if (member != lost)
      cluster[member].untrust(lost);
  REQUIRE(bank.run(0, bank_cluster::transfer(lost % 3 + 1, 5)).empty());
  for (std::size_t member = 0; member < 4; ++member)
    if (member != lost)
      cluster[member].trust(trusted);
  give_file(cluster, trusted);
  bank.settle();
  CHECK(cluster[trusted].read() == cluster[0].read());
}

TEST_CASE("repairs: a former quorum counts only if a member shows it, and not after trust", "[unit][brb]") {
  bank_cluster bank;
  auto& cluster = bank.cluster;
  const auto proof = cluster[0].memory().of(cluster[0].id).certificate_of(1);
  const auto lists_from = [&](std::size_t sender) {
    return brb::former_seals(cluster_network, *proof, proof->gen, cluster[0].view(), cluster[sender].id);
  };
  cluster[0].untrust(3);
  CHECK(lists_from(1).size() == 1);
  CHECK(lists_from(3).empty());

  const std::vector<signature_check> founder{{actor_number(0), {}, {}}};
  CHECK_FALSE(brb::still_counts(founder, {actor_number(0)}, cluster[1].members()));
}

TEST_CASE("repairs: trust does not grow a group beyond what its proofs can show", "[unit][brb]") {
  agreement_cluster cluster{4, 1};
  cluster[0].execute("add", 1);
  cluster.run();
  CHECK(cluster[0].trust(1).empty());
  CHECK(cluster[0].trust(2).empty());
  CHECK(cluster[0].trust(3) == "TooLateToTrust");
  for (const std::size_t node : {1U, 2U, 3U})
    give_file(cluster, node);
  drain(cluster);
  CHECK(cluster[0].join(3).empty());
  drain(cluster);
  CHECK(cluster[3].members().size() == 4);
  CHECK(cluster.all_read("{1}"));
}

TEST_CASE("repairs: a newcomer gets a checkpoint for what untrust has made unverifiable", "[unit][brb]") {
  agreement_cluster cluster{6, 3};
  const bool is_idle = GENERATE(false, true); // Then the only checkpoint is from before the repairs.
  cluster.configure([&](auto& options) { options.checkpoint_every = is_idle ? 1 : 0; });
  cluster[0].execute("add", 1);
  cluster.run();
  REQUIRE((cluster[0].memory().checkpoint.proof != nullptr) == is_idle);
  for (const std::size_t member : {0U, 1U, 2U})
    for (const std::size_t newcomer : {3U, 4U})
      CHECK(cluster[member].trust(newcomer).empty());
  give_file(cluster, 3);
  give_file(cluster, 4);
  drain(cluster);
  cluster[2].alive = false;
  for (const std::size_t member : {0U, 1U, 3U, 4U})
    cluster[member].untrust(2);
  cluster.configure([](auto& options) { options.checkpoint_every = 8; });
  if (!is_idle)
    cluster[0].execute("add", 2);
  cluster.run();
  cluster.expire_all();
  cluster.run();
  give_file(cluster, 5);
  CHECK(cluster[0].join(5).empty());
  for (int round = 0; round < 3; ++round) {
    drain(cluster);
    cluster.expire_all();
  }
  CHECK(cluster[5].read() == (is_idle ? "{1}" : "{1, 2}"));
}

TEST_CASE("repairs: their lines are read back, and other lines are refused", "[unit][membership]") {
  const membership::reconfig change{change_kind::leave, actor_number(1)};
  const auto line = membership::lines_of({{generation{3}, change}}).at(0);
  const auto key = to_base58(change.who);
  CHECK(membership::parse_repair(line) == std::pair{generation{3}, change});
  CHECK(membership::parse_repair(" 3\tUntrust  " + key) == std::pair{generation{3}, change});
  for (const auto& wrong :
       {"untrust " + key, "-3 untrust " + key, "3 leave " + key, line + " x", line.substr(0, 20)})
    CHECK_FALSE(membership::parse_repair(wrong));
}

TEST_CASE("former member: it learns of its removal, and of nothing later", "[unit][brb]") {
  bank_cluster bank;
  auto& cluster = bank.cluster;
  cluster.configure([every = GENERATE(0U, 8U)](auto& options) { options.checkpoint_every = every; });
  cluster[3].alive = false;
  REQUIRE(bank.run(0, bank_cluster::transfer(1, 1)).empty());
  cluster[0].leave(3);
  cluster[1].leave(3);
  bank.settle();
  cluster[0].join(4);
  cluster[1].join(4);
  bank.settle();
  for (int paid = 0; paid < 80; ++paid)
    REQUIRE(bank.run(2, bank_cluster::transfer(1, 1)).empty());
  cluster.restart(3);
  bank.settle();
  CHECK(cluster[3].view().gen == generation{1});
  CHECK(bank.balance(1, 3) == 101);

  std::size_t requests = 0;
  cluster.lose = [&](const peer_id&, const peer_id&, const brb::packet& what) {
    requests += std::holds_alternative<brb::anti_entropy_request>(what) ? 1U : 0U;
    return false;
  };
  for (int second = 0; second < 10; ++second) {
    cluster.pass(std::chrono::seconds{1});
    cluster.run();
  }
  CHECK(requests < 10);                      // It does not keep asking each of the four members.
  CHECK(cluster[3].leave(0) == "NonMember"); // A command brings the view up to date.
  CHECK(cluster[3].view().is_cut_off);

  cluster[0].driver().options.readers = {cluster[3].id};
  bank.settle();
  CHECK(cluster[3].read() == cluster[0].read());
}

} // namespace repairs_test
