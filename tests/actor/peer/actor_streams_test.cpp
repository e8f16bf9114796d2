// SPDX-License-Identifier: BSD-3-Clause
// Streams of public protocols that are handled by actors on both sides.
#include "actors/peer/stream_interface.hpp"
#include "tests/support/peer_stage.hpp"

#include <catch2/catch.hpp>

namespace actor_streams_actor_test {

using namespace troupe;
using namespace troupe::test;

namespace {

/// What an actor was told about its streams.
struct told {
  lines events;
  std::map<std::string, peer::stream> open; ///< by protocol
  std::map<std::string, std::size_t> bytes; ///< received message bytes by protocol
  std::size_t drained = 0;                  ///< written bytes that have left the queue
  std::string slow; ///< this protocol's messages are kept, so their credit is not returned
  std::deque<peer::stream_messages> kept;
  bool keeps_ends = false;
  std::deque<peer::stream_closed> ends;

  void hear(const peer::stream_messages& came) {
    for (const auto& [protocol, on] : open)
      if (on == came.on) {
        came.each([&](byte_view message) {
          bytes[protocol] += message.size();
          if (message.size() < 100)
            events.emplace_back(as_text(message));
        });
        if (protocol == slow)
          kept.push_back(came);
      }
  }
};

peer::stream_taker::behavior_type listener(self_ptr<peer::stream_taker, int>, node_context, told* to) {
  return {[=](const peer::stream_opened& one) {
            to->open[one.protocol] = one.on;
            to->events.push_back((one.opened == peer::direction::inbound ? "inbound " : "outbound ") +
                                 one.protocol);
          },
          [=](const peer::stream_messages& came) { to->hear(came); },
          [=](const peer::stream_drained& written) { to->drained += written.bytes; },
          [=](const peer::stream_finished&) { to->events.push_back("finished"); },
          [=](const peer::stream_closed& one) {
            to->events.push_back("closed " + std::string{name_of(one.why)});
            if (to->keeps_ends)
              to->ends.push_back(one);
          }};
}

/// Node 0 serves the streams that node 1 opens. Each side has an actor.
struct two_ends {
  explicit two_ends(const std::vector<std::string>& served) {
    stage.start_all();
    post(stage.at(0).peers, peer::serve_streams(served, server));
    stage.settle();
  }
  ~two_ends() {
    for (const auto& one : {client, server})
      caf::anon_send_exit(one, caf::exit_reason::kill);
    stage.settle();
  }
  void open(const std::vector<std::string>& proposed) {
    post(stage.at(1).peers, peer::open_stream_to(stage.id(0), {stage.at(0).address}, proposed, client));
    stage.run(100ms);
  }
  peer::stream_taker listen(std::size_t i, told& to) {
    return spawn(stage.system(), stage.context(i).named("listener"), listener, &to);
  }

  peer_stage stage{2};
  told here;  ///< the server
  told there; ///< the client
  peer::stream_taker server = listen(0, here);
  peer::stream_taker client = listen(1, there);
};

} // namespace

TEST_CASE("actor streams: the actor gets all events in order, on the first common protocol",
          "[actor][peer]") {
  two_ends ends{{"/b/1", "/c/1"}};
  ends.open({"/a/1", "/b/1", "/c/1"});
  const auto& on = ends.there.open.at("/b/1");
  on.write(as_bytes("one"));
  on.write(as_bytes("two"));
  on.close();
  ends.stage.run(100ms);
  REQUIRE(ends.here.events == lines{"inbound /b/1", "one", "two", "finished"});
  REQUIRE(ends.there.drained == 8); // with the length of each message
  ends.here.open.at("/b/1").write(as_bytes("three"));
  ends.here.open.at("/b/1").close();
  ends.stage.run(100ms);
  CHECK(ends.here.events.back() == "closed none");
  CHECK(ends.there.events == lines{"outbound /b/1", "three", "finished", "closed none"});
}

TEST_CASE("actor streams: a stream that cannot be opened is only reported as closed", "[actor][peer]") {
  two_ends ends{{"/b/1"}};
  ends.open({"/none/1"});
  CHECK(ends.there.events == lines{"closed protocol_unknown"});
}

TEST_CASE("actor streams: an actor that keeps messages blocks only their stream", "[actor][peer]") {
  two_ends ends{{"/slow/1", "/fast/1"}};
  ends.here.slow = "/slow/1";
  const bytes message(60 * 1024, 1);
  for (const auto* protocol : {"/slow/1", "/fast/1"}) {
    ends.open({protocol});
    for (int i = 0; i < 40; ++i)
      ends.there.open.at(protocol).write(message);
  }
  ends.stage.run(10s);
  const auto all = 40 * message.size();
  CHECK(ends.here.bytes["/fast/1"] == all);
  CHECK(ends.here.bytes["/slow/1"] > 0);
  CHECK(ends.here.bytes["/slow/1"] < all / 2);
  ends.stage.say(1, 0, 1);
  ends.stage.run(1s);
  CHECK(ends.stage.at(0).received[ends.stage.id(1)].size() == 1);
  ends.here.slow.clear();
  ends.here.kept.clear();
  ends.stage.run(10s);
  CHECK(ends.here.bytes["/slow/1"] == all);
}

TEST_CASE("actor streams: messages longer than the window arrive one by one as they are released",
          "[actor][peer]") {
  two_ends ends{{"/b/1"}};
  ends.here.slow = "/b/1";
  ends.open({"/b/1"});
  const bytes message(1024 * 1024, 1);
  for (int i = 0; i < 4; ++i)
    ends.there.open.at("/b/1").write(message);
  for (std::size_t i = 1; i <= 4; ++i) {
    ends.stage.run(10s);
    REQUIRE(ends.here.bytes["/b/1"] == i * message.size());
    ends.here.kept.clear();
  }
}

TEST_CASE("actor streams: a stream ends with its actor", "[actor][peer]") {
  for (const bool served : {true, false}) {
    two_ends ends{{"/b/1"}};
    ends.open({"/b/1"});
    caf::anon_send_exit(served ? ends.server : ends.client, caf::exit_reason::kill);
    ends.stage.run(100ms);
    const auto& left = served ? ends.there : ends.here;
    CHECK(left.events.size() == 2);
    CHECK(left.events.back() == "closed lane_reset");
    ends.open({"/b/1"});
    CHECK(left.events.back() == "closed lane_reset");
    CHECK(left.events.size() == 4);
  }
}

TEST_CASE("actor streams: refused while 1024 ended streams wait for the actor", "[actor][peer]") {
  two_ends ends{{"/b/1"}};
  ends.here.keeps_ends = true;
  const auto open_and_reset = [&] {
    peer::stream_events events;
    events.opened = [](const peer::stream& on, std::string_view) { on.reset(); };
    post(ends.stage.at(1).peers,
         peer::open_stream_to(ends.stage.id(0), {ends.stage.at(0).address}, {"/b/1"}, events));
    ends.stage.run(1ms);
  };
  for (std::size_t i = 0; i < peer::ended_streams_max + 10; ++i)
    open_and_reset();
  REQUIRE(ends.here.ends.size() == peer::ended_streams_max);
  ends.here.ends.clear();
  open_and_reset();
  REQUIRE(ends.here.ends.size() == 1);
}

} // namespace actor_streams_actor_test
