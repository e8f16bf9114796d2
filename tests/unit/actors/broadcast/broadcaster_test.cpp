// SPDX-License-Identifier: BSD-3-Clause
#include "actors/broadcast/broadcaster.hpp"

#include <catch2/catch.hpp>

namespace broadcaster_test {

using namespace troupe;
using namespace troupe::broadcast;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using numbers = std::vector<std::uint64_t>;

peer_id node(std::uint8_t seed) {
  return key_pair::from_seed({seed}).id();
}

struct sender {
  broadcaster machine;
  time_point now{1h};
  bool can_sign = true;
  std::uint64_t last_request = 0;
  numbers sent = {};
  std::vector<peer_id> dials = {};
  std::map<std::uint64_t, std::string> failures = {};
  bool is_armed = false;

  explicit sender(broadcaster::options how = {}) : machine((how.self = node(1), how), random_stream{1}) {}

  template <class Input>
  void feed(Input input) {
    machine.handle(std::move(input), now);
    drain();
  }
  void drain() {
    while (auto next = machine.poll())
      if (const auto* order = std::get_if<sign>(&*next); order && can_sign)
        machine.handle(signed_off{order->id, bytes(sizeof(signature))}, now);
      else if (const auto* message = std::get_if<broadcaster::send_to>(&*next))
        sent.push_back(message->request);
      else if (const auto* dial = std::get_if<broadcaster::dial>(&*next))
        dials.push_back(dial->peer);
      else if (const auto* failure = std::get_if<broadcaster::failed>(&*next))
        REQUIRE(failures.emplace(failure->request, failure->why).second);
      else if (std::holds_alternative<arm>(*next))
        is_armed = true;
  }
  void send(std::uint8_t to, std::size_t size = 1) {
    feed(broadcaster::submit{++last_request, node(to), bytes(size), 0});
  }
  void pass(duration span) {
    for (const auto end = now + span; now < end; drain()) {
      now += 1s;
      if (std::exchange(is_armed, false))
        machine.expire({}, now);
    }
  }
};

TEST_CASE("broadcaster: messages to a node share one dial, and leave in order once there is a session",
          "[unit][broadcast]") {
  sender one;
  one.send(2);
  one.send(2);
  CHECK(one.dials == std::vector{node(2)});
  one.feed(broadcaster::dialled{node(2), std::nullopt});
  CHECK(one.sent.empty());
  one.feed(broadcaster::joined{node(2)});
  one.send(2);
  CHECK(one.sent == numbers{1, 2, 3});
  one.feed(broadcaster::left{node(2)});
  one.send(2);
  CHECK(one.sent.size() == 3);
  CHECK(one.dials.size() == 2);
}

TEST_CASE("broadcaster: each way in which a node is not reached has its own error", "[unit][broadcast]") {
  sender one;
  one.send(2);
  one.send(3);
  one.send(4);
  one.feed(broadcaster::dialled{node(2), "no address answered"});
  CHECK_THAT(one.failures[1], Contains("no address answered"));
  one.feed(broadcaster::dialled{node(3), std::nullopt});
  one.pass(5s);
  CHECK_THAT(one.failures[2], Contains("another network"));
  CHECK(one.failures.size() == 2);
  one.pass(15s);
  CHECK_THAT(one.failures[3], Contains("in time"));
  one.feed(broadcaster::joined{node(4)});
  CHECK(one.sent.empty());
  CHECK(one.machine.snapshot() == 0);
  CHECK_FALSE(one.is_armed);
}

TEST_CASE("broadcaster: nodes beyond the limit of dials wait for their turn, but not for ever",
          "[unit][broadcast]") {
  sender one{{.dials_max = 1}};
  one.send(2);
  one.send(3);
  one.send(4);
  one.feed(broadcaster::joined{node(3)}); // it has dialled this node
  CHECK(one.dials == std::vector{node(2)});
  one.send(5);
  one.feed(broadcaster::dialled{node(2), "refused"});
  CHECK(one.dials == std::vector{node(2), node(4)});
  one.pass(20s);
  CHECK(one.dials.size() == 2);
  CHECK(one.sent == numbers{2});
  CHECK(one.failures.size() == 3);
}

TEST_CASE("broadcaster: messages to absent nodes leave room for others", "[unit][broadcast]") {
  sender one;
  one.feed(broadcaster::joined{node(3)});
  for (int i = 0; i < 4; ++i)
    one.send(2, content_max);
  one.send(3, content_max);
  CHECK(one.failures.size() == 1);
  CHECK_THAT(one.failures[4], Contains("too many messages"));
  CHECK(one.sent == numbers{5});
}

TEST_CASE("broadcaster: small messages to absent nodes leave room, too", "[unit][broadcast]") {
  sender one;
  while (one.failures.empty())
    one.send(2);
  CHECK(one.last_request * message_overhead < broadcaster::options{}.waiting_bytes_max);
}

TEST_CASE("broadcaster: a message fails if its signature never comes", "[unit][broadcast]") {
  sender one;
  one.can_sign = false;
  one.send(2);
  one.pass(29s);
  CHECK(one.failures.empty());
  one.pass(1s);
  CHECK_THAT(one.failures[1], Contains("could not be signed"));
}

} // namespace broadcaster_test
