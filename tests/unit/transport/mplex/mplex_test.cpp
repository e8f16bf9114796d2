// SPDX-License-Identifier: BSD-3-Clause
#include "tests/support/link_probe.hpp"
#include "tests/support/mplex_end.hpp"

#include <catch2/catch.hpp>

namespace mplex_test {

using namespace troupe;
using namespace troupe::transport;
using namespace std::chrono_literals;
using test::mplex_end;
using test::mplex_frame;

namespace {

// The flags of the specification. A receiver is the side that did not open the stream.
enum flag : std::uint8_t {
  new_stream,
  data_of_receiver,
  data_of_opener,
  close_of_receiver,
  close_of_opener,
  reset_of_receiver,
  reset_of_opener
};

constexpr auto fine = transport_errc::none;

/// Opens stream 0 of the peer, and sends on it until the connection pauses. Returns how much that was.
std::size_t flood(mplex_end& end) {
  REQUIRE(end.take(mplex_frame(0, new_stream)) == fine);
  std::size_t sent = 0;
  for (constexpr std::size_t piece = 65'536; end.muxer.takes_input(); sent += piece) {
    REQUIRE(sent < 2 * mplex::backlog_max);
    REQUIRE(end.take(mplex_frame(0, data_of_opener, test::pattern(sent, piece))) == fine);
  }
  return sent;
}

} // namespace

TEST_CASE("mplex: writes the frames of the specification", "[unit][mplex]") {
  mplex_end end;
  const auto ours = end.muxer.open();
  end.muxer.write(ours, chunk::copy_of(as_bytes("hi")));
  end.muxer.finish(ours);
  CHECK(end.output() == bytes{0x00, 0, 0x02, 2, 'h', 'i', 0x04, 0});
  REQUIRE(end.take(mplex_frame(17, new_stream, as_bytes("a name"))) == fine);
  const auto theirs = end.events.opened.at(0);
  end.muxer.write(theirs, chunk::copy_of(as_bytes("x")));
  CHECK(end.output() == bytes{0x89, 0x01, 1, 'x'});
  end.muxer.reset(theirs);
  CHECK(end.output() == bytes{0x8d, 0x01, 0});
  CHECK(end.events.streams[theirs].received.empty());
}

TEST_CASE("mplex: both sides can use the same number", "[unit][mplex]") {
  mplex_end end;
  const auto ours = end.muxer.open();
  for (const auto& frame :
       {mplex_frame(0, new_stream), mplex_frame(0, data_of_opener, as_bytes("theirs")),
        mplex_frame(0, data_of_receiver, as_bytes("ours")), mplex_frame(0, reset_of_opener)})
    for (const auto byte : frame)
      REQUIRE(end.take(bytes{byte}) == fine);
  const auto& theirs = end.events.streams[end.events.opened.at(0)];
  CHECK(as_text(theirs.received) == "theirs");
  CHECK(theirs.ended == transport_errc::lane_reset);
  CHECK(as_text(end.events.streams[ours].received) == "ours");
  CHECK_FALSE(end.events.streams[ours].ended);
}

TEST_CASE("mplex: an invalid frame ends the connection", "[unit][mplex]") {
  mplex_end end;
  REQUIRE(end.take(mplex_frame(0, new_stream)) == fine);
  REQUIRE(end.take(mplex_frame(9, data_of_opener, bytes(mplex::payload_max))) == fine);
  const auto frame = GENERATE(mplex_frame(0, new_stream), mplex_frame(0, 7), bytes(10, 0xff),
                              mplex_frame(0, data_of_opener, bytes(mplex::payload_max + 1)));
  CHECK(end.take(frame) == transport_errc::mux_violation);
}

TEST_CASE("mplex: a reader that falls behind pauses the connection, and gets all if it catches up",
          "[unit][mplex]") {
  mplex_end end;
  const auto sent = flood(end);
  CHECK(sent == initial_window + mplex::backlog_max);
  REQUIRE(end.take(mplex_frame(0, close_of_opener)) == fine);
  const auto id = end.events.opened.at(0);
  const auto& stream = end.events.streams[id];
  while (stream.received.size() < sent) {
    REQUIRE_FALSE(stream.finished);
    CHECK(end.muxer.takes_input() == (sent - stream.received.size() <= mplex::backlog_max / 2));
    REQUIRE(end.muxer.grant(id, initial_window, end.now));
    end.muxer.deliver_held();
  }
  CHECK(stream.received == test::pattern(0, sent));
  CHECK(stream.finished);
  CHECK(end.windows.used() == initial_window);
}

TEST_CASE("mplex: a reader that stays behind loses its stream, and no other", "[unit][mplex]") {
  mplex_end end;
  const auto other = end.muxer.open();
  end.output();
  flood(end);
  const auto& stream = end.events.streams[end.events.opened.at(0)];
  REQUIRE(end.muxer.tick(end.now + mplex::pause_max - 1ms) == fine);
  CHECK_FALSE(stream.ended);
  REQUIRE(end.muxer.tick(end.now + mplex::pause_max) == fine);
  CHECK(stream.ended == transport_errc::memory_exceeded);
  CHECK(end.output() == mplex_frame(0, reset_of_receiver));
  CHECK(end.muxer.takes_input());
  CHECK(end.windows.used() == initial_window);
  CHECK_FALSE(end.events.streams[other].ended);
}

TEST_CASE("mplex: what is held back counts against the budget of the peer", "[unit][mplex]") {
  mplex_end end{{}, 2 * initial_window};
  REQUIRE(end.take(mplex_frame(0, new_stream)) == fine);
  REQUIRE(end.take(mplex_frame(0, data_of_opener, bytes(2 * initial_window + 1))) == fine);
  CHECK(end.events.streams[end.events.opened.at(0)].ended == transport_errc::memory_exceeded);
  CHECK(end.windows.used() == 0);
}

TEST_CASE("mplex: streams, queues and unread answers are limited", "[unit][mplex]") {
  mplex_end end{{.streams = {2, 2, 2}, .send_queue_max = 10, .control_max = 4}};
  const auto first = end.muxer.open();
  CHECK(end.muxer.open() != 0);
  CHECK(end.muxer.open() == 0);
  CHECK(end.muxer.write(first, chunk::copy_of(bytes(10))));
  CHECK_FALSE(end.muxer.write(first, chunk::copy_of(bytes(1))));
  auto result = fine;
  for (std::uint64_t number = 0; number < 20 && result == fine; ++number)
    result = end.take(mplex_frame(number, new_stream));
  CHECK(end.events.opened.size() == 2);
  CHECK(end.events.refused > 0);
  CHECK(result == transport_errc::memory_exceeded);
}

TEST_CASE("mplex: a silent peer is asked for a sign of life", "[unit][mplex]") {
  mplex_end end;
  end.now += end.options.keepalive_idle;
  REQUIRE(end.muxer.tick(end.now) == fine);
  CHECK(as_text(end.output()).ends_with("/multistream/1.0.0\n"));
  const bool answers = GENERATE(true, false);
  if (answers) {
    REQUIRE(end.take(mplex_frame(0, data_of_receiver, as_bytes("any"))) == fine);
    CHECK(end.output() == mplex_frame(0, reset_of_opener));
  }
  CHECK(end.muxer.tick(end.now + end.options.keepalive_timeout) ==
        (answers ? fine : transport_errc::keepalive_timeout));
}

} // namespace mplex_test
