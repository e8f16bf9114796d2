// SPDX-License-Identifier: BSD-3-Clause
// The laboratory's parts for durable actors: a workload that calls them on all nodes, and checks of the
// history. The program's own workloads and checks (node/program.hpp) are found here, too.
#pragma once

#include "actors/durable/api/actors.hpp"
#include "actors/durable/api/lab_parts.hpp"
#include "tools/lab/services/services.hpp"

namespace troupe::lab {

void add_durable(service_tables& to);

/// [[workload]] of kind "calls".
struct calls_spec {
  static constexpr std::string_view kind = "calls";

  std::string pattern;       ///< the name of one of pattern_names()
  std::uint32_t count = 200; ///< steps of the pattern
  std::uint32_t keys = 5;
  duration first = {};
  duration every = std::chrono::milliseconds{20};
  duration timers_within = std::chrono::seconds{10}; ///< the end waits for timers that are due so soon
  std::uint32_t message_bytes = 0;                   ///< padding in each message between ledgers
  std::uint32_t state_bytes = 0; ///< padding in the state of each ledger, and so in its answers
  std::uint32_t map_keys = 0;    ///< the ledgers also use collections, and each map has so many possible keys
  std::uint32_t cancels = 0;     ///< millionths of the steps, after which a random open flow is cancelled
  // The first workload of this kind decides these for all.
  std::uint32_t shards = 4;
  std::uint32_t lost_answers = 0; ///< millionths
  duration store_delay = std::chrono::milliseconds{2};
  std::uint32_t guilty = 0;                  ///< the number of guilty actors, whose keys begin at k1
  duration slow_turns = {};                  ///< the longest time for which a guilty actor's handler blocks
  duration hanging_tasks = {};               ///< the longest time for which a guilty actor's task hangs
  duration within = std::chrono::seconds{1}; ///< the longest delay that handled-in-time accepts

  friend bool operator==(const calls_spec&, const calls_spec&) = default;
};
workload_kind calls_kind();
/// Those of the program and the ledger, with stand-ins in place of their tasks, and with versions that are
/// higher by `upgrades`.
std::vector<durable::kind> lab_kinds(std::uint32_t upgrades);

// What the simulator and worker processes do with the calls of a workload.
operation_record operation_of(const durable::call_record& call);
/// `index` is unique to the call. If the public port would turn the call down, `done` runs at once.
void send_call(const durable::actors& through, const durable::call_record& call, std::size_t index,
               duration timeout, std::function<void(durable::call_outcome)> done);
/// Whether the public port would admit this call or reader of user::as().
bool is_admitted(const durable::call_record& call);
/// Whether a repeat would end in the same way.
inline bool is_final(const durable::call_outcome& outcome) {
  return outcome || outcome.error().code < durable::call_errc::overloaded ||
         outcome.error().code == durable::call_errc::state_changed;
}
/// Whether the call was turned down on purpose, by its handler or by a condition of its own.
inline bool is_refusal(const durable::call_outcome& outcome) {
  return !outcome && (outcome.error().code == durable::call_errc::refused ||
                      outcome.error().code == durable::call_errc::state_changed);
}
void end_call(durable::call_record& call, operation_record& operation, const durable::call_outcome& outcome,
              duration now);

struct history_rule {
  const durable::check* check;
  std::string_view says;
  bool in_groups; ///< as in check_kind
};
const std::vector<history_rule>& history_rules();
/// Also catches what the check throws.
std::string violation_of(const durable::check& rule, const durable::history& history);

// The laboratory's own kind, which tests the runtime. Each turn appends to a list, so the lists tell what has
// happened.
durable::kind ledger_kind();
void call_ledgers(durable::user& user, const calls_spec& spec);
std::string not_exactly_once(const durable::history& history);
std::string not_linearizable(const durable::history& history);
std::string wrong_collection(const durable::history& history);
std::string stalled_timer(const durable::history& history);

// The laboratory's own flows (saga.cpp).
constexpr std::string_view saga_pattern_name = "ledger-flows";
durable::kind saga_kind();
void call_sagas(durable::user& user);
std::string wrong_saga(const durable::history& history);

// Its flows that are cancelled, and that cancel their steps (booking.cpp).
constexpr std::string_view booking_pattern_name = "ledger-bookings";
durable::kind booking_kind();
void call_bookings(durable::user& user);
std::string wrong_booking(const durable::history& history);

} // namespace troupe::lab
