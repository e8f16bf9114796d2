// SPDX-License-Identifier: BSD-3-Clause
// One program that stands for several later releases of examples/shop. The variable RELEASE chooses one:
// `guarded` and `unguarded` have a new step, `patient` also sleeps longer, `greedy` holds more goods, and
// `throwing` and `crashing` fail after an approval.
#include "shop_generated.h"

#include <troupe/actor.hpp>

#include <cstdlib>
#include <stdexcept>

namespace {

bool is_release(std::string_view name) {
  const auto* const chosen = std::getenv("RELEASE");
  return chosen != nullptr && chosen == name;
}

} // namespace

struct stock {
  static constexpr auto kind = "stock";
  using takes = troupe::messages<shop::RestockT, shop::CountT>;
  using internal = troupe::messages<shop::HoldT, shop::ReleaseT>;
  shop::StockT state;

  void on(const shop::RestockT& more, troupe::turn&) { state.free += more.count; }
  shop::StockT on(const shop::CountT&, troupe::turn&) const { return state; }
  void on(const shop::HoldT& hold, troupe::turn&) { state.free -= hold.count; }
  void on(const shop::ReleaseT& release, troupe::turn&) { state.free += release.count; }
};

struct order {
  static constexpr auto kind = "order";
  static constexpr unsigned version = 3;
  using takes = troupe::messages<shop::BuyT, shop::ApproveT, shop::ShowT>;
  using tasks = troupe::messages<shop::ChargeT>;
  static constexpr troupe::index by_status{"status", &shop::OrderT::status};
  using keeps = troupe::collections<by_status>;
  shop::OrderT state;

  static troupe::waits<shop::ReceiptT> on(shop::BuyT buy, troupe::flow<order>& flow) {
    if (flow.version() >= 3 || is_release("unguarded"))
      flow.send<stock>("audit", shop::RestockT{.count = 1});
    auto held = flow.ask<stock>(buy.item, shop::HoldT{.count = buy.count + (is_release("greedy") ? 1 : 0)});
    co_await held;
    auto approval = flow.until("approval", [](const order& self) { return self.state.approved; });
    auto limit =
      flow.sleep(std::chrono::milliseconds{buy.approve_within_ms} * (is_release("patient") ? 2 : 1));
    try {
      flow.with("fix goods", [](order&, troupe::turn&) {});
      co_await troupe::any(approval, limit);
      if (!approval.is_done())
        throw troupe::refused{"not approved"};
      if (is_release("throwing"))
        throw std::runtime_error{"the till is jammed"};
      if (is_release("crashing"))
        std::abort();
      flow.with("use approval", [](order& self, troupe::turn&) { self.state.is_used = true; });
      auto charge = flow.start(shop::ChargeT{.count = buy.count});
      co_await charge;
      flow.with("paid", mark_paid, buy.count);
      co_return charge.get();
    } catch (const troupe::refused&) {
      flow.send<stock>(buy.item, shop::ReleaseT{.count = buy.count});
      throw;
    }
  }

  static void mark_paid(order& self, troupe::turn&, unsigned count) {
    self.state.status = shop::Status::Paid;
    self.state.charged += count;
  }

  void on(const shop::ApproveT&, troupe::turn&) { state.approved = true; }
  shop::ShownT on(const shop::ShowT&, troupe::turn&) const { return {.status = state.status}; }
  static shop::ReceiptT run(const shop::ChargeT&, troupe::task& task) { return {.id = task.id()}; }
};

int main(int argc, char** argv) {
  std::vector<troupe::durable::kind> kinds = troupe::kinds<stock, order>;
  // All releases share one file, so the runtime would not see that `unguarded` is another build.
  if (is_release("unguarded"))
    kinds.back().build ^= 2U;
  return troupe::main(argc, argv, {.kinds = kinds});
}
