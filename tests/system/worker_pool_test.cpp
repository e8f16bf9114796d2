// SPDX-License-Identifier: BSD-3-Clause
// The scheduler and the clock of a runtime, on real threads.
#include "actors/runtime/shell/spawn_without_arguments.hpp"
#include "node/runtime.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <catch2/catch.hpp>

#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <thread>

namespace worker_pool_test {

using namespace troupe;
using namespace std::chrono_literals;

/// How often the clocks' threads of this process have gone to sleep.
long clock_sleeps() {
  long sum = 0;
  for (const auto& task : std::filesystem::directory_iterator{"/proc/self/task"}) {
    std::ifstream status{task.path() / "status"};
    std::string line;
    if (std::getline(status, line) && line.ends_with("troupe-clock"))
      while (std::getline(status, line))
        sum += line.starts_with("voluntary") ? std::stol(line.substr(line.find(':') + 1)) : 0;
  }
  return sum;
}

/// 0 if none comes in time.
int next_number(const caf::scoped_actor& self, std::chrono::milliseconds limit = 10s) {
  int number = 0;
  self->receive([&](int received) { number = received; }, caf::after(limit) >> [] {});
  return number;
}

TEST_CASE("worker pool: no actor waits while a worker sleeps", "[system][runtime]") {
  constexpr int workers = 4;
  const bool is_from_actor = GENERATE(false, true);
  runtime shared{workers};
  auto& system = shared.actors();
  for (int round = 0; round < 200; ++round) {
    std::mutex guard;
    std::condition_variable changed;
    int arrived = 0;
    int met = 0;
    const auto meet = [&] { // it blocks its worker until each of the others has one
      std::unique_lock lock{guard};
      ++arrived;
      changed.notify_all();
      met += changed.wait_for(lock, 10s, [&] { return arrived == workers; }) ? 1 : 0;
    };
    system.spawn([&](caf::event_based_actor* self) {
      for (int i = 1; is_from_actor && i < workers; ++i)
        self->spawn(meet);
      meet();
    });
    for (int i = 1; !is_from_actor && i < workers; ++i)
      system.spawn(meet);
    system.await_all_actors_done();
    REQUIRE(met == workers);
  }
}

TEST_CASE("worker pool: a busy actor lets others run, and does not delay the end", "[system][runtime]") {
  runtime shared{1};
  const caf::scoped_actor self{shared.actors()};
  const auto busy = shared.actors().spawn<caf::hidden>([](caf::event_based_actor* actor) -> caf::behavior {
    return {[actor](int number) { actor->send(actor, number); }};
  });
  caf::anon_send(busy, 1);
  shared.actors().spawn([receiver = caf::actor{self}] { caf::anon_send(receiver, 2); });
  CHECK(next_number(self) == 2);
}

TEST_CASE("worker pool: a program can choose another scheduler", "[system][runtime]") {
  const auto policy = GENERATE(caf::atom("sharing"), caf::atom("stealing"));
  std::string thread_name;
  runtime shared{1, [&](caf::actor_system_config& config) { config.set("scheduler.policy", policy); }};
  shared.actors().spawn([&] { std::ifstream{"/proc/thread-self/comm"} >> thread_name; });
  shared.actors().await_all_actors_done();
  CHECK((thread_name == "troupe-worker") == (policy == caf::atom("sharing")));
}

TEST_CASE("alarm clock: messages come in the order of their times, and never early", "[system][runtime]") {
  runtime shared{1};
  const caf::scoped_actor self{shared.actors()};
  self->delayed_send(self, 1h, 99);
  CHECK(next_number(self, 20ms) == 0); // now the clock sleeps for an hour
  const auto due = self->clock().now() + 200ms;
  for (const int number : {1, 2, 3, 4})
    self->scheduled_send(self, number <= 2 ? due : due + 100ms, number);
  for (const int number : {1, 2, 3, 4}) {
    CHECK(next_number(self) == number);
    CHECK(self->clock().now() >= (number <= 2 ? due : due + 100ms));
  }
}

TEST_CASE("alarm clock: requests and idle actors time out", "[system][runtime]") {
  runtime shared{1};
  const caf::scoped_actor self{shared.actors()};
  const caf::scoped_actor silent{shared.actors()};
  shared.actors().spawn([&](caf::event_based_actor* actor) {
    actor->request(caf::actor{silent}, 10ms, 1)
      .then([](int) {},
            [receiver = caf::actor{self}](const caf::error& error) {
              caf::anon_send(receiver, error == caf::sec::request_timeout ? 1 : -1);
            });
  });
  CHECK(next_number(self) == 1);
  shared.actors().spawn([&](caf::event_based_actor* actor) -> caf::behavior {
    return {caf::after(10ms) >> [actor, receiver = caf::actor{self}] {
      caf::anon_send(receiver, 2);
      actor->quit();
    }};
  });
  CHECK(next_number(self) == 2);
}

TEST_CASE("alarm clock: it may have the last reference to an actor", "[system][runtime]") {
  const bool is_cancelled = GENERATE(false, true);
  runtime shared{1};
  const caf::scoped_actor self{shared.actors()};
  self->spawn<caf::monitored>([=](caf::event_based_actor* actor) -> caf::behavior {
    const auto ended = actor->spawn([] {});
    actor->delayed_send(ended, is_cancelled ? 1h : 50ms, 1); // the message refers to its sender
    return {[](int) {}};
  });
  bool has_ended = false;
  for (int looks = 0; !has_ended && looks < 200; ++looks) {
    self->receive([&](const caf::down_msg&) { has_ended = true; }, caf::after(50ms) >> [] {});
    if (is_cancelled)
      self->clock().cancel_all();
  }
  CHECK(has_ended);
}

TEST_CASE("alarm clock: later messages and actors that end do not wake it", "[system][runtime]") {
  runtime shared{1};
  const caf::scoped_actor self{shared.actors()};
  self->delayed_send(self, 100ms, 1);
  REQUIRE(next_number(self) == 1);
  const auto before = clock_sleeps();
  for (int i = 0; i < 200; ++i) {
    self->delayed_send(self, 1h, i);
    self->wait_for(shared.actors().spawn([] {}));
    std::this_thread::sleep_for(100us);
  }
  CHECK(clock_sleeps() > 0);
  CHECK(clock_sleeps() - before < 20);
}

} // namespace worker_pool_test
