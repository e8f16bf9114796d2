// SPDX-License-Identifier: BSD-3-Clause
// A user's program with bugs whose causes are known. Each has a workload, and its check fails only at the
// end.
#include "planted_generated.h"

#include <troupe/actor.hpp>
#include <troupe/marks.hpp>

using namespace std::chrono_literals;

constexpr std::int64_t unlucky_amount = 13;

struct till {
  static constexpr auto kind = "till";
  using takes = troupe::messages<planted::AddT, planted::TickT, planted::RotateT, planted::CompactT>;
  planted::SumT state;

  // The bug of an input: one amount counts twice.
  planted::SumT on(const planted::AddT& add, troupe::turn&) {
    state.total += add.amount == unlucky_amount ? 2 * add.amount : add.amount;
    return state;
  }

  // The bug of a timer: now and then it loses a cent.
  void on(const planted::TickT& tick, troupe::turn& turn) {
    if (turn.random() % 200 == 0) {
      troupe::hit_mark("rounded down");
      --state.total;
    }
    if (tick.left > 0)
      turn.set_timer("tick", 200ms, planted::TickT{.left = tick.left - 1});
  }

  // The rare bug needs two independent events of 1 in 100. The other marks lead nowhere.
  void on(const planted::RotateT&, troupe::turn& turn) {
    troupe::hit_mark("rotated");
    if (turn.random() % 10 == 0)
      troupe::hit_mark("cache miss");
    state.is_armed = turn.random() % 100 == 0;
    if (state.is_armed)
      troupe::hit_mark("slow rotation");
    turn.set_timer("compact", 200ms, planted::CompactT{});
  }
  void on(const planted::CompactT&, troupe::turn& turn) {
    if (turn.random() % 100 != 0)
      return;
    troupe::hit_mark("full compaction");
    state.total -= state.is_armed ? 1 : 0;
  }
};

// The bug of a fault: it has no stored state, so after a crash it gives out the same numbers again.
struct tickets {
  static constexpr auto kind = "tickets";
  static constexpr bool in_memory = true;
  using takes = troupe::messages<planted::AddT>;
  std::int64_t last = 0;

  planted::SumT on(const planted::AddT&, troupe::turn&) { return {.total = ++last}; }
};

std::string wrong_sum(const troupe::history& history) {
  std::int64_t difference = history.states<till>()["k"].total;
  for (const auto& call : history.calls<till, planted::AddT>())
    difference -= call.message.amount;
  return difference == 0 ? "" : "the till is off by " + std::to_string(difference);
}

std::string repeated_ticket(const troupe::history& history) {
  std::map<std::int64_t, int> uses;
  for (const auto& call : history.calls<tickets, planted::AddT>())
    if (call.answer && ++uses[call.answer->total] > 1)
      return "ticket " + std::to_string(call.answer->total) + " was given out twice";
  return "";
}

int main(int argc, char** argv) {
  using troupe::user;
  return troupe::main(
    argc, argv,
    {.kinds = troupe::kinds<till, tickets>,
     .workloads = {{"input",
                    [](user& caller) {
                      caller.call<till>("k", planted::AddT{.amount = caller.number(1, 200)});
                    }},
                   {"timer", [](user& caller) { caller.call<till>("k", planted::TickT{.left = 20}); }},
                   {"fault", [](user& caller) { caller.call<tickets>("k", planted::AddT{}); }},
                   {"rare", [](user& caller) { caller.call<till>("k", planted::RotateT{}); }}},
     .checks = {{"sum", wrong_sum}, {"unique", repeated_ticket}}});
}
