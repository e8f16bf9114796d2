// SPDX-License-Identifier: BSD-3-Clause
// Which peers are asked for pages, when, and how often.
#include "actors/agreement/sync/anti_entropy.hpp"

#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace anti_entropy_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

using peers = std::vector<peer_id>;

const auto other = actor_number(1);

struct asker : machine_driver {
  explicit asker(std::size_t self = 0, std::size_t members = 4) : machine_driver(self, view_of(members)) {}

  peers asked() {
    peers all;
    for (const auto& one : sent<anti_entropy_request>())
      all.push_back(one.to);
    return all;
  }
  /// A page with the first slots of member 1.
  anti_entropy_page page(std::uint64_t slots = 0, bool more = false) const {
    anti_entropy_page made{*view.group, {}, {}, more, {}};
    for (std::uint64_t sequence = 1; sequence <= slots; ++sequence)
      made.certificates.push_back(certificate_of(view, request_of(view, 1, sequence, sequence), {}));
    return made;
  }
  void apply(std::uint64_t slots) {
    deliver_up_to(1, slots);
    machine.on_progress();
  }

  anti_entropy machine{shared()};
};

} // namespace

TEST_CASE("anti-entropy: a request says what we have and whether our checkpoint is lost", "[unit][brb]") {
  asker node;
  node.apply(3);
  node.view = next_generation(node.view, {0, 1});
  const bool lost = GENERATE(false, true);
  if (lost)
    node.memory->lost.emplace();
  REQUIRE(node.machine.ask(other));
  const auto request = node.sent<anti_entropy_request>().at(0).what;
  CHECK(request.group == *node.view.group);
  CHECK(request.gen == generation{1});
  CHECK(request.delivered == delivered_vector{{other, 3}});
  CHECK(request.wants_checkpoint == lost);
}

TEST_CASE("anti-entropy: a request names at most 256 sources", "[unit][brb]") {
  asker node;
  for (std::size_t source = 0; source <= delivered_max; ++source)
    node.deliver_up_to(source, 1);
  node.machine.ask(other);
  CHECK(node.sent<anti_entropy_request>().at(0).what.delivered.size() == delivered_max);
}

TEST_CASE("anti-entropy: a peer is asked when it connects and in each round until it is gone",
          "[unit][brb]") {
  asker node;
  node.machine.on_connected(other);
  for (int round = 0; round < 3; ++round) {
    CHECK(node.asked() == peers{other});
    CHECK(node.machine.on_page(other, node.page()));
    node.pass(node.options.anti_entropy_every);
  }
  CHECK(node.asked() == peers{other});
  node.machine.on_disconnected(other);
  node.pass(10min);
  CHECK(node.asked().empty());
}

TEST_CASE("anti-entropy: if it is manual, peers are asked only on command", "[unit][brb]") {
  machine_driver node{0, view_of(4)};
  node.options.manual_anti_entropy = true;
  anti_entropy machine{node.shared()};
  machine.on_connected(other);
  machine.on_behind({other});
  node.pass(10min);
  CHECK(node.sent<anti_entropy_request>().empty());
  CHECK(machine.ask(other));
  CHECK(node.sent<anti_entropy_request>().size() == 1);
}

TEST_CASE("anti-entropy: only an urgent lack repeats a request that is open", "[unit][brb]") {
  asker node;
  node.machine.on_behind({node.options.self});
  node.machine.on_behind({other, false});
  node.machine.on_behind({other, false});
  CHECK(node.asked() == peers{other});
  node.machine.on_behind({other, true});
  CHECK(node.asked() == peers{other});
}

TEST_CASE("anti-entropy: pages that are not requested or come twice are not applied", "[unit][brb]") {
  asker node;
  CHECK_FALSE(node.machine.on_page(other, node.page(1)));
  node.machine.ask(other);
  CHECK_FALSE(node.machine.on_page(actor_number(2), node.page(1)));
  CHECK(node.machine.on_page(other, node.page(1)));
  CHECK_FALSE(node.machine.on_page(other, node.page(1)));
}

