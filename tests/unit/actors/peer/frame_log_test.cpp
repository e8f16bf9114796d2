// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/frame_log.hpp"

#include "messages/codec/frame_writer.hpp"
#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace frame_log_test {

using namespace troupe;
using namespace troupe::peer;
using test::actor_number;
using lines = std::vector<std::string>;

namespace {

struct kept_lines final : log_sink {
  bool wants(log_level level) const override { return level >= least; }
  void write(log_level, std::string_view, time_point, std::string_view line) override {
    all.emplace_back(line);
  }

  log_level least = log_level::trace;
  lines all;
};

struct still_clock final : node_clock {
  time_point now() const override { return {}; }
  std::uint64_t wall_ms() const override { return 0; }
};

/// Each frame says its type.
struct logged_lane {
  std::shared_ptr<kept_lines> written = std::make_shared<kept_lines>();
  lane_spec lane = with_texts();
  std::string here = short_name(actor_number(0));
  std::string there = short_name(actor_number(1));
  frame_log log{{std::make_shared<still_clock>(), written, random_stream{1}, "n"},
                actor_number(0),
                actor_number(1),
                [](const peer_id&) { return "/ip4/1.2.3.4"; }};

  static lane_spec with_texts() {
    lane_spec made;
    made.protocol = "/test";
    made.describe = [](const frame_run&, const frame_run::item& at) {
      return lines{"payload: " + std::to_string(at.type)};
    };
    return made;
  }
  void send(std::uint16_t type, std::uint64_t number) {
    log.sent(lane, single_frame(type, bytes(9)), number);
  }
};

} // namespace

TEST_CASE("frame log: a frame is named when it leaves, and again when it is acknowledged", "[unit][peer]") {
  logged_lane on;
  const auto packet = "Packet { source: " + on.here + ", dest: " + on.there + ", payload: 7 }";
  on.send(7, 1);
  REQUIRE(on.written->all ==
          lines{"[P2P] router cmd Deliver(" + packet + ")",
                "[P2P] delivering packet to " + on.there + " at addr /ip4/1.2.3.4: " + packet,
                "[P2P] Sent network msg successfully."});
  on.written->all.clear();
  on.log.acknowledged(on.lane, 0);
  REQUIRE(on.written->all.empty());
  on.log.acknowledged(on.lane, 1);
  on.log.acknowledged(on.lane, 1);
  REQUIRE(on.written->all ==
          lines{"[P2P] router cmd Acked(" + packet + ")", "[P2P] Got ack for packet " + packet});
}

TEST_CASE("frame log: a frame that comes is named as applied", "[unit][peer]") {
  logged_lane on;
  frame_run run;
  run.items = {{7, 0, 0}};
  on.log.came(on.lane, run);
  REQUIRE(on.written->all.size() == 3);
  REQUIRE(on.written->all[0] ==
          "[P2P] router cmd Apply(Packet { source: " + on.there + ", dest: " + on.here + ", payload: 7 })");
}

TEST_CASE("frame log: numbers that begin anew acknowledge nothing from before", "[unit][peer]") {
  logged_lane on;
  on.send(7, 5);
  on.log.acknowledged(on.lane, 4);
  on.written->all.clear();
  on.log.acknowledged(on.lane, 1);
  on.log.acknowledged(on.lane, 9);
  REQUIRE(on.written->all.empty());
}

TEST_CASE("frame log: at most 1,024 texts of a lane wait", "[unit][peer]") {
  logged_lane on;
  for (std::uint64_t i = 1; i <= frame_log::waiting_max + 1; ++i)
    on.send(7, i);
  on.written->all.clear();
  on.log.acknowledged(on.lane, frame_log::waiting_max + 1);
  REQUIRE(on.written->all.size() == 2 * frame_log::waiting_max);
}

TEST_CASE("frame log: nothing is written above level trace", "[unit][peer]") {
  logged_lane on;
  on.written->least = log_level::debug;
  REQUIRE_FALSE(on.log.wants(on.lane));
  on.log.came(on.lane, {});
  on.log.acknowledged(on.lane, 1);
  REQUIRE(on.written->all.empty());
}

} // namespace frame_log_test
