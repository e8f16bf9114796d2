// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/lane_recorder.hpp"

#include "messages/codec/finished_table.hpp"
#include "tests/support/session_pair.hpp"

#include <catch2/catch.hpp>

namespace lane_recorder_test {

using namespace troupe;
using namespace troupe::peer;
using namespace troupe::peer::testing;
using namespace std::chrono_literals;

namespace {

/// The recorder of the first side of a session, whose one lane belongs to the service "bank".
struct recorded_side {
  session_pair pair{1};
  slot lane = pair.join();
  lane_recorder recorder{*pair.sides[0].machine, {}, std::make_shared<std::atomic<std::size_t>>()};
  std::map<std::uint64_t, std::shared_ptr<const lane_cut>> cuts;
  std::map<std::uint64_t, lane_records> ended;
  std::string passed;
  std::uint64_t next_number = 1;

  void wait(duration span = {}) {
    pair.drain(0);
    pair.run(span);
    recorder.advance(pair.now);
    while (auto effect = recorder.poll())
      if (const auto* order = std::get_if<lane_recorder::pass>(&*effect)) {
        for (const auto& frame : order->frames.run.items)
          passed += as_text(order->frames.run.payload(frame));
      } else if (const auto* recording = std::get_if<lane_recorder::ended>(&*effect)) {
        REQUIRE(ended.emplace(recording->cut->token, recording->records).second);
      }
  }
  void order(cut_step step, std::uint64_t token = 1) {
    if (step == cut_step::begin)
      cuts[token] =
        std::make_shared<lane_cut>(lane_cut{.token = token,
                                            .services = {{brb_lane, "bank"}},
                                            .listed_bytes_max = 3 * snapshot::recorded_frame::overhead,
                                            .describe = [](auto&...) { return "letter"; }});
    recorder.handle({cuts.at(token), step, "bank"}, pair.now);
    wait();
  }
  void cut(std::uint64_t token = 1) {
    for (const auto step : {cut_step::begin, cut_step::mark, cut_step::release})
      order(step, token);
  }
  /// One run: each letter is a message, and each digit the marker of that snapshot.
  void receive(std::string_view frames, std::size_t capacity = 1'024) {
    frame_writer writer{frame_numbered, capacity};
    for (const char frame : frames)
      if (frame <= '9')
        writer.append(lane_marker_type, view_of(static_cast<std::uint64_t>(frame - '0')));
      else
        writer.append(7, view_of(frame));
    auto run = frames_in(writer.take());
    run.first = std::exchange(next_number, next_number + frames.size());
    pair.sides[0].machine->receive(lane, run, pair.now);
    recorder.receive(lane, {{}, brb_lane, run, nullptr}, pair.now);
    wait();
  }
  void send(std::uint32_t value) {
    recorder.before_send(lane, pair.now);
    pair.send(0, lane, value);
  }
  const snapshot::lane_record& record(std::uint64_t token = 1) const { return ended.at(token).value().at(0); }
  std::string in_flight(std::uint64_t token = 1) const {
    std::string letters;
    for (const auto& frame : record(token).in_flight)
      letters += as_text(frame.payload);
    return letters;
  }
};

} // namespace

TEST_CASE("lane recorder: frames wait for the service, and are recorded up to the marker", "[unit][peer]") {
  recorded_side side;
  side.receive("a");
  side.order(cut_step::begin);
  side.receive("b");
  side.send(100);
  side.order(cut_step::mark);
  CHECK(side.passed == "a");
  side.order(cut_step::release);
  side.send(200);
  side.receive("c1d");
  CHECK(side.passed == "abcd");
  CHECK(side.in_flight() == "bc");
  CHECK((side.record().received == 1 && side.record().sent == 1 && !side.record().is_blurred));
  side.wait(10ms);
  CHECK(side.pair.sides[1].delivered[brb_lane] == std::vector<std::uint32_t>{100, 1, 200});
  CHECK(side.recorder.is_idle());
}

TEST_CASE("lane recorder: snapshots overlap, and an early marker makes its lane wait", "[unit][peer]") {
  recorded_side side;
  side.cut(1);
  side.receive("a2b1c");
  CHECK(side.passed == "a");
  side.cut(2);
  CHECK(side.passed == "abc");
  CHECK(side.in_flight(1) == "ab");
  CHECK(side.record(1).markers == 1);
  CHECK(side.in_flight(2).empty());
  CHECK(side.record(2).received == 1);
}

TEST_CASE("lane recorder: what does not fit into the list is counted", "[unit][peer]") {
  recorded_side side;
  side.cut();
  side.receive("abcde1");
  CHECK(side.in_flight() == "abc");
  CHECK(side.record().unlisted == 2);
}

TEST_CASE("lane recorder: a state that is not exact is named", "[unit][peer]") {
  recorded_side side;
  side.order(cut_step::begin);
  side.order(cut_step::mark);
  side.receive("a1");
  SECTION("the service sends meanwhile") {
    side.send(100);
    side.order(cut_step::release);
  }
  SECTION("the waits for two snapshots do not add up") {
    side.wait(1s);
    side.order(cut_step::begin, 2);
    side.wait(1s);
  }
  SECTION("it takes too long") {
    side.wait(lane_recorder::hold_max);
  }
  CHECK(side.passed == "a");
  CHECK(side.record().is_blurred);
}

TEST_CASE("lane recorder: a snapshot that fails loses no frame", "[unit][peer]") {
  recorded_side side;
  std::string why;
  SECTION("the plans do not come") {
    side.receive("a12b");
    side.wait(lane_recorder::hold_max);
    side.cut();
    why = "too long before";
  }
  SECTION("the marker comes too late") {
    side.cut();
    side.wait(lane_recorder::time_max);
    side.receive("a1b");
    why = "no marker came";
  }
  SECTION("the service hangs") {
    side.order(cut_step::begin);
    side.receive("a1b");
    side.wait(lane_recorder::time_max);
    why = "bank did not save";
  }
  SECTION("the session ends") {
    side.order(cut_step::begin);
    side.receive("a2b");
    why = "gone";
    side.recorder.abandon(why, side.pair.now);
    side.wait();
  }
  SECTION("too much waits") {
    side.order(cut_step::begin);
    side.receive("a", lane_recorder::held_bytes_max);
    CHECK(side.passed.empty());
    side.receive("b");
    why = "had to wait";
  }
  CHECK(side.passed == "ab");
  REQUIRE_FALSE(side.ended.at(1));
  CHECK_THAT(side.ended.at(1).error().text, Catch::Matchers::Contains(why));
  CHECK(side.recorder.is_idle());
}

TEST_CASE("lane recorder: a lane that may lose frames may lose its marker", "[unit][peer]") {
  recorded_side side;
  for (const int who : {0, 1})
    side.pair.mount(who, "/bulk", delivery::ephemeral);
  side.wait(10ms);
  side.cut();
  side.receive("1");
  side.lane = side.lane.next();
  side.receive("a"); // perhaps from behind the lost marker
  CHECK(side.ended.empty());
  side.wait(lane_recorder::time_max);
  CHECK(side.record().marker_us > 0);
  CHECK(side.ended.at(1).value().at(1).marker_us == 0);
  CHECK(side.ended.at(1).value().at(1).in_flight.empty());
}

TEST_CASE("lane recorder: a peer that has restarted gets no old markers", "[unit][peer]") {
  recorded_side side;
  side.pair.silent = true;
  side.send(100);
  side.cut();
  side.send(200);
  side.pair.disconnect();
  auto restarted = session_pair::options(1);
  restarted.boot = incarnation{77};
  side.pair.start(1, restarted);
  side.pair.mount(1, brb_lane);
  side.pair.silent = false;
  side.pair.connect();
  side.wait(1s);
  CHECK(side.pair.sides[1].delivered[brb_lane] == std::vector<std::uint32_t>{100, 200});
}

TEST_CASE("lane recorder: a service that hangs does not keep the markers of others", "[unit][peer]") {
  recorded_side side;
  for (const int who : {0, 1})
    side.pair.mount(who, "/other");
  side.wait(10ms);
  side.order(cut_step::begin);
  side.wait(100ms);
  side.wait(10ms);
  CHECK(side.pair.sides[1].delivered["/other"] == std::vector<std::uint32_t>{1});
  CHECK(side.pair.sides[1].delivered[brb_lane].empty());
}

TEST_CASE("lane recorder: running and failed snapshots have limits", "[unit][peer]") {
  recorded_side side;
  for (std::uint64_t token = 0; token < lane_recorder::recordings_max; ++token)
    side.cut(1'000 + token);
  CHECK(side.ended.empty());
  for (std::uint64_t token = 0; token <= lane_recorder::closed_max; ++token)
    side.cut(1 + token);
  CHECK(side.ended.size() == lane_recorder::closed_max + 1);
  side.receive("2a1b"); // the first failure is forgotten, so its marker looks early
  CHECK(side.passed == "a");
}

} // namespace lane_recorder_test
