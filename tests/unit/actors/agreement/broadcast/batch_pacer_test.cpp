// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/batch_pacer.hpp"

#include <catch2/catch.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct paced_source {
  brb::batch_pacer pacer;
  time_point now{};

  /// Broadcasts that each take `latency`, one after the other.
  void broadcast(int count, duration latency) {
    for (; count > 0; --count)
      pacer.add_sample(latency, now += latency);
  }
};

} // namespace

TEST_CASE("batch pacer: nothing waits before the first broadcast", "[unit][brb]") {
  CHECK(brb::batch_pacer{}.interval(4) == duration::zero());
}

TEST_CASE("batch pacer: without queues the pipeline is spread over a round trip", "[unit][brb]") {
  paced_source source;
  source.broadcast(50, 100ms);
  CHECK(source.pacer.interval(4) == 25ms);
}

TEST_CASE("batch pacer: the interval follows the time in queues, times the sources", "[unit][brb]") {
  paced_source source;
  source.broadcast(1, 2ms);
  source.broadcast(100, 5ms);
  CHECK(source.pacer.interval(4) > 11ms);
  CHECK(source.pacer.interval(4) <= 12ms);
  CHECK(source.pacer.interval(8) == 2 * source.pacer.interval(4));
  source.broadcast(100, 2ms);
  CHECK(source.pacer.interval(4) == 500us);
}

TEST_CASE("batch pacer: a stall counts only up to a limit", "[unit][brb]") {
  paced_source source;
  source.broadcast(1, 2ms);
  source.broadcast(8, 1s);
  CHECK(source.pacer.interval(1) < brb::latency_ratio_max * 2ms);
}

TEST_CASE("batch pacer: a network that stays slower is not taken for queues", "[unit][brb]") {
  paced_source source;
  source.broadcast(1, 2ms);
  source.broadcast(3 * brb::shortest_latency_period / 40ms, 40ms);
  CHECK(source.pacer.interval(4) == 10ms);
}

TEST_CASE("batch pacer: it recovers at once if its first samples were outages", "[unit][brb]") {
  paced_source source;
  source.broadcast(1, 3s);
  source.broadcast(1, 12s);
  CHECK(source.pacer.interval(4) == brb::interval_max);
  source.broadcast(1, 2ms);
  CHECK(source.pacer.interval(4) < 4 * brb::latency_ratio_max * 2ms);
}
