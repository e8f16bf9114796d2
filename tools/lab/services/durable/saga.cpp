// SPDX-License-Identifier: BSD-3-Clause
// The laboratory's own flows. Each takes random steps. It logs a random id before each step, and the step's
// effect logs that id again, so a step that is lost or repeated leaves the two logs unequal.
#include "tools/lab/services/durable/durable.hpp"

#include "ledger_generated.h"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

struct saga {
  using item = troupe_ledger::ItemT;
  using trip = troupe_ledger::TripT;
  using flow = durable::flow<saga>;

  static constexpr auto kind = "lab-saga";
  using takes = durable::messages<trip, item>;
  using tasks = durable::messages<item>;
  static constexpr durable::stored_log<item> causes{"causes"};
  static constexpr durable::stored_log<item> effects{"effects"};
  static constexpr durable::index by_lock{"lock", &troupe_ledger::SagaT::is_locked};
  using keeps = durable::collections<causes, effects, by_lock>;
  troupe_ledger::SagaT state;

  static item run(const item& work, durable::task&) { return work; }
  static item stand_in(const item& work, durable::task&) { return work; }

  item on(const item& effect, durable::turn& current) {
    current[effects].append(effect);
    current[effects].range(1, {}, 2); // This read often misses, and so undoes the run.
    return effect;
  }

  static item cause(flow& own) {
    const item drawn{own.random()};
    own.with(
      "cause", [](saga&, durable::turn& current, const item& id) { current[causes].append(id); }, drawn);
    return drawn;
  }
  static void effect(flow& own, const std::string& name, const item& of) {
    own.with(name, [](saga& self, durable::turn& current, const item& id) { self.on(id, current); }, of);
  }

  /// The order of the two results decides the next step, so a replay has to keep that order.
  static durable::waits<> race(std::string other, flow& own) {
    const auto asked = own.ask<saga>(other, cause(own));
    const auto work = own.start(cause(own));
    co_await durable::any(asked, work);
    const auto* const winner = asked.is_done() ? "after the answer" : "after the task";
    co_await durable::all(asked, work);
    effect(own, winner, work.get());
  }

  static durable::waits<> hold_lock(flow& own) {
    const auto is_free = own.until("free", [](const saga& self) { return !self.state.is_locked; });
    co_await is_free;
    own.with("lock", [](saga& self, durable::turn&) {
      if (std::exchange(self.state.is_locked, true))
        throw std::logic_error{"two flows hold the lock"};
    });
    const auto holders = own.find<saga>(by_lock, {.is = true});
    co_await holders;
    if (std::ranges::count(holders.get().keys, own.key()) != 1)
      throw std::logic_error{"a query has missed the flow's own change"};
    own.with("unlock", [](saga& self, durable::turn&) { self.state.is_locked = false; });
  }

  static durable::waits<item> on(trip rest, flow& own) {
    while (rest.steps-- > 0) {
      const auto other = fmt::format("k{}", 1 + own.random() % rest.keys);
      const auto choice = own.random() % 32;
      if (choice < 3)
        co_return own.again(rest);
      if (choice < 8) {
        const std::chrono::milliseconds length =
          choice == 3 ? std::chrono::days{30} : std::chrono::milliseconds{100};
        co_await own.sleep(length);
      } else if (choice < 12) {
        const auto inner = own.ask<saga>(other, trip{cause(own).id, rest.keys, rest.steps / 2});
        co_await inner;
      } else if (choice < 16) {
        own.send<saga>(other, cause(own));
      } else {
        const auto first = race(other, own);
        const auto second = choice < 24 ? hold_lock(own) : race(own.key(), own);
        co_await durable::all(first, second);
      }
    }
    effect(own, "end", {rest.id});
    if (rest.id % 4 == 0 && own.sender().kind.empty())
      throw durable::refused{std::to_string(rest.id)};
    co_return item{rest.id};
  }
};

} // namespace

durable::kind saga_kind() {
  return durable::kind_of<saga>();
}

void call_sagas(durable::user& user) {
  const auto id = static_cast<std::uint64_t>(user.number(0, INT64_MAX));
  user.call<saga>(user.key(), saga::trip{id, user.keys(), static_cast<std::uint32_t>(id % 7)});
}

std::string wrong_saga(const durable::history& history) {
  std::map<std::uint64_t, int> owed;
  for (const auto& call : history.calls<saga, saga::trip>()) {
    if (call.answer ? call.answer->id != call.message.id
                    : call.answer.error().text != std::to_string(call.message.id))
      return fmt::format("a caller of {} has not got the result of its flow", call.key);
    ++owed[call.message.id];
  }
  for (const auto& [log, sign] : {std::pair{saga::causes, 1}, {saga::effects, -1}})
    for (const auto& [key, entries] : history.entries<saga>(log))
      for (const auto& each : entries)
        owed[each.value.id] += sign;
  for (const auto& [id, count] : owed)
    if (count != 0)
      return fmt::format("the step or flow {} has taken effect {} times", id, 1 - count);
  return {};
}

} // namespace troupe::lab
