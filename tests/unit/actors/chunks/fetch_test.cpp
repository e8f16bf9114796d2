// SPDX-License-Identifier: BSD-3-Clause
// Whom a fetch asks, when it asks somebody else, and what those who wait for the chunk get. The test is all
// nodes.
#include "actors/chunks/retrieval/fetch.hpp"

#include <catch2/catch.hpp>

namespace fetch_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;
using overlay::address;

static_assert(machine<fetch>);

using numbers = std::vector<std::size_t>;
using whos = std::vector<std::uint64_t>;

constexpr duration patience = 100ms;
constexpr std::uint64_t first_id = 1'000;
const bytes content{1, 2, 3};

/// An address with this proximity to the chunk, whose address is all zeros.
address at(std::size_t proximity) {
  address made{};
  made[proximity / 8] = static_cast<std::uint8_t>(0x80 >> proximity % 8);
  return made;
}

peer_id peer(std::size_t number) {
  return *peer_id::from_multihash(std::array<std::uint8_t, 3>{0, 1, static_cast<std::uint8_t>(number)});
}

/// Nodes are numbered by their proximity to the chunk. This node is not responsible for it.
std::shared_ptr<const surroundings> around(std::size_t self, const numbers& nodes) {
  surroundings made{at(self), 200, {}};
  for (const auto one : nodes)
    made.full.push_back({peer(one), at(one)});
  return std::make_shared<const surroundings>(std::move(made));
}

struct fetching {
  fetch machine;
  time_point now{1h};
  std::optional<time_point> due = {};
  std::map<std::size_t, std::uint64_t> ids = {}; ///< of the latest request to each node
  std::uint8_t hops = 0;                         ///< of the latest request
  numbers requests = {};                         ///< since the last look
  numbers cancelled = {};
  whos waiting = {};
  whos found = {}; ///< those who still waited when the chunk came
  std::map<std::uint64_t, fetch_errc> missed = {};
  std::vector<duration> measured = {};
  bool is_over = false;
  std::optional<bytes> result = {};

  explicit fetching(const numbers& nodes, std::size_t self = 3)
    : machine{digest{}, around(self, nodes), patience, first_id} {
    machine.start(now);
  }

  template <class Input>
  void give(const Input& what) {
    if constexpr (std::same_as<Input, fetch::wait>)
      waiting.push_back(what.who);
    if constexpr (std::same_as<Input, fetch::leave>)
      std::erase(waiting, what.who);
    machine.handle(what, now);
    drain();
  }
  void user(std::uint64_t who, duration within = 10s) { give(fetch::wait{who, now + within}); }
  void node(std::uint64_t who, std::size_t origin, std::uint8_t with_hops = 1) {
    give(fetch::wait{who, now + 10s, at(origin), with_hops});
  }
  void answer(std::size_t from, std::optional<bytes> chunk = {}) {
    give(fetch::answered{ids.at(from), std::move(chunk)});
  }
  void wait(duration time) {
    for (const auto end = now + time; now < end; drain()) {
      now = std::min(due.value_or(end), end);
      if (due == now) {
        due.reset();
        machine.expire(timer_id{1}, now);
      }
    }
  }
  numbers asked() { return std::exchange(requests, {}); }

  void drain() {
    while (auto next = machine.poll()) {
      REQUIRE_FALSE(is_over);
      std::visit([this](auto& what) { take(what); }, *next);
    }
  }
  void take(const arm& what) { due = now + what.after; }
  void take(const cancel&) { due.reset(); }
  void take(const fetch::request& what) {
    CHECK(what.id == first_id + sent++);
    const std::size_t to = what.to.multihash()[2];
    requests.push_back(to);
    ids[to] = what.id;
    hops = what.hops;
  }
  void take(const fetch::cancelled& what) {
    const std::size_t to = what.to.multihash()[2];
    CHECK(ids.at(to) == what.id);
    cancelled.push_back(to);
  }
  void take(const fetch::missed& what) { CHECK(missed.emplace(what.who, what.why).second); }
  void take(const fetch::measured& what) { measured.push_back(what.latency); }
  void take(fetch::over& what) {
    is_over = true;
    result = std::move(what.chunk);
    if (result == content)
      std::ranges::copy_if(waiting, std::back_inserter(found),
                           [this](auto who) { return !missed.contains(who); });
  }
  std::uint64_t sent = 0;
};

