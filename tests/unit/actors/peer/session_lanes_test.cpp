// SPDX-License-Identifier: BSD-3-Clause
// The lanes of a session: which frames they accept, and how they number and
// acknowledge them and return credit.
#include "actors/peer/session.hpp"

#include "messages/codec/frame_writer.hpp"
#include "tests/support/session_pair.hpp"

#include <catch2/catch.hpp>
#include <rapidcheck/catch.h>

#include <algorithm>

namespace session_lanes_test {

using namespace troupe;
using namespace troupe::peer;
using namespace troupe::peer::testing;
using namespace std::chrono_literals;

TEST_CASE("session: acknowledges after 100 ms and retains nothing then", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.join();
  pair.send(0, out, 0);
  pair.run(99ms);
  REQUIRE(pair.sides[0].machine->snapshot().lanes[0].acked == 0);
  pair.run(5ms);
  REQUIRE(pair.sides[0].machine->snapshot().lanes[0].acked == 1);
  REQUIRE(pair.sides[0].machine->snapshot().lanes[0].retained == 0);
}

TEST_CASE("session: acknowledges 64 frames or 64 KiB at once", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.join();
  for (std::uint32_t i = 0; i < 63; ++i)
    pair.send(0, out, i);
  pair.run(5ms);
  REQUIRE(pair.sides[0].machine->snapshot().lanes[0].acked == 0);
  pair.send(0, out, 63);
  pair.run(5ms);
  REQUIRE(pair.sides[0].machine->snapshot().lanes[0].acked == 64);
  pair.send(0, out, single_frame(7, bytes(64 * 1024)));
  pair.run(5ms);
  REQUIRE(pair.sides[0].machine->snapshot().lanes[0].acked == 65);
}

TEST_CASE("session: a lane mounted later on either side carries frames", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane);
  pair.connect();
  pair.run(10ms);
  pair.mount(1, brb_lane);
  pair.run(20ms);
  pair.send(0, out, 0);
  pair.run(20ms);
  REQUIRE(pair.sides[1].delivered[brb_lane] == counted(1));
}

TEST_CASE("session: frames for a lane that the peer lacks are dropped and not kept", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane);
  REQUIRE(pair.send(0, out, 7) == admission::taken); // it is not known yet
  pair.connect();
  pair.run(10ms);
  REQUIRE(pair.sides[0].machine->out(out).retained() == 0);
  REQUIRE(pair.send(0, out, 7) == admission::unwanted);
  REQUIRE(pair.sides[0].machine->out(out).dropped() == 2);
  pair.mount(1, brb_lane);
  pair.run(20ms);
  pair.send(0, out, 0);
  pair.run(20ms);
  REQUIRE(pair.sides[1].delivered[brb_lane] == counted(1));
}

TEST_CASE("session: a lane mounted after the peer named it carries frames", "[unit][peer]") {
  session_pair pair{1};
  pair.mount(1, brb_lane);
  pair.connect();
  pair.run(10ms);
  const auto out = pair.mount(0, brb_lane);
  pair.send(0, out, 0);
  pair.run(20ms);
  REQUIRE(pair.sides[1].delivered[brb_lane] == counted(1));
}

TEST_CASE("session: 32 lanes fit and one more does not", "[unit][peer]") {
  session machine{session_pair::options(0)};
  for (int i = 0; i < 32; ++i)
    REQUIRE(machine.mount({"/troupe/" + std::to_string(i), delivery::reliable, 1}, {}));
  REQUIRE_FALSE(machine.mount({"/troupe/x", delivery::reliable, 1}, {}));
  REQUIRE(machine.mount({"/troupe/7", delivery::reliable, 1}, {}));
  REQUIRE_FALSE(machine.mount({std::string(65, 'x'), delivery::reliable, 1}, {}));
}

TEST_CASE("session: a lane accepts twice its limit and drops the next chunk", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane, delivery::reliable, 4096);
  pair.mount(1, brb_lane);
  const auto frame = [] { return single_frame(7, bytes(900)); };
  for (int i = 0; i < 8; ++i)
    REQUIRE(pair.send(0, out, frame()) == admission::taken);
  REQUIRE(pair.send(0, out, frame()) == admission::full);
  REQUIRE(pair.sides[0].machine->snapshot().lanes[0].dropped == 1);
  pair.connect();
  pair.run(200ms);
  REQUIRE(pair.send(0, out, frame()) == admission::taken);
}

