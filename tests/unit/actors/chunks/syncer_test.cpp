// SPDX-License-Identifier: BSD-3-Clause
// How a node gets the chunks of a peer's stream, and what it refuses.
#include "actors/chunks/sync/syncer.hpp"

#include "actors/runtime/timer_table.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

namespace syncer_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;
using test::address_of;
using test::addresses_of;

constexpr std::uint32_t live = 20;
constexpr std::uint32_t history = 21;
using ranges = std::vector<interval>;

intervals done_with(const ranges& which) {
  intervals made{1};
  for (const auto& one : which)
    made.add(one);
  return made;
}

/// A syncer. The test is the peer and the store.
struct syncing {
  syncer machine;
  time_point now{1h};
  timer_table timers;
  std::vector<subscribe_message> subscribed = {};
  std::vector<wanted_message> wanted = {};
  std::vector<std::uint32_t> unsubscribed = {};
  std::vector<std::uint32_t> checks = {};
  std::vector<std::uint32_t> released = {};
  std::vector<ranges> saved = {};
  std::vector<std::uint32_t> kept = {};
  std::optional<stream_errc> refused = {};
  std::optional<quit_reason> ended = {};

  explicit syncing(std::uint64_t last = 0, const ranges& done = {}, bool is_live = true,
                   std::function<bool(const digest&)> fits = nullptr)
    : machine({{"SYNC", {3}}, last, done_with(done), live, is_live, std::move(fits)}) {
    machine.start(now);
    drain();
  }

