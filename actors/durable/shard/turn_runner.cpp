// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/turn_runner.hpp"
#include "actors/durable/flows/flow_turns.hpp"
#include "actors/durable/shard/turn_draft.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/turn.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace troupe::durable {
namespace {

thread_local dropped_objects* delayed_objects = nullptr;

turn_result run_handler(const std::vector<kind>& kinds, turn_job& job, const surroundings& around) {
  turn_draft draft{kinds, job, around};
  job.flows ? run_with_flows(job, draft, around.is_simulated) : draft.run_handler();
  return draft.finish();
}

} // namespace

std::shared_ptr<void> with_delayed_destruction(std::shared_ptr<void> object) {
  auto* const address = object.get();
  return {address, [object = std::move(object)](void*) mutable {
            if (delayed_objects != nullptr)
              delayed_objects->push_back(std::move(object));
          }};
}

destruction_delay::destruction_delay(dropped_objects& to) : outer_(std::exchange(delayed_objects, &to)) {}

destruction_delay::~destruction_delay() {
  delayed_objects = outer_;
}

call_error error_of_exception() {
  try {
    throw;
  } catch (const retry_after& failure) {
    constexpr std::chrono::milliseconds pause_max = std::chrono::days{30};
    const auto pause = std::clamp(failure.pause, std::chrono::milliseconds{1}, pause_max);
    return {.code = call_errc::failed,
            .text = printable(failure.what(), printed_max),
            .retry_ms = static_cast<std::uint32_t>(pause.count())};
  } catch (const refused& refusal) {
    const auto text = printable(refusal.what(), printed_max);
    auto error = dynamic_cast<const uncertain*>(&refusal) != nullptr ? uncertain_refusal(text)
                                                                     : call_error{call_errc::refused, text};
    error.refusal_code = refusal.code;
    error.refusal_status = refusal.status;
    try { // The program may have changed both since the constructor has checked them.
      if (!refusal.code.empty() || refusal.status != call_error{}.refusal_status)
        std::ignore = refused{text, refusal.code, refusal.status};
    } catch (const std::invalid_argument& mistake) {
      return {call_errc::failed, mistake.what()};
    }
    return error;
  } catch (const std::exception& failure) {
    return {call_errc::failed, printable(failure.what(), printed_max)};
  } catch (...) {
    return {call_errc::failed, "an exception that is no std::exception"};
  }
}

expected<const kind::handler*, call_error> find_handler(const std::vector<kind>& kinds,
                                                        const letter& message) {
  const auto* const of = find_kind(kinds, message.to.kind);
  const auto* const handler =
    of == nullptr ? nullptr : of->handler_for(message.answers_flow() ? flow_table : message.table);
  if (handler != nullptr)
    return handler;
  const auto name = printable(message.to.kind, kind_name_max);
  return unexpected(call_error{
    call_errc::not_found, of == nullptr ? fmt::format("this program has no kind {}", name)
                                        : fmt::format("{} takes no message {}", name,
                                                      printable(short_name_of(message.table), printed_max))});
}

std::string log_text_of(const actor_name& actor, const trace_context& trace, std::string_view text) {
  return fmt::format("{} {}: {}{}", actor.kind, printable(actor.key), text,
                     trace.valid() ? fmt::format(" (trace {:016x}{:016x})", trace.trace_high, trace.trace_low)
                                   : "");
}

void run_turn(const std::vector<kind>& kinds, turn_job& job, const surroundings& around) {
  if (job.chore)
    return job.chore();
  do {
    const auto rng = job.rng;
    const auto lines = job.lines.size();
    try {
      job.result = run_handler(kinds, job, around);
    } catch (...) {
      job.result = unexpected(error_of_exception());
      if (job.of->is_stored())
        job.object = nullptr;
    }
    if (job.has_missed()) {
      job.result = unexpected(call_error{call_errc::failed, "an entry is not loaded"});
      job.object = nullptr;
      job.rng = rng;
      job.lines.resize(lines);
      return;
    }
    ++job.tries;
  } while (!job.result && job.result.error().code == call_errc::failed && job.tries < job.tries_max);
}

/// Orders can replace and cancel timers, so near the limit the count is only known by playing them through.
expected<void, call_error> check_timer_count(const state_record& actor, const std::vector<letter>& orders) {
  const auto sets_timer = [](const letter& order) {
    return order.role == letter_role::timer && order.table != flow_table;
  };
  if (actor.timers.size() + orders.size() <= timers_max || std::ranges::none_of(orders, sets_timer))
    return {};
  auto names = timers_without_flows(actor);
  for (const auto& order : orders)
    if (sets_timer(order))
      names.try_emplace(order.tag);
    else if (order.role == letter_role::cancel_timer)
      names.erase(order.tag);
    else if (order.role == letter_role::forget)
      names.clear();
  if (names.size() <= timers_max)
    return {};
  return unexpected(call_error{call_errc::failed, fmt::format("the actor has {} timers, but the limit is {}",
                                                              names.size(), timers_max)});
}

} // namespace troupe::durable