TEST_CASE("session: credit starts at the limit and follows acknowledgements", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane, delivery::reliable, 4096);
  pair.mount(1, brb_lane);
  auto& given = pair.sides[0].credit;
  REQUIRE(given == 4096);
  const auto frame = single_frame(7, bytes(900));
  for (int i = 0; i < 3; ++i)
    pair.send(0, out, single_frame(7, bytes(900)));
  REQUIRE(given == 4096);
  pair.connect();
  pair.run(200ms);
  REQUIRE(given == 4096 + 3 * credit_cost(*frame));
}

TEST_CASE("session: a lane mounted again gives its credit again", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane, delivery::reliable, 4096);
  pair.send(0, out, 0);
  const auto used = credit_cost(*single_frame(7, bytes(4)));
  pair.sides[0].machine->unmount(out, pair.now);
  pair.mount(0, brb_lane, delivery::reliable, 4096);
  REQUIRE(pair.sides[0].credit == 4096 + 4096 - used);
}

TEST_CASE("session: a sender that respects its credit never stalls and loses nothing", "[unit][peer]") {
  session_pair pair{7, {100'000, 100'000, 100'000}};
  const auto out = pair.mount(0, brb_lane, delivery::reliable, 4096);
  pair.mount(1, brb_lane);
  pair.connect();
  const auto cost = credit_cost(*single_frame(7, bytes(4)));
  std::size_t used = 0;
  for (std::uint32_t sent = 0; sent < 200; pair.run(50ms))
    for (; sent < 200 && pair.sides[0].credit - used >= cost; used += cost) {
      REQUIRE(pair.send(0, out, sent++) == admission::taken);
      REQUIRE(pair.sides[0].machine->snapshot().lanes[0].retained <= 4096);
    }
  pair.run(60s);
  REQUIRE(pair.sides[1].delivered[brb_lane] == counted(200));
}

TEST_CASE("session: an ephemeral lane drops frames when disconnected and never repeats them",
          "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane, delivery::ephemeral);
  pair.mount(1, brb_lane, delivery::ephemeral);
  REQUIRE(pair.send(0, out, 0) == admission::full);
  pair.connect();
  pair.run(10ms);
  pair.send(0, out, 1);
  pair.run(10ms);
  pair.silent = true;
  pair.send(0, out, 2);
  pair.run(10ms);
  pair.silent = false;
  pair.send(0, out, 3);
  pair.run(10s);
  REQUIRE(pair.sides[1].delivered[brb_lane] == std::vector<std::uint32_t>{1, 3});
  REQUIRE(pair.sides[0].machine->snapshot().lanes[0].retained == 0);
}

TEST_CASE("session: an ephemeral lane that has lost a frame closes and opens again", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane, delivery::ephemeral, 4096);
  pair.mount(1, brb_lane, delivery::ephemeral);
  pair.connect();
  pair.run(10ms);
  REQUIRE(pair.sides[0].credit == 4096);
  while (pair.send(0, out, 1) == admission::taken) // nothing leaves the queue meanwhile
    continue;
  REQUIRE(pair.sides[0].voided == 1);
  REQUIRE(pair.send(0, out, 2) == admission::full); // it must not follow a lost one
  pair.run(2s);
  REQUIRE(pair.sides[0].voided == 1);
  REQUIRE(pair.sides[0].credit == 2 * 4096);
  REQUIRE(pair.send(0, out, 3) == admission::taken);
  pair.run(10ms);
  const auto& came = pair.sides[1].delivered[brb_lane];
  REQUIRE(came.back() == 3);
  REQUIRE(std::ranges::count(came, 2u) == 0);
}

TEST_CASE("session: an ephemeral lane whose user has restarted closes and opens again", "[unit][peer]") {
  session_pair pair{1};
  pair.mount(0, brb_lane, delivery::ephemeral, 4096);
  pair.mount(1, brb_lane, delivery::ephemeral);
  pair.connect();
  pair.run(10ms);
  pair.mount(0, brb_lane, delivery::ephemeral, 4096);
  REQUIRE(pair.sides[0].voided == 1);
  REQUIRE(pair.sides[0].credit == 4096);
  pair.run(2s);
  REQUIRE(pair.sides[0].credit == 2 * 4096);
}

TEST_CASE("session: data without valid numbered frames is not sent", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane);
  REQUIRE(pair.send(0, out, single_frame(7, bytes(4), 0)) == admission::malformed);
  REQUIRE(pair.send(0, out, chunk::copy_of(bytes(7))) == admission::malformed);
  REQUIRE(pair.send(0, out, chunk_ptr{}) == admission::malformed);
  REQUIRE(pair.send(0, out, chunk::make(0)) == admission::malformed);
}