TEST_CASE("anti-entropy: the next page is requested when the last one is applied", "[unit][brb]") {
  asker node;
  node.machine.ask(other);
  node.asked();
  SECTION("its certificates") {
    node.machine.on_page(other, node.page(2, true));
    node.apply(1);
    CHECK(node.machine.ask(other));
    CHECK(node.asked().empty());
    node.apply(2);
  }
  SECTION("its decision") {
    const crafted_votes by;
    auto page = node.page(0, true);
    page.votes = {by.majority(1, {by.majority(1, {by.leave(1, 3)})}), crafted_votes{4, 2}.leave(1, 2)};
    node.machine.on_page(other, page);
    CHECK(node.asked().empty());
    node.view = next_generation(node.view, {0, 1, 2});
    node.machine.on_members_changed();
  }
  CHECK(node.asked() == peers{other});
  node.machine.on_page(other, node.page(0, true)); // an empty page is the last, whatever it says
  node.pass(2 * page_timeout);
  CHECK(node.asked().empty());
}

TEST_CASE("anti-entropy: a member requests a page three times and an outsider once", "[unit][brb]") {
  const bool is_member = GENERATE(true, false);
  asker node{is_member ? 0u : 9u};
  node.machine.ask(other);
  node.pass(page_timeout - 1ms);
  CHECK(node.asked().size() == 1);
  node.pass(10min);
  CHECK(node.asked().size() == (is_member ? page_tries_max - 1 : 0));
}

TEST_CASE("anti-entropy: a page that could not be applied is requested again", "[unit][brb]") {
  asker node;
  node.machine.ask(other);
  node.pass(page_timeout / 2);
  node.machine.on_page(other, node.page(1));
  node.pass(page_timeout - 1ms);
  CHECK(node.asked().size() == 1);
  node.pass(1ms);
  CHECK(node.asked().size() == 1);
  CHECK(node.machine.on_page(other, node.page(1)));
}

TEST_CASE("anti-entropy: after learning the group or joining, unanswered requests are repeated",
          "[unit][brb]") {
  asker joiner{9, 0};
  const auto asks_in = [&](const membership::view& changed) {
    joiner.view = changed;
    joiner.machine.on_members_changed();
    return joiner.asked().size();
  };
  joiner.machine.on_connected(other);
  CHECK(joiner.sent<anti_entropy_request>().at(0).what.group == group_id{});
  CHECK(asks_in(view_of(2)) == 1); // after a `trust`
  CHECK(asks_in(next_generation(joiner.view, {0, 1, 2})) == 0);
  CHECK(asks_in(next_generation(joiner.view, {0, 1, 2, 9})) == 1);
  CHECK(asks_in(joiner.view) == 0);
}

TEST_CASE("anti-entropy: at most 64 peers are asked at once", "[unit][brb]") {
  asker node;
  for (std::size_t i = 1; i <= conversations_max; ++i)
    REQUIRE(node.machine.ask(actor_number(i)));
  CHECK_FALSE(node.machine.ask(actor_number(conversations_max + 1)));
  CHECK(node.machine.ask(other)); // needs no further room
  CHECK(node.asked().size() == conversations_max + 1);
}

TEST_CASE("anti-entropy: peers that could not be asked are asked in the next round, members first",
          "[unit][brb]") {
  asker node{0, 1};
  constexpr auto last = conversations_max + 1;
  node.view = next_generation(node.view, {0, last});
  for (std::size_t i = 1; i <= last; ++i)
    node.machine.on_connected(actor_number(i));
  const auto first_round = node.asked();
  CHECK(first_round.size() == conversations_max);
  for (const auto& peer : first_round)
    node.machine.on_page(peer, node.page());
  node.pass(node.options.anti_entropy_every);
  CHECK(node.asked().at(0) == actor_number(last));
}

} // namespace anti_entropy_test
