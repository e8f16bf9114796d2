// SPDX-License-Identifier: BSD-3-Clause
// What a node offers and sends one peer, in which order, and how it treats a peer that breaks the rules.
#include "actors/chunks/sync/stream_server.hpp"

#include "actors/peer/send_lane.hpp"
#include "actors/runtime/timer_table.hpp"
#include "messages/coding/chunk_kinds.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

namespace stream_server_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;
using test::addresses_of;

constexpr std::size_t plenty = 1u << 30;
const stream_name bin{"SYNC", {3}};

/// The server of one peer. The test is the peer and the store.
struct serving {
  stream_server machine;
  time_point now{1h};
  timer_table timers;
  std::vector<stream_server::collect> collects = {};
  std::vector<stream_server::read> reads = {}; ///< that the test has not answered
  std::vector<offered_message> offers = {};
  std::vector<quit_message> quits = {};
  std::vector<stream_name> completed = {};
  std::vector<std::uint32_t> sent = {}; ///< the subscription of each chunk
  std::size_t messages = 0;
  std::size_t cost = 0;
  std::size_t punished = 0;

  explicit serving(std::size_t credit = plenty) { give(stream_server::credit{credit}); }

  template <class Input>
  void give(const Input& what) {
    machine.handle(what, now);
    drain();
  }
  void pass(duration span) {
    for (const auto end = now + span; now < end;) {
      now += 1ms;
      while (const auto timer = timers.due(now)) {
        machine.expire(*timer, now);
        drain();
      }
    }
  }
  void drain() {
    while (auto next = machine.poll())
      std::visit([this](auto& one) { (*this)(one); }, *next);
  }

  void operator()(const arm& what) { timers.arm(what.timer, now + what.after); }
  void operator()(const stream_server::collect& what) { collects.push_back(what); }
  void operator()(const stream_server::read& what) { reads.push_back(what); }
  void operator()(const stream_server::completed& what) { completed.push_back(what.stream); }
  void operator()(const stream_server::punish&) { ++punished; }
  void operator()(const stream_server::send& what) {
    ++messages;
    cost += peer::credit_cost(*what.what);
    test::take_stream_frames(what.what, *this);
  }
  void operator()(const offered_message& what) { offers.push_back(what); }
  void operator()(const quit_message& what) { quits.push_back(what); }
  void operator()(const delivery_view& what) { sent.push_back(what.id); }
  void operator()(const auto&) {}

  /// Answers the latest search of the store.
  void found(std::uint64_t first, std::uint64_t last, std::vector<digest> hashes,
             std::uint64_t newest = 1'000) {
    give(stream_server::collected{collects.back().id, first, last, newest, std::move(hashes)});
  }
  void found(std::uint64_t first, std::uint64_t last) { found(first, last, addresses_of(first, last)); }
  /// The peer subscribes, and wants all chunks of the first offer.
  void want(std::uint32_t id, std::uint64_t first, std::uint64_t last, bool is_live) {
    give(subscribe_message{id, bin, first, is_live ? 0 : last + 1});
    found(first, last);
    give(wanted_message{id, std::vector<bool>(last - first + 1, true), last + 1, 0});
  }
  void read_one(std::size_t size = sizeof(digest), std::size_t deleted = 0) {
    const auto which = reads.front();
    reads.erase(reads.begin());
    std::vector<bytes> chunks;
    for (const auto& one : which.which)
      chunks.push_back(chunks.size() < deleted ? bytes{} : test::chunk_with(one, size));
    give(stream_server::was_read{which.id, std::move(chunks)});
  }
  void read_all() {
    while (!reads.empty())
      read_one();
  }
};

// ---- offers

