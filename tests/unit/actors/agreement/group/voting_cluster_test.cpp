// SPDX-License-Identifier: BSD-3-Clause
// Votes on a cluster of replicas. Many cases are those of brb_membership and sn_consensus, with their names.
#include "tests/support/agreement_cluster.hpp"
#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace voting_cluster_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::membership;

namespace {

const crafted_votes of_four{4};

void require_one_history(agreement_cluster& cluster) {
  for (const auto& node : cluster.nodes)
    for (const auto& [gen, vote] : node->view().history) {
      REQUIRE(vote->ballot == ballot_kind::super_majority);
      REQUIRE(node->view().members.at(gen) == cluster[0].view().members.at(gen));
    }
}

/// Each of `n` members sponsors a joiner of its own. `move` delivers messages.
template <class Move>
void split(std::size_t n, Move move) {
  agreement_cluster cluster(2 * n, n);
  for (std::size_t i = 0; i < n; ++i)
    REQUIRE(cluster[i].join(n + i).empty());
  move(cluster);
  drain(cluster);
  INFO(n << " members");
  for (std::size_t i = 0; i < 2 * n; ++i)
    REQUIRE(cluster[i].members() == cluster[0].members());
  REQUIRE(cluster[0].members().size() > n);
  require_one_history(cluster);
}

/// Delivers all messages in any order, then lets every resend timer expire, `rounds` times.
void rounds(agreement_cluster& cluster, int rounds) {
  for (; rounds > 0; --rounds) {
    while (cluster.deliver_random())
      continue;
    cluster.expire_all();
  }
}

void propose_at_random(agreement_cluster& cluster, std::size_t proposers, std::size_t members) {
  for (std::size_t i = 0; i < proposers; ++i) {
    if (cluster.rng.chance(500'000))
      cluster[i].leave(cluster.rng.below(members));
    for (auto moves = cluster.rng.below(8); moves > 0; --moves)
      cluster.deliver_random();
  }
  cluster[0].leave(members - 1); // at least one
}

void require_one_decision(agreement_cluster& cluster, std::size_t of) {
  for (std::size_t i = 0; i < of; ++i) {
    REQUIRE(cluster[i].view().gen >= generation{1});
    REQUIRE(cluster[i].view().members.at(generation{1}) == cluster[0].view().members.at(generation{1}));
  }
}

} // namespace

TEST_CASE("voting group: simple_proposal by one of three is carried by all", "[unit][membership]") {
  agreement_cluster cluster(4, 3);
  REQUIRE(cluster[0].join(3).empty());
  cluster.run();
  for (std::size_t i = 0; i < 3; ++i)
    REQUIRE(cluster[i].members().contains(actor_number(3)));
  cluster[3].ask(1);
  cluster.run();
  REQUIRE(cluster[3].members() == cluster[0].members());
}

TEST_CASE("voting group: onboarding_across_many_generations by one anti-entropy", "[unit][membership]") {
  agreement_cluster cluster(6, 1);
  for (std::size_t i = 1; i < 5; ++i) {
    REQUIRE(cluster[0].join(i).empty());
    drain(cluster);
  }
  REQUIRE(cluster[0].leave(1).empty());
  drain(cluster);
  REQUIRE(cluster[0].view().gen == generation{5});
  REQUIRE(cluster[5].view().gen == generation{0}); // a peer that nobody has invited gets nothing
  REQUIRE(cluster[0].join(5).empty());
  drain(cluster);
  REQUIRE(cluster[5].view().gen == generation{6});
  cluster.restart(5); // what it learnt was stored
  REQUIRE(cluster[5].members() == cluster[0].members());
}

TEST_CASE("voting group: trust only succeeds once it is synced", "[unit][membership]") {
  agreement_cluster cluster(3);
  auto& driver = cluster[0].driver();
  std::vector<std::string> answers;
  driver.on_effect = [&answers, pass_on = driver.on_effect](const brb::effect& next) {
    if (const auto* const answer = std::get_if<brb::answer>(&next))
      answers.push_back(answer->errors.at(0));
    pass_on(next);
  };
  driver.holds_writes = true;
  cluster[0].trust(0);
  CHECK(answers.empty());
  driver.answer_write();
  CHECK(std::exchange(answers, {}) == std::vector<std::string>{""});
  cluster[0].trust(1);
  driver.answer_write(false);
  cluster[0].trust(2);
  CHECK(answers == std::vector<std::string>{"StoreFailed", "StoreFailed"});
}

TEST_CASE("voting group: a restart at any record keeps its vote", "[unit][membership]") {
  for (const int moment : {1, 2})
    for (std::size_t at = 3; at < 7; ++at) {
      agreement_cluster cluster(5, 3);
      cluster.kill_at_record = [&](agreement_node& node, std::size_t n) {
        return node.id == actor_number(0) && n == at ? moment : 0;
      };
      cluster[0].join(3);
      cluster[1].join(4);
      cluster.run();
      cluster.kill_at_record = nullptr;
      cluster.restart(0);
      drain(cluster);
      for (int round = 0; round < 3; ++round) {
        cluster.expire_all();
        cluster.run();
      }
      for (std::size_t i = 1; i < 3; ++i)
        REQUIRE(cluster[i].members() == cluster[0].members());
      REQUIRE(cluster[0].members().size() > 3);
      for (const auto& node : cluster.nodes)
        for (const auto& why : node->refused()) {
          REQUIRE(why != brb::refusal::reason{membership_errc::voter_changed_mind});
          REQUIRE(why != brb::refusal::reason{membership_errc::existing_vote_incompatible_with_new_vote});
        }
    }
}

TEST_CASE("voting group: the first vote fixes the group id, also after a restart", "[unit][membership]") {
  agreement_cluster cluster(4, 3);
  REQUIRE(cluster[0].join(3).empty());
  cluster.run();
  REQUIRE(cluster[0].untrust(2).empty());
  for (std::size_t i = 0; i < 3; ++i)
    REQUIRE(cluster[i].view().group == view_of(3).group);
  cluster.restart(0);
  cluster.run();
  REQUIRE(cluster[0].view().group == view_of(3).group);
}

TEST_CASE("voting group: both votes of a faulty voter are sent to every member", "[unit][membership]") {
  agreement_cluster cluster(7, 4);
  cluster[0].receive(actor_number(3), of_four.join(3, 5));
  cluster[0].receive(actor_number(3), of_four.join(3, 6));
  for (std::size_t i = 1; i < 3; ++i) {
    while (cluster.deliver_one(actor_number(0), actor_number(i)))
      continue;
    REQUIRE(cluster[i].view().faulty == std::set{actor_number(3)});
  }
  cluster[3].alive = false;
  cluster.run();
  for (std::size_t i = 0; i < 3; ++i) // they decide without it
    REQUIRE(cluster[i].view().gen == generation{1});
}

TEST_CASE("voting group: a voter that tells two halves different things blocks nobody",
          "[unit][membership]") {
  for (std::size_t n = 4; n <= 6; ++n)
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
      agreement_cluster cluster(n + 2, n, seed);
      const crafted_votes by{n};
      const auto liar = n - 1;
      for (std::size_t i = 0; i < liar; ++i) {
        cluster[i].receive(actor_number(liar),
                           cluster.rng.chance(500'000) ? by.leave(liar, liar) : by.join(liar, n));
        if (cluster.rng.chance(300'000))
          cluster[i].join(n + 1);
      }
      while (cluster.deliver_random())
        continue;
      for (int round = 0; round < 3; ++round) {
        cluster.expire_all();
        while (cluster.deliver_random())
          continue;
      }
      INFO("n " << n << " seed " << seed);
      for (std::size_t i = 0; i < liar; ++i) {
        REQUIRE(cluster[i].view().gen >= generation{1});
        REQUIRE(cluster[i].view().members.at(generation{1}) == cluster[0].view().members.at(generation{1}));
      }
    }
}

TEST_CASE("voting group: honest_nodes_broadcast_decisions to the old and the new members",
          "[unit][membership]") {
  agreement_cluster cluster(5, 4);
  REQUIRE(cluster[0].join(4).empty());
  cluster.run();
  for (std::size_t i = 0; i < 5; ++i) // the joiner too, although nobody asked
    REQUIRE(cluster[i].view().gen == generation{1});
}

TEST_CASE("voting group: final_broadcast_catches_stragglers", "[unit][membership]") {
  agreement_cluster cluster(5, 4);
  cluster.lose = [](const auto&, const peer_id& to, const auto&) { return to == actor_number(3); };
  REQUIRE(cluster[3].leave(0).empty()); // its vote does not arrive in time
  cluster.links.clear();
  REQUIRE(cluster[0].join(4).empty());
  cluster.run();
  REQUIRE(cluster[0].view().gen == generation{1});
  REQUIRE(cluster[3].view().gen == generation{0});
  cluster.lose = nullptr;
  cluster[3].retry(); // it only sends its own vote, which differs from the decision
  cluster.run();
  REQUIRE(cluster[3].members() == cluster[0].members());
}

TEST_CASE("voting group: one silent member of four to seven blocks no race of proposals",
          "[unit][membership]") {
  for (std::size_t n = 4; n <= 7; ++n)
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
      agreement_cluster cluster(n + 1, n, seed);
      cluster[n - 1].alive = false;
      propose_at_random(cluster, n - 1, n);
      rounds(cluster, 9);
      INFO("n " << n << " seed " << seed);
      require_one_decision(cluster, n - 1);
    }
}

TEST_CASE("voting group: a partition of any length only delays a race of proposals", "[unit][membership]") {
  for (std::size_t n = 4; n <= 7; ++n)
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      agreement_cluster cluster(n + 1, n, seed);
      const auto half = 1 + cluster.rng.below(n - 1);
      const auto from = static_cast<int>(cluster.rng.below(3));
      propose_at_random(cluster, n, n);
      rounds(cluster, from);
      cluster.lose = [&](const peer_id& a, const peer_id& b, const brb::packet&) {
        return (a < actor_number(half)) != (b < actor_number(half));
      };
      rounds(cluster, 1 + static_cast<int>(cluster.rng.below(6)));
      cluster.lose = nullptr;
      rounds(cluster, 10);
      INFO("n " << n << " seed " << seed);
      require_one_decision(cluster, n);
    }
}

TEST_CASE("membership suite: split_vote", "[unit][membership]") {
  for (std::size_t n = 1; n <= 6; ++n)
    split(n, [](agreement_cluster& cluster) { cluster.run(); });
}

TEST_CASE("membership suite: round_robin_split_vote", "[unit][membership]") {
  for (std::size_t n = 1; n <= 6; ++n)
    split(n, [](agreement_cluster& cluster) {
      while (cluster.queued() > 0)
        for (std::size_t from = 0; from < cluster.size(); ++from)
          for (std::size_t to = 0; to < cluster.size(); ++to)
            cluster.deliver_one(actor_number(from), actor_number(to));
    });
}

TEST_CASE("membership suite: interpreter_qc1 anti-entropy twice leaves one history", "[unit][membership]") {
  agreement_cluster cluster(5, 2);
  REQUIRE(cluster[0].join(2).empty());
  cluster[1].ask(0);
  cluster[1].ask(0);
  drain(cluster);
  require_one_history(cluster);
  REQUIRE(cluster[1].view().gen == generation{1});
}

TEST_CASE("membership suite: interpreter_qc2 two joins one after the other leave nothing pending",
          "[unit][membership]") {
  agreement_cluster cluster(5, 1);
  REQUIRE(cluster[0].join(1).empty());
  cluster.run();
  REQUIRE(cluster[0].join(2).empty());
  drain(cluster);
  for (std::size_t i = 0; i < 3; ++i) {
    REQUIRE(cluster[i].members().size() == 3);
    REQUIRE(cluster[i].view().in_progress.empty());
  }
}

TEST_CASE("membership suite: interpreter_qc3 a join and then a leave", "[unit][membership]") {
  agreement_cluster cluster(4, 2);
  REQUIRE(cluster[0].join(2).empty());
  cluster.run();
  REQUIRE(cluster[2].leave(0).empty());
  drain(cluster);
  REQUIRE(cluster[1].members() == std::set{actor_number(1), actor_number(2)});
  require_one_history(cluster);
}

TEST_CASE("membership suite: interpreter_qc4 a member proposes while the decision is under way",
          "[unit][membership]") {
  agreement_cluster cluster(6, 3);
  REQUIRE(cluster[0].join(3).empty());
  for (int i = 0; i < 4; ++i)
    cluster.deliver_random();
  (void)cluster[1].join(4);
  (void)cluster[2].leave(0);
  drain(cluster);
  require_one_history(cluster);
  for (std::size_t i = 0; i < 3; ++i) {
    REQUIRE(cluster[i].view().gen == cluster[0].view().gen);
    REQUIRE(cluster[i].view().gen >= generation{1});
  }
}

TEST_CASE("consensus suite: procs_refuse_to_propose_competing_votes", "[unit][membership]") {
  agreement_cluster cluster(6, 4);
  REQUIRE(cluster[0].join(4).empty());
  REQUIRE(cluster[0].join(5) == "ExistingVoteIncompatibleWithNewVote");
  REQUIRE(cluster[0].leave(1) == "ExistingVoteIncompatibleWithNewVote");
  cluster.run();
  REQUIRE(cluster[0].view().faulty.empty());
}

TEST_CASE("consensus suite: agree on the empty set", "[unit][membership]") {
  agreement_cluster cluster(2, 1);
  REQUIRE(cluster[0].leave(0).empty());
  cluster.run();
  REQUIRE(cluster[0].view().gen == generation{1});
  REQUIRE(cluster[0].members().empty());
  REQUIRE(cluster[0].join(1) == "NoMembers");
}

} // namespace voting_cluster_test
