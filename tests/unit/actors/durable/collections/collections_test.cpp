// SPDX-License-Identifier: BSD-3-Clause
// Maps and logs in one actor and in one shard. The scenario durable-collections compares them with a model.
#include "actors/durable/api/test_bed.hpp"
#include "actors/durable/catalog.hpp"
#include "actors/durable/layout.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "tests/unit/actors/durable/collections/cold_shard.hpp"
#include "tools/process/machine_clock.hpp"

namespace collections_test {

using namespace collections_fixture;
using Catch::Contains;

TEST_CASE("collections: stored keys sort like the keys", "[unit][durable]") {
  using key = std::tuple<std::string, int, std::string>;
  const std::vector<std::string> texts{"", {"\0", 1}, {"\0\0", 2}, {"\0\1", 2}, "\1", "a", "\xff"};
  std::string last;
  for (const auto& first : texts)
    for (const int number : {INT32_MIN, -1, 0, 255, 256})
      for (const auto& second : texts) {
        const auto packed = key_codec<key>::pack({first, number, second});
        REQUIRE(std::exchange(last, packed) < packed);
        REQUIRE(key_codec<key>::unpack(packed) == key{first, number, second});
      }
}

TEST_CASE("collections: a turn beyond a limit fails, and names the limit", "[unit][durable]") {
  test::actor<keeper> one;
  const auto fails = [&](script work, const char* text) {
    CHECK_THROWS_WITH(one.call(doing(std::move(work))), Contains(text));
  };
  fails(filling(0, 1'001), "1001 writes of entries, but the limit is 1000");
  fails(filling(0, 5, 1'000'000), "to write, but the limit is 4194304");
  fails(filling(0, 1, message_max), "the limit is 1048576");
  fails([](turn& current) { current[notes].put(std::string(257, 'k'), {}); }, "the limit is 256");
  fails([](turn& current) { current[notes].range({}, {}, 1'001); }, "the limit is 1000");
  fails([](turn& current) { current[stored_log<NoteT>{"other"}].last(); }, "other in its `keeps`");
  fails([](turn& current) { current[stored_log<NoteT>{"notes"}].last(); }, "notes in its `keeps`");
  fails(
    [](turn& current) {
      for (int i = 0; i < 65; ++i)
        current[notes].get("k");
    },
    "65 reads");
  CHECK(one.entries(notes).empty());
  for (int i = 0; i < 17; ++i)
    one.call(doing(filling(i, i + 1, 1'000'000)));
  fails([](turn& current) { current[notes].range({}, {}, 17); }, "the limit is 16777216");
  one.call(doing([](turn& current) { current.send_to_all<keeper>(notes, NoteT{}); }));
  CHECK(one.sent<NoteT>().size() == 17);

  auto crowded = kind_of<keeper>();
  crowded.collections.resize(collections_max + 1);
  CHECK_THAT(check_kinds({crowded}).error().text, Contains("the limit is 16"));
}

TEST_CASE_METHOD(cold_shard, "collections: a miss undoes the run, even if it is caught", "[unit][durable]") {
  std::set<std::pair<wall_time, std::uint64_t>> drawn;
  begin([&](turn& current) {
    drawn.emplace(current.now(), current.random());
    current[diary].append({});
    for (int key = 0; key < 64; ++key)
      try {
        reading(key)(current);
      } catch (...) {
        current[notes].clear();
      }
  });
  for (; one.job; one.end_job())
    one.pass(5ms);
  CHECK(number_of(one.answer()) == 3);
  CHECK(one.turns == 65);
  CHECK(drawn.size() == 1);
  CHECK(stored() == 101);
}

TEST_CASE_METHOD(cold_shard, "collections: calls that miss share a job, and see what has passed them",
                 "[unit][durable]") {
  for (int key = 0; key < 30; ++key)
    begin(reading(key));
  begin([](turn& current) { current[notes].put("0", {"", -1}); });
  one.end_job();
  CHECK(one.job.value().job.loads.size() == 29);
  one.settle();
  const auto ended = one.take<attempt_ended>();
  CHECK(ended.size() == 31);
  for (const auto& each : ended)
    CHECK(each.outcome.value().has_value() == (each.entry != 3));

  one.grant();
  REQUIRE(run([](turn&) {}));
  one.turns = 0;
  for (int key = 1; key < 100; ++key)
    begin(reading(key));
  CHECK(one.turns == 65); // The last of these holds the actor.
  one.settle();
  CHECK(one.take<attempt_ended>().size() == 99);
}

TEST_CASE_METHOD(cold_shard, "collections: absent keys and ranges are cached", "[unit][durable]") {
  const script look = [](turn& current) {
    if (current[notes].get("none") || current[notes].range("5", "6", 100).size() != 11 ||
        current[notes].get("5a"))
      throw refused{"wrong"};
  };
  CHECK((run(look) && one.turns == 3));
  CHECK((run(look) && one.turns == 4));
}

TEST_CASE_METHOD(cold_shard, "collections: a turn may read more than the cache holds", "[unit][durable]") {
  for (int i = 0; i < 10; ++i)
    REQUIRE(run(filling(i, i + 1, 1'000'000)));
  CHECK(run([](turn& current) {
    current[diary].append(current[notes].get_all({"0", "1", "2", "3", "4", "5"}).back().value());
  }));
  CHECK(run([](turn& current) { current[diary].append(current[notes].range({}, {}, 100).at(99).value); }));
  CHECK(one.machine.data().entries().cached_bytes() <= shard_options{}.entry_bytes_max);
  int runs = 0;
  CHECK_THAT(run([&](turn& current) { current[notes].get("-" + std::to_string(++runs)); }).error().text,
             Contains("other entries each time"));
}

TEST_CASE_METHOD(cold_shard, "collections: a message that has missed is not lost", "[unit][durable]") {
  deliver(1, "a", [](turn& current) {
    for (int key = 0; key < 5; ++key)
      current[notes].get(std::to_string(key));
  });
  deliver(2, "b", [](turn&) {});
  const bool is_deleted = GENERATE(false, true);
  if (is_deleted) {
    auto call = attempt_of(++calls, {});
    call.request = std::make_shared<const call_request>(
      call_request{{.to = {"adder", "a"}}, {}, call_request::action::forget});
    one.call(call);
  } else {
    for (int jobs = 0; jobs < 4; ++jobs)
      one.end_job();
    CHECK(one.take<receipt>().empty());
  }
  one.settle();
  CHECK(disk.sum("a") == (is_deleted ? 1 : 3));
  CHECK(disk.sum("b") == 1);
  CHECK(one.take<receipt>().back().serial == 2);
}

TEST_CASE_METHOD(cold_shard, "collections: removed entries are erased, also after a restart",
                 "[unit][durable]") {
  REQUIRE(run(filling(100, 1'100)));
  for (const int count : {150, 1, 60})
    REQUIRE(run([count](turn& current) {
      for (int i = 0; i < count; ++i)
        current[diary].append({});
    }));
  CHECK(stored() == 1'200);
  begin([](turn& current) {
    current[notes].clear();
    filling(7, 8)(current);
  });
  one.end_job();
  one.end_job(commit_outcome::unknown, true);
  REQUIRE(one.answer());
  CHECK(stored() > 500);
  one.grant();
  CHECK(stored() == 101);
  CHECK(run(reading(7)));
  REQUIRE(run([](turn& current) { current.forget(); }));
  CHECK(stored() == 0);
}

TEST_CASE_METHOD(cold_shard, "collections: send_to_all reaches each key once and in order",
                 "[unit][durable]") {
  REQUIRE(run(filling(100, 1'100)));
  REQUIRE(run([](turn& current) {
    for (const auto* text : {"a", "b", "c", "d", "e", "damaged", "f"})
      current.send_to_all<keeper>(notes, NoteT{text, 0});
  }));
  CHECK(disk.letters(outbox_prefix).size() < backlog_max / 2 + turn_letters_max);
  for (auto& [key, value] : disk.records)
    if (value.find("damaged") != std::string::npos)
      value.clear();
  std::map<std::string, std::string> got;
  for (int round = 0; round < 2; ++round) {
    one.grant();
    for (const auto& sent : disk.letters(outbox_prefix))
      got[sent.to.key] += codec<NoteT>::unpack(sent.body).text;
    const auto last = one.machine.data().head()->serial;
    for (const auto receiver : std::array<shard_id, shards>{0, 1, 2, 3})
      one.feed(receipt{receiver, 0, last});
    one.settle();
    one.pass(25ms);
    one.settle();
  }
  CHECK(std::ranges::count_if(got, [](const auto& each) { return each.second == "abcdef"; }) == 1'100);
  CHECK(stored() == 1'100);

  const auto of = kind_of<keeper>();
  entry_reader reader{{{std::string{fan_outs_name}, {1, 2, backlog_max}}}, nullptr};
  turn_entries full{of, reader};
  full.send_to_all({});
  CHECK_THROWS_WITH(full.send_to_all({}), Contains("the limit is 10000"));
}

TEST_CASE_METHOD(cold_shard, "collections: send_to_all reaches the keys of its turn, whatever follows",
                 "[unit][durable]") {
  random_stream rng{static_cast<std::uint64_t>(GENERATE(range(1, 7)))};
  REQUIRE(run(filling(100, 1'100)));
  std::set<std::string> keys;
  for (int key = 0; key < 1'100; ++key)
    keys.insert(std::to_string(key));
  std::map<std::string, std::string> wanted, got;
  std::set<std::string> delivered;
  const auto deliver = [&] {
    for (const auto& [key, value] : disk.scan(range_of({outbox_prefix}, SIZE_MAX)).records)
      if (const auto sent = decode<letter>(value); delivered.insert(key).second)
        got[sent->to.key] += codec<NoteT>::unpack(sent->body).text;
    for (const auto receiver : std::array<shard_id, shards>{0, 1, 2, 3})
      one.feed(receipt{receiver, 0, one.machine.data().head()->serial});
    one.pass(100ms);
    one.settle();
  };
  // These fill the outbox, so that the later fan-outs have to wait.
  for (char text = 'a'; text < 'h'; ++text) {
    REQUIRE(run([=](turn& current) { current.send_to_all<keeper>(notes, NoteT{{text}, 0}); }));
    for (const auto& key : keys)
      wanted[key] += text;
  }
  for (char text = 'A'; text < 'Z';) {
    std::vector<script> steps;
    for (int i = 0; i < 5; ++i) {
      const auto key = std::to_string(rng.below(2) == 0 ? 990 + rng.below(10) : rng.below(1'200));
      if (const auto action = rng.below(100); action < 2) {
        keys.clear();
        steps.emplace_back([=](turn& current) { action == 0 ? current.forget() : current[notes].clear(); });
      } else if (action < 15) {
        for (const auto& each : keys)
          wanted[each] += text;
        steps.emplace_back([=](turn& current) { current.send_to_all<keeper>(notes, NoteT{{text}, 0}); });
        ++text;
      } else if (action < 60) {
        keys.insert(key);
        steps.emplace_back([=](turn& current) { current[notes].put(key, {}); });
      } else {
        keys.erase(key);
        steps.emplace_back([=](turn& current) { current[notes].erase(key); });
      }
    }
    REQUIRE(run([steps](turn& current) {
      for (const auto& each : steps)
        each(current);
    }));
    if (rng.below(10) == 0)
      one.grant();
    if (rng.below(20) == 0)
      deliver();
  }
  while (!disk.letters(outbox_prefix).empty() ||
         std::ranges::count(disk.letters(agenda_prefix), next_page_table, &letter::table) > 0)
    deliver();
  for (const auto& [key, texts] : wanted)
    REQUIRE(key + got[key] == key + texts);
  CHECK(got.size() == wanted.size());
  CHECK(stored() == keys.size());
}

TEST_CASE_METHOD(cold_shard, "collections: what a turn writes after forget() is stored", "[unit][durable]") {
  REQUIRE(run([](turn& current) {
    current[diary].append({"old"});
    current.forget();
    if (current[notes].get("3"))
      throw refused{"an entry has outlasted forget()"};
    filling(7, 8)(current);
    current[diary].append({"new"});
  }));
  one.grant();
  CHECK((stored() == 2 && disk.records.contains(actor_key({"adder", "a"}))));
  CHECK(number_of(run(reading(7))) == 1);
}

struct later_keeper : keeper {
  static constexpr unsigned version = 2;
  static constexpr stored_map<std::string, probe::RetiredT> retired{"notes"};
  using keeps = collections<retired, diary>;
};
struct migrating_keeper : later_keeper {
  static void migrate(probe::RetiredT& entry, const NoteT& old, unsigned) {
    entry.number += std::ssize(old.text);
  }
};

TEST_CASE_METHOD(cold_shard, "collections: an older entry is migrated until it is stored again",
                 "[unit][durable]") {
  REQUIRE(run(filling(10, 11, 5)));
  running_shard later{disk, 2, 0s, kinds<migrating_keeper>};
  std::vector<std::int64_t> seen;
  for (int i = 0; i < 2; ++i) {
    later.call(attempt_of(++calls, letter_with(doing([&](turn& current) {
      const auto entry = current[later_keeper::retired].get("10").value();
      seen.push_back(entry.number);
      current[later_keeper::retired].put("10", entry);
    }))));
    later.settle();
  }
  CHECK(seen == std::vector<std::int64_t>{15, 15});
}

TEST_CASE("collections: a program that would lose or misread entries is refused", "[unit][durable]") {
  const auto objection = [](const kind& before, const kind& now) {
    const auto next = next_layout(now, next_layout(before, {}).value());
    return next ? "" : next.error().text;
  };
  const auto first = kind_of<keeper>();
  CHECK_THAT(objection(kind_of<adder>(), first), Contains("diary is new"));
  CHECK_THAT(objection(first, kind_of<adder>()), Contains("they keep diary as a log"));
  CHECK_THAT(objection(first, kind_of<later_keeper>()), Contains("would be lost"));
  auto second = kind_of<migrating_keeper>();
  CHECK(objection(first, second).empty());
  CHECK(objection(kind_of<adder>(), second).empty());
  second.collections[0].key_types = {"int64"};
  CHECK_THAT(objection(first, second), Contains("a map with the key string"));
}

TEST_CASE_METHOD(cold_shard, "collections: garbage is erased as fast as turns make it", "[unit][durable]") {
  for (int jobs = 0; jobs < 20; ++jobs) {
    for (int turns = 0; turns < 4; ++turns)
      begin([](turn& current) {
        current[notes].clear();
        filling(0, 300)(current);
      });
    one.end_job();
  }
  CHECK(stored() < 4'000);
}

TEST_CASE_METHOD(cold_shard,
                 "collections: a program that drops the message of an unfinished send_to_all is refused",
                 "[unit][durable]") {
  one.blocking = {"a"};
  begin([](turn& current) { current.send_to_all<keeper>(notes, NoteT{}); });
  one.finish();
  one.pass(1ms);
  one.settle();
  REQUIRE(disk.letters(outbox_prefix).empty());
  memory_store store{std::make_shared<machine_clock>()};
  REQUIRE(enter_kinds(kinds<keeper>, store, "test"));
  auto later = kind_of<keeper>();
  later.handlers.clear();
  CHECK(fit_kinds({later}, store));
  const auto epoch = store.claim("test", std::array{lease_of(0)}, 1h)->front().epoch;
  store.commit(std::array{shard_commit{0, epoch, {disk.records.begin(), disk.records.end()}}});
  CHECK_FALSE(fit_kinds({later}, store));
}

} // namespace collections_test
