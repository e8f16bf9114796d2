// SPDX-License-Identifier: BSD-3-Clause
// After it has joined or somebody has left, a member asks for the earlier locks before it echoes anything.
#include "actors/agreement/sync/lock_import.hpp"

#include "tests/support/replica_driver.hpp"

#include <catch2/catch.hpp>

namespace lock_import_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

const auto source = actor_number(0);
const auto four = view_of(4);
const auto grown = next_generation(four, {0, 1, 2, 3, 4});
const auto shrunk = next_generation(four, {0, 1, 2});

sealed_header lock(std::uint64_t sequence, std::uint64_t value) {
  const auto request = request_of(four, 0, sequence, value);
  return {request->header, request->seal};
}
certificate_ptr proof(std::uint64_t sequence, std::initializer_list<std::size_t> signers = {1, 2, 3}) {
  return certificate_of(four, request_of(four, 0, sequence, sequence), signers);
}
lock_answer locks_of(std::vector<sealed_header> locks = {}, std::uint64_t gen = 1) {
  return {*four.group, source, generation{gen}, 0, std::move(locks), {}, {}};
}
lock_answer delivered_up_to(std::uint64_t sequence, certificate_ptr last, checkpoint_ptr base = {}) {
  return {*four.group, source, generation{1}, sequence, {}, std::move(last), std::move(base)};
}

/// The tests are about source 0. By default this is member 4, which joins in generation 1.
struct member : replica_driver {
  template <class Start = membership::view>
  explicit member(std::size_t self = 4, Start from = grown) : replica_driver(self, std::move(from)) {}

  void request(std::uint64_t sequence, std::uint64_t value, std::uint64_t gen = 1) {
    receive(0, asked_under(gen, request_of(four, 0, sequence, value)));
  }
  void told(std::initializer_list<std::size_t> senders, const lock_answer& what = locks_of()) {
    for (const auto from : senders)
      receive(from, std::make_shared<const lock_answer>(what));
  }
  /// Who was asked since the last call. All queries must be for this generation.
  std::vector<peer_id> asked(std::uint64_t gen = 1) {
    auto queries = sent<lock_query>();
    std::erase_if(queries, [](const auto& one) {
      return one.what.source != source || (one.what.gen.value() & second_hand_bit) != 0;
    });
    for (const auto& one : queries)
      CHECK(one.what.gen == generation{gen});
    return receivers_of(queries);
  }
  std::size_t echoes() { return sent<echo_message>().size(); }
  bool has_imported() const { return memory->of(source).imported.has_value(); }
};

} // namespace

TEST_CASE("lock import: the first echo waits until enough members have told their locks", "[unit][brb]") {
  member node;
  CHECK(node.asked() == actor_numbers({0, 1, 2, 3}));
  node.request(1, 1);
  node.told({1, 2, 2}); // a repeated answer counts once
  CHECK(node.echoes() == 0);
  node.told({3});
  const auto echoes = node.sent<echo_message>();
  REQUIRE(echoes.size() == 1);
  CHECK(echoes[0].what.gen == grown.gen);
  node.request(2, 2);
  CHECK(node.echoes() == 1);
  CHECK(node.asked().empty());
}

TEST_CASE("lock import: the answers must include an honest member of every quorum", "[unit][brb]") {
  const std::map<std::size_t, std::size_t> needed{{1, 1}, {2, 1}, {3, 1}, {4, 3}, {5, 3}, {6, 3}, {7, 5}};
  for (const auto& [members, answers] : needed) {
    member node{9, next_generation(view_of(members), {0, 9})};
    auto nothing = locks_of();
    nothing.group = *node.view.group;
    for (std::size_t from = 0; from < answers; ++from) {
      CHECK_FALSE(node.has_imported());
      node.told({from}, nothing);
    }
    CHECK(node.has_imported());
  }
}

TEST_CASE("lock import: answers at second hand must include an honest member", "[unit][brb]") {
  member node;
  node.told({0, 1, 1, 7}, locks_of({}, 1 | second_hand_bit)); // Neither the source nor a stranger counts.
  CHECK_FALSE(node.has_imported());
  node.told({2}, locks_of({lock(1, 1)}, 1 | second_hand_bit));
  REQUIRE(node.has_imported());
  CHECK(node.memory->of(source).imported->locks == std::vector{lock(1, 1)});
  CHECK(node.memory->of(source).imported->gen == grown.gen);
}

TEST_CASE("lock import: a slot that one member has locked is echoed only for that header", "[unit][brb]") {
  member node;
  node.request(1, 2);
  node.told({2}, locks_of({lock(1, 1)}));
  node.told({1, 3});
  CHECK(node.echoes() == 0);
  CHECK(node.refused() == reasons(brb_errc::source_already_has_pending_msg));
  CHECK(node.take<suspected>().size() == 1);
  CHECK(node.memory->evidence.contains(source));
  node.request(1, 1);
  CHECK(node.sent<echo_message>().at(0).what.header == lock(1, 1).header);
}