// ---- waiters

TEST_CASE("fetch: one request serves everybody who waits", "[chunks]") {
  fetching on{{5, 7}};
  on.user(1);
  on.user(2);
  on.node(3, 0);
  CHECK(on.asked() == numbers{7});
  CHECK(on.hops == 1);
  on.wait(30ms);
  on.answer(7, content);
  CHECK(on.found == whos{1, 2, 3});
  CHECK(on.measured == std::vector<duration>{30ms});
  CHECK(on.is_over);
  CHECK(on.result == content);
  CHECK_FALSE(on.due);
}

TEST_CASE("fetch: a waiter whose time is up does not end the others", "[chunks]") {
  fetching on{{7}};
  on.user(1, 1s);
  on.user(2, 5s);
  on.wait(1s);
  CHECK(on.missed == std::map{std::pair{std::uint64_t{1}, fetch_errc::too_late}});
  on.answer(7, content);
  CHECK(on.found == whos{2});
}

TEST_CASE("fetch: it ends when nobody waits any more, and is silent from then on", "[chunks]") {
  fetching on{{5, 7}};
  on.user(1);
  on.user(2, 1s);
  on.give(fetch::leave{1});
  CHECK_FALSE(on.is_over);
  SECTION("the last one has left") {
    on.give(fetch::leave{2});
  }
  SECTION("the last one's time is up") {
    on.wait(1s);
  }
  CHECK(on.is_over);
  CHECK_FALSE(on.result);
  CHECK(on.cancelled == on.asked());
  on.answer(7, content);
  on.user(3);
  on.give(fetch::leave{3});
  on.give(fetch::offered{peer(9)});
  on.give(fetch::failed{peer(7)});
  on.give(moved{around(3, {8})});
  on.machine.expire(timer_id{1}, on.now);
  on.drain();
}

