// SPDX-License-Identifier: BSD-3-Clause
// Changes flows and their schemas at random, while a flow is open. The flow interprets a list of operations.
#include "actors/durable/api/test_bed.hpp"
#include "actors/durable/flows/flow_check.hpp"
#include "actors/durable/layout.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "changes_generated.h"
#include "tests/unit/actors/durable/shard/running_shard.hpp"
#include "tools/process/machine_clock.hpp"

#include <dlfcn.h>

namespace flow_changes_test {

using namespace shard_fixture;
using changes::ItemT;
using changes::OldItemT;

struct operation {
  enum : std::uint8_t { task, with, sleep, sorts } sort;
  int name;       ///< Stays the same in each change.
  int value;      ///< The result of a task or of `with` is a price of this value.
  bool is_joined; ///< The flow waits for all its steps before it goes on.
};
std::vector<operation> program;
std::map<int, std::int64_t> prices; // What the code has seen, by the names of the operations.

std::int64_t price_in(const OldItemT& item) {
  return item.price;
}
std::int64_t price_in(const ItemT& item) {
  return item.cents;
}

template <class Item, class Base>
struct shopper : Base {
  static constexpr auto kind = "adder";
  using takes = messages<PeekT>;
  using tasks = messages<NoteT>;
  NoteT state;

  static Item run(const NoteT& note, task&) { return {static_cast<int>(note.number)}; }
  static waits<> on(PeekT, flow<shopper>& flow) {
    std::vector<std::pair<int, step<Item>>> open;
    for (const auto& each : program) {
      if (each.sort == operation::task)
        open.emplace_back(each.name, flow.start(NoteT{"", each.value}));
      else if (each.sort == operation::with)
        prices[each.name] = price_in(flow.with(
          "price " + std::to_string(each.name), [](shopper&, turn&, int value) { return Item{value}; },
          each.value));
      else
        co_await flow.sleep(each.value * 1ms);
      for (; (each.is_joined || &each == &program.back()) && !open.empty(); open.pop_back()) {
        const auto last = open.back().second;
        co_await last;
        prices[open.back().first] = price_in(last.get());
      }
    }
  }
};

struct without_migration {};
struct with_migration {
  static void migrate(ItemT& item, const OldItemT& old) { item.cents = old.price; }
};

void change_journals(stored_shard& disk, const auto& change) {
  const auto change_turn = [&](std::string& value) {
    auto turn = decode<journal_turn>(value).value();
    change(turn);
    value = encode(turn);
  };
  for (auto& [key, value] : disk.records)
    if (key.front() == flow_prefix && serial_in(key) != 0) {
      change_turn(value);
    } else if (key.front() == flow_prefix) {
      auto record = decode<flow_record>(value).value();
      std::ranges::for_each(record.short_journal, change_turn);
      value = encode(record);
    }
}

struct open_flow {
  explicit open_flow(std::uint64_t seed) : rng{seed} {
    program.clear();
    for (auto count = 2 + rng.below(7); count > 0; --count)
      program.push_back(drawn());
    one.emplace(disk, 1, 0s, kinds<shopper<OldItemT, without_migration>>);
    one->call(attempt_of(1, letter_with(PeekT{}, {"adder", key_in(0)})));
    advance(rng.below(program.size()));
  }

