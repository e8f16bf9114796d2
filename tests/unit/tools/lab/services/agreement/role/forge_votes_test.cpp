// SPDX-License-Identifier: BSD-3-Clause
// Passes forged votes to an honest voting group. It must accept none, and all valid signatures
// must be the forger's own.
#include "tests/unit/tools/lab/services/agreement/role/role_table.hpp"

#include "actors/agreement/group/voting.hpp"
#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace forge_votes_test {

using namespace troupe;
using namespace troupe::lab;
using namespace troupe::membership;

namespace {

bool truly_signed(const role_table& at, const signed_vote& vote) {
  return at.options.keys.verify(vote.voter, vote.id, vote.seal);
}

std::vector<std::pair<peer_id, signed_vote_ptr>> votes(role_table& at, std::size_t ticks) {
  return only<signed_vote_ptr>(at.said_after(ticks));
}

/// An honest member that trusts the voters. It checks signatures with the keys of the laboratory.
struct honest {
  explicit honest(const role_table& at) {
    node.options.self = role_table::id(1);
    node.options.network = at.network;
    node.holds_jobs = true;
    for (const auto& voter : at.options.voters)
      REQUIRE_FALSE(group.force({change_kind::join, voter}));
  }
  void take(const role_table& at, const signed_vote_ptr& vote) {
    group.on_vote(role_table::id(0), vote);
    for (node.settle(); !node.jobs.empty(); node.settle()) {
      const auto job = std::move(node.jobs.front());
      node.jobs.pop_front();
      crypto_result result{job.id, {}, {}};
      for (const auto& check : job.checks)
        result.valid.push_back(at.options.keys.verify(check.signer, check.message, check.seal));
      for (const auto& message : job.to_sign)
        result.signatures.push_back(stub_seal(role_table::id(1), message));
      cast += job.to_sign.size();
      node.out.on_result(result);
    }
  }

  test::machine_driver node{1, test::view_of(0)};
  consents joiners{node.shared()};
  voting group{node.shared(), joiners};
  std::size_t cast = 0;
};

} // namespace

TEST_CASE("forge-votes: an honest member accepts none of its votes unless it contradicts itself",
          "[unit][lab][role]") {
  role_table at{"forge-votes", 5, 5};
  honest member{at};
  std::size_t sent = 0;
  std::size_t undecodable = 0;
  for (const auto& [to, vote] : votes(at, 4000)) {
    ++sent;
    CHECK(to != role_table::id(0));
    const auto frame = encode(*vote);
    const auto read = decode(*frame, at.network);
    if (!read) {
      CHECK(read.error() == agreement_codec_errc::too_deep);
      ++undecodable;
      continue;
    }
    member.take(at, *read);
  }
  CHECK(sent == 1000); // one in four ticks
  CHECK(undecodable > 0);
  CHECK(member.cast == 0);
  CHECK(member.node.view.gen == generation{0});
  // It has proven that it contradicts itself. Nothing else of its votes remains.
  CHECK(member.node.view.faulty == std::set{role_table::id(0)});
  CHECK(member.node.view.in_progress.size() == 2);
  std::set<membership_errc> why;
  for (const auto& reason : member.node.refused())
    why.insert(std::get<membership_errc>(reason));
  CHECK(why == std::set{membership_errc::signature, membership_errc::vote_not_for_next_generation,
                        membership_errc::super_majority_ballot_is_not_super_majority,
                        membership_errc::voter_changed_mind});
}

TEST_CASE("forge-votes: makes valid signatures only in its own name", "[unit][lab][role]") {
  role_table at{"forge-votes", 5, 5};
  std::size_t forged = 0;
  for (const auto& [to, vote] : votes(at, 2000)) {
    auto all = vote->all_nested;
    all.push_back(vote);
    for (const auto& one : all)
      if (one->voter == role_table::id(0))
        CHECK(truly_signed(at, *one));
      else {
        CHECK_FALSE(truly_signed(at, *one));
        ++forged;
      }
  }
  CHECK(forged > 0);
  CHECK(forged < 200); // they cost points, so they are rare
}

TEST_CASE("forge-votes: changes received votes and keeps the voter's name", "[unit][lab][role]") {
  role_table at{"forge-votes", 4, 4};
  auto heard = make_proposal(at.network, at.group, generation{3}, role_table::id(2),
                             {change_kind::leave, role_table::id(3)});
  heard.seal = stub_seal(role_table::id(2), heard.id);
  at.tell(2, std::make_shared<const signed_vote>(heard));
  std::size_t changed = 0;
  for (const auto& [to, vote] : votes(at, 4000)) {
    CHECK((vote->gen == generation{3} || vote->gen == generation{1003}));
    for (const auto& below : vote->all_nested)
      changed += below->voter == role_table::id(2) && below->seal == heard.seal && below->id != heard.id;
  }
  CHECK(changed > 0);
}

TEST_CASE("forge-votes: remembers a limited number of votes", "[unit][lab][role]") {
  role_table at{"forge-votes", 4, 4};
  for (std::uint64_t i = 1; i <= 200; ++i) {
    auto heard = make_proposal(at.network, at.group, generation{i}, role_table::id(2),
                               {change_kind::leave, role_table::id(3)});
    heard.seal = stub_seal(role_table::id(2), heard.id);
    at.tell(2, std::make_shared<const signed_vote>(std::move(heard)));
  }
  for (const auto& [to, vote] : votes(at, 4000))
    for (const auto& below : vote->all_nested)
      CHECK(below->gen.value() > 200 - 32);
}

TEST_CASE("forge-votes: contradicts itself once if an outside node could join", "[unit][lab][role]") {
  role_table at{"forge-votes", 6, 5};
  std::map<reconfig, std::size_t> told;
  std::set<peer_id> whom;
  for (const auto& [to, vote] : votes(at, 4000))
    if (vote->ballot == ballot_kind::propose && vote->gen == generation{1} && truly_signed(at, *vote)) {
      ++told[vote->change];
      CHECK(whom.insert(to).second);
    }
  CHECK(told == std::map<reconfig, std::size_t>{{{change_kind::join, role_table::id(5)}, 2},
                                                {{change_kind::leave, role_table::id(0)}, 2}});
}

} // namespace forge_votes_test
