// SPDX-License-Identifier: BSD-3-Clause
// Users and peers that wait for chunks, and the fetches that get them.
#include "actors/chunks/retrieval/retrieval.hpp"

#include "messages/codec/signing.hpp"
#include "messages/coding/chunk_kinds.hpp"
#include "tests/unit/actors/chunks/machine_probe.hpp"

namespace retrieval_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;

const bytes content(20, 7);
const auto asker = test::chunk_peer(1);

digest chunk_at(std::uint64_t number) {
  return test::address_of(number);
}

struct scene : test::machine_probe<retrieval> {
  std::uint64_t last_id = 0;

  scene() : machine_probe{retrieval{}} {
    machine.start(now);
    give(moved{std::make_shared<surroundings>(test::surroundings_with(0, {2, 3}))});
  }
  void want(std::uint64_t chunk, std::uint64_t reader = 0) {
    give(retrieval::want{++last_id, chunk_at(chunk), 5s, reader});
  }
  std::vector<fetch::wait> start(std::uint64_t chunk) {
    return give(retrieval::starting{chunk_at(chunk)}).second;
  }
  void report(std::uint64_t chunk, auto news) { give(retrieval::report{chunk_at(chunk), news}); }
  void request(std::uint64_t id, std::uint64_t chunk, std::uint8_t hops = 1) {
    give(from_peer<wire::ChunkRequest>{asker, request_message{id, chunk_at(chunk), hops}});
  }
  void answer_look_ups(const bytes& chunk = {}) {
    for (const auto& order : take<retrieval::look_up>())
      give(retrieval::looked_up{order.request, chunk});
  }
  std::size_t started() { return take<retrieval::start_fetch>().size(); }
  /// The ids of the requests that were answered, and whether each has got its chunk.
  std::map<std::uint64_t, bool> answered() {
    std::map<std::uint64_t, bool> found;
    for (const auto& order : take<retrieval::send>()) {
      const auto answer = test::only_frame<wire::ChunkAnswer>(order.frame);
      found.emplace(answer->id(), answer->data() != nullptr);
    }
    return found;
  }
};
using answers = std::map<std::uint64_t, bool>;

TEST_CASE("retrieval: all who wait for a chunk share one fetch", "[unit][chunks]") {
  scene on;
  on.want(1);
  REQUIRE(on.start(1).size() == 1);
  on.want(1);
  on.request(9, 1);
  on.answer_look_ups();
  CHECK(on.started() == 1);
  CHECK(on.take<retrieval::tell_fetch>().size() == 2);
  on.report(1, fetch::measured{1ms, asker});
  on.report(1, fetch::over{content});
  const auto got = on.take<retrieval::answer>();
  REQUIRE(got.size() == 2);
  CHECK(got[1].chunk.value() == content);
  CHECK(on.answered() == answers{{9, true}});
  CHECK(on.take<retrieval::retrieved>().at(0).belongs_here);
  CHECK(on.take<retrieval::stop_fetch>().size() == 1);
  CHECK(on.machine.snapshot() == 0);
}

TEST_CASE("retrieval: one who comes when a fetch has given up gets a new one", "[unit][chunks]") {
  scene on;
  on.want(1);
  on.report(1, fetch::missed{on.start(1).at(0).who, fetch_errc::not_found});
  on.want(1);
  on.report(1, fetch::over{});
  CHECK(on.take<retrieval::answer>().at(0).chunk.error() == fetch_errc::not_found);
  CHECK(on.started() == 2);
  CHECK(on.start(1).size() == 1);
}

TEST_CASE("retrieval: a restarted fetch keeps its waiters, and gets no old answers", "[unit][chunks]") {
  scene on;
  on.want(1);
  on.want(1);
  const auto key = on.take<retrieval::start_fetch>().at(0).key;
  const auto first_request = [&] {
    auto [machine, waiters] = on.give(retrieval::starting{chunk_at(1)});
    REQUIRE(waiters.size() == 2);
    CHECK(waiters[1].until == on.now + 5s);
    test::machine_probe<fetch> run{std::move(machine)};
    run.give(waiters[0]);
    return run.take<fetch::request>().at(0).id;
  };
  const auto before = first_request();
  CHECK(on.machine.fetch_of(before) == key);
  on.now += 3s;
  CHECK(on.machine.fetch_of(first_request()) == key);
  CHECK(on.machine.fetch_of(before).empty());
  CHECK(on.take<retrieval::answer>().empty());
}

TEST_CASE("retrieval: a reader that leaves cancels its own chunks only", "[unit][chunks]") {
  scene on;
  on.want(1, 7);
  on.want(2, 7);
  on.want(2, 8);
  on.take<retrieval::tell_fetch>();
  on.give(retrieval::leave{7});
  const auto got = on.take<retrieval::answer>();
  REQUIRE(got.size() == 2);
  CHECK(got[1].id == 2);
  CHECK(got[1].chunk.error() == fetch_errc::cancelled);
  CHECK(std::holds_alternative<fetch::leave>(on.take<retrieval::tell_fetch>().at(1).input));
  CHECK(on.start(1).empty());
  CHECK(on.start(2).size() == 1);
}