  operation drawn() {
    ++names;
    return {static_cast<decltype(operation::sort)>(rng.below(5) % operation::sorts), names, 100 + names,
            rng.below(2) == 0};
  }
  /// Ends so many tasks and sleeps, in any order.
  void advance(std::uint64_t steps) {
    for (one->settle(); steps-- > 0; one->settle()) {
      std::ranges::move(one->take<task_due>(), std::back_inserter(tasks));
      if (tasks.empty()) {
        one->pass(10s);
        continue;
      }
      std::swap(tasks.back(), tasks[rng.below(tasks.size())]);
      const auto due = std::move(tasks.back());
      tasks.pop_back();
      const auto& runner = one->program[0].tasks[0];
      const auto value = static_cast<int>(codec<NoteT>::unpack(due.work->body).number);
      one->feed(task_ran{due.key, runner.result_table == codec<ItemT>::table
                                    ? codec<ItemT>::pack({value})
                                    : codec<OldItemT>::pack({value})});
    }
  }
  /// The results of the operations that have begun.
  std::map<int, std::int64_t> promised() {
    std::map<int, std::int64_t> results;
    std::size_t begun = 0;
    change_journals(disk, [&](const journal_turn& turn) { begun += turn.steps.size(); });
    for (const auto& each : std::span{program}.first(begun))
      if (each.sort != operation::sleep)
        results[each.name] = each.value;
    return results;
  }
  void change_code() {
    const auto any = [&] { return program.begin() + static_cast<std::ptrdiff_t>(rng.below(program.size())); };
    if (const auto change = rng.below(6); change == 0)
      std::iter_swap(any(), any());
    else if (change == 1)
      program.insert(any(), drawn());
    else if (change == 2)
      program.erase(any());
    else if (change == 3)
      any()->value += 1'000;
    else if (change == 4)
      any()->is_joined ^= true;
  }
  /// A program has one table of each name, so the journal gets the name of the widened table.
  void rename_table() {
    const auto rename = [](std::string& text) {
      if (const auto at = text.find("OldItem"); at != std::string::npos)
        text.erase(at, 3);
    };
    change_journals(disk, [&](journal_turn& turn) {
      rename(turn.table);
      for (auto& step : turn.steps)
        rename(step.subject);
    });
  }
  bool fits(const std::vector<kind>& later) const {
    bool has_failed = false;
    flow_checker checker{later, [&](const flow_record&, flow_checker::verdict found, const std::string&) {
                           has_failed = found > flow_checker::verdict::has_other_values;
                         }};
    for (const auto& [key, value] : disk.scan(range_of({flow_prefix}, SIZE_MAX)).records)
      checker.add(key, value);
    checker.finish();
    return !has_failed;
  }

