// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/indexes/index_check.hpp"
#include "actors/durable/indexes/index_search.hpp"
#include "actors/durable/layout.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "tests/unit/actors/durable/shard/running_shard.hpp"
#include "tools/process/machine_clock.hpp"

#include <cmath>

namespace indexes_test {

using namespace shard_fixture;
using Catch::Contains;
using key_list = std::vector<std::string>;

std::int64_t unlucky = 0;

/// Later versions sort the other way round.
template <unsigned Version>
struct sorted_adder : adder {
  static constexpr unsigned version = Version;
  static constexpr durable::index by_sum{"sum", [](const NoteT& of) {
                                           if (of.number == unlucky)
                                             throw std::runtime_error{"unlucky"};
                                           return of.number > 5'000
                                                    ? std::nullopt
                                                    : std::optional{Version == 2 ? of.number : -of.number};
                                         }};
  using keeps = collections<by_sum>;
};

/// The actors "1" to "100" were stored without an index, and have those sums.
struct upgraded_shard : frozen_store {
  upgraded_shard() {
    unlucky = 0;
    one.emplace(disk);
    for (int key = 1; key <= 100; ++key)
      add_to(key, key);
    one->settle();
  }
  void add_to(int key, std::int64_t number) {
    one->call(attempt_of(++calls, letter_with(NoteT{"", number}, {"adder", std::to_string(key)})));
  }
  void order(call_request::action asks, const std::string& key) {
    auto call = attempt_of(++calls, {});
    call.request = std::make_shared<const call_request>(call_request{{.to = {"adder", key}}, {}, asks});
    one->call(call);
    one->settle();
  }
  template <unsigned Version>
  void start(std::set<std::string> blocking = {}) {
    one.emplace(disk, 1, 0s, kinds<sorted_adder<Version>>, 1'000'000, std::move(blocking));
  }
  expected<std::vector<record_page>, explained> scan(std::span<const shard_range> ranges) override {
    return std::vector{disk.scan(ranges.front().keys)};
  }
  auto find(std::uint64_t limit) {
    return search_index(one->program, 1, index_query{.limit = limit}.request("adder", "sum", "int").message,
                        *this);
  }
  key_list first(std::uint64_t limit) { return find(limit).value().keys; }

