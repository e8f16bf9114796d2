// SPDX-License-Identifier: BSD-3-Clause
// The threads for handlers and for tasks, while some of their jobs never seem to end.
#include "actors/durable/api/kind_of.hpp"
#include "actors/durable/threads/task_pool.hpp"
#include "probe_generated.h"

#include <catch2/catch.hpp>
#include <unistd.h>

#include <condition_variable>

namespace durable_pools_test {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;

/// Counts events, and lets threads wait for them. It is shared, as blocked threads can outlive a test that
/// fails.
class events {
public:
  void add(const std::string& name) {
    const std::scoped_lock lock{guard_};
    ++counts_[name];
    changed_.notify_all();
    if (name == "released")
      released_.notify_all();
  }
  bool reach(const std::string& name, int count = 1) {
    std::unique_lock lock{guard_};
    return changed_.wait_for(lock, 1min, [&] { return counts_[name] >= count; });
  }
  int count(const std::string& name) {
    const std::scoped_lock lock{guard_};
    return counts_[name];
  }
  void block() {
    add("blocked");
    // Not on `changed_`, or each event would wake all blocked threads.
    std::unique_lock lock{guard_};
    released_.wait_for(lock, 1min, [&] { return counts_["released"] > 0; });
  }

private:
  std::mutex guard_;
  std::condition_variable changed_;
  std::condition_variable released_;
  std::map<std::string, int> counts_;
};

TEST_CASE("handler pool: blocked jobs hold up neither queued jobs nor their followers", "[unit][durable]") {
  const auto seen = std::make_shared<events>();
  handler_pool pool{{1, nullptr}};
  for (int i = 0; i < 8; ++i)
    pool.post([seen, &pool] {
      pool.follow([seen] { seen->add("followed"); });
      seen->block();
    });
  CHECK(seen->reach("followed", 8));
  CHECK(pool.blocked_threads() >= 8);
  CHECK_FALSE(pool.is_exhausted());
  CHECK_FALSE(pool.wait_until_idle(1ms));
  seen->add("released");
  CHECK(pool.wait_until_idle(1min));
  CHECK(pool.blocked_threads() == 0);
}

TEST_CASE("handler pool: a thread that was blocked outlives its replacement", "[unit][durable]") {
  const auto seen = std::make_shared<events>();
  const auto threads = std::make_shared<std::array<pid_t, 3>>();
  handler_pool pool{{1, nullptr}};
  pool.post([=] {
    (*threads)[0] = ::gettid();
    seen->block();
  });
  pool.post([=] {
    (*threads)[1] = ::gettid();
    seen->add("released");
  });
  REQUIRE(pool.wait_until_idle(1min));
  pool.post([=] { (*threads)[2] = ::gettid(); });
  REQUIRE(pool.wait_until_idle(1min));
  CHECK((*threads)[1] != (*threads)[0]);
  CHECK((*threads)[2] != (*threads)[1]);
}

TEST_CASE("handler pool: an endless series of jobs lets others run", "[unit][durable]") {
  events seen;
  handler_pool pool{{1, nullptr}};
  const std::function<void()> again = [&] {
    if (seen.count("other") == 0)
      pool.follow(again);
  };
  pool.post(again);
  pool.post([&] { seen.add("other"); });
  CHECK(pool.wait_until_idle(1min));
}

TEST_CASE("handler pool: beyond its limit it replaces no thread, and says so", "[unit][durable]") {
  const auto seen = std::make_shared<events>();
  handler_pool pool{{1, nullptr, nullptr, 3}};
  for (int i = 0; i < 4; ++i)
    pool.post([seen] { seen->block(); });
  REQUIRE(seen->reach("blocked", 3));
  for (int tries = 0; tries < 6'000 && !pool.is_exhausted(); ++tries)
    pool.wait_until_idle(10ms);
  CHECK(pool.is_exhausted());
  CHECK(seen->count("blocked") == 3);
  seen->add("released");
  CHECK(seen->reach("blocked", 4));
  CHECK(pool.wait_until_idle(1min));
}

TEST_CASE("handler pool: it reports exceptions, and ends without waiting for a job", "[unit][durable]") {
  const auto seen = std::make_shared<events>();
  {
    const std::shared_ptr<void> used{seen.get(), [seen](void*) { seen->add("freed"); }};
    handler_pool pool{{2, [seen](const std::string& why) { seen->add(why); }, used}};
    pool.post([] { throw std::runtime_error{"broken"}; });
    pool.post([seen] { seen->block(); });
    CHECK((seen->reach("broken") && seen->reach("blocked")));
  }
  CHECK(seen->count("freed") == 0);
  seen->add("released");
  CHECK(seen->reach("freed"));
}

TEST_CASE("handler pool: an idle one frees what its jobs use before it is gone", "[unit][durable]") {
  std::weak_ptr<int> watched;
  {
    const auto used = std::make_shared<int>();
    watched = used;
    handler_pool pool{{2, nullptr, used}};
    pool.post([] {});
    REQUIRE(pool.wait_until_idle(1min));
  }
  CHECK(watched.expired());
}

std::shared_ptr<events> task_events;

struct hanging {
  static constexpr auto kind = "hanging";
  static constexpr bool in_memory = true;
  using takes = messages<>;
  using tasks = messages<probe::JobT>;
  static void run(const probe::JobT&, task&) {
    const auto seen = task_events;
    seen->block();
  }
};
struct quick {
  static constexpr auto kind = "quick";
  static constexpr bool in_memory = true;
  using takes = messages<>;
  using tasks = messages<probe::JobT>;
  static void run(const probe::JobT&, task&) {}
};

TEST_CASE("task pool: a kind gets its share while the tasks of another one hang", "[unit][durable]") {
  const auto seen = task_events = std::make_shared<events>();
  task_pool pool{std::make_shared<user_code>(kinds<hanging, quick>, 0), 4, random_stream{1},
                 [seen](shard_id, const task_ran&) { seen->add("done"); }};
  const auto run = [&](const char* kind_name, int number) {
    pool.run({0, kind_name + std::to_string(number),
              std::make_shared<const letter>(
                letter{letter_role::task, {kind_name, "a"}, "probe.Job", codec<probe::JobT>::pack({})})});
  };
  for (int number = 0; number < 10; ++number)
    run("hanging", number);
  REQUIRE(seen->reach("blocked", 4));
  const time_point start{1h};
  CHECK(pool.newly_slow(start).empty());
  for (int number = 0; number < 5; ++number)
    run("quick", number);
  CHECK(seen->reach("done", 5));
  CHECK(seen->count("blocked") == 4);

  CHECK(pool.newly_slow(start + 29s).empty());
  CHECK(pool.newly_slow(start + 30s).size() == 4);
  CHECK(pool.newly_slow(start + 60s).empty());
  seen->add("released");
  CHECK(seen->reach("done", 15));
}

struct watchful {
  static constexpr auto kind = "watchful";
  static constexpr bool in_memory = true;
  using takes = messages<>;
  using tasks = messages<probe::JobT>;
  static void run(const probe::JobT&, task& current) {
    const auto seen = task_events;
    current.log("begun\n");
    seen->block();
    seen->add(current.should_stop() ? "stopped" : "finished");
  }
};

TEST_CASE("task pool: a stopped task frees its place, up to a limit, and is never delivered",
          "[unit][durable]") {
  const auto seen = task_events = std::make_shared<events>();
  task_pool pool{
    std::make_shared<user_code>(kinds<watchful>, 0), 1, random_stream{1},
    [seen](shard_id, const task_ran& ran) { seen->add(ran.result ? "done" : "recalled " + ran.key); },
    [seen](log_level, const std::string& line) { seen->add(line.substr(0, line.find("begun"))); }};
  const auto work = std::make_shared<const letter>(
    letter{letter_role::task, {"watchful", "a"}, "probe.Job", codec<probe::JobT>::pack({})});
  constexpr int stopped = task_pool::given_up_max + 1;
  for (int number = 1; number <= stopped; ++number) {
    pool.run({0, std::to_string(number), work});
    REQUIRE(seen->reach("blocked", number));
    pool.recall({0, std::to_string(number), false}); // It has begun, so this changes nothing.
    pool.recall({0, std::to_string(number), true});
  }
  pool.run({0, "paused", work});
  pool.run({0, "last", work});
  pool.recall({0, "paused", false});
  CHECK(seen->count("recalled paused") == 1);
  CHECK(seen->count("blocked") == stopped);

  seen->add("released");
  CHECK((seen->reach("stopped", stopped) && seen->reach("done")));
  CHECK((seen->count("done") == 1 && seen->count("watchful a: ") == stopped + 1));
}

TEST_CASE("task pool: a task whose end is awaited frees its thread, and is delivered", "[unit][durable]") {
  const auto seen = task_events = std::make_shared<events>();
  task_pool pool{
    std::make_shared<user_code>(kinds<watchful>, 0), 1, random_stream{1},
    [seen](shard_id, const task_ran& ran) { seen->add((ran.result ? "done " : "recalled ") + ran.key); }};
  const auto work = std::make_shared<const letter>(
    letter{letter_role::task, {"watchful", "a"}, "probe.Job", codec<probe::JobT>::pack({})});
  pool.run({0, "awaited", work});
  pool.run({0, "next", work});
  REQUIRE(seen->reach("blocked", 1));
  pool.recall({0, "awaited", true, true});
  REQUIRE(seen->reach("blocked", 2));
  pool.recall({0, "awaited", true, true});
  seen->add("released");
  CHECK((seen->reach("done awaited") && seen->reach("done next") && seen->count("recalled awaited") == 0));
}

TEST_CASE("task pool: the tasks of a shard that has moved give way to those of other shards",
          "[unit][durable]") {
  const auto seen = task_events = std::make_shared<events>();
  task_pool pool{std::make_shared<user_code>(kinds<watchful>, 0), 1, random_stream{1},
                 [seen](shard_id, const task_ran& ran) { seen->add("done " + ran.key); }};
  const auto work = std::make_shared<const letter>(
    letter{letter_role::task, {"watchful", "a"}, "probe.Job", codec<probe::JobT>::pack({})});
  pool.run({1, "running", work});
  REQUIRE(seen->reach("blocked"));
  pool.run({1, "waiting", work});
  pool.run({2, "other", work});
  pool.stop_all_of(1);
  REQUIRE(seen->reach("blocked", 2));
  seen->add("released");
  CHECK((seen->reach("stopped") && seen->reach("done other")));
  CHECK((seen->count("blocked") == 2 && seen->count("done running") == 0));
}

} // namespace durable_pools_test
