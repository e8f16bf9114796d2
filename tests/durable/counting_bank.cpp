// SPDX-License-Identifier: BSD-3-Clause
// The next version of examples/bank, for the test of a rolling upgrade. Its accounts count their deposits.
#include "counting_bank_generated.h"
#include <troupe/actor.hpp>

namespace {

struct account {
  static constexpr auto kind = "account";
  static constexpr unsigned version = 2;
  using takes = troupe::messages<bank::DepositT, bank::PayT, bank::BalanceT>;
  bank::AccountT state;

  bank::AccountT on(const bank::DepositT& deposit, troupe::turn&) {
    state.total += deposit.amount + deposit.bonus;
    ++state.deposits;
    return state;
  }
  bank::AccountT on(const bank::PayT& payment, troupe::turn& turn) {
    state.total -= payment.amount;
    turn.send<account>(payment.to, bank::DepositT{.amount = payment.amount, .bonus = payment.bonus});
    return state;
  }
  bank::AccountT on(const bank::BalanceT&, troupe::turn&) const { return state; }
};

} // namespace

int main(int argc, char** argv) {
  return troupe::main(argc, argv, {.kinds = troupe::kinds<account>});
}