  template <class Input>
  void give(const Input& what) {
    machine.handle(what, now);
    drain();
  }
  void pass(duration span) {
    for (const auto end = now + span; now < end;) {
      now += 100ms;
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
  void operator()(const syncer::send& what) { test::take_stream_frames(what.what, *this); }
  void operator()(const syncer::check& what) { checks.push_back(what.id); }
  void operator()(const syncer::release& what) { released.push_back(what.id); }
  void operator()(const syncer::save& what) { saved.push_back(what.done.ranges()); }
  void operator()(const syncer::keep& what) { kept.push_back(what.id); }
  void operator()(const syncer::refuse& what) { refused = what.why; }
  void operator()(const syncer::ended& what) { ended = what.why; }
  void operator()(const subscribe_message& what) { subscribed.push_back(what); }
  void operator()(const wanted_message& what) { wanted.push_back(what); }
  void operator()(const unsubscribe_message& what) { unsubscribed.push_back(what.id); }
  void operator()(const auto&) {}

  /// The peer offers all numbers of a range, of which the store lacks some.
  void offer(std::uint32_t id, std::uint64_t first, std::uint64_t last) {
    give(offered_message{id, first, last, last, addresses_of(first, last)});
  }
  void offer(std::uint32_t id, std::uint64_t first, std::uint64_t last, std::vector<bool> missing) {
    offer(id, first, last);
    give(syncer::checked{id, std::move(missing)});
  }
  void offer_nothing(std::uint32_t id, std::uint64_t first, std::uint64_t last) {
    give(offered_message{id, first, last, last, {}});
  }
  bool deliver(std::uint32_t id, std::uint64_t number) {
    const bool is_taken = machine.handle(syncer::delivered{id, address_of(number)}, now);
    drain();
    return is_taken;
  }
};

// ---- what is requested

TEST_CASE("syncer: gets new chunks and the first gap at the same time", "[unit][chunks]") {
  syncing on{100, {{1, 10}, {31, 40}}};
  REQUIRE(on.subscribed.size() == 2);
  CHECK(on.subscribed[0].id == live);
  CHECK(on.subscribed[0].first == 101);
  CHECK(on.subscribed[0].last == 0);
  CHECK(on.subscribed[1].id == history);
  CHECK(on.subscribed[1].first == 11);
  CHECK(on.subscribed[1].last == 30);
  CHECK(syncing{0}.subscribed.size() == 1);
  CHECK(syncing{40, {{1, 40}}}.subscribed.size() == 1);
  CHECK(syncing{40, {{1, 40}}, false}.ended == quit_reason::complete);
}

// Swarm: a client of a live stream gets 3 hashes, From 5 and To 8, and knows the second one. It answers with
// Want 0x05, From 9 and To 0.
TEST_CASE("syncer: answers an offer as Swarm does", "[unit][chunks]") {
  syncing on{4, {{1, 4}}};
  on.give(offered_message{live, 5, 8, 8, addresses_of(5, 7)});
  on.give(syncer::checked{live, {true, false, true}});
  REQUIRE(on.wanted.size() == 1);
  CHECK(on.wanted[0].wanted == std::vector<bool>{true, false, true, false, false, false, false, false});
  CHECK(on.wanted[0].first == 9);
  CHECK(on.wanted[0].last == 0);
  CHECK(on.wanted[0].more);
}

TEST_CASE("syncer: answers an offer once all chunks of the one before are stored", "[unit][chunks]") {
  syncing on;
  on.offer(live, 1, 3, {true, false, true});
  on.offer(live, 4, 5);
  CHECK(on.deliver(live, 1));
  CHECK(on.deliver(live, 3));
  on.give(syncer::stored{live, 1});
  CHECK(on.released.empty());
  CHECK(on.checks.size() == 1);
  on.give(syncer::stored{live, 1});
  CHECK(on.released == std::vector{live});
  REQUIRE(on.saved.size() == 1);
  CHECK(on.saved[0] == ranges{{1, 3}});
  CHECK(on.checks.size() == 2);
  on.give(syncer::checked{live, {false, false}}); // both are known
  CHECK(on.wanted.size() == 2);
  CHECK(on.released.size() == 2);
}

TEST_CASE("syncer: answers the last offer of a file when the file is durable", "[unit][chunks]") {
  syncing on;
  on.machine = syncer{{{"FILE", {}}, 2, intervals{1}, live, false, nullptr, true}};
  on.machine.start(on.now);
  on.drain();
  on.offer(history, 1, 1, {true});
  on.offer_nothing(history, 2, 2);
  CHECK(on.deliver(history, 1));
  CHECK(on.kept.empty());
  on.give(syncer::stored{history, 1});
  CHECK(on.kept == std::vector{history});
  CHECK(on.wanted.size() == 1);
  on.give(syncer::stored{history, 1});
  CHECK(on.wanted.size() == 2);
  CHECK(on.ended == quit_reason::complete);
}

TEST_CASE("syncer: fills all gaps, and saves when history is complete", "[unit][chunks]") {
  syncing on{100, {{6, 10}, {22, 50}, {92, 99}}, false};
  const auto next = [&] { return ranges{{on.wanted.back().first, on.wanted.back().last}}; };
  on.offer_nothing(history, 1, 5);
  CHECK(next() == ranges{{11, 21}});
  on.offer(history, 11, 15, std::vector<bool>(5));
  CHECK(next() == ranges{{16, 21}});
  on.offer_nothing(history, 16, 21);
  CHECK(next() == ranges{{51, 91}});
  on.offer_nothing(history, 51, 91);
  CHECK(next() == ranges{{100, 100}});
  CHECK(on.saved.size() == 1);
  CHECK_FALSE(on.machine.snapshot().is_synced);
  on.offer(history, 100, 100, {true});
  CHECK_FALSE(on.wanted.back().more);
  CHECK(on.deliver(history, 100));
  CHECK_FALSE(on.ended);
  on.give(syncer::stored{history, 1});
  CHECK(on.saved.size() == 2);
  CHECK(on.saved.back() == ranges{{1, 100}});
  CHECK(on.ended == quit_reason::complete);
  CHECK(on.machine.snapshot().is_synced);
}

TEST_CASE("syncer: saves at most once per second", "[unit][chunks]") {
  syncing on;
  for (std::uint64_t i = 1; i <= 50; ++i) {
    on.offer(live, i, i, {false});
    on.pass(100ms);
  }
  CHECK(on.saved.size() >= 5);
  CHECK(on.saved.size() <= 6);
  on.pass(1s);
  CHECK(on.saved.back() == ranges{{1, 50}});
  const auto before = on.saved.size();
  on.pass(10s);
  CHECK(on.saved.size() == before);
}

TEST_CASE("syncer: tells how far it is behind", "[unit][chunks]") {
  syncing on{100, {{1, 40}}};
  CHECK(on.machine.snapshot().lag == 60);
  on.give(offered_message{live, 101, 110, 200, addresses_of(101, 110)});
  CHECK(on.machine.snapshot().newest == 200);
  CHECK(on.machine.snapshot().lag == 160);
  on.give(syncer::checked{live, std::vector<bool>(10)});
  CHECK(on.machine.snapshot().lag == 150);
}

// ---- the stream ends

TEST_CASE("syncer: ends when the peer cannot serve the stream", "[unit][chunks]") {
  syncing on{100};
  on.offer(live, 101, 102, {true, true});
  on.give(quit_message{history, quit_reason::failed});
  CHECK(on.ended == quit_reason::failed);
  CHECK(on.released == std::vector{live});
  CHECK(std::ranges::count(on.unsubscribed, live) == 1);
  CHECK_FALSE(on.deliver(live, 101));
  CHECK_FALSE(on.refused);
}

TEST_CASE("syncer: a complete stream ends when its last chunks are stored", "[unit][chunks]") {
  syncing on;
  on.offer(live, 1, 1, {true});
  CHECK(on.deliver(live, 1));
  on.give(quit_message{live, quit_reason::complete});
  CHECK_FALSE(on.ended);
  on.give(syncer::stored{live, 1});
  CHECK(on.ended == quit_reason::complete);
}

// ---- what is refused

TEST_CASE("syncer: refuses offers of other ranges than it has requested", "[unit][chunks]") {
  const auto refused = [](std::uint32_t id, std::uint64_t first, std::uint64_t last, std::uint64_t newest) {
    syncing on{100};
    on.give(offered_message{id, first, last, newest, {address_of(1)}});
    CHECK(on.unsubscribed.size() == (on.refused ? 2 : 0));
    return on.refused;
  };
  CHECK_FALSE(refused(history, 1, 100, 100));
  CHECK(refused(history, 2, 100, 100) == stream_errc::wrong_range);
  CHECK(refused(history, 1, 101, 101) == stream_errc::wrong_range);
  CHECK(refused(live, 100, 101, 101) == stream_errc::wrong_range);
  CHECK(refused(live, 102, 103, 103) == stream_errc::wrong_range);
  constexpr auto end = std::uint64_t{1} << 63;
  CHECK_FALSE(refused(live, 101, end - 1, end - 1));
  CHECK(refused(live, 101, end, end - 1) == stream_errc::wrong_range);
  CHECK(refused(live, 101, 101, end) == stream_errc::wrong_range);
  CHECK(syncing{end}.refused == stream_errc::wrong_range);

  syncing on;
  on.offer(live, 1, 1, {true});
  on.offer(live, 2, 2);
  CHECK_FALSE(on.refused);
  on.offer(live, 3, 3); // that was not requested yet
  CHECK(on.refused == stream_errc::wrong_range);
}

TEST_CASE("syncer: refuses more hashes than a range or an offer can have", "[unit][chunks]") {
  syncing on;
  on.give(offered_message{live, 1, 2, 2, addresses_of(1, 3)});
  CHECK(on.refused == stream_errc::wrong_hashes);
  syncing other;
  other.offer(live, 1, batch_max + 1);
  CHECK(other.refused == stream_errc::wrong_hashes);
}

TEST_CASE("syncer: refuses streams that never end", "[unit][chunks]") {
  syncing on;
  on.offer_nothing(live, 1, 1'000'000);
  CHECK(on.refused == stream_errc::endless_stream);

  syncing slow{1'000'000};
  for (std::uint64_t i = 1; i <= syncer::small_steps_max; ++i)
    slow.offer_nothing(history, i, i);
  CHECK_FALSE(slow.refused);
  slow.offer_nothing(history, syncer::small_steps_max + 1, syncer::small_steps_max + 1);
  CHECK(slow.refused == stream_errc::endless_stream);

  syncing honest{1'000'000}; // many chunks were deleted
  for (std::uint64_t i = 0; i < 100; ++i)
    honest.offer_nothing(history, i * 1'000 + 1, i * 1'000 + 1'000);
  CHECK_FALSE(honest.refused);
}

TEST_CASE("syncer: refuses chunks that do not belong to the stream", "[unit][chunks]") {
  syncing on{0, {}, true, [](const digest& one) { return test::number_of(one) != 7; }};
  on.offer(live, 1, 5, std::vector<bool>(5));
  CHECK_FALSE(on.refused);
  on.offer(live, 6, 9);
  CHECK(on.refused == stream_errc::wrong_bin);
}

TEST_CASE("syncer: refuses chunks that it did not request, or has got already", "[unit][chunks]") {
  // A chunk with false content is one of them, as its address is computed from the content.
  for (const std::uint64_t false_one : {1u, 2u, 99u}) {
    syncing on;
    on.offer(live, 1, 3, {true, false, true});
    CHECK(on.deliver(live, 1));
    CHECK_FALSE(on.deliver(live, false_one));
    CHECK(on.refused == stream_errc::unrequested_chunk);
  }
  syncing on;
  on.give(offered_message{live, 1, 2, 2, {address_of(1), address_of(1)}});
  on.give(syncer::checked{live, {true, true}});
  CHECK(std::ranges::count(on.wanted.back().wanted, true) == 1);
}

TEST_CASE("syncer: each error has a text and a cost", "[unit][chunks]") {
  std::set<std::string_view> texts;
  for (std::uint8_t i = 1; i <= 9; ++i) {
    const auto code = static_cast<stream_errc>(i);
    texts.insert(describe(code));
    CHECK(cost_of(code) > 0);
  }
  CHECK(texts.size() == 9);
  CHECK(cost_of(stream_errc::false_chunk) == 50);
  CHECK(cost_of(stream_errc::too_slow) == 5);
}

// ---- what is no fault

TEST_CASE("syncer: goes on without chunks that the peer has deleted", "[unit][chunks]") {
  syncing on;
  on.offer(live, 1, 3, {true, true, true});
  CHECK(on.deliver(live, 2));
  on.offer_nothing(live, 1, 3);
  CHECK(on.saved.empty());
  on.give(syncer::stored{live, 1});
  REQUIRE(on.saved.size() == 1);
  CHECK(on.saved[0] == ranges{{1, 3}});
  on.offer(live, 4, 4, {true});
  CHECK(on.deliver(live, 4));
  CHECK_FALSE(on.refused);
}

TEST_CASE("syncer: requests a batch again when its chunks stop coming", "[unit][chunks]") {
  syncing on{100, {{1, 50}}};
  on.offer(history, 51, 53, {true, true, true});
  for (std::uint64_t i = 51; i < 53; ++i) {
    on.pass(9s);
    CHECK(on.deliver(history, i));
    on.give(syncer::stored{history, 1});
  }
  CHECK(on.unsubscribed.empty());
  on.pass(11s);
  CHECK(on.unsubscribed == std::vector{history});
  CHECK(on.released == std::vector{history});
  CHECK(on.subscribed.size() == 2);

  // What the peer has sent before it knew.
  on.offer(history, 54, 60);
  CHECK(on.deliver(history, 53));
  on.give(quit_message{history, quit_reason::unsubscribed});
  REQUIRE(on.subscribed.size() == 3);
  CHECK(on.subscribed[2].id == history);
  CHECK(on.subscribed[2].first == 51);
  CHECK(on.subscribed[2].last == 100);
  on.offer(history, 51, 60);
  CHECK(on.checks.size() == 1); // the store does not know the last chunk yet
  on.give(syncer::stored{history, 1});
  CHECK(on.checks.size() == 2);
  CHECK_FALSE(on.refused);
}

TEST_CASE("syncer: gives up a peer that never sends what it offers", "[unit][chunks]") {
  syncing on;
  std::size_t rounds = 0;
  for (; rounds < 100 && !on.refused; ++rounds) {
    on.offer(live, 1, 1, {true});
    on.pass(11s);
    on.give(quit_message{live, quit_reason::unsubscribed});
  }
  CHECK(on.refused == stream_errc::too_slow);
  CHECK(rounds == syncer::pauses_max + 1);

  syncing silent; // does not even answer
  silent.offer(live, 1, 1, {true});
  silent.pass(59s);
  CHECK_FALSE(silent.refused);
  silent.pass(2s);
  CHECK(silent.refused == stream_errc::too_slow);
  CHECK(silent.unsubscribed.size() == 1);
  CHECK(silent.released.size() == 1);
}

TEST_CASE("syncer: waits as long as other streams of the peer use the link", "[unit][chunks]") {
  syncing on;
  on.offer(live, 1, 1, {true});
  for (int i = 0; i < 20; ++i) {
    on.pass(syncer::chunk_within - 1s);
    on.give(syncer::reassured{});
  }
  CHECK(on.unsubscribed.empty());
  CHECK_FALSE(on.refused);
  on.pass(syncer::chunk_within + 1s);
  CHECK(on.unsubscribed == std::vector{live});
}

} // namespace syncer_test
