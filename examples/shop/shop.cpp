// SPDX-License-Identifier: BSD-3-Clause
// A checkout as one function: it holds the goods, waits for an approval, and charges the buyer. The function
// is a flow, so it goes on after any crash, and in the end answers its caller (docs/guides/flows.md).
#include "shop_generated.h"

#include <troupe/actor.hpp>

struct stock {
  static constexpr auto kind = "stock";
  using takes = troupe::messages<shop::RestockT, shop::CountT>;
  using internal = troupe::messages<shop::HoldT, shop::ReleaseT>;
  shop::StockT state;

  void on(const shop::RestockT& more, troupe::turn&) { state.free += more.count; }
  shop::StockT on(const shop::CountT&, troupe::turn&) const { return state; }
  void on(const shop::HoldT& hold, troupe::turn&) {
    if (hold.count > state.free)
      throw troupe::refused{"out of stock"};
    state.free -= hold.count;
  }
  void on(const shop::ReleaseT& release, troupe::turn&) { state.free += release.count; }
};

struct order {
  static constexpr auto kind = "order";
  static constexpr unsigned version = 2;
  using takes = troupe::messages<shop::BuyT, shop::ApproveT, shop::ShowT>;
  using tasks = troupe::messages<shop::ChargeT>;
  static constexpr troupe::index by_status{"status", &shop::OrderT::status};
  using keeps = troupe::collections<by_status>;
  shop::OrderT state;

  // On the public port, buyers reach their own orders, and cannot approve them (docs/guides/public-port.md).
  using opens = troupe::messages<shop::BuyT, shop::ShowT>;
  static bool allows(const troupe::caller& who, std::string_view key) { return who.owns(key); }

  static troupe::waits<shop::ReceiptT> on(shop::BuyT buy, troupe::flow<order>& flow) {
    if (buy.item.empty() || buy.item.size() > 100)
      throw troupe::refused{"an item has 1 to 100 bytes"};
    co_await flow.ask<stock>(buy.item, shop::HoldT{.count = buy.count});
    auto approval = flow.until("approval", [](const order& self) { return self.state.approved; });
    auto limit = flow.sleep(std::chrono::milliseconds{buy.approve_within_ms});
    try {
      if (flow.version() >= 2) // A flow that version 1 took past this place has no such step.
        flow.with("fix goods", fix_goods, buy.item, buy.count);
      co_await troupe::any(approval, limit);
      if (!approval.is_done())
        throw troupe::refused{"not approved"};
      if (flow.version() >= 2)
        flow.with("use approval", use_approval);
      // The charge has no time limit, so only the provider refuses it, and then the card was not charged.
      const auto receipt = co_await flow.start(shop::ChargeT{.count = buy.count});
      flow.with("paid", mark_paid, buy.count);
      co_return receipt;
    } catch (const troupe::refused&) { // This also catches troupe::cancelled.
      flow.send<stock>(buy.item, shop::ReleaseT{.count = buy.count});
      throw;
    }
  }

  // An approval may come after its purchase has ended. It must not cover other goods then.
  static void fix_goods(order& self, troupe::turn&, const std::string& item, unsigned count) {
    if (!self.state.item.empty() && (self.state.item != item || self.state.count != count))
      throw troupe::refused{"this order is for other goods"};
    self.state.item = item;
    self.state.count = count;
  }

  // An order is approved for one purchase. Otherwise its buyer could go on buying with that approval.
  static void use_approval(order& self, troupe::turn&) {
    if (self.state.is_used || self.state.status == shop::Status::Paid)
      throw troupe::refused{"this order has had its purchase"};
    self.state.is_used = true;
  }

  static void mark_paid(order& self, troupe::turn&, unsigned count) {
    self.state.status = shop::Status::Paid;
    self.state.charged += count;
  }

  void on(const shop::ApproveT&, troupe::turn&) { state.approved = true; }
  shop::ShownT on(const shop::ShowT&, troupe::turn&) const { return {.status = state.status}; }

  // A real shop calls its payment provider here. A task may run twice, so it passes its id as the idempotency
  // key.
  static shop::ReceiptT run(const shop::ChargeT&, troupe::task& task) { return {.id = task.id()}; }

  // The laboratory runs this function instead.
  static shop::ReceiptT stand_in(const shop::ChargeT&, troupe::task& task) {
    if (task.random() % 4 == 0)
      throw troupe::refused{"the card was declined"};
    return {.id = task.id()};
  }
};

void shoppers(troupe::user& user) {
  constexpr unsigned three_days_ms = 3 * 24 * 3'600'000;
  const auto key = user.key();
  user.call<stock>("tea", shop::RestockT{.count = 1});
  user.as({key}).call<order>(key, shop::BuyT{.item = "tea", .count = 1, .approve_within_ms = three_days_ms});
  if (user.number(1, 4) > 1)
    user.call<order>(key, shop::ApproveT{});
}

std::string goods_add_up(const troupe::history& history) {
  std::int64_t missing = 0;
  for (const auto& call : history.calls<stock, shop::RestockT>())
    missing += call.message.count;
  for (const auto& [item, state] : history.states<stock>())
    missing -= state.free;
  for (const auto& [key, state] : history.states<order>())
    missing -= static_cast<std::int64_t>(state.charged);
  return missing == 0 ? "" : std::to_string(missing) + " pieces are neither in stock nor paid for";
}

int main(int argc, char** argv) {
  return troupe::main(argc, argv,
                      {.kinds = troupe::kinds<stock, order>,
                       .workloads = {{"shoppers", shoppers}},
                       .checks = {{"goods-add-up", goods_add_up}}});
}
