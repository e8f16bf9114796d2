// SPDX-License-Identifier: BSD-3-Clause
// An order that expires unless it is paid in time. A timer ends it, and a task charges the card and is
// retried.
#include "orders_generated.h"
#include <troupe/actor.hpp>

using shop::Status;

struct order {
  static constexpr auto kind = "order";
  using takes = troupe::messages<shop::PlaceT, shop::PayT, shop::ShowT>;
  using internal = troupe::messages<shop::ExpireT, shop::ChargedT, troupe::refusal>;
  using tasks = troupe::messages<shop::ChargeT>;
  shop::OrderT state;

  shop::OrderT on(const shop::PlaceT& place, troupe::turn& turn) {
    if (state.status != Status::New)
      throw troupe::refused{"this order was placed already"};
    state.status = Status::Placed;
    state.cents = place.cents;
    turn.set_timer("expiry", std::chrono::milliseconds{place.pay_within_ms}, shop::ExpireT{});
    return state;
  }
  shop::OrderT on(const shop::PayT& payment, troupe::turn& turn) {
    if (state.status != Status::Placed)
      throw troupe::refused{"this order does not wait for a payment"};
    state.status = Status::Charging;
    turn.start(shop::ChargeT{.card = payment.card, .cents = state.cents});
    return state;
  }
  shop::OrderT on(const shop::ShowT&, troupe::turn&) const { return state; }

  void on(const shop::ExpireT&, troupe::turn& turn) {
    if (state.status == Status::Charging) // the card may be charged already, so wait for the result
      turn.set_timer("expiry", std::chrono::seconds{1}, shop::ExpireT{});
    else if (state.status == Status::Placed)
      state.status = Status::Expired;
  }
  void on(const shop::ChargedT& charged, troupe::turn& turn) {
    state.status = Status::Paid;
    state.receipt = charged.receipt;
    state.problem.clear();
    turn.cancel_timer("expiry");
  }
  void on(const troupe::refusal& refusal, troupe::turn&) {
    state.status = Status::Placed;
    state.problem = refusal.reason;
  }

  // A real one would call a payment service here, with task.id() as its idempotency key. It may block.
  // It never gives up by itself: a try without an answer may have charged the card, and a refusal would let
  // the order expire, or be paid again.
  static shop::ChargedT run(const shop::ChargeT& charge, troupe::task& task) {
    if (charge.card == "declined")
      throw troupe::refused{"the card could not be charged"};
    if (charge.card == "flaky" && task.failures() < 2)
      throw std::runtime_error{"the payment service does not answer"}; // so the task runs again
    return {.receipt = task.id()};
  }
  static shop::ChargedT stand_in(const shop::ChargeT& charge, troupe::task& task) {
    const std::array cards{"good", "declined", "flaky"};
    return run({.card = cards.at(task.random() % cards.size()), .cents = charge.cents}, task);
  }
};

void shopper(troupe::user& user) {
  const auto key = user.key();
  if (user.number(0, 1) == 0)
    return user.call<order>(key, shop::PayT{.card = "any"});
  const shop::PlaceT place{.cents = 100, .pay_within_ms = static_cast<std::uint32_t>(user.number(0, 3000))};
  user.call<order>(key, place, [key](troupe::user& buyer, const auto& placed) {
    if (placed && buyer.number(0, 1) == 0) // some pay as soon as their order is accepted
      buyer.call<order>(key, shop::PayT{.card = "any"});
  });
}

std::string unfinished_order(const troupe::history& history) {
  for (const auto& [key, state] : history.states<order>())
    if (state.status != (state.receipt.empty() ? Status::Expired : Status::Paid))
      return key + " has ended as " + EnumNameStatus(state.status);
  return {};
}

int main(int argc, char** argv) {
  return troupe::main(argc, argv,
                      {.kinds = troupe::kinds<order>,
                       .workloads = {{"shopper", shopper}},
                       .checks = {{"paid-or-expired", unfinished_order}}});
}
