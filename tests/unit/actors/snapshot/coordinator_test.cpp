// SPDX-License-Identifier: BSD-3-Clause
#include "actors/snapshot/coordinator.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace coordinator_test {

using namespace troupe;
using namespace troupe::snapshot;

namespace {

const peer_id self = test::actor_number(1);
const peer_id anna = test::actor_number(2);
const peer_id bert = test::actor_number(3);
constexpr time_point start{std::chrono::hours{1}};

struct stage {
  coordinator core{self, {}};
  std::vector<coordinator::send_message> sent;
  std::vector<result_ptr> ended_ones;
  std::size_t saves = 0;

  stage() {
    for (const auto& peer : {anna, bert})
      core.handle(joined_session{peer}, start);
  }
  void drain() {
    while (auto effect = core.poll()) {
      if (auto* order = std::get_if<coordinator::send_message>(&*effect))
        sent.push_back(*order);
      else if (const auto* done = std::get_if<ended>(&*effect))
        ended_ones.push_back(done->what);
      else if (std::holds_alternative<coordinator::save_services>(*effect))
        ++saves;
    }
  }
  snapshot_id begin() {
    const auto id = core.handle(take{}, start).value();
    drain();
    return id;
  }
  template <class Input>
  void tell(Input what, time_point at = start) {
    core.handle(std::move(what), at);
    drain();
  }
  void report(const snapshot_id& id, const peer_id& from) {
    tell(told_by_peer{from, node_report{id, {{"echo"}}}});
  }
};

} // namespace

TEST_CASE("snapshots: one is complete when all members have reported", "[unit][snapshot]") {
  stage on;
  const auto id = on.begin();
  CHECK(on.saves == 1);
  CHECK(on.sent.size() == 2); // a marker for each peer
  on.tell(services_saved{id, std::vector<saved>{{"echo"}}});
  on.report(id, anna);
  on.report(id, anna); // a repetition
  CHECK(on.ended_ones.empty());
  on.report(id, bert);
  REQUIRE(on.ended_ones.size() == 1);
  CHECK(on.ended_ones.front()->consistent());
  CHECK(on.ended_ones.front()->nodes.size() == 3);
}

TEST_CASE("snapshots: one is aborted at once when a member leaves or cannot save, and the next one works",
          "[unit][snapshot]") {
  stage on;
  auto id = on.begin();
  on.report(id, anna);
  on.tell(told_by_peer{bert, aborted{id, "bank: the state is too large"}});
  id = on.begin();
  on.report(id, anna);
  on.tell(left_session{bert});
  REQUIRE(on.ended_ones.size() == 2);
  CHECK(on.ended_ones[0]->why == "bank: the state is too large");
  CHECK(on.ended_ones[1]->why == short_name(bert) + " has left");
  for (const auto& each : on.ended_ones) {
    CHECK(each->how == result::state::aborted);
    CHECK(each->nodes.empty()); // partial data is never shown
  }
  id = on.begin();
  on.tell(services_saved{id, std::vector<saved>{}});
  on.report(id, anna);
  CHECK(on.ended_ones.back()->consistent());
}

TEST_CASE("snapshots: a silent member costs no more than the time limit", "[unit][snapshot]") {
  stage on;
  const auto id = on.begin();
  on.tell(services_saved{id, std::vector<saved>{}});
  on.report(id, bert);
  on.core.expire(timer_id{1}, start + coordinator::time_max);
  on.drain();
  REQUIRE(on.ended_ones.size() == 1);
  CHECK(on.ended_ones.front()->why == "no report from " + short_name(anna) + " within 5 s");
  on.report(id, anna); // too late
  CHECK(on.ended_ones.size() == 1);
}

TEST_CASE("snapshots: too many at once are refused, here and for others", "[unit][snapshot]") {
  stage on;
  for (std::size_t i = 0; i < coordinator::running_max; ++i)
    on.begin();
  CHECK(on.core.handle(take{}, start).error().text == "8 snapshots are running already; wait for one");
  for (std::size_t i = 0; i <= coordinator::running_max; ++i)
    on.tell(told_by_peer{anna, marker{{anna, i + 1}, {}}});
  CHECK(std::holds_alternative<aborted>(on.sent.back().what));
  CHECK(on.saves == 2 * coordinator::running_max);
}

TEST_CASE("snapshots: a peer that takes too many does not keep others from it", "[unit][snapshot]") {
  stage on;
  for (std::size_t i = 0; i <= coordinator::running_max; ++i)
    on.tell(told_by_peer{anna, marker{{anna, i + 1}, {}}});
  const auto before = on.saves;
  on.tell(told_by_peer{bert, marker{{bert, 1}, {}}});
  CHECK(on.saves == before + 1);
}

TEST_CASE("snapshots: a peer cannot begin or end those of another one", "[unit][snapshot]") {
  stage on;
  const auto id = on.begin();
  on.tell(told_by_peer{anna, marker{{bert, 1}, {}}});
  CHECK(on.saves == 1);
  const auto stranger = test::actor_number(9);
  on.tell(told_by_peer{stranger, aborted{id, "no"}});
  on.report(id, stranger);
  CHECK(on.ended_ones.empty());
}

TEST_CASE("snapshots: only recent results are kept, the newest first", "[unit][snapshot]") {
  stage on;
  snapshot_id last;
  for (std::size_t i = 0; i < coordinator::kept_max + 5; ++i) {
    last = on.begin();
    on.tell(services_saved{last, unexpected(explained{"bank: no answer"})});
  }
  CHECK(on.core.snapshot().size() == coordinator::kept_max);
  CHECK(on.core.snapshot().front()->id == last);
}

} // namespace coordinator_test