TEST_CASE("lock import: neither header of a slot that was signed twice is echoed", "[unit][brb]") {
  member node;
  node.told({1}, locks_of({lock(1, 1), lock(2, 1)}));
  node.told({2}, locks_of({lock(1, 2), lock(2, 1)}));
  node.told({3}, locks_of({lock(1, 3)}));
  CHECK(node.memory->of(source).imported->locks == std::vector{lock(1, 1), lock(1, 2), lock(2, 1)});
  CHECK(node.memory->evidence.contains(source));
  for (const auto value : {1u, 2u, 3u})
    node.request(1, value);
  CHECK(node.echoes() == 0);
}

TEST_CASE("lock import: slots that were delivered before the join are not echoed", "[unit][brb]") {
  member node;
  node.request(2, 9);
  node.told({1}, delivered_up_to(2, proof(2)));
  node.told({2, 3}, locks_of({lock(2, 2)}));
  CHECK(node.memory->of(source).imported->locks.empty());
  node.request(1, 8);
  node.receive(0, proof(1));
  CHECK(node.refused() == reasons(brb_errc::slot_older_than_join, brb_errc::slot_older_than_join));
  CHECK(node.echoes() == 0);
  node.receive(0, proof(2));
  node.request(3, 3);
  CHECK(node.echoes() == 1);
}

TEST_CASE("lock import: an answer counts only if it proves its deliveries and locks", "[unit][brb]") {
  member node;
  node.request(1, 1);
  const auto refuses = [&](const lock_answer& what, brb_errc why) {
    node.told({3}, what);
    return node.refused() == reasons(why);
  };
  const auto too_few = brb_errc::not_enough_signatures_to_form_quorum;
  node.told({1, 2});
  CHECK(refuses(delivered_up_to(1'000'000, nullptr), too_few)); // or we would never echo again
  CHECK(refuses(delivered_up_to(1, proof(1, {1, 2})), too_few));
  CHECK(refuses(delivered_up_to(1, edited(proof(1), [](auto& copy) { copy.gen = generation{9}; })), too_few));
  CHECK(refuses(delivered_up_to(1, edited(proof(1), [](auto& copy) { copy.seals[0][0] ^= 1; })),
                brb_errc::signature));
  CHECK(refuses(locks_of({{lock(1, 5).header, {}}}), brb_errc::signature));
  CHECK(refuses(locks_of({lock(window_size + 1, 5)}), brb_errc::malformed));
  CHECK(node.echoes() == 0);
  node.told({3}, locks_of({lock(window_size, 5)}));
  CHECK(node.echoes() == 1);
}

TEST_CASE("lock import: deliveries that we have made need no proof", "[unit][brb]") {
  member node;
  node.receive(0, proof(1));
  node.told({1, 2, 3}, delivered_up_to(1, nullptr));
  CHECK(node.has_imported());
}

TEST_CASE("lock import: a checkpoint proves deliveries whose certificates are gone", "[unit][brb]") {
  const auto base = checkpoint_of(four, 0, 6, {1, 2, 3}).proof;
  member node;
  node.request(6, 9);
  node.told({1}, delivered_up_to(7, nullptr, base));
  node.told({1}, delivered_up_to(6, nullptr, checkpoint_of(view_of(5), 0, 6, {1, 2, 3}).proof));
  const auto too_few = brb_errc::not_enough_signatures_to_form_quorum;
  CHECK(node.refused() == reasons(too_few, too_few));
  node.told({1}, delivered_up_to(6, nullptr, base));
  node.told({2, 3});
  REQUIRE(node.has_imported());
  CHECK(node.memory->of(source).imported->delivered == 6);
  CHECK(node.records.size() == 1);
  CHECK(node.echoes() == 0);
}

TEST_CASE("lock import: answers that we did not ask for are ignored", "[unit][brb]") {
  member node;
  node.told({1, 2, 5, 6});
  node.told({3}, locks_of({}, 0));
  CHECK(node.refused().empty());
  auto foreign = locks_of();
  foreign.group = group_id{9};
  node.told({3}, foreign);
  CHECK(node.refused() == reasons(brb_errc::foreign_group));
  CHECK_FALSE(node.has_imported());
  node.told({3});
  node.told({0}, locks_of({lock(1, 1)})); // late
  CHECK(node.memory->of(source).imported->locks.empty());
}