TEST_CASE("session: a chunk with other owners is copied before it is numbered", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane);
  const auto shared = single_frame(7, bytes(4));
  pair.send(0, out, 0);
  pair.send(0, out, shared);
  REQUIRE(std::all_of(shared->data() + 8, shared->data() + 16, [](std::uint8_t b) { return b == 0; }));
}

// A link may lose, repeat or reorder single frames, and may break at any time. Each side must still receive
// everything in order and exactly once. Uses random faults and breaks from a seed, then waits for the repair.
TEST_CASE("session: each lane stays in order and exactly once with faults and broken links", "[unit][peer]") {
  const auto check = [](std::uint64_t seed) {
    random_stream rng{seed};
    session_pair pair{seed,
                      {static_cast<std::uint32_t>(rng.below(200'000)),
                       static_cast<std::uint32_t>(rng.below(200'000)),
                       static_cast<std::uint32_t>(rng.below(300'000))}};
    const std::string protocols[] = {brb_lane, "/troupe/members/1"};
    slot lanes[2][2];
    for (int who = 0; who < 2; ++who)
      for (int i = 0; i < 2; ++i)
        lanes[who][i] = pair.mount(who, protocols[who == 0 ? i : 1 - i]);
    std::map<std::pair<int, std::string>, std::uint32_t> sent;
    pair.connect();
    for (int step = 0; step < 40; ++step) {
      const auto what = rng.below(20);
      if (what == 0) {
        pair.disconnect(true); // keeps the session, like a superseded link
        pair.run(std::chrono::milliseconds{rng.below(500)});
        pair.connect();
      } else if (what < 14) {
        const int who = static_cast<int>(rng.below(2));
        const int i = static_cast<int>(rng.below(2));
        const auto& protocol = protocols[who == 0 ? i : 1 - i];
        pair.send(who, lanes[who][i], sent[{who, protocol}]++);
      } else {
        pair.run(std::chrono::milliseconds{rng.below(80)});
      }
    }
    const auto complete = [&] {
      for (int who = 0; who < 2; ++who)
        for (const auto& protocol : protocols)
          if (pair.sides[1 - who].ever_delivered[protocol].size() < sent[{who, protocol}])
            return false;
      return true;
    };
    RC_ASSERT(pair.run(600s, complete));
    pair.run(10s);
    for (int who = 0; who < 2; ++who)
      for (const auto& protocol : protocols)
        RC_ASSERT(pair.sides[1 - who].ever_delivered[protocol] == counted(sent[{who, protocol}]));
    const auto happened = [&](const char* event) {
      return std::ranges::count(pair.sides[0].events, event) +
               std::ranges::count(pair.sides[1].events, event) >
             0;
    };
    RC_ASSERT(!happened("ended") || happened("apart: hello_timeout"));
  };
  rc::prop("exactly once in order", check);
  // With this seed, the link loses all hellos for 30 s. The session then ends, and begins again.
  rc::prop("also across a timeout of the hello", [&] { check(55526377815869768); });
}

TEST_CASE("session: frames taken count once however often they are written", "[unit][peer]") {
  session_pair pair{1};
  const auto out = pair.mount(0, brb_lane);
  pair.mount(1, brb_lane);
  pair.send(0, out, 0);
  pair.connect();
  pair.run(10ms);
  for (std::uint32_t i = 1; i < 5; ++i)
    pair.send(0, out, i);
  REQUIRE(pair.sides[0].machine->frames_taken() == 5);
  REQUIRE(pair.sides[1].machine->frames_taken() == 0);
  pair.disconnect();
  pair.connect();
  pair.run(10ms);
  REQUIRE(pair.sides[1].delivered[brb_lane] == std::vector<std::uint32_t>{1, 2, 3, 4}); // since the break
  REQUIRE(pair.sides[0].machine->frames_taken() == 5);
}

} // namespace session_lanes_test
