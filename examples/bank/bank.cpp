// SPDX-License-Identifier: BSD-3-Clause
// Accounts that keep their money through any crash: docs/tutorial-durable-actors.md.
#include "bank_generated.h"
#include <troupe/actor.hpp>

struct account {
  static constexpr auto kind = "account";
  using takes = troupe::messages<bank::DepositT, bank::PayT, bank::BalanceT>;
  bank::AccountT state;

  bank::AccountT on(const bank::DepositT& deposit, troupe::turn&) {
    if (deposit.amount < 0)
      throw troupe::refused{"the amount must not be negative"};
    if (std::abs(static_cast<double>(state.total) + static_cast<double>(deposit.amount)) > 9e18)
      throw troupe::refused{"the balance would overflow"};
    state.total += deposit.amount;
    return state;
  }
  bank::AccountT on(const bank::PayT& payment, troupe::turn& turn) {
    if (payment.amount <= 0 || payment.amount > state.total)
      throw troupe::refused{"the amount must be between 1 and the balance"};
    if (payment.to.empty() || payment.to.size() > 256)
      throw troupe::refused{"the receiver must be a key of 1 to 256 bytes"};
    state.total -= payment.amount;
    turn.send<account>(payment.to, bank::DepositT{.amount = payment.amount});
    return state;
  }
  bank::AccountT on(const bank::BalanceT&, troupe::turn&) const { return state; }
};

int main(int argc, char** argv) {
  return troupe::main(argc, argv, {.kinds = troupe::kinds<account>});
}