TEST_CASE("lock import: one answer of a member is checked at a time", "[unit][brb]") {
  member node;
  node.holds_jobs = true;
  node.told({1, 1, 1, 2, 3, 0}, locks_of({lock(1, 1)}));
  CHECK(node.jobs.size() == 4);
  node.holds_jobs = false;
  CHECK(node.take<locks_imported>().size() == 1);
  CHECK(node.records.size() == 1);
}

TEST_CASE("lock import: silent members are asked again at doubling intervals up to 8 s", "[unit][brb]") {
  member node;
  node.told({1});
  node.asked();
  for (const duration wait : {500ms, 1000ms, 2000ms, 4000ms, 8000ms, 8000ms}) {
    node.pass(wait - 1ms);
    CHECK(node.asked().empty());
    node.pass(1ms);
    CHECK(node.asked() == actor_numbers({0, 2, 3}));
  }
  node.told({2, 3});
  node.pass(3 * import_again_max);
  CHECK(node.asked().empty());
}

TEST_CASE("lock import: nothing is echoed before the imported locks are stored", "[unit][brb]") {
  member node;
  node.request(1, 1);
  node.store_fails = true;
  node.told({1, 2, 3}, locks_of({lock(2, 1)}));
  CHECK(node.echoes() == 0);
  node.store_fails = false;
  node.pass(write_retry);
  CHECK(node.echoes() == 1);
  member restarted{4, node.memory_from_log(grown)};
  CHECK(restarted.asked().empty());
  restarted.request(2, 2);
  CHECK(restarted.echoes() == 0);
  restarted.request(2, 1);
  CHECK(restarted.echoes() == 1);
}

TEST_CASE("lock import: founders and sources that were no members before need none", "[unit][brb]") {
  member founder{1, grown};
  CHECK(founder.sent<lock_query>().empty());
  auto both_joined = grown;
  both_joined.members[four.gen].erase(source);
  member node{4, both_joined};
  CHECK(node.asked().empty());
  node.request(1, 1);
  CHECK(node.echoes() == 1);
}

TEST_CASE("lock import: after a leave the others ask each other and count themselves", "[unit][brb]") {
  member node{1, four};
  node.change_view(shrunk);
  CHECK(node.asked() == actor_numbers({0, 2, 3}));
  node.request(1, 2);
  node.told({0});
  CHECK_FALSE(node.has_imported());
  node.told({2}, locks_of({lock(1, 1)}));
  CHECK(node.refused() == reasons(brb_errc::source_already_has_pending_msg));
  node.request(1, 1);
  CHECK(node.echoes() == 1);
  node.request(2, 2, 0);
  CHECK(node.refused() == reasons(brb_errc::message_from_different_generation));
  CHECK(node.echoes() == 0);
}

TEST_CASE("lock import: our own lock is echoed again only if the others have no other", "[unit][brb]") {
  const std::uint64_t theirs = GENERATE(1u, 2u);
  member node{1, four};
  node.request(1, 1, 0);
  CHECK(node.echoes() == 1);
  node.change_view(shrunk);
  node.request(1, 1);
  node.told({0});
  CHECK(node.echoes() == 0);
  node.told({2}, locks_of({lock(1, theirs)}));
  CHECK(node.echoes() == (theirs == 1 ? 1 : 0));
  CHECK(node.take<suspected>().size() == (theirs == 1 ? 0 : 1));
}

TEST_CASE("lock import: each later leave needs an import of its own", "[unit][brb]") {
  member before{1, shrunk};
  before.told({0, 2});
  // Of three members, one is enough: we ourselves.
  member node{1, before.memory_from_log(next_generation(shrunk, {0, 1}))};
  CHECK(node.memory->of(source).imported->gen == generation{2});
  CHECK(node.asked().empty());
  node.change_view(next_generation(next_generation(node.view, {0, 1, 2, 3}), {0, 1, 2}));
  CHECK(node.asked(4) == actor_numbers({0, 2, 3}));
  node.request(1, 1, 4);
  CHECK(node.echoes() == 0);
}

TEST_CASE("lock import: if too few answer for the first change the last one is tried", "[unit][brb]") {
  member node{4, next_generation(grown, {0, 1, 2, 4})};
  node.request(1, 1, 2);
  node.told({0});
  node.pass(7500ms - 1ms); // until just before round four
  CHECK_FALSE(node.asked(1).empty());
  node.holds_jobs = true;
  node.told({1}, locks_of({lock(1, 1)}));
  node.pass(1ms);
  node.holds_jobs = false;
  CHECK(node.asked(2) == actor_numbers({0, 1, 2, 3}));
  node.told({2, 3}, locks_of({}, 2)); // neither we nor the answers for generation 1 count
  CHECK(node.echoes() == 0);
  node.told({0}, locks_of({}, 2));
  CHECK(node.echoes() == 1);
}

} // namespace lock_import_test
