// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/turn_runner.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/turn.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace troupe::durable {
namespace {

void require_handler(const kind& of, std::string_view table, std::string_view needed_for) {
  if (of.handler_for(table) == nullptr)
    throw std::invalid_argument{
      fmt::format("{} needs {} in its `takes`, for {}", of.name, short_name_of(table), needed_for)};
}

/// Finds the mistakes in an order while the turn can still fail. Later, the order would be committed, and
/// could only become a dead letter.
void check_order(const std::vector<kind>& kinds, const turn_job& job, const letter& order) {
  constexpr auto delay_ms_max = static_cast<std::uint64_t>(std::chrono::milliseconds{delay_max}.count());
  const auto& of = *job.of;
  require_at_most(order.body.size(), message_max, short_name_of(order.table), "bytes");
  require_at_most(order.tag.size(), tag_max, "a tag or the name of a timer", "bytes");
  if (order.role == letter_role::message || order.role == letter_role::question) {
    const auto handler = find_handler(kinds, order);
    if (!handler && !kinds.empty())
      throw std::invalid_argument{handler.error().text};
    if (order.to.key.empty())
      throw std::invalid_argument{"the key of a receiver is empty"};
    require_at_most(order.to.key.size(), key_max, "the key of a receiver", "bytes");
    if (order.role == letter_role::question && handler)
      require_handler(of, (*handler)->answer_table, "the answer to its question");
  } else if (order.role == letter_role::timer) {
    if (!of.is_stored())
      throw std::invalid_argument{fmt::format("{} has no state, so it cannot have timers", of.name)};
    require_handler(of, order.table, "its timer");
    if (order.time_ms > job.wall_ms + delay_ms_max)
      throw std::invalid_argument{"a timer is due in more than 100 years"};
    if (order.period_ms != 0 && order.period_ms < static_cast<std::uint64_t>(period_min.count()))
      throw std::invalid_argument{
        fmt::format("a timer repeats more often than every {} ms", period_min.count())};
  } else if (order.role == letter_role::task && of.runner_for(order.table) == nullptr) {
    throw std::invalid_argument{
      fmt::format("{} needs {} in its `tasks`", of.name, short_name_of(order.table))};
  } else if (order.limit_ms > delay_ms_max) {
    throw std::invalid_argument{"the time limit of a task is more than 100 years"};
  }
}

void check_fan_outs(const std::vector<kind>& kinds, const std::vector<letter>& messages,
                    const std::vector<letter>& orders) {
  for (const auto& message : messages)
    if (const auto handler = find_handler(kinds, message); !handler && !kinds.empty())
      throw std::invalid_argument{handler.error().text};
  if (!messages.empty() && std::ranges::count(orders, letter_role::forget, &letter::role) > 0)
    throw std::logic_error{"the turn calls both send_to_all() and forget(), so nobody would get the message"};
}

thread_local dropped_objects* delayed_objects = nullptr;

std::shared_ptr<void> make_object(const turn_job& job) {
  auto object = job.of->make(job.state, job.version);
  auto* const address = object.get();
  return {address, [object = std::move(object)](void*) mutable {
            if (delayed_objects != nullptr)
              delayed_objects->push_back(std::move(object));
          }};
}

turn_result run_handler(const std::vector<kind>& kinds, turn_job& job, const surroundings& around) {
  if (!job.object)
    job.object = make_object(job);
  turn_result result;
  std::optional<turn_entries> entries;
  turn context{*job.message,
               job.wall_ms,
               job.rng,
               result.orders,
               around,
               &job.lines,
               job.entries ? &entries.emplace(*job.of, *job.entries, job.has_backlog) : nullptr};
  result.answer = job.handler->run(job.object.get(), job.message->body, context);
  if (entries) {
    check_fan_outs(kinds, entries->fan_outs(), result.orders);
    result.collections = entries->take_changes();
  }
  // If a later release has dropped the message, the receivers make dead letters of it. A page that failed
  // would hold up all later ones.
  if (job.handler == job.of->next_page)
    return result;
  require_at_most(result.answer.size(), message_max, "the answer", "bytes");
  if (job.of->is_stored() && !job.handler->is_const) {
    result.state = job.of->save(job.object.get());
    require_at_most(result.state->size(), state_max, "the state", "bytes");
    result.indexed = job.of->indexed(job.object.get());
  }
  require_at_most(result.orders.size(), turn_letters_max, "the turn", "messages, timers and tasks");
  std::size_t size = 0;
  for (const auto& order : result.orders) {
    check_order(kinds, job, order);
    size += order.body.size();
  }
  require_at_most(size, turn_bytes_max, "the turn", "bytes of messages, timers and tasks");
  return result;
}

} // namespace

destruction_delay::destruction_delay(dropped_objects& to) : outer_(std::exchange(delayed_objects, &to)) {}

destruction_delay::~destruction_delay() {
  delayed_objects = outer_;
}

call_error error_of_exception() {
  try {
    throw;
  } catch (const refused& refusal) {
    return {call_errc::refused, printable(refusal.what(), printed_max)};
  } catch (const std::exception& failure) {
    return {call_errc::failed, printable(failure.what(), printed_max)};
  } catch (...) {
    return {call_errc::failed, "an exception that is no std::exception"};
  }
}

expected<const kind::handler*, call_error> find_handler(const std::vector<kind>& kinds,
                                                        const letter& message) {
  const auto* const of = find_kind(kinds, message.to.kind);
  const auto* const handler = of == nullptr ? nullptr : of->handler_for(message.table);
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
  if (actor.timers.size() + orders.size() <= timers_max)
    return {};
  std::set<std::string_view> names;
  for (const auto& [name, timer] : actor.timers)
    names.insert(name);
  for (const auto& order : orders)
    if (order.role == letter_role::timer)
      names.insert(order.tag);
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