TEST_CASE("stream server: a range is offered, and the wanted chunks are sent", "[unit][chunks]") {
  serving to;
  to.give(subscribe_message{7, bin, 1, 100});
  REQUIRE(to.collects.size() == 1);
  CHECK(to.collects[0].stream == bin);
  CHECK(to.collects[0].first == 1);
  CHECK(to.collects[0].last == 100);
  to.found(1, 3);
  REQUIRE(to.offers.size() == 1);
  CHECK(to.offers[0].id == 7);
  CHECK(to.offers[0].first == 1);
  CHECK(to.offers[0].last == 3);
  CHECK(to.offers[0].newest == 1'000);
  CHECK(to.offers[0].hashes == addresses_of(1, 3));

  // The next range is searched while the chunks are read.
  to.give(wanted_message{7, {true, false, true}, 4, 100});
  REQUIRE(to.collects.size() == 2);
  CHECK(to.collects[1].first == 4);
  REQUIRE(to.reads.size() == 1);
  CHECK(to.reads[0].which == std::vector{test::address_of(1), test::address_of(3)});
  to.found(4, 9);
  CHECK(to.offers.size() == 2);
  to.read_all();
  CHECK(to.sent == std::vector<std::uint32_t>{7, 7});
  CHECK(to.completed.empty());
  to.give(wanted_message{7, {}, 0, 0, false});
  REQUIRE(to.quits.size() == 1);
  CHECK(to.quits[0].why == quit_reason::complete);
  CHECK(to.completed == std::vector{bin});
  CHECK(to.punished == 0);
}

// In Swarm's tests, a stream has 10 as its cursor, and a stub adds 1 to both ends of each range.
TEST_CASE("stream server: Swarm's exchanges begin with the same ranges", "[unit][chunks]") {
  serving to;
  to.give(subscribe_message{1, bin, 5, 8}); // "history only"
  CHECK(to.collects.back().first == 5);
  CHECK(to.collects.back().last == 8);
  to.found(6, 9);
  to.give(subscribe_message{2, bin, 0, 0}); // "live and history", whose live part begins at the cursor
  CHECK(to.collects.back().first == 0);
  CHECK(to.collects.back().last == 0);
  to.found(11, 11);
  to.give(subscribe_message{3, bin, 5, 8});
  to.found(6, 9);
  REQUIRE(to.offers.size() == 3);
  CHECK(to.offers[0].first == 6);
  CHECK(to.offers[0].last == 9);
  CHECK(to.offers[1].first == 11);
  CHECK(to.offers[2].first == 6);
  CHECK(to.offers[2].last == 9);
}

TEST_CASE("stream server: new chunks are offered at once, but together if many come", "[unit][chunks]") {
  serving to;
  to.give(subscribe_message{1, bin, 10, 0});
  to.found(10, 9, {});
  to.pass(1s);
  CHECK(to.collects.size() == 1);
  to.give(stream_server::grown{{"SYNC", {4}}});
  CHECK(to.collects.size() == 1);
  to.give(stream_server::grown{bin});
  REQUIRE(to.collects.size() == 2);
  CHECK(to.collects[1].first == 10);
  to.found(10, 9, {}); // deleted already
  for (int i = 0; i < 49; ++i) {
    to.give(stream_server::grown{bin});
    to.pass(1ms);
  }
  CHECK(to.collects.size() == 2);
  to.pass(1ms);
  CHECK(to.collects.size() == 3);
  CHECK(to.offers.empty());
  to.found(10, 59);
  CHECK(to.offers.size() == 1);
}

TEST_CASE("stream server: a chunk that comes during a search is not forgotten", "[unit][chunks]") {
  serving to;
  to.give(subscribe_message{1, bin, 0, 0});
  to.give(stream_server::grown{bin});
  to.found(1, 0, {});
  to.pass(50ms);
  REQUIRE(to.collects.size() == 2);
  CHECK(to.collects[1].first == 1); // not from the latest chunk on, which may be the second one by now
}

TEST_CASE("stream server: a range without chunks is covered by an offer", "[unit][chunks]") {
  serving to;
  to.give(subscribe_message{1, bin, 10, 5'000});
  to.found(10, 4'000, {});
  REQUIRE(to.offers.size() == 1);
  CHECK(to.offers[0].last == 4'000);
  CHECK(to.offers[0].hashes.empty());
  to.give(wanted_message{1, {}, 4'001, 5'000});
  CHECK(to.collects.back().first == 4'001);
}

TEST_CASE("stream server: the end of a stream is told behind its last chunks", "[unit][chunks]") {
  serving to;
  to.want(1, 1, 100, true);
  to.give(stream_server::not_collected{to.collects.back().id, quit_reason::complete});
  CHECK(to.quits.empty());
  to.read_all();
  CHECK(to.sent.size() == 100);
  REQUIRE(to.quits.size() == 1);
  CHECK(to.quits[0].why == quit_reason::complete);
  to.give(subscribe_message{2, {"NONE", {}}, 1, 0});
  to.give(stream_server::not_collected{to.collects.back().id, quit_reason::unknown_stream});
  REQUIRE(to.quits.size() == 2);
  CHECK(to.quits[1].why == quit_reason::unknown_stream);
}

// ---- chunks

TEST_CASE("stream server: historical chunks get an eighth while there are live ones", "[unit][chunks]") {
  serving to{0};
  to.want(1, 1, 512, false);
  to.want(2, 1'001, 1'512, true);
  to.want(3, 1'001, 1'512, true);
  to.give(stream_server::credit{plenty});
  to.read_all();
  std::string order;
  for (std::size_t i = 0; i < to.sent.size(); i += stream_server::read_size)
    order += std::to_string(to.sent[i]);
  CHECK(order == "232323213232323123111111");
  CHECK(to.sent.size() == 3 * 512);
}

TEST_CASE("stream server: chunks are only read when there is credit for them", "[unit][chunks]") {
  serving to{0};
  to.want(1, 1, 512, true);
  CHECK(to.reads.empty());
  to.cost = 0; // of the offer
  for (std::size_t all = 0; to.sent.size() < 512;) {
    to.give(stream_server::credit{100'000});
    all += 100'000;
    while (!to.reads.empty())
      to.read_one(chunk_data_max);
    REQUIRE(to.cost <= all);
    REQUIRE(all < 512 * 5'000);
  }
}

TEST_CASE("stream server: requests and answers need no credit, up to a limit", "[unit][chunks]") {
  serving to{0};
  const stream_server::say answer{encode_answer(1, bytes(chunk_data_max))};
  const auto cost = peer::credit_cost(*answer.what);
  const auto limit = (stream_server::unpaid_max + cost - 1) / cost;
  for (std::size_t i = 0; i < limit + 10; ++i)
    to.give(answer);
  CHECK(to.messages == limit);
  to.give(subscribe_message{1, bin, 1, 9});
  to.found(1, 9);
  CHECK(to.offers.size() == 1);
  to.give(stream_server::credit{1});
  to.give(answer);
  CHECK(to.messages == limit + 2);
}

TEST_CASE("stream server: the peer learns that wanted chunks were deleted", "[unit][chunks]") {
  serving to;
  to.want(1, 1, 100, true);
  to.read_one(100, 3);
  CHECK(to.sent.size() == 61);
  CHECK(to.offers.size() == 1);
  to.read_one();
  CHECK(to.sent.size() == 97);
  REQUIRE(to.offers.size() == 2);
  CHECK(to.offers[1].first == 1);
  CHECK(to.offers[1].last == 100);
  CHECK(to.offers[1].hashes.empty());
}

TEST_CASE("stream server: chunks that could not be read do not count as deleted", "[unit][chunks]") {
  serving to;
  to.want(1, 1, 3, true);
  to.give(stream_server::was_read{to.reads.front().id, {test::chunk_with(test::address_of(1))}});
  CHECK(to.sent.size() == 1);
  CHECK(to.offers.size() == 1);
}

TEST_CASE("stream server: nothing is sent for a subscription that has ended", "[unit][chunks]") {
  serving to;
  to.want(1, 1, 512, true);
  const auto search = to.collects.back().id;
  to.give(unsubscribe_message{1});
  REQUIRE(to.quits.size() == 1);
  CHECK(to.quits[0].why == quit_reason::unsubscribed);
  to.give(subscribe_message{1, bin, 1, 0}); // the same id again
  to.give(stream_server::collected{search, 513, 600, 600, addresses_of(513, 600)});
  to.read_all();
  CHECK(to.sent.empty());
  CHECK(to.offers.size() == 1);
  to.found(1, 5);
  CHECK(to.offers.size() == 2);
}

// ---- peers that break the rules

TEST_CASE("stream server: nonsense ends its subscription, and no other", "[unit][chunks]") {
  serving to;
  to.give(subscribe_message{9, bin, 1, 100});
  to.found(1, 100);

  to.give(subscribe_message{9, bin, 1, 8}); // in use
  CHECK(to.punished == 1);
  CHECK(to.collects.size() == 1);

  to.give(subscribe_message{1, bin, 1, 100});
  to.give(wanted_message{1, {true}, 2, 100}); // before the offer
  CHECK(to.punished == 2);
  to.want(1, 1, 512, true);
  to.found(513, 600);
  to.give(wanted_message{1, {true}, 601, 0}); // it cannot have all chunks yet
  CHECK(to.punished == 3);
  CHECK(to.quits.size() == 2);

  to.give(unsubscribe_message{77}); // may have crossed with a quit
  to.give(wanted_message{77, {true}, 1, 0});
  CHECK(to.punished == 3);
  CHECK(to.quits.size() == 3);

  to.reads.clear();
  to.give(stream_server::was_read{0, {}});
  to.give(stream_server::was_read{0, {}});
  to.give(wanted_message{9, std::vector<bool>(104, true), 101, 0, false});
  to.read_all();
  CHECK(to.sent == std::vector<std::uint32_t>(100, 9));
}

TEST_CASE("stream server: a peer can have 128 subscriptions", "[unit][chunks]") {
  serving to;
  for (std::uint32_t i = 0; i <= stream_server::subscriptions_max; ++i) {
    to.give(subscribe_message{i, bin, 1, 0});
    if (i < stream_server::subscriptions_max)
      to.found(1, 9);
  }
  REQUIRE(to.quits.size() == 1);
  CHECK(to.quits[0].id == stream_server::subscriptions_max);
  CHECK(to.quits[0].why == quit_reason::too_many);
  to.give(unsubscribe_message{5});
  to.give(subscribe_message{1'000, bin, 1, 0});
  CHECK(to.quits.size() == 2);
}

TEST_CASE("stream server: a peer cannot keep the store busy with searches", "[unit][chunks]") {
  serving to;
  for (int i = 0; i < 1'000; ++i) {
    to.give(subscribe_message{1, bin, 1, 0});
    to.give(unsubscribe_message{1});
  }
  CHECK(to.collects.size() == stream_server::subscriptions_max);
  to.found(1, 9);
  to.give(subscribe_message{1, bin, 1, 0});
  CHECK(to.collects.size() == stream_server::subscriptions_max + 1);
}

TEST_CASE("stream server: the longest bin sends a whole batch in its turn", "[unit][chunks]") {
  serving to{0};
  for (const std::uint32_t id : {1U, 2U}) {
    const std::uint64_t last = 10'000ULL * id;
    to.give(subscribe_message{id, bin, 1, last});
    to.found(1, batch_max);
    to.give(wanted_message{id, std::vector<bool>(batch_max, true), batch_max + 1, last});
  }
  to.give(stream_server::credit{plenty});
  to.read_all();
  std::vector<std::uint32_t> turns(2 * batch_max, 1);
  std::fill_n(turns.begin() + stream_server::read_size, batch_max, 2);
  CHECK(to.sent == turns);
}

} // namespace stream_server_test
