// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/flows/flow_records.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "actors/durable/threads/turn_loop.hpp"
#include "actors/runtime/trace/active_trace.hpp"

#include <fmt/format.h>

#include <bit>

namespace troupe::durable {
namespace {

constexpr auto wrong_timeout_text = "the timeout must be more than 0, and at most an hour";

std::size_t first_router_in(unsigned bits) {
  return bits == 0 ? 0 : static_cast<std::size_t>(std::countr_zero(bits));
}

bool keeps_subject(const std::vector<kind>& kinds, const call_request& request) {
  const auto* const of = find_kind(kinds, request.message.to.kind);
  return of != nullptr &&
         (request.asks == call_request::action::find ? of->index_named(request.message.tag) != nullptr
                                                     : of->collection_named(request.message.tag) != nullptr);
}

} // namespace

call_client::call_client(worker_state& service)
  : service_(service), settings_(service.settings), addresses_(service.addresses),
    calls_(settings_.for_shards.shards, settings_.for_shards.session, make_hooks()) {}

template <class Item>
void call_client::mail(std::size_t router, std::vector<Item> router_outbox::mail::* list, Item item) {
  if (settings_.link && routes_.outbox(router).add(list, std::move(item))) {
    const trace_scope none{{}};
    post(addresses_.routers[router], mail_waiting{});
  }
}

/// One wake-up serves many calls, and each call carries its own trace. So the wake-ups belong to no trace, or
/// the work for all calls would show in the trace of the first one.
void call_client::wake(shard_id shard) {
  if (!service_.statuses[shard].has_lease)
    return route(shard);
  service_.statuses[shard].has_calls = true;
  if (service_.handlers)
    return service_.code->loops[shard].wake();
  const trace_scope none{{}};
  post(addresses_.shards[shard], calls_waiting{});
}

/// A callback is the code of a user. If it ran where its call ends, a slow one would hold up the router or a
/// shard.
void call_client::call_back(open_calls::callback done, call_outcome outcome) const {
  if (!service_.handlers)
    return run_guarded(settings_.links.context, [&] { done(std::move(outcome)); });
  service_.handlers->follow(
    [done = std::move(done), outcome = std::move(outcome), trace = current_trace().context]() mutable {
      const trace_scope scope{trace};
      done(std::move(outcome));
    });
}

open_calls::hooks call_client::make_hooks() {
  return {[this](shard_id shard) { wake(shard); },
          [this](time_point at) {
            const trace_scope none{{}};
            post(addresses_.routers.front(), deadline_added{at});
          },
          [this](open_calls::callback done, call_outcome outcome, std::optional<time_point> begun) {
            if (begun)
              count(outcome, *begun);
            call_back(std::move(done), std::move(outcome));
          },
          [this](remote_answer answer) {
            const auto router = router_of(answer.channel, settings_.threads.routers);
            mail(router, &router_outbox::mail::answers, std::move(answer));
          },
          [this](const attempt& call, std::string flow, open_calls::callback done, time_point begun) {
            await_open_flow(call.request->message.to, std::move(flow), call.deadline,
                            [weak = service_.weak_from_this(), table = call.request->message.table,
                             done = std::move(done), begun](const call_outcome& awaited) {
                              auto outcome = outcome_of_flow(awaited, table);
                              if (const auto service = weak.lock())
                                service->client->count(outcome, begun);
                              done(std::move(outcome));
                            });
          }};
}

void call_client::count(const call_outcome& outcome, time_point begun) {
  ++counters_.endings.local().at(outcome ? 0 : static_cast<std::size_t>(outcome.error().code));
  counters_.seconds.add(in_seconds(settings_.links.context.clock->now() - begun));
}

call_outcome outcome_of_flow(const call_outcome& awaited, std::string_view table) {
  return awaited.and_then([&](const std::string& value) -> call_outcome {
    if (auto ended = decode<flow_record>(value);
        ended && ended->outcome && (!*ended->outcome || ended->start.table == table))
      return *std::move(ended->outcome);
    return unexpected(call_error{call_errc::not_found, "another message has begun that flow"});
  });
}

/// The flow is known to have begun. So after a temporary error the caller gets its id, and can ask again.
void call_client::await_open_flow(actor_name actor, std::string flow, time_point deadline,
                                  open_calls::callback done) {
  const auto shard = shard_of(actor, settings_.for_shards.shards);
  const auto id = flow_id_in(flow);
  call(
    shard,
    {.message = {.to = std::move(actor), .tag = std::move(flow)}, .asks = call_request::action::await_flow},
    deadline - settings_.links.context.clock->now(), [id, done = std::move(done)](call_outcome ended) {
      if (!ended && ended.error().code == call_errc::not_found)
        ended.error() = {call_errc::unavailable, "the flow has begun, but the store no longer knows it"};
      else if (!ended && may_pass(ended.error()))
        ended = still_running(id);
      done(std::move(ended));
    });
}

/// await_open_flow() reports `running` after a timeout, even for a flow that never existed. So this function
/// first checks that the flow is open.
void call_client::await_flow(const actor_name& actor, const std::string& flow, duration timeout,
                             const open_calls::callback& done) {
  call(
    {.message = {.to = actor, .tag = flow_id_text(flow_id_in(flow))},
     .asks = call_request::action::read_flow},
    timeout,
    [=, weak = service_.weak_from_this(), begun = settings_.links.context.clock->now()](call_outcome found) {
      if (const auto service = weak.lock(); service && !found && found.error().code == call_errc::running)
        service->client->await_open_flow(actor, flow, begun + timeout, done);
      else
        done(std::move(found));
    });
}

log_feeds::hooks call_client::make_feed_hooks() {
  return {[this](const log_place& place, call_request watch) {
            const trace_scope none{{}};
            call(std::move(watch), watch_timeout,
                 [weak = service_.weak_from_this(), place](const call_outcome& outcome) {
                   if (const auto service = weak.lock())
                     service->client->feeds().end(place, outcome);
                 });
          },
          [this] { post(addresses_.routers.front(), watches_paused{}); }};
}

void call_client::find(call_request&& query, duration timeout, open_calls::callback&& done) {
  if (timeout <= duration::zero() || timeout > call_timeout_max)
    return refuse({call_errc::invalid, wrong_timeout_text}, std::move(done));
  const auto shards = service_.statuses.size();
  auto shard = calls_.session() % shards;
  for (auto left = shards; left > 0 && !service_.statuses[shard].has_lease; --left)
    shard = (shard + 1) % shards;
  call(static_cast<shard_id>(shard), std::move(query), timeout, std::move(done));
}

/// Without a route, nobody is woken. The router that finds one then looks for the calls by itself.
void call_client::route(shard_id with_calls) {
  for (auto routers = routes_.routers_for(with_calls); routers != 0; routers &= routers - 1)
    mail(first_router_in(routers), &router_outbox::mail::shards, with_calls);
}

void call_client::route(transfer messages) {
  const auto router = first_router_in(routes_.routers_for(messages.to));
  mail(router, &router_outbox::mail::transfers, std::move(messages));
}

void call_client::route(const receipt& received) {
  mail(first_router_in(routes_.routers_for(received.to)), &router_outbox::mail::receipts, received);
}

void call_client::refuse(call_error error, open_calls::callback done) {
  if (const auto why =
        error.code == call_errc::unavailable ? why_given_up(addresses_.routers.front()) : std::nullopt)
    error.text += ": " + *why;
  ++counters_.endings.local().at(static_cast<std::size_t>(error.code));
  if (service_.handlers)
    return call_back(std::move(done), unexpected(std::move(error)));
  // The callback must not run here: one that retries its call would recurse until the stack overflows. So it
  // runs when a message to the caller's actor is destroyed, which also happens if that actor has stopped.
  std::shared_ptr<void> at_its_end{nullptr, [context = settings_.links.context, error, done](void*) {
                                     run_guarded(context, [&] { done(unexpected(error)); });
                                   }};
  post(settings_.links.caller, resume{[last = std::move(at_its_end)] {}});
}

void call_client::call(shard_id shard, call_request&& request, duration timeout,
                       open_calls::callback&& done) {
  // During an upgrade, the shard's owner may not know a log or an index yet.
  if (request.is_unnumbered() && keeps_subject(settings_.kinds, request))
    done = [inner = std::move(done)](call_outcome outcome) {
      if (!outcome && outcome.error().code == call_errc::not_found)
        outcome.error() = {call_errc::unavailable,
                           "on the worker that has the shard, " + outcome.error().text, true};
      inner(std::move(outcome));
    };
  request.message.trace = current_trace().context;
  if (auto started =
        calls_.start(shard, std::move(request), settings_.links.context.clock->now(), timeout, done);
      !started)
    refuse(std::move(started.error()), std::move(done));
}

void call_client::call(call_request&& request, duration timeout, open_calls::callback&& done) {
  const auto& message = request.message;
  const auto invalid = [&](call_errc code, std::string text) {
    refuse({code, std::move(text)}, std::move(done));
  };
  // A client has no kinds, so it leaves this check to the shard's owner.
  if (request.asks == call_request::action::handle && !settings_.is_client)
    if (auto handler = find_handler(settings_.kinds, message); !handler)
      return refuse(std::move(handler.error()), std::move(done));
  if (message.to.key.empty() || message.to.key.size() > key_max)
    return invalid(call_errc::invalid,
                   fmt::format("a key has 1 to {} bytes, not {}", key_max, message.to.key.size()));
  if (request.idempotency_key.size() > tag_max)
    return invalid(call_errc::invalid, fmt::format("an idempotency key has at most {} bytes", tag_max));
  if (timeout <= duration::zero() || timeout > call_timeout_max)
    return invalid(call_errc::invalid, wrong_timeout_text);
  if (message.body.size() > message_max)
    return invalid(call_errc::too_large, fmt::format("the message has {} bytes, but the limit is {}",
                                                     message.body.size(), message_max));
  const auto shard = shard_of(message.to, settings_.for_shards.shards);
  call(shard, std::move(request), timeout, std::move(done));
}

} // namespace troupe::durable