  random_stream rng;
  int names = 0;
  stored_shard disk;
  std::optional<running_shard> one;
  std::vector<task_due> tasks;
};

TEST_CASE("flows: a change is refused, or each step gets its own result", "[unit][durable]") {
  const std::array<std::vector<kind>, 3> schemas{kinds<shopper<OldItemT, without_migration>>,
                                                 kinds<shopper<ItemT, with_migration>>,
                                                 kinds<shopper<ItemT, without_migration>>};
  std::map<std::string, int> ends;
  for (std::uint64_t seed = 1; seed <= 1'000; ++seed) {
    CAPTURE(seed);
    open_flow open{seed};
    if (open.disk.scan(range_of({flow_prefix}, 1)).records.empty()) // The flow has ended already.
      continue;
    const auto promised = open.promised();
    const auto schema = open.rng.below(schemas.size());
    if (schema > 0)
      open.rename_table();
    open.change_code();
    if (!open.fits(schemas[schema])) {
      ++ends["refused"];
      continue;
    }
    prices.clear();
    open.tasks.clear();
    open.one.emplace(open.disk, 2, 0s, schemas[schema], open.one->wall_ms);
    open.advance(2 * program.size());
    REQUIRE(open.disk.scan(range_of({flow_prefix}, 1)).records.empty());
    ++ends["done"];
    for (const auto& each : program)
      if (each.sort != operation::sleep)
        REQUIRE(prices.at(each.name) == (promised.contains(each.name) ? promised.at(each.name) : each.value));
  }
  CHECK((ends["refused"] > 200 && ends["done"] > 200));
}

TEST_CASE("flows: a result that is still on its way needs its migration, too", "[unit][durable]") {
  const letter answer{.to = {"adder", "a"},
                      .table = std::string{codec<ItemT>::table},
                      .body = codec<OldItemT>::pack({5'000}),
                      .is_answer = true,
                      .waiter = {7, 1}};
  memory_store store{std::make_shared<machine_clock>()};
  const auto epoch = store.claim("test", std::array{lease_of(0)}, 1h)->front().epoch;
  store.commit(std::array{shard_commit{0, epoch, {{serial_key(outbox_prefix, 1), encode(answer)}}}});
  CHECK(fit_flows(kinds<shopper<ItemT, with_migration>>, store));
  CHECK_THAT(fit_flows(kinds<shopper<ItemT, without_migration>>, store).error().text,
             Catch::Contains("would be lost"));
}

std::vector<int> charges;

template <class Wallet>
struct payer {
  static constexpr auto kind = "adder";
  using takes = messages<PeekT>;
  using tasks = messages<Wallet>;
  NoteT state;

  static void run(const Wallet&, task&) {}
  static waits<> on(PeekT, flow<payer>& flow) {
    for (const int sum : charges)
      co_await flow.start(Wallet{sum});
  }
};

TEST_CASE("flows: a begun message must keep its values, also when its field is replaced", "[unit][durable]") {
  using namespace changes;
  const auto later = GENERATE(as<kind>{}, kind_of<payer<Wallet1T>>(), kind_of<payer<Wallet2T>>(),
                              kind_of<payer<WalletWithoutT>>());
  const auto table = later.tasks.at(0).table;
  charges = {100, 5'000};
  open_flow open{1};
  open.one.reset();
  open.disk.records.clear();
  open.one.emplace(open.disk, 1, 0s, kinds<payer<Wallet1T>>);
  open.one->call(attempt_of(1, letter_with(PeekT{}, {"adder", key_in(0)})));
  open.one->settle();
  change_journals(open.disk, [&](journal_turn& turn) { turn.steps.at(0).name = table; });
  CHECK(open.fits({later}));
  charges = {5'000};
  CHECK_FALSE(open.fits({later}));
  auto lenient = later;
  lenient.takes_other_values = true;
  CHECK(open.fits({lenient}));
  change_journals(open.disk, [](journal_turn& of_0_4_0) { of_0_4_0.steps.at(0).content.encoding = 0; });
  CHECK_FALSE(open.fits({later}));
  charges = {100, 5'000};
  // Only its bytes are known, and a deprecated field changes those.
  CHECK(open.fits({later}) == (table == codec<Wallet1T>::table));
}

TEST_CASE("flows: a flow that has escaped the check gets no result of another step", "[unit][durable]") {
  charges = {100, 5'000};
  stored_shard disk;
  std::optional<running_shard> one{std::in_place, disk, 1, 0s, kinds<payer<changes::Wallet1T>>};
  one->call(attempt_of(1, letter_with(PeekT{}, {"adder", key_in(0)})));
  one->settle();
  charges = {5'000};
  one.emplace(disk, 2, 0s, kinds<payer<changes::Wallet1T>>, one->wall_ms);
  one->feed(task_ran{one->only<task_due>().key, std::string{}});
  one->settle();
  for (const auto& each : one->take<transfer>())
    one->feed(each);
  one->settle();
  const auto flows = disk.scan(range_of({flow_prefix}, SIZE_MAX)).records;
  REQUIRE(flows.size() == 1);
  CHECK_THAT(decode<flow_record>(flows[0].second).value().trouble, Catch::Contains("other values"));
}

TEST_CASE("flows: a digest follows values into tables, vectors and unions", "[unit][durable]") {
  const auto digest_of = []<class Buy>(Buy buy, auto item, int place) {
    using Item = decltype(item);
    if (place == 0)
      buy.item = std::make_unique<Item>(item);
    else if (place == 1)
      buy.items.push_back(std::make_unique<Item>(item));
    else
      buy.gift.Set(std::move(item));
    return message_digest::of(codec<Buy>::table, codec<Buy>::pack(buy));
  };
  const int place = GENERATE(0, 1, 2);
  const auto before = digest_of(changes::OldBuyT{}, OldItemT{7}, place);
  CHECK(before.matches(digest_of(changes::BuyT{}, ItemT{7}, place)));
  CHECK_FALSE(before.matches(digest_of(changes::BuyT{}, ItemT{8}, place)));
  CHECK_FALSE(before.matches(digest_of(changes::OldBuyT{}, OldItemT{7}, (place + 1) % 3)));
}

struct with_wrong_migration {
  static void migrate(ItemT&, const changes::TotalT&) {}
};

TEST_CASE("flows: the old table of a result must match the current one", "[unit][durable]") {
  CHECK(check_tables(kind_of<shopper<ItemT, with_migration>>()));
  CHECK_FALSE(check_tables(kind_of<shopper<ItemT, with_wrong_migration>>()));
}

struct forgetful {
  static constexpr auto kind = "forgetful";
  using takes = messages<PeekT>;
  changes::BasketT state;
  void on(const PeekT&, turn& current) { current.forget(); }
};

TEST_CASE("forget() works although a new state lacks a required table", "[unit][durable]") {
  CHECK_NOTHROW(troupe::test::actor<forgetful>{}.call(PeekT{}));
}

TEST_CASE("a build only changes with the library that has the kind", "[unit][durable]") {
  const auto build = this_build(&typeid(forgetful));
  void* const library = ::dlopen("libBrokenLocale.so.1", RTLD_NOW); // a part of glibc that nothing links
  REQUIRE(library != nullptr);
  CHECK(this_build(&typeid(forgetful)) == build);
  CHECK(this_build(::dlsym(library, "__ctype_get_mb_cur_max")) != build);
  ::dlclose(library);
}

} // namespace flow_changes_test
