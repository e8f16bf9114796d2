// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/ordered_work.hpp"

#include "tests/support/without_threads.hpp"

#include <catch2/catch.hpp>

#include <numeric>
#include <optional>
#include <semaphore>
#include <thread>

namespace ordered_work_test {

using namespace troupe;
using namespace std::chrono_literals;

struct stopped_clock : node_clock {
  time_point now() const override { return {}; }
  std::uint64_t wall_ms() const override { return 0; }
};

struct owner {
  std::counting_semaphore<> wakes{0};
  std::optional<ordered_work> jobs{std::in_place, [this] { wakes.release(); },
                                   std::make_shared<stopped_clock>()};

  void finish() {
    while (jobs->size() > 0) {
      REQUIRE(wakes.try_acquire_for(30s));
      jobs->go_on();
    }
  }
};

TEST_CASE("ordered work: jobs end in their order, however long they take", "[system][ordered_work]") {
  owner actor;
  std::vector<int> ended, expected(300);
  std::iota(expected.begin(), expected.end(), 0);
  for (const int number : expected) {
    const auto left = std::make_shared<int>(number % 3 == 0 ? 5 : number % 3 - 1);
    ordered_work::slices work = [left] { return --*left > 0; };
    actor.jobs->add(*left > 0 ? work : nullptr, [&ended, left, number] { ended.push_back(number + *left); });
  }
  CHECK(ended.empty());
  actor.finish();
  CHECK(ended == expected);
}

TEST_CASE("ordered work: the owner does the work if no thread can start", "[system][ordered_work]") {
  const test::without_threads limit;
  owner actor;
  int left = 3;
  bool has_ended = false;
  REQUIRE(actor.jobs->add([&] { return --left > 0; }, [&] { has_ended = true; }));
  CHECK(left == 0);
  CHECK(has_ended);
}

TEST_CASE("ordered work: only so many jobs wait", "[system][ordered_work]") {
  owner actor;
  std::size_t ended = 0;
  REQUIRE(actor.jobs->add([] { return false; }, [&] { ++ended; }));
  for (std::size_t jobs = 1; jobs <= ordered_work::jobs_max; ++jobs)
    REQUIRE(actor.jobs->add(nullptr, [&] { ++ended; }) == (jobs < ordered_work::jobs_max));
  actor.finish();
  CHECK(ended == ordered_work::jobs_max);
}

TEST_CASE("ordered work: the owner gets the exception of a job", "[system][ordered_work]") {
  owner actor;
  actor.jobs->add([]() -> bool { throw std::runtime_error{"broken"}; }, [] { FAIL("it has gone on"); });
  CHECK_THROWS_WITH(actor.finish(), "broken");
}

TEST_CASE("ordered work: the jobs of an owner end with it, and others go on", "[system][ordered_work]") {
  owner leaving, staying;
  const auto running = std::make_shared<std::counting_semaphore<>>(0);
  const auto endless = [running] {
    running->release();
    std::this_thread::sleep_for(1ms);
    return true;
  };
  for (int i = 0; i < 10; ++i)
    leaving.jobs->add(endless, [] { FAIL("it has ended"); });
  REQUIRE(running->try_acquire_for(30s));
  bool has_ended = false;
  staying.jobs->add([] { return false; }, [&] { has_ended = true; });
  leaving.jobs.reset();
  staying.finish();
  staying.jobs.reset();
  CHECK(has_ended);
  CHECK_FALSE(leaving.wakes.try_acquire());
}

TEST_CASE("ordered work: a thread gives way to bursts, but does not starve", "[system][ordered_work]") {
  courtesy turns;
  turns.waited(20ms);
  CHECK(turns.gives_way());
  duration waited{};
  for (int slice = 0; slice < 10'000; ++slice) {
    turns.worked(100us);
    const auto pause = turns.gives_way() ? 4ms : 0ms;
    turns.waited(pause);
    waited += pause;
  }
  CHECK(waited > 2900ms);
  CHECK(waited < 3100ms);
}

} // namespace ordered_work_test
