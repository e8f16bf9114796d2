// SPDX-License-Identifier: BSD-3-Clause
// The queues of RPCs to peers.
#include "actors/pubsub/outlets.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

#include <utility>
#include <vector>

namespace outlet_test {

using namespace troupe;
using namespace troupe::pubsub;

class stopped_clock final : public node_clock {
public:
  time_point now() const override { return time_point{std::chrono::hours{1}}; }
  std::uint64_t wall_ms() const override { return 0; }
};

/// Nobody reads what is written on it.
class full_lane final : public transport::lane {
public:
  lane_id id() const override { return {}; }
  void write(chunk_ptr data) override { written += data->size(); }
  void grant(std::size_t) override {}
  void finish() override {}
  void reset() override { was_reset = true; }

  std::size_t written = 0;
  bool was_reset = false;
};

struct peer_queue {
  std::shared_ptr<full_lane> lane = std::make_shared<full_lane>();
  std::size_t probes = 0;
  outlet queue;

  explicit peer_queue(const outlet::total& all)
    : queue(peer::stream{lane, true}, std::make_shared<stopped_clock>(), all, [this] { ++probes; }) {}
  std::size_t publish(std::size_t size) {
    rpc_writer rpc;
    rpc.publish(encode_message("t", bytes(size)));
    return queue.send(std::move(rpc));
  }
  void control(std::size_t ids) {
    rpc_writer rpc;
    const std::vector<bytes> all(ids, bytes(100));
    rpc.ihave("t", {all.begin(), all.end()});
    queue.send(std::move(rpc));
  }
};

TEST_CASE(
  "pubsub: a full queue drops messages, and resets the stream only when control messages fill it, too",
  "[unit][pubsub]") {
  const auto all = std::make_shared<std::atomic<std::size_t>>(0);
  peer_queue one{all};
  std::size_t dropped = 0;
  for (int i = 0; i < 8; ++i)
    dropped += one.publish(900'000);
  REQUIRE(dropped == 3);
  const auto messages = one.lane->written;
  one.control(1'000);
  REQUIRE(one.lane->written > messages + 100'000);
  REQUIRE_FALSE(one.lane->was_reset);
  for (int i = 0; i < 50; ++i)
    one.control(1'000);
  REQUIRE(one.lane->was_reset);
}

TEST_CASE("pubsub: senders wait for a long queue, or if all together are long, until it is short again",
          "[unit][pubsub]") {
  const auto all = std::make_shared<std::atomic<std::size_t>>(0);
  peer_queue one{all};
  one.publish(900'000);
  REQUIRE_FALSE(one.queue.is_crowded());
  one.publish(900'000);
  REQUIRE(one.queue.is_crowded());
  REQUIRE(one.queue.drained(one.lane->written / 2));
  REQUIRE_FALSE(one.queue.is_crowded());
  REQUIRE_FALSE(one.queue.drained(10));
  *all += outlet::all_messages_max / 2; // of other peers
  REQUIRE(one.queue.is_crowded());
  REQUIRE(one.queue.drained(one.lane->written / 2 - 10));
  *all -= outlet::all_messages_max / 2;
}

TEST_CASE("pubsub: many peers that read nothing share a limit, and others still get messages",
          "[unit][pubsub]") {
  const auto all = std::make_shared<std::atomic<std::size_t>>(0);
  {
    std::vector<std::unique_ptr<peer_queue>> deaf;
    for (int i = 0; i < 200; ++i) {
      deaf.push_back(std::make_unique<peer_queue>(all));
      for (int k = 0; k < 5; ++k)
        deaf.back()->publish(900'000);
    }
    REQUIRE(*all < outlet::all_messages_max + 200 * 1'000'000);
    REQUIRE(deaf.back()->lane->written < 1'000'000); // it got one message
    peer_queue reader{all};
    for (int i = 0; i < 100; ++i) {
      REQUIRE(reader.publish(100'000) == 0);
      const auto before = all->load();
      const auto size = std::exchange(reader.lane->written, 0);
      reader.queue.drained(size);
      REQUIRE(*all == before - size);
    }
  }
  REQUIRE(*all == 0); // queues that are gone do not count
}

TEST_CASE("pubsub: nothing follows an RPC of nearly 64 KiB until the peer has read it", "[unit][pubsub]") {
  peer_queue one{std::make_shared<std::atomic<std::size_t>>(0)};
  const auto take_written = [&] { return std::exchange(one.lane->written, 0); };
  for (int i = 0; i < 2; ++i)
    one.publish(60'000);
  one.control(1);
  for (std::size_t probes = 0; probes < 2; ++probes) {
    const auto size = take_written();
    REQUIRE(size / 100 == 600);
    one.queue.drained(size - 1);
    REQUIRE(one.probes == probes);
    one.queue.drained(1);
    REQUIRE(one.probes == probes + 1);
    REQUIRE(one.lane->written == 0);
    one.queue.resume();
  }
  REQUIRE(take_written() / 100 == 1);
}

TEST_CASE("pubsub: other sizes and other peers cause no pause", "[unit][pubsub]") {
  peer_queue one{std::make_shared<std::atomic<std::size_t>>(0)};
  one.publish(57'000);
  one.publish(66'000);
  one.queue.never_pause();
  one.publish(60'000);
  one.publish(1'000);
  REQUIRE(one.lane->written > 184'000);
  one.queue.drained(one.lane->written);
  REQUIRE(one.probes == 0);
}

TEST_CASE("pubsub: messages that a pause holds back count against the limit of the queue", "[unit][pubsub]") {
  peer_queue one{std::make_shared<std::atomic<std::size_t>>(0)};
  std::size_t dropped = 0;
  for (int i = 0; i < 80; ++i)
    dropped += one.publish(60'000);
  REQUIRE(dropped == 10);
  REQUIRE(one.queue.is_crowded());
}

/// Opens outlets as the router's actor does.
struct all_queues {
  outlet::total total = std::make_shared<std::atomic<std::size_t>>(0);
  std::shared_ptr<stopped_clock> clock = std::make_shared<stopped_clock>();
  outlets all{nullptr, nullptr, clock, total};
  std::uint64_t attempts = 0;

  std::shared_ptr<full_lane> open(const peer_id& to) {
    all.open(to).handler->reset();
    auto lane = std::make_shared<full_lane>();
    outlet_opened up{to, ++attempts, std::make_shared<outlet>(peer::stream{lane, true}, clock, total), {}};
    REQUIRE(all.take(up));
    return lane;
  }
  void publish(const peer_id& to, std::size_t size) const {
    rpc_writer rpc;
    rpc.publish(encode_message("t", bytes(size)));
    all.find(to)->send(std::move(rpc));
    all.find(to)->drained(size);
  }
};

TEST_CASE_METHOD(all_queues, "pubsub: what went into a replaced connection is sent again, up to a limit",
                 "[unit][pubsub]") {
  const bool is_link_lost = GENERATE(true, false);
  const auto peer = test::actor_number(1);
  open(peer);
  all.peer_opened_stream(peer);
  publish(peer, 100'000);
  all.peer_opened_stream(peer);
  for (int count = 0; count < 8; ++count)
    publish(peer, 900'000);
  all.take(outlet_closed{peer, attempts, is_link_lost});
  CHECK(open(peer)->written / 100'000 == (is_link_lost ? 45 : 0));
}

TEST_CASE_METHOD(all_queues, "pubsub: only a few outlets keep copies at one time", "[unit][pubsub]") {
  for (std::size_t number = 0; number <= outlets::doubted_max; ++number) {
    const auto peer = test::actor_number(number);
    open(peer);
    all.peer_opened_stream(peer);
    all.peer_opened_stream(peer);
    CHECK(all.find(peer)->is_in_doubt() == (number < outlets::doubted_max));
  }
}

TEST_CASE_METHOD(all_queues, "pubsub: a topic that still has the outlet of a lost connection loses nothing",
                 "[unit][pubsub]") {
  const auto peer = test::actor_number(1);
  open(peer);
  const auto publish_on_old = [old = all.find(peer)] {
    rpc_writer rpc;
    rpc.publish(encode_message("t", bytes(1'000)));
    old->send(std::move(rpc));
  };
  all.take(outlet_closed{peer, attempts, true});
  publish_on_old();
  const auto lane = open(peer);
  publish_on_old();
  CHECK(lane->written / 1'000 == 2);
}

} // namespace outlet_test
