// SPDX-License-Identifier: BSD-3-Clause
// The laboratory's flows that give up. Each takes a hold, begins random work, and cancels some of that work,
// while the workload cancels whole flows. Whatever happens, a cleanup has to release each hold exactly once.
#include "tools/lab/services/durable/durable.hpp"

#include "ledger_generated.h"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

struct booking {
  using item = troupe_ledger::ItemT;
  using trip = troupe_ledger::TripT;
  using release = troupe_ledger::ReleaseT;
  using flow = durable::flow<booking>;

  static constexpr auto kind = "lab-booking";
  using takes = durable::messages<trip, release, troupe_ledger::CancelT>;
  using tasks = durable::messages<item>;
  static constexpr durable::stored_log<item> holds{"holds"};
  static constexpr durable::stored_log<item> releases{"releases"};
  using keeps = durable::collections<holds, releases>;

  static item run(const item& work, durable::task&) { return work; }
  static item stand_in(const item& work, durable::task& current) {
    if (current.random() % 4 == 0)
      throw durable::retry_after{20ms};
    return work;
  }

  void on(const troupe_ledger::CancelT&, durable::turn& current) { current.cancel_flows<trip>(); }

  /// This is a flow, so a cancellation that reached it would leave the hold in place.
  static durable::waits<> on(release wanted, flow& own) {
    {
      const auto cleanup = own.cleanup();
      co_await own.sleep(10ms);
    }
    own.with(
      "release", [](booking&, durable::turn& current, const item& id) { current[releases].append(id); },
      item{wanted.id});
  }

  static durable::step<item> start_work(flow& own) {
    durable::task_options options{.may_cancel = own.random() % 2 == 0};
    options.within = own.random() % 4 == 0 ? 150ms : 0ms;
    options.tries = static_cast<std::uint32_t>(own.random() % 3);
    if (own.random() % 2 == 0)
      options.at_once = {"lab-limit", 2};
    return own.start(item{own.random()}, options);
  }

  static std::string other_key(const trip& rest, flow& own) {
    return fmt::format("k{}", 1 + own.random() % rest.keys);
  }

  static durable::waits<> work(trip rest, flow& own) {
    std::vector<durable::step<>> steps{start_work(own), start_work(own)};
    if (rest.steps > 0) {
      --rest.steps;
      steps.push_back(own.random() % 2 == 0 ? durable::step<>{own.ask<booking>(other_key(rest, own), rest)}
                                            : durable::step<>{hold_and_work(rest, own)});
    }
    const auto limit = own.sleep(std::chrono::milliseconds{own.random() % 400});
    const auto choice = own.random() % 4;
    if (choice == 0)
      steps.front().cancel();
    co_await durable::any(steps, limit);
    if (choice == 1)
      co_return;
    if (choice == 2)
      for (const auto& each : steps)
        each.cancel();
    co_await durable::all(steps);
  }

  static durable::waits<> hold_and_work(trip rest, flow& own) {
    const item hold{own.random()};
    own.with(
      "hold", [](booking&, durable::turn& current, const item& id) { current[holds].append(id); }, hold);
    std::exception_ptr refusal;
    try {
      const auto working = work(rest, own);
      co_await working;
    } catch (const durable::refused&) {
      refusal = std::current_exception();
    }
    const auto cleanup = own.cleanup();
    co_await own.sleep(10ms);
    const auto released = own.ask<booking>(other_key(rest, own), release{hold.id});
    co_await released;
    if (refusal)
      std::rethrow_exception(refusal);
  }

  static durable::waits<> on(trip rest, flow& own) {
    const auto held = hold_and_work(rest, own);
    const auto limit = own.sleep(std::chrono::milliseconds{own.random() % 1'000});
    co_await durable::any(held, limit);
    if (rest.steps-- > 0 && own.random() % 4 == 0)
      co_return own.again(rest);
  }
};

} // namespace

durable::kind booking_kind() {
  return durable::kind_of<booking>();
}

void call_bookings(durable::user& user) {
  if (user.number(0, 9) == 0)
    user.call<booking>(user.key(), troupe_ledger::CancelT{});
  else
    user.call<booking>(user.key(),
                       booking::trip{0, user.keys(), static_cast<std::uint32_t>(user.number(0, 2))});
}

std::string wrong_booking(const durable::history& history) {
  std::map<std::uint64_t, int> owed;
  for (const auto& [log, sign] : {std::pair{booking::holds, 1}, {booking::releases, -1}})
    for (const auto& [key, entries] : history.entries<booking>(log))
      for (const auto& each : entries)
        owed[each.value.id] += sign;
  for (const auto& [id, count] : owed)
    if (count != 0)
      return fmt::format("the hold {} was released {} times", id, 1 - count);
  // The results of cancelled tasks are the only dead letters that a booking may leave.
  for (const auto& dead : history.dead_letters)
    if (!dead.answers_flow() || durable::is_refusal_table(dead.table))
      return "a booking has left a dead letter: " + dead.reason;
  return {};
}

} // namespace troupe::lab
