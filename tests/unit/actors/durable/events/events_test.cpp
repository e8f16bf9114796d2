// SPDX-License-Identifier: BSD-3-Clause
// Watches in one shard, and their sharing. The scenario durable-collections follows logs under faults.
#include "actors/durable/events/log_feeds.hpp"
#include "tests/unit/actors/durable/collections/cold_shard.hpp"

namespace events_test {

using namespace collections_fixture;

script appending(int count, std::size_t size = 0) {
  return [=](turn& current) {
    for (int i = 0; i < count; ++i)
      current[diary].append({std::string(size, 'x'), i});
  };
}

struct watched_shard : cold_shard {
  void watch(log_position after, const std::string& key = "a") {
    auto call = attempt_of(++calls, {});
    call.deadline = one.now + watch_timeout;
    call.request = std::make_shared<const call_request>(
      call_request{{.to = {"adder", key}, .body = encode(log_read{after, 1'000}), .tag = "diary"},
                   {},
                   call_request::action::watch});
    one.call(call);
    one.run_turns(true); // The shard's actor asks for a turn whenever it has taken calls.
  }
  log_page last_page() {
    one.settle();
    const auto ended = one.take<attempt_ended>();
    return page_in(ended.at(ended.size() - 1).outcome.value()).value();
  }
  log_page read(log_position after) {
    watch(after);
    return last_page();
  }
};

TEST_CASE_METHOD(watched_shard, "events: a page leaves with the commit of its entries", "[unit][durable]") {
  watch({});
  CHECK_FALSE(one.job);
  begin(appending(2));
  CHECK(one.out.empty());
  one.end_job();
  CHECK_FALSE(one.job);
  const auto page = last_page();
  CHECK((page.entries.size() == 2 && !page.is_reset));

  watch(page.end);
  one.pass(watch_timeout / 2);
  one.feed(lease_renewed{one.epoch, one.now + 3s});
  CHECK_FALSE(last_page().has_news());
  watch(page.end);
  one.grant();
  CHECK_FALSE(one.only<attempt_ended>().outcome);
}

TEST_CASE_METHOD(watched_shard, "events: a position that the log does not continue is reset",
                 "[unit][durable]") {
  REQUIRE(run(appending(2)));
  const auto backup = disk.records;
  REQUIRE(run(appending(2)));
  const auto seen = read({}).end;
  log_position told;
  REQUIRE(run([&](turn& current) { told = current[diary].position(); }));
  CHECK(told == seen);
  CHECK_FALSE(run([](turn& current) {
    current[diary].append({});
    current[diary].position();
  }));
  SECTION("the store has gone back, and the log has grown past the position again") {
    disk.records = backup;
    one.grant();
    REQUIRE(run(appending(5)));
    CHECK_FALSE(read({2, seen.term}).is_reset);
  }
  SECTION("the actor was deleted") {
    watch(seen);
    begin([](turn& current) { current.forget(); });
    CHECK(last_page().is_reset);
    REQUIRE(run(appending(5)));
  }
  SECTION("the next entry was trimmed") {
    one.grant();
    REQUIRE(run(appending(100)));
    CHECK_FALSE(read(seen).is_reset);
    REQUIRE(run(appending(1)));
  }
  SECTION("its term is forgotten") {
    for (std::size_t terms = 2; terms <= log_terms_max + 1; ++terms) {
      one.grant();
      REQUIRE(run(appending(1)));
      REQUIRE(read(seen).is_reset == (terms > log_terms_max));
    }
  }
  const auto page = read(seen);
  CHECK((page.is_reset && page.start().number + 1 == page.first && page.end.number == page.last));
  CHECK(read({UINT64_MAX}).is_reset);
}

TEST_CASE_METHOD(watched_shard, "events: a reader gets its page although the log is trimmed during each load",
                 "[unit][durable]") {
  REQUIRE(run(appending(100)));
  one.grant();
  watch({});
  const auto own = calls;
  for (int jobs = 0; jobs < 4; ++jobs) {
    begin(appending(3));
    one.end_job();
  }
  const auto ended = one.take<attempt_ended>();
  const auto answer = std::ranges::find(ended, own, &attempt_ended::entry);
  REQUIRE(answer != ended.end());
  CHECK(page_in(answer->outcome.value()).value().entries.size() > 90);
}

TEST_CASE_METHOD(watched_shard, "events: readers take a limited part of each job", "[unit][durable]") {
  REQUIRE(run(appending(40, 100'000)));
  one.grant();
  for (std::uint64_t i = 0; i < 400; ++i)
    i < 200 ? watch({i < 40 ? i : 39}) : watch({1}, std::to_string(i));
  std::size_t answered = 0;
  while (one.job) {
    CHECK((one.job->job.scans.size() <= 8 && one.job->job.loads.size() <= 128));
    one.end_job();
    std::size_t size = 0;
    for (const auto& each : one.take<attempt_ended>()) {
      size += each.outcome.value().value().size();
      ++answered;
    }
    CHECK(size < 2'500'000);
  }
  CHECK(answered == 400);
}

TEST_CASE_METHOD(watched_shard, "events: a lost entry is an error, and no gap", "[unit][durable]") {
  REQUIRE(run(appending(3)));
  const auto second = std::prev(disk.records.lower_bound("f"), 2);
  GENERATE(false, true) ? second->second.clear() : void(disk.records.erase(second));
  one.grant();
  CHECK(read({}).entries.size() == 1);
  watch({1});
  one.settle();
  CHECK(error_of(one.answer()) == call_errc::failed);
  CHECK(read({2}).entries.size() == 1);
}

TEST_CASE("events: readers share a watch, which is repeated while any of them is left", "[unit][durable]") {
  struct counting_reader final : log_reader {
    void take(const std::shared_ptr<log_news>&) override { ++pages; }
    int pages = 0;
  };
  int sent = 0;
  int pauses = 0;
  log_feeds feeds{{[&](const auto&, const auto&) { ++sent; }, [&] { ++pauses; }}};
  auto reader = std::make_shared<counting_reader>();
  feeds.wait({}, reader);
  feeds.wait({}, reader);
  feeds.end({}, call_failed(call_errc::overloaded, ""));
  CHECK((sent == 1 && pauses == 1));
  feeds.retry();
  feeds.end({}, encode(log_page{}));
  CHECK((sent == 3 && reader->pages == 0));
  feeds.end({}, encode(log_page{{}, true}));
  CHECK(reader->pages == 2);
  feeds.wait({}, std::exchange(reader, nullptr));
  feeds.end({}, encode(log_page{}));
  CHECK((sent == 4 && feeds.watches() == 0));

  feeds.wait({}, reader = std::make_shared<counting_reader>());
  for (int failures = 0; failures < 100; ++failures, feeds.retry()) {
    REQUIRE(reader->pages == 0);
    feeds.end({}, call_failed(call_errc::unavailable, ""));
  }
  CHECK(reader->pages == 1);
}

TEST_CASE_METHOD(watched_shard, "events: a reader that keeps up passes those that wait for the store",
                 "[unit][durable]") {
  for (int turns = 0; turns < 2; ++turns)
    REQUIRE(run(appending(40, 100'000)));
  for (std::uint64_t number = 0; number <= 80; number += 2)
    watch({number});
  const auto live = calls;
  begin(appending(1));
  one.end_job();
  one.end_job();
  const auto ended = one.take<attempt_ended>();
  CHECK((std::ranges::count(ended, live, &attempt_ended::entry) == 1 && ended.size() < 20));
}

} // namespace events_test