TEST_CASE("fetch: only so many can wait", "[chunks]") {
  fetching on{{7}};
  for (std::uint64_t who = 0; who < fetch::waiters_max; ++who)
    on.user(who);
  CHECK(on.missed.empty());
  on.user(5'000);
  CHECK(on.missed == std::map{std::pair{std::uint64_t{5'000}, fetch_errc::busy}});
  on.answer(7, content);
  CHECK(on.found.size() == fetch::waiters_max);
}

TEST_CASE("fetch: a request is forwarded 20 times at most", "[chunks]") {
  fetching on{{7}};
  SECTION("the last time") {
    on.node(1, 0, 19);
    CHECK(on.asked() == numbers{7});
    CHECK(on.hops == 20);
  }
  SECTION("no more") {
    on.node(1, 0, 20);
    CHECK(on.asked().empty());
    CHECK(on.missed.at(1) == fetch_errc::not_found);
    CHECK(on.is_over);
  }
}

TEST_CASE("fetch: nodes that ask each other do not wait for each other", "[chunks]") {
  fetching on{{7}, 7};
  on.user(1);
  CHECK(on.asked() == numbers{7});
  on.node(2, 7);
  CHECK(on.missed.at(2) == fetch_errc::not_found);
  CHECK_FALSE(on.missed.contains(1));
}

TEST_CASE("fetch: a node that is closer than those who are asked gets a request of its own", "[chunks]") {
  fetching on{{4}, 6};
  on.user(1);
  CHECK(on.asked() == numbers{4});
  on.give(moved{around(6, {4, 8})});
  CHECK(on.asked().empty());
  on.node(2, 5);
  CHECK(on.asked() == numbers{8});
  CHECK(on.hops == 2);
}

// ---- the next node

TEST_CASE("fetch: after a long silence, a new waiter lets it ask everybody again", "[chunks]") {
  fetching on{{5, 7}};
  on.user(1);
  on.answer(7);
  CHECK(on.asked() == numbers{7, 5});
  on.wait(patience);
  on.user(2);
  CHECK(on.asked().empty());
  on.wait(fetch::progress_within / 2);
  on.sent = 0; // the ids begin again
  on.user(3);
  CHECK(on.cancelled == numbers{5});
  CHECK(on.asked() == numbers{7});
  on.answer(7, content);
  CHECK((on.result == content && on.missed.empty()));
}

TEST_CASE("fetch: nobody waits for a peer that has left", "[chunks]") {
  fetching on{{5, 7}};
  on.user(1);
  CHECK(on.asked() == numbers{7});
  on.give(moved{around(3, {5})});
  CHECK(on.asked() == numbers{5});
  on.answer(5);
  CHECK(on.missed.at(1) == fetch_errc::not_found);
}

TEST_CASE("fetch: another node is asked if the first one is slow, whose answer still counts", "[chunks]") {
  fetching on{{5, 7, 9}};
  on.user(1);
  CHECK(on.asked() == numbers{9});
  on.wait(patience - 1ms);
  CHECK(on.asked().empty());
  on.wait(1ms);
  CHECK(on.asked() == numbers{7});
  on.answer(9, content);
  CHECK(on.found == whos{1});
  CHECK(on.measured == std::vector<duration>{patience});
  CHECK(on.cancelled == numbers{7});
}

TEST_CASE("fetch: it waits for a slow peer as long as that sends other chunks", "[chunks]") {
  fetching on{{5, 7, 9}};
  on.user(1, 1s);
  for (int i = 0; i < 20; ++i) {
    on.give(fetch::progress{peer(9)});
    on.wait(fetch::progress_within / 2 - 1ms);
  }
  CHECK(on.asked() == numbers{9});
  CHECK(on.missed.empty());
  on.wait(fetch::progress_within / 2 + 1ms);
  CHECK(on.asked() == numbers{7, 5});
  CHECK(on.missed.at(1) == fetch_errc::too_late);
}

TEST_CASE("fetch: the progress of a peer that is not asked gives no more time", "[chunks]") {
  fetching on{{9}};
  on.user(1, 1s);
  on.give(fetch::progress{peer(7)});
  on.wait(1s);
  CHECK(on.missed.at(1) == fetch_errc::too_late);
}

TEST_CASE("fetch: the next node is asked at once after a failure", "[chunks]") {
  fetching on{{5, 7, 9}};
  on.user(1);
  on.wait(patience);
  CHECK(on.asked() == numbers{9, 7});
  SECTION("not found") {
    on.answer(7);
  }
  SECTION("a false chunk, or a lost peer") {
    on.give(fetch::failed{peer(7)});
  }
  CHECK(on.asked() == numbers{5});
  on.give(fetch::failed{peer(100)}); // which was not asked
  CHECK(on.asked().empty());
  on.answer(5);
  on.answer(9);
  CHECK(on.asked().empty()); // nobody is asked twice
  CHECK(on.missed.at(1) == fetch_errc::not_found);
}

TEST_CASE("fetch: the more nodes have not found it, the more are asked at once", "[chunks]") {
  fetching on{{1, 2, 3, 4, 5, 6, 7, 8, 9}};
  on.user(1);
  CHECK(on.asked() == numbers{9});
  on.answer(9);
  CHECK(on.asked() == numbers{8});
  on.answer(8);
  CHECK(on.asked() == numbers{7, 6});
  on.answer(7);
  CHECK(on.asked() == numbers{5, 4});
}

TEST_CASE("fetch: two nodes that have not found it are enough for other nodes", "[chunks]") {
  fetching on{{5, 6, 7, 8}};
  on.user(1);
  on.node(2, 0);
  on.answer(8);
  CHECK(on.missed.empty());
  on.answer(7);
  CHECK(on.missed == std::map{std::pair{std::uint64_t{2}, fetch_errc::not_found}});
  on.answer(5, content);
  CHECK(on.found == whos{1});
}

TEST_CASE("fetch: \"not found\" is remembered for a second", "[chunks]") {
  fetching on{{6, 7}};
  on.node(1, 0);
  on.answer(7);
  on.answer(6);
  CHECK(on.missed.size() == 1);
  on.asked();
  on.wait(fetch::remembered - 1ms);
  on.node(2, 0);
  CHECK(on.missed.size() == 2);
  SECTION("it ends, even if it was asked again") {
    on.wait(1ms);
    CHECK(on.is_over);
    CHECK_FALSE(on.result);
  }
  SECTION("a user of this node can still ask others") {
    on.give(moved{around(3, {6, 7, 8})});
    on.user(3);
    CHECK(on.asked() == numbers{8});
    on.wait(patience);
    on.answer(8);
    CHECK(on.missed.size() == 3);
    CHECK(on.is_over);
  }
  SECTION("it does not count any more if a peer offers the chunk") {
    on.give(fetch::offered{peer(50)});
    on.node(3, 0);
    CHECK(on.asked() == numbers{50});
  }
  CHECK(on.cancelled.empty());
}

TEST_CASE("fetch: only so many nodes are asked", "[chunks]") {
  numbers nodes(fetch::asked_max + 5);
  for (std::size_t i = 0; i < nodes.size(); ++i)
    nodes[i] = i + 1;
  fetching on{nodes};
  on.user(1);
  SECTION("that do not find it") {
    for (std::size_t i = 0; i < fetch::asked_max; ++i) {
      CHECK(on.missed.empty());
      on.answer(nodes[nodes.size() - 1 - i]);
    }
    CHECK(on.missed.at(1) == fetch_errc::not_found);
  }
  SECTION("that do not answer") {
    on.wait(9s);
    CHECK(on.missed.empty());
  }
  SECTION("that have offered it") {
    for (std::size_t i = 0; i < nodes.size(); ++i)
      on.give(fetch::offered{peer(100 + i)});
    on.wait(9s);
  }
  CHECK(on.sent == fetch::asked_max);
}

TEST_CASE("fetch: a new node is asked at once if one is due", "[chunks]") {
  fetching on{{5}};
  on.user(1);
  on.wait(patience);
  CHECK(on.asked() == numbers{5});
  on.give(moved{around(3, {5, 8})});
  CHECK(on.asked() == numbers{8});
}

// ---- peers that have the chunk

TEST_CASE("fetch: a peer that has offered the chunk is asked first", "[chunks]") {
  fetching on{{7}};
  on.give(fetch::offered{peer(50)});
  CHECK(on.asked().empty());
  on.user(1);
  CHECK(on.asked() == numbers{50});
  CHECK(on.hops == fetch::hops_max); // it need not forward the request
  on.answer(50);
  CHECK(on.asked() == numbers{7});
}

TEST_CASE("fetch: a peer that offers the chunk later is asked as well", "[chunks]") {
  fetching on{{7}, 7};
  on.user(1);
  CHECK(on.asked() == numbers{7});
  on.give(fetch::offered{peer(50)});
  CHECK(on.asked() == numbers{50});
  on.node(2, 7); // for which the rule allows nobody
  CHECK(on.missed.empty());
  on.give(fetch::offered{peer(51)}); // one is enough
  CHECK(on.asked().empty());
  on.wait(patience);
  CHECK(on.asked() == numbers{51});
  on.answer(51, content);
  CHECK(on.found == whos{1, 2});
  CHECK(on.cancelled == numbers{7, 50});
}

TEST_CASE("fetch: a peer is asked again if it has offered the chunk since then, but only once", "[chunks]") {
  fetching on{{6, 7}};
  on.user(1);
  on.answer(7);
  CHECK(on.asked() == numbers{7, 6});
  on.give(fetch::offered{peer(7)});
  CHECK(on.asked() == numbers{7});
  on.give(fetch::offered{peer(6)}); // which has not answered yet
  CHECK(on.asked().empty());
  on.answer(7);
  on.give(fetch::offered{peer(7)});
  CHECK(on.asked().empty());
  CHECK(on.missed.empty());
}

TEST_CASE("answer times: the patience is twice the 95th percentile of the latest ones", "[chunks]") {
  answer_times times;
  for (int i = 0; i < 7; ++i)
    times.add(1ms);
  CHECK(times.patience() == 500ms);
  times.add(1ms);
  CHECK(times.patience() == 20ms);
  for (std::size_t i = 0; i < answer_times::kept; ++i)
    times.add(10s);
  CHECK(times.patience() == 2s);
  for (std::size_t i = 1; i <= answer_times::kept; ++i) // 95 % of 128 are 122
    times.add(i * 1ms);
  CHECK(times.patience() == 244ms);
}

} // namespace fetch_test
