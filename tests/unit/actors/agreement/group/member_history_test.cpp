// SPDX-License-Identifier: BSD-3-Clause
// The members of each generation and the group id, from forced changes and decided votes.
#include "actors/agreement/group/member_history.hpp"

#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "actors/agreement/checkpoint/recovery.hpp"
#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace member_history_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::membership;

namespace {

reconfig join(std::size_t who) {
  return {change_kind::join, actor_number(who)};
}

reconfig leave(std::size_t who) {
  return {change_kind::leave, actor_number(who)};
}

member_history founded(std::size_t members) {
  member_history made{std::string{cluster_network}};
  for (std::size_t i = 0; i < members; ++i)
    made.force(generation{}, join(i));
  return made;
}

} // namespace

TEST_CASE("member history: the group id follows the founders until it is frozen", "[unit][membership]") {
  auto history = founded(1);
  history.force(generation{}, leave(0));
  CHECK_FALSE(history.view.group);
  history.force(generation{}, join(0));
  history.force(generation{}, join(1));
  CHECK(history.view.group == view_of(2).group);
  history.freeze(*view_of(2).group);
  history.force(generation{}, join(2));
  history.freeze(*view_of(3).group);
  CHECK(history.view.group == view_of(2).group);
  CHECK(history.view.voters() == view_of(3).voters());
  CHECK(history.view.founders == view_of(2).voters());

  auto restarted = founded(0);
  restarted.freeze(*view_of(2).group);
  for (const std::size_t who : {0U, 1U, 2U})
    restarted.force(generation{}, join(who));
  CHECK(restarted.view.founders == view_of(2).voters());
}

TEST_CASE("member history: an unknown generation has no members", "[unit][membership]") {
  CHECK(founded(3).view.members_of(generation{1}) == nullptr);
}

TEST_CASE("member history: an older decision in the log does not undo a later one", "[unit][membership]") {
  auto history = founded(1);
  for (const std::uint64_t gen : {1u, 2u, 1u})
    history.decide(crafted_votes{1, gen}.decision({0}, gen));
  CHECK(history.view.gen == generation{2});
  CHECK(history.view.voters() == view_of(3).voters());
}

TEST_CASE("member history: a forced change overrides the vote and reaches later generations",
          "[unit][membership]") {
  auto history = founded(1);
  history.decide(crafted_votes{1}.decision({0}, 1));
  history.force(generation{1}, leave(1));
  CHECK(history.view.voters() == view_of(1).voters());
  history.force(generation{0}, join(2));
  CHECK(history.view.voters() == std::set{actor_number(0), actor_number(2)});
  CHECK(history.view.group == view_of(1).group);
}

TEST_CASE("member history: at most 256 changes are forced", "[unit][membership]") {
  CHECK(founded(forced_max - 1).may_force(join(forced_max)));
  const auto full = founded(forced_max);
  CHECK_FALSE(full.may_force(join(forced_max)));
  CHECK(full.may_force(join(3))); // known already
}

TEST_CASE("member history: the group id survives a checkpoint that is followed by a trust command",
          "[unit][membership]") {
  // Three founders have delivered a slot. Then actor 3 was trusted, and the slot's records were dropped.
  const brb::delivered_vector covered{{actor_number(0), 1}};
  store::opened_promises log{nullptr, {encode(promise{covered_promise{covered}})}, 0, true};
  for (std::size_t i = 0; i < 4; ++i)
    log.records.push_back(encode(promise{forced_promise{generation{}, join(i)}}));
  const auto& type = data_types().front();
  const auto state = std::make_shared<const bytes>(type.make()->save());
  const brb::checkpoint proof{
    {*view_of(3).group, generation{}, covered, sha256(*state), state->size()}, {1}, {signature{}}};
  store::memory_record_store records;
  REQUIRE(records.write(brb::records_of({std::make_shared<const brb::checkpoint>(proof), state})));

  std::vector<std::string> remarks;
  const auto memory = brb::recover(log, records, type, cluster_network, remarks).value();
  REQUIRE_FALSE(memory->lost);
  CHECK(memory->members.view.group == view_of(3).group);
  CHECK(memory->members.view.voters() == view_of(4).voters());
}

} // namespace member_history_test
