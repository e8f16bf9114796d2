// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/api/kind_of.hpp"

#include "tests/durable/wallets.hpp"

#include <catch2/catch.hpp>

namespace kind_of_test {

using namespace changes;
using namespace troupe;
using namespace troupe::durable;

/// One actor of a kind, without a runtime.
struct lone_actor {
  template <class Message>
  std::string handle(std::string_view table, const Message& message) {
    turn current{received, 0, rng, orders};
    return of.handler_for(table)->run(object.get(), codec<Message>::pack(message), current);
  }

  kind of;
  std::shared_ptr<void> object = of.make({}, 1);
  letter received = {};
  random_stream rng{1};
  std::vector<letter> orders = {};
};

std::int64_t total_of(const std::string& answer) {
  return codec<TotalT>::unpack(answer).total;
}

TEST_CASE("kind: a migration reads an older state with its deprecated fields", "[unit][durable]") {
  lone_actor wallet{kind_of<wallets::widened>()};
  CHECK(wallet.of.old_state_table == "changes.Wallet1");
  wallet.object = wallet.of.make(codec<Wallet1T>::pack({100}), 1);
  CHECK(total_of(wallet.handle("changes.Add", AddT{1})) == 101);
  wallet.object = wallet.of.make(wallet.of.save(wallet.object.get()), 2);
  CHECK(total_of(wallet.handle("changes.Get", GetT{})) == 101);
  CHECK(kind_of<wallets::forgetful>().old_state_table.empty());
}

template <unsigned Version>
struct teller {
  static constexpr auto kind = "teller";
  static constexpr unsigned version = Version;
  using takes = messages<GetT, AddT>;
  Wallet2T state;

  static void migrate(Wallet2T& now, const Wallet1T& old, unsigned from) {
    now.wide = std::int64_t{old.total} * from;
  }
  static void migrate(ItemT& now, const OldItemT& old) { now.cents = old.price; }
  Wallet2T on(const GetT&, turn&) const { return state; }
  ItemT on(const AddT&, turn&) const { return {}; }
};

TEST_CASE("kind: an answer of an older version is migrated, or is an error", "[unit][durable]") {
  const auto migrated = [](const kind& of, std::string_view table, const std::string& body) {
    return of.handler_for(table)->migrated_answer(body);
  };
  const auto second = kind_of<teller<2>>(), third = kind_of<teller<3>>();
  CHECK(codec<ItemT>::unpack(migrated(third, "changes.Add", codec<OldItemT>::pack({7}))).cents == 7);
  CHECK(codec<Wallet2T>::unpack(migrated(second, "changes.Get", codec<Wallet1T>::pack({7}))).wide == 7);
  CHECK(codec<Wallet2T>::unpack(migrated(second, "changes.Get", codec<Wallet2T>::pack({8}))).wide == 8);
  CHECK_THROWS_WITH(migrated(third, "changes.Get", codec<Wallet1T>::pack({7})),
                    Catch::Contains("migrate(Wallet2T& now, const Old& old)"));
}

struct shop {
  static constexpr auto kind = "shop";
  using takes = messages<BuyT>;
  using internal = messages<TotalT>;
  using tasks = messages<BuyT>;
  Wallet1T state;

