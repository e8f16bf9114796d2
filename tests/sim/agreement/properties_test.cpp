// SPDX-License-Identifier: BSD-3-Clause
// The property tests of the original crates on a cluster of replicas, with fixed seeds.
#include "tests/support/agreement_cluster.hpp"
#include "tests/support/crafted_votes.hpp"

#include "actors/agreement/group/quorum.hpp"

#include <catch2/catch.hpp>

namespace properties_test {

using namespace troupe;
using namespace troupe::test;

TEST_CASE("broadcast: prop adds and removes with message loss end as the last reads say", "[sim][brb]") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    agreement_cluster cluster(4, 4, seed);
    cluster.lose = [&](const auto&, const auto&, const auto&) { return cluster.rng.chance(100'000); };
    for (int i = 0; i < 20; ++i) {
      auto& node = cluster[static_cast<std::size_t>(cluster.rng.below(4))];
      const auto value = cluster.rng.below(6);
      node.execute(cluster.rng.chance(600'000) ? "add" : "remove", value);
      for (auto steps = cluster.rng.below(20); steps > 0; --steps)
        cluster.deliver_random();
    }
    for (int round = 0; round < 12; ++round) {
      cluster.expire_all();
      while (cluster.deliver_random())
        continue;
    }
    cluster.lose = nullptr;
    cluster.anti_entropy_round();
    for (int round = 0; round < 4; ++round) {
      cluster.expire_all();
      cluster.run();
    }
    INFO("seed " << seed);
    REQUIRE(cluster.all_read(cluster[0].read()));
    for (auto& node : cluster.nodes)
      REQUIRE(node->quiet());
  }
}

TEST_CASE("voting group: prop_interpreter all members with more than fifty actions agree",
          "[sim][membership]") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    agreement_cluster cluster(7, 5, seed);
    for (int action = 0; action < 60; ++action) {
      const auto who = static_cast<std::size_t>(cluster.rng.below(7));
      const auto other = static_cast<std::size_t>(cluster.rng.below(7));
      const auto kind = cluster.rng.below(10);
      if (kind == 0)
        cluster[who].join(other);
      else if (kind == 1)
        cluster[who].leave(other);
      else if (kind == 2 && who != other)
        cluster[who].ask(other);
      else
        cluster.deliver_random();
    }
    drain(cluster);
    for (int round = 0; round < 3; ++round) {
      cluster.expire_all();
      drain(cluster);
    }
    INFO("seed " << seed);
    std::map<generation, std::set<peer_id>> agreed;
    for (const auto& node : cluster.nodes)
      for (const auto& [gen, members] : node->view().members)
        REQUIRE(agreed.emplace(gen, members).first->second == members);
    for (const auto& member : cluster[0].members())
      REQUIRE(cluster.find(member)->view().gen == agreed.rbegin()->first);
  }
}

TEST_CASE("voting group: prop_bft_consensus forged votes of up to a third never split the honest",
          "[sim][membership]") {
  for (std::uint64_t seed = 1; seed <= 80; ++seed) {
    agreement_cluster cluster(8, 6, seed); // node 5 is faulty and sends anything
    for (std::size_t i = 0; i < 3; ++i)
      cluster[i].join(6 + i % 2);
    std::vector<membership::signed_vote_ptr> seen;
    const crafted_votes by{6};
    for (int action = 0; action < 80; ++action) {
      cluster.deliver_random();
      const auto victim = static_cast<std::size_t>(cluster.rng.below(5));
      for (const auto& vote : cluster[victim].view().in_progress)
        if (seen.size() < 12)
          seen.push_back(vote);
      if (cluster.rng.chance(300'000))
        cluster[victim].receive(actor_number(5), by.join(5, 6 + cluster.rng.below(2)));
      if (!seen.empty() && cluster.rng.chance(300'000)) {
        std::vector<membership::signed_vote_ptr> picked{
          seen[static_cast<std::size_t>(cluster.rng.below(seen.size()))],
          seen[static_cast<std::size_t>(cluster.rng.below(seen.size()))]};
        const auto kind = cluster.rng.chance(500'000) ? membership::ballot_kind::merge
                                                      : membership::ballot_kind::super_majority;
        auto forged =
          membership::make_ballot(cluster_network, by.group(), generation{1}, actor_number(5), kind, picked);
        if (forged)
          cluster[victim].receive(actor_number(5), crafted_votes::sealed(*std::move(forged)));
      }
    }
    drain(cluster);
    INFO("seed " << seed);
    std::map<generation, std::set<peer_id>> agreed;
    for (std::size_t i = 0; i < 5; ++i)
      for (const auto& [gen, members] : cluster[i].view().members)
        REQUIRE(agreed.emplace(gen, members).first->second == members);
  }
}

TEST_CASE("voting group: prop_validate_reconfig commands obey the rules of joining and leaving",
          "[sim][membership]") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed)
    for (std::size_t n = 1; n <= 8; ++n) {
      agreement_cluster cluster(10, n, seed);
      const auto who = static_cast<std::size_t>(cluster.rng.below(10));
      const bool member = who < n;
      const bool joins = cluster.rng.chance(500'000);
      const auto* wanted = !joins   ? (member ? "" : "LeaveRequestForNonMember")
                           : member ? "JoinRequestForExistingMember"
                           : n >= 7 ? "MembersAtCapacity"
                                    : "";
      INFO("seed " << seed << ", " << n << " members, " << (joins ? "join " : "leave ") << who);
      REQUIRE((joins ? cluster[0].join(who) : cluster[0].leave(who)) == wanted);
    }
}

namespace {

/// Faulty members that sign any ballot over the votes they have seen and send it to
/// anybody. Messages may be lost.
class forger {
public:
  forger(agreement_cluster& cluster, std::size_t members, std::size_t faulty)
    : cluster_(cluster), by_{members}, honest_(members - faulty), faulty_(faulty) {}

  void act() {
    const auto victim = static_cast<std::size_t>(cluster_.rng.below(honest_));
    const auto voter = honest_ + static_cast<std::size_t>(cluster_.rng.below(faulty_));
    for (const auto& vote : cluster_[victim].view().in_progress)
      if (seen_.size() < 24)
        seen_.push_back(vote);
    if (seen_.empty() || cluster_.rng.chance(400'000))
      return cluster_[victim].receive(
        actor_number(voter), by_.join(voter, by_.members + static_cast<std::size_t>(cluster_.rng.below(2))));
    const auto pick = [&] { return seen_[static_cast<std::size_t>(cluster_.rng.below(seen_.size()))]; };
    std::vector<membership::signed_vote_ptr> picked{pick()};
    picked.push_back(pick());
    const auto kind =
      cluster_.rng.chance(500'000) ? membership::ballot_kind::merge : membership::ballot_kind::super_majority;
    auto made =
      membership::make_ballot(cluster_network, by_.group(), generation{1}, actor_number(voter), kind, picked);
    if (made)
      cluster_[victim].receive(actor_number(voter), crafted_votes::sealed(std::move(*made)));
  }

private:
  agreement_cluster& cluster_;
  crafted_votes by_;
  std::size_t honest_;
  std::size_t faulty_;
  std::vector<membership::signed_vote_ptr> seen_;
};

/// Returns how many honest members are behind at the end.
std::size_t consensus_among_forgers(std::size_t members, std::size_t faulty, std::uint64_t seed,
                                    std::size_t actions) {
  agreement_cluster cluster(members + 2, members, seed);
  forger liars(cluster, members, faulty);
  cluster.lose = [&](const peer_id&, const peer_id&, const auto&) { return cluster.rng.chance(50'000); };
  for (std::size_t action = 0; action < actions; ++action) {
    const auto who = static_cast<std::size_t>(cluster.rng.below(members - faulty));
    if (cluster.rng.chance(30'000))
      (void)cluster[who].join(members + static_cast<std::size_t>(cluster.rng.below(2)));
    if (faulty > 0 && cluster.rng.chance(300'000))
      liars.act();
    cluster.deliver_random();
  }
  cluster.lose = nullptr;
  for (int round = 0; round < 4; ++round) {
    cluster.expire_all();
    cluster.run();
    drain(cluster);
  }
  std::map<generation, std::set<peer_id>> agreed;
  std::size_t behind = 0;
  for (std::size_t i = 0; i < members - faulty; ++i) {
    INFO(members << " members, " << faulty << " faulty, seed " << seed);
    for (const auto& [gen, then] : cluster[i].view().members)
      REQUIRE(agreed.emplace(gen, then).first->second == then);
  }
  for (std::size_t i = 0; i < members - faulty; ++i)
    behind += cluster[i].view().gen != agreed.rbegin()->first || !cluster[i].view().in_progress.empty();
  return behind;
}

} // namespace

TEST_CASE("consensus suite: bft_consensus_qc1 one forger among four", "[sim][membership]") {
  std::size_t held = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed)
    held += consensus_among_forgers(4, 1, seed, 60) > 0;
  REQUIRE(held == 0);
}

TEST_CASE("consensus suite: bft_consensus_qc2 one forger among six", "[sim][membership]") {
  std::size_t held = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed)
    held += consensus_among_forgers(6, 1, seed, 120) > 0;
  // A member that merges without need, but never contradicts itself, can block others that have seen
  // more votes than it shows.
  REQUIRE(held <= 2);
}

TEST_CASE("consensus suite: bft_consensus_qc3 two forgers among seven never split the honest",
          "[sim][membership]") {
  std::size_t held = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed)
    held += consensus_among_forgers(7, 2, seed, 150) > 0;
  REQUIRE(held == 0);
}

TEST_CASE("membership suite: prop_bft_consensus of one to seven members with up to a third of forgers",
          "[sim][membership]") {
  std::size_t held = 0;
  for (std::size_t members = 1; members <= 7; ++members)
    for (std::size_t faulty = 0; faulty <= members / 3; ++faulty)
      for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        const bool behind = consensus_among_forgers(members, faulty, seed, 80) > 0;
        // With three or six members, a third is needed for a quorum.
        held += behind && faulty <= members - brb::quorum(members);
      }
  REQUIRE(held <= 2); // as in bft_consensus_qc2
}

} // namespace properties_test