TEST_CASE("retrieval: beyond the limit of fetches users wait for their turn, and peers do not",
          "[unit][chunks]") {
  scene on;
  constexpr auto limit = retrieval::fetches_max;
  for (std::uint64_t i = 0; i < limit; ++i)
    on.want(i);
  on.want(limit, 7);
  on.want(limit + 1);
  on.want(limit + 2);
  CHECK(on.started() == limit);
  CHECK(on.take<retrieval::answer>().empty());
  on.request(9, limit + 3);
  on.answer_look_ups();
  CHECK(on.answered() == answers{{9, false}});
  on.give(retrieval::leave{7});
  on.now += 1min;
  on.report(0, fetch::over{content});
  const auto next = on.take<retrieval::start_fetch>();
  REQUIRE(next.size() == 1);
  CHECK(next[0].chunk == chunk_at(limit + 1));
  CHECK(on.start(limit + 1).at(0).until == on.now + 5s);
}

TEST_CASE("retrieval: beyond the limit of waiters the node is busy", "[unit][chunks]") {
  scene on;
  for (std::uint64_t i = 0; i <= retrieval::waiters_max; ++i)
    on.want(i);
  const auto got = on.take<retrieval::answer>();
  REQUIRE(got.size() == 1);
  CHECK(got[0].id == on.last_id);
  CHECK(got[0].chunk.error() == fetch_errc::busy);
}

TEST_CASE("retrieval: the latest chunks are answered from memory", "[unit][chunks]") {
  scene on;
  for (std::uint64_t i = 0; i <= retrieval::recent_max; ++i) {
    on.want(i);
    on.report(i, fetch::measured{1ms, asker});
    on.report(i, fetch::over{content});
  }
  on.started();
  on.want(1);
  on.request(9, 1);
  CHECK(on.started() == 0);
  CHECK(on.take<retrieval::answer>().back().id == on.last_id);
  CHECK(on.answered() == answers{{9, true}});
  on.want(0);
  CHECK(on.started() == 1);
}

TEST_CASE("retrieval: a probe always asks other nodes, and keeps nothing", "[unit][chunks]") {
  scene on;
  for (const bool is_probe : {true, false, true}) {
    on.give(retrieval::want{++on.last_id, chunk_at(1), 5s, 0, is_probe});
    REQUIRE(on.started() == 1);
    on.report(1, fetch::measured{1ms, asker});
    on.report(1, fetch::over{content});
    CHECK(on.take<retrieval::answer>().at(0).chunk.value() == content);
    CHECK(on.take<retrieval::retrieved>().at(0).belongs_here == !is_probe);
  }
}

TEST_CASE("retrieval: a request is answered from the store, or forwarded until it is cancelled",
          "[unit][chunks]") {
  scene on;
  on.request(1, 1);
  on.answer_look_ups(content);
  on.request(2, 2, 0); // would pass for one of this node's users
  CHECK(on.answered() == answers{{1, true}, {2, false}});
  CHECK(on.started() == 0);
  on.request(3, 3, 4);
  on.answer_look_ups();
  const auto waiter = on.start(3).at(0);
  CHECK(waiter.hops == 4);
  CHECK(waiter.origin == overlay::address{0x20, 1});
  on.give(from_peer<wire::ChunkCancel>{asker, cancel_message{3}});
  CHECK(std::holds_alternative<fetch::leave>(on.take<retrieval::tell_fetch>().at(0).input));
  on.report(3, fetch::over{content});
  CHECK(on.answered().empty());
}

TEST_CASE("retrieval: only so many requests of a peer are forwarded", "[unit][chunks]") {
  scene on;
  const bool is_store_slow = GENERATE(false, true);
  for (std::uint64_t i = 0; i <= retrieval::requests_max; ++i) {
    on.request(i, i);
    if (!is_store_slow)
      on.answer_look_ups();
    on.started();
  }
  on.answer_look_ups();
  CHECK(on.machine.snapshot() == retrieval::requests_max);
  CHECK(on.answered() == answers{{retrieval::requests_max, false}});
}

TEST_CASE("retrieval: a slow answer is progress for the fetches that are not much older", "[unit][chunks]") {
  scene on;
  for (std::uint64_t chunk = 1; chunk <= 3; ++chunk) {
    on.want(chunk);
    on.start(chunk);
    on.now += 2s;
  }
  const auto oldest = on.take<retrieval::start_fetch>().at(0).key;
  on.report(2, fetch::measured{3s, asker});
  const auto told = on.take<retrieval::tell_fetch>();
  CHECK(told.size() == 2);
  for (const auto& order : told) {
    CHECK(order.key != oldest);
    CHECK(std::get<fetch::progress>(order.input).by == asker);
  }
}

TEST_CASE("retrieval: a reader can cancel some of its chunks", "[unit][chunks]") {
  scene on;
  on.want(1, 7);
  on.want(2, 7);
  on.want(2, 8);
  on.give(retrieval::leave{7, {chunk_at(2), chunk_at(3)}});
  const auto got = on.take<retrieval::answer>();
  REQUIRE(got.size() == 1);
  CHECK(got[0].id == 2);
  CHECK(on.start(1).size() == 1);
  CHECK(on.start(2).size() == 1);
}

} // namespace retrieval_test