  static void migrate(Wallet1T& wallet, unsigned) { wallet.total = 0; }
  static void migrate(BuyT& buy, const OldBuyT& old) {
    buy.wide_tip = old.tip + (old.item ? old.item->price : 0);
    for (const auto& item : old.items)
      buy.wide_tip += item->price;
    if (const auto* gift = old.gift.AsOldItem())
      buy.wide_tip += gift->price;
  }
  TotalT on(const BuyT& buy, turn&) { return {buy.wide_tip}; }
  void on(const TotalT&, turn&) {}
  static TotalT run(const BuyT& buy, task&) { return {buy.wide_tip}; }
  static TotalT stand_in(const BuyT& buy, task&) { return {buy.wide_tip}; }
};

TEST_CASE("kind: a message or a task is migrated if it has a deprecated value at any depth",
          "[unit][durable]") {
  std::array<OldBuyT, 4> olds;
  olds[0].tip = 7;
  olds[1].item = std::make_unique<OldItemT>(OldItemT{7});
  for (const int price : {0, 7})
    olds[2].items.push_back(std::make_unique<OldItemT>(OldItemT{price}));
  olds[3].gift.Set(OldItemT{7});
  lone_actor actor{kind_of<shop>()};
  const auto& runner = actor.of.tasks.at(0);
  task current{actor.received, actor.rng};
  for (const auto& old : olds) {
    CHECK(total_of(actor.handle("changes.Buy", old)) == 7);
    for (const auto run : {runner.run, runner.stand_in})
      CHECK(total_of(run(codec<OldBuyT>::pack(old), current)) == 7);
  }
  BuyT buy;
  buy.wide_tip = 9;
  buy.item = std::make_unique<ItemT>(ItemT{1});
  buy.items.push_back(std::make_unique<ItemT>(ItemT{1}));
  buy.gift.Set(ItemT{1});
  CHECK(total_of(actor.handle("changes.Buy", buy)) == 9);
  CHECK((actor.of.handlers.at(0).old_table == "changes.OldBuy" && runner.old_table == "changes.OldBuy"));
  CHECK_FALSE(has_deprecated_value("changes.WalletWithout", codec<Wallet1T>::pack({100})));
}

struct with_own_internal : wallets::first {
  struct internal {};
};

TEST_CASE("kind: internal messages have handlers like the others, and are marked", "[unit][durable]") {
  lone_actor wallet{kind_of<wallets::first>()};
  for (const auto& handler : wallet.of.handlers)
    CHECK(handler.is_internal == (handler.table == "changes.Ring"));
  wallet.handle("changes.Ring", RingT{});
  CHECK(total_of(wallet.handle("changes.Get", GetT{})) == 1);
  CHECK(kind_of<with_own_internal>().handlers.size() == 4);
}

template <class State>
struct reader {
  static constexpr auto kind = "reader";
  static inline std::function<void(const State&)> script;
  using takes = messages<GetT>;
  State state;

  void on(const GetT&, turn&) const { script(state); }
};

template <class State>
void check_const_handler(State state, const std::function<void(const State&)>& change) {
  lone_actor actor{kind_of<reader<State>>()};
  reader<State>::script = [](const State&) {};
  CHECK_NOTHROW(actor.handle("changes.Get", GetT{})); // although a new state may lack a required table
  actor.object = actor.of.make(codec<State>::pack(state), 1);
  CHECK_NOTHROW(actor.handle("changes.Get", GetT{}));
  reader<State>::script = change;
  CHECK_THROWS_WITH(actor.handle("changes.Get", GetT{}),
                    "the handler of Get is const, but has changed the state (remove its `const`)");
}

TEST_CASE("kind: a const handler fails if it changes the state through a pointer", "[unit][durable]") {
  BasketT basket;
  basket.item = std::make_unique<ItemT>();
  basket.items.push_back(std::make_unique<ItemT>());
  check_const_handler<BasketT>(basket, [](const BasketT& state) { ++state.item->cents; });
  check_const_handler<BasketT>(basket, [](const BasketT& state) { ++state.items.front()->cents; });
  ParcelT parcel;
  parcel.basket = std::make_unique<BasketT>(basket);
  ShelfT shelf;
  shelf.content.Set(std::move(parcel));
  check_const_handler<ShelfT>(shelf,
                              [](const ShelfT& state) { state.content.AsParcel()->basket->items.clear(); });
  PinnedT pinned;
  pinned.spot = std::make_unique<Spot>(1);
  check_const_handler<PinnedT>(pinned, [](const PinnedT& state) { *state.spot = Spot{2}; });
}

TEST_CASE("kind: a const handler of a state without pointers runs unwatched", "[unit][durable]") {
  CHECK((kind_of<reader<FlatT>>().handlers.at(0).run == &run_handler_of<reader<FlatT>, GetT>));
}

TEST_CASE("kind: encoding a table without its required table throws", "[unit][durable]") {
  CHECK_THROWS_AS(codec<BasketT>::pack({}), std::invalid_argument);
}

} // namespace kind_of_test