  stored_shard disk;
  std::optional<running_shard> one;
  std::uint64_t calls = 0;
};

TEST_CASE("indexes: encoded values sort like the values, and none begins with another", "[unit][durable]") {
  const auto check_order = [](const auto& values) {
    for (std::size_t i = 1; i < values.size(); ++i)
      CHECK(encode_indexed(values[i - 1]) + "\xff\xff" < encode_indexed(values[i]));
  };
  check_order(std::vector<double>{-HUGE_VAL, -2, -1e-320, 0, 0.5, HUGE_VAL, -std::nan("")});
  check_order(std::vector<std::int64_t>{INT64_MIN, -1, 0, INT64_MAX});
  const std::string longest(indexed_text_max, 'a');
  check_order(key_list{"",
                       {"\0", 1},
                       std::string(500, '\0'),
                       "a",
                       longest,
                       longest + '\0',
                       longest + "a",
                       longest + longest,
                       "b"});
  CHECK(encode_indexed(-0.0) == encode_indexed(0.0));
  CHECK(encode_indexed(longest + "long 1") != encode_indexed(longest + "long 2"));
}

TEST_CASE_METHOD(upgraded_shard, "indexes: a fill outlasts a restart, and leaves changed actors alone",
                 "[unit][durable]") {
  start<2>({"22", "37"}); // These keys end the first two pages.
  CHECK_THAT(find(1).error().text, Contains("0 of 1 shards"));
  add_to(1, 1'000);
  add_to(11, 9'000);
  order(call_request::action::forget, "10");
  one->finish();
  one->settle();
  CHECK_FALSE(find(1));
  start<2>();
  CHECK(first(9) == key_list{"2", "3", "4", "5", "6", "7", "8", "9", "12"});
  CHECK(first(1'000).size() == 98);
  start<2>();
  CHECK(one->turns == 0);

  order(call_request::action::pause, "");
  start<3>();
  CHECK_FALSE(find(1));
  order(call_request::action::resume, "");
  CHECK(first(2) == key_list{"1", "100"});
  CHECK(first(1'000).size() == 98);
  disk.records["adder"] = encode(next_layout(one->program[0], {}).value());
  start<2>();
  CHECK_THAT(find(1).error().text, Contains("newer program"));
}

TEST_CASE_METHOD(upgraded_shard, "indexes: an actor that cannot be indexed is counted, and tried again",
                 "[unit][durable]") {
  unlucky = 2;
  start<2>();
  CHECK_THAT(one->only<note>().text, Contains("adder 2 is left out of its indexes: unlucky"));
  CHECK(find(1).value().left_out == 1);
  add_to(1, 1);
  one->settle();
  CHECK(error_of(one->answer()) == call_errc::failed);
  CHECK(first(2) == key_list{"1", "3"});
  unlucky = 0;
  start<2>();
  CHECK((first(2) == key_list{"1", "2"} && find(1)->left_out == 0));
}

TEST_CASE_METHOD(upgraded_shard, "indexes: deleting a damaged actor removes its entries", "[unit][durable]") {
  start<2>();
  disk.records.at(actor_key({"adder", "2"})).clear();
  one->grant();
  order(call_request::action::forget, "2");
  CHECK((first(2) == key_list{"1", "3"} && first(1'000).size() == 99));
  disk.records.lower_bound("i")->second.clear();
  CHECK(find(1).error().code == call_errc::failed);
}

TEST_CASE("indexes: the pages of a query equal a sorted scan", "[unit][durable]") {
  const std::vector<kind> program = kinds<sorted_adder<2>>;
  random_stream rng{GENERATE(range<std::uint64_t>(0, 40))};
  memory_store store{std::make_shared<machine_clock>()};
  std::set<std::pair<std::int64_t, std::string>> all;
  for (shard_id shard = 0; shard < 8; ++shard) {
    shard_commit commit{shard,
                        store.claim("test", std::array{lease_of(shard)}, 1h)->front().epoch,
                        {{"xadder", encode(fill_record{2, true})}}};
    for (auto count = rng.below(1U << shard); count > 0; --count) {
      const auto& [value, key] = *all.emplace(rng.below(6), "\xff" + big_endian(rng.next())).first;
      state_record actor;
      set_indexed(actor, actor_key({"adder", key}), {program[0].indexes[0].prefix + encode_indexed(value)},
                  commit.changes);
    }
    store.commit({&commit, 1});
  }
  const auto from = static_cast<std::int64_t>(rng.below(4));
  const auto until = static_cast<std::int64_t>(2 + rng.below(5));
  index_query query{encode_indexed(from), encode_indexed(until), {}, 1 + rng.below(30), rng.below(2) == 0};
  const bool is_exact = rng.below(3) == 0;
  if (is_exact)
    query.only(encode_indexed(std::int64_t{2}));
  key_list wanted;
  for (const auto& [value, key] : all)
    if (value >= from && value < until && (!is_exact || value == 2))
      wanted.insert(query.is_backward ? wanted.begin() : wanted.end(), key);
  key_list got;
  do {
    const auto page =
      search_index(program, 8, query.request("adder", "sum", "int").message, **store.freeze()).value();
    REQUIRE(page.keys.size() == std::min<std::size_t>(query.limit, wanted.size() - got.size()));
    got.insert(got.end(), page.keys.begin(), page.keys.end());
    query.after = page.next;
  } while (!query.after.empty());
  CHECK(got == wanted);
}

TEST_CASE("indexes: a change needs a higher version", "[unit][durable]") {
  const auto plain = next_layout(kind_of<adder>(), {}).value();
  CHECK_THAT(next_layout(kind_of<sorted_adder<1>>(), plain).error().text, Contains("version = 2"));
  auto later = kind_of<sorted_adder<2>>();
  const auto indexed = next_layout(later, plain).value();
  later.indexes.clear();
  CHECK_FALSE(next_layout(later, indexed));
  ++later.version;
  CHECK(next_layout(later, next_layout(later, indexed).value()));
}

TEST_CASE_METHOD(upgraded_shard, "indexes: a new build finds out which of them have changed",
                 "[unit][durable]") {
  start<3>();
  const bool is_paused = GENERATE(false, true);
  if (is_paused)
    order(call_request::action::pause, "");
  memory_store store{std::make_shared<machine_clock>()};
  REQUIRE(enter_kinds(one->program, store, "test"));
  const auto epoch = store.claim("test", std::array{lease_of(0)}, 1h)->front().epoch;
  store.commit(std::array{shard_commit{0, epoch, {disk.records.begin(), disk.records.end()}}});
  const bool has_changed = GENERATE(false, true);
  std::vector later{has_changed ? kind_of<sorted_adder<2>>() : kind_of<sorted_adder<3>>()};
  later[0].version = 3;
  const auto fit = fit_indexes(later, store, true);
  CHECK_THAT(fit ? "fits" : fit.error().text, Contains(has_changed ? "version = 4" : "fits"));

  later[0].version = 4;
  REQUIRE(fit_indexes(later, store, true));
  one.emplace(disk, 1, 0s, later, 1'000'000, std::set<std::string>{"22"});
  REQUIRE(one->blocked.size() == (is_paused ? 0 : 1)); // The fill has not ended.
  CHECK(find(1).has_value() == !has_changed);
}

TEST_CASE_METHOD(upgraded_shard, "indexes: a crash stops the fill until an operator resumes it",
                 "[unit][durable]") {
  start<2>({"22"});
  one->feed(process_crashed{one->blocked.at(0).message.get(), nullptr});
  one->settle();
  start<2>();
  CHECK(one->turns == 0);
  CHECK_THAT(find(1).error().text, Contains("the state of 22 has crashed"));
  order(call_request::action::resume, "");
  CHECK(first(1'000).size() == 100);
  disk.records["adder"] = encode(kind_record{3});
  CHECK_THAT(find(1).error().text, Contains("newer program"));
}

TEST_CASE_METHOD(upgraded_shard, "indexes: code that hangs stops the fill, and blocks only one thread",
                 "[unit][durable]") {
  start<2>({"22"});
  for (int looks = 0; looks < 10; ++looks) {
    REQUIRE(one->machine.stopped_fills().empty());
    one->feed(lease_renewed{one->epoch, one->now + 3s});
  }
  one->settle();
  CHECK_THAT(one->only<note>().text, Contains("hangs on the state of 22"));
  one->grant();
  CHECK(one->blocked.size() == 1);
  CHECK(find(1).error().text == one->machine.stopped_fills().at("adder"));
  one->blocking.clear();
  order(call_request::action::resume, "");
  one->finish();
  CHECK(first(1'000).size() == 100);
}

} // namespace indexes_test
