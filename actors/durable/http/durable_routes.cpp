// SPDX-License-Identifier: BSD-3-Clause
// The routes below /api/v1/durable, which call actors, and show and delete them
// (docs/reference/http-api.md, "Durable actors"). The node's HTTP server owns the routes, and runs their
// handlers on its threads. A handler never waits for the store: it passes the request on, and a callback
// replies later from another thread.
#include "actors/durable/http/routes_interface.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/message.hpp"
#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/flows/message_digest.hpp"
#include "actors/durable/http/call_headers.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "actors/durable/leases/shared_membership.hpp"
#include "actors/durable/shard/dispatcher.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/snapshot/cut_reader.hpp"
#include "actors/runtime/trace/active_trace.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/types/http_effect.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::durable {
namespace {

namespace json = boost::json;

/// A body may be larger than the message that it encodes, as numbers in an array take more bytes as text.
constexpr std::size_t json_bytes_max = 8 * message_max;
constexpr std::size_t busiest_shown = 10;

std::vector<const kind::handler*> callable_handlers(const kind& of) {
  std::vector<const kind::handler*> handlers;
  for (const auto& handler : of.handlers)
    if (handler.is_callable())
      handlers.push_back(&handler);
  return handlers;
}

// ---- calls

/// Returns the handler that HTTP clients call by this name. If there is none, it replies with 404 and returns
/// null, and the caller must not reply again.
const kind::handler* callable_handler(const kind& of, const std::string& name, const http_reply& reply) {
  for (const auto& each : of.handlers)
    if (each.is_callable() && short_name_of(each.table) == name)
      return &each;
  std::vector<std::string_view> names;
  for (const auto* handler : callable_handlers(of))
    names.push_back(short_name_of(handler->table));
  const bool is_internal = std::ranges::any_of(
    of.handlers, [&](const auto& each) { return each.is_internal && short_name_of(each.table) == name; });
  reply(rejection(404, fmt::format("{} takes no message {}{}{}{}", of.name, printable(name, printed_max),
                                   is_internal ? " from outside (it is internal)" : "",
                                   names.empty() ? "" : ", but ", fmt::join(names, ", "))));
  return nullptr;
}

/// Returns a call of an actor with the idempotency key and the condition that the request's headers give. If
/// a header is wrong, it replies with 400 and returns nullopt, and the caller must not reply again.
std::optional<call_request> call_for(actor_name to, call_request::action asks, const http_request& request,
                                     const http_reply& reply) {
  // Reading needs no idempotency key. With one, a repeat would show the old state.
  auto key = asks == call_request::action::inspect ? std::string{} : idempotency_key_of(request);
  auto if_match = if_match_of(request);
  if (!key || !if_match) {
    reply(rejection(400, key ? if_match.error().text : key.error().text));
    return std::nullopt;
  }
  return call_request{.message = {.to = std::move(to)},
                      .idempotency_key = *std::move(key),
                      .asks = asks,
                      .if_match = *std::move(if_match)};
}

/// Returns whether a client may send the call again without a second effect.
bool is_repeatable(const call_request& call) {
  return call.asks == call_request::action::inspect || !call.idempotency_key.empty();
}

api_route taking_keys(api_route route) {
  route.takes_idempotency_key = true;
  return route;
}

bool is_trace_due(time_point now) {
  static std::atomic<time_point> next;
  if (now < next.load())
    return false;
  next = now + std::chrono::milliseconds{10};
  return true;
}

// ---- looking at actors

void add_to_list(json::object& in, const char* name, json::object entry) {
  in.emplace(name, json::array{}).first->value().get_array().push_back(std::move(entry));
}

json::object kind_json(const kind& of) {
  json::array messages;
  for (const auto* handler : callable_handlers(of))
    messages.push_back(json::object{{"name", short_name_of(handler->table)},
                                    {"answer", handler->answer_table == done_table
                                                 ? json::value{}
                                                 : json::value(short_name_of(handler->answer_table))},
                                    {"changes_state", !handler->is_const}});
  json::object shown{{"name", of.name},
                     {"version", of.version},
                     {"stored", of.is_stored()},
                     {"messages", std::move(messages)}};
  for (const auto& kept : of.collections)
    add_to_list(shown, "collections", {{"name", kept.name}, {"sort", kept.is_log() ? "log" : "map"}});
  for (const auto& each : of.handlers)
    if (each.begin_flow != nullptr)
      add_to_list(shown, "flows", {{"name", short_name_of(each.table)}});
  for (const auto& by : of.indexes)
    add_to_list(shown, "indexes", index_json(of, by));
  return shown;
}

json::object overview_of(worker_state& service) {
  json::array kinds;
  for (const auto& each : service.settings.kinds)
    kinds.push_back(kind_json(each));
  json::array shards;
  std::vector<busy_actor> busy;
  json::array blocked;
  const auto plan = service.cluster->latest().plan;
  for (auto& shared : service.statuses) {
    const std::scoped_lock lock{shared.guard};
    const auto& status = shared.status;
    const auto* const owner =
      service.settings.link ? plan->owner_of(static_cast<shard_id>(shards.size())) : nullptr;
    shards.push_back(
      json::object{{"shard", shards.size()},
                   {"worker", owner == nullptr ? json::value{} : json::value(owner->name)},
                   {"elsewhere", owner != nullptr && owner->name != service.settings.self.name},
                   {"epoch", status.epoch},
                   {"loaded", status.loaded},
                   {"turns", shared.turns},
                   {"messages", status.messages},
                   {"tasks", status.tasks},
                   {"flows", status.flows},
                   {"stuck_flows", status.stuck_flows},
                   {"dead_letters", status.dead_letters}});
    busy.insert(busy.end(), shared.busiest.begin(), shared.busiest.end());
    for (const auto& each : shared.blocked)
      blocked.push_back(actor_json(each));
    for (auto& each : kinds)
      if (const auto why = shared.stopped_fills.find(each.at("name").as_string().c_str());
          why != shared.stopped_fills.end())
        each.as_object()["trouble"] = why->second;
  }
  std::ranges::stable_sort(busy, std::greater{}, &busy_actor::turns);
  json::array busiest;
  for (std::size_t i = 0; i < std::min(busy.size(), busiest_shown); ++i)
    busiest.emplace_back(actor_json(busy[i].name)).get_object()["turns"] = busy[i].turns;
  return {{"kinds", std::move(kinds)},
          {"shards", std::move(shards)},
          {"busiest", std::move(busiest)},
          {"blocked", std::move(blocked)}};
}

void serve_actor(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  auto segments = segments_of(request);
  const auto with_work =
    request.method == "DELETE" ? switch_in(request, "work", reply) : std::optional{false};
  if (!with_work)
    return;
  if (*with_work)
    return delete_with_work(service, request, reply);
  const auto* const of = kind_for(*service, segments.at(0), reply);
  const auto form = of == nullptr ? std::nullopt : form_in(request, reply);
  if (!form)
    return;
  const actor_name actor{std::move(segments[0]), std::move(segments.at(1))};
  const bool deletes = request.method == "DELETE";
  auto call =
    call_for(actor, deletes ? call_request::action::forget : call_request::action::inspect, request, reply);
  if (!call)
    return;
  const bool can_repeat = is_repeatable(*call);
  const auto answer = [=](const call_outcome& outcome) {
    if (!outcome)
      return reply(response_to(outcome.error(), can_repeat));
    if (deletes)
      return reply(json_response("{}"));
    const auto record = decode<state_record>(*outcome).value();
    auto shown = actor_json(actor);
    shown["shard"] = shard_of(actor, service->addresses.shards.size());
    shown["version"] = record.state.empty() ? json::value{} : json::value(record.version);
    shown["state"] =
      record.state.empty() ? json::value{} : message_to_json(of->state_table, record.state, *form);
    auto& timers = shown["timers"].emplace_array();
    for (const auto& [name, timer] : record.timers)
      if (!is_flow_timer(name))
        timers.push_back(json::object{{"name", mended_utf8(name)}, {"due_ms", timer.due_ms}});
    for (const auto& kept : of->collections)
      if (const auto stored = record.collections.find(kept.name); stored != record.collections.end()) {
        json::object entry{{"name", kept.name}};
        if (stored->second.is_log())
          entry.insert({{"first", stored->second.first}, {"last", stored->second.last}});
        add_to_list(shown, "collections", std::move(entry));
      }
    if (!record.flows.empty())
      shown["flows"] = record.flows.size();
    auto response = json_of(shown);
    if (!record.state.empty())
      response.headers.emplace_back("ETag", fmt::format(R"("{}")", state_tag(record.state)));
    // The tag does not change with the timers, so a browser that kept this response would show old ones.
    response.headers.emplace_back("Cache-Control", "no-store");
    reply(std::move(response));
  };
  service->client->call(*std::move(call), http_call_timeout, answer);
}

void serve_keys(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  const auto name = segments_of(request).at(0);
  const auto* const of = kind_for(*service, name, reply);
  if (of == nullptr)
    return;
  for (const auto* parameter : {"by", "is", "from", "until", "backward"})
    if (request.has_parameter(parameter))
      return serve_query(*service, *of, request, reply);
  const auto shards = service->addresses.shards.size();
  std::optional<listed_record> last_listed;
  if (const auto after = request.parameter("after"); !after.empty()) {
    const auto key = from_hex(after);
    if (!key || key->size() > key_max)
      return reply(rejection(400, "after is the value of `next` in the answer before"));
    const actor_name last{name, std::string{as_text(*key)}};
    last_listed = {shard_of(last, shards), actor_key(last)};
  }
  serve_listing(
    *service, {ranges_in_all(shards, actor_key({name, ""}), last_listed), 0}, request, reply, "actors",
    [](const listed_record& record) -> json::value { return actor_json(actor_with(record.key)); },
    [](const listed_record& record) { return to_hex(as_bytes(actor_with(record.key).key)); });
}

/// After a field was replaced, the repeat of a call that has happened fits neither the table nor its key.
http_response misfit_response(unsigned status, const std::string& why, const kind::handler& of,
                              bool has_key) {
  return has_key && has_deprecated_field(of.table)
           ? with_effect(http_error(status, why +
                                              " (if this repeats a call from before a field was deprecated, "
                                              "that call may have happened)"),
                         true)
           : rejection(status, why);
}

} // namespace

void serve_call_by(const std::shared_ptr<const caller>& by, const worker_pointer& service,
                   const http_request& request, const http_reply& reply) {
  auto segments = segments_of(request);
  const auto* const of = kind_for(*service, segments.at(0), reply);
  const auto* const handler = of == nullptr ? nullptr : callable_handler(*of, segments.at(2), reply);
  const auto form = handler == nullptr ? std::nullopt : form_in(request, reply);
  if (!form)
    return;
  auto wanted =
    call_for({std::move(segments[0]), std::move(segments[1])}, call_request::action::handle, request, reply);
  if (!wanted)
    return;
  if (!of->is_stored() && !wanted->idempotency_key.empty()) {
    // The shard would refuse the key, too. This field tells troupe.js to leave out a key of its own making.
    auto refused = rejection(400, key_in_memory_text);
    auto fields = json::parse(refused.body).as_object();
    fields["in_memory"] = true;
    refused.body = json_of(fields).body;
    return reply(std::move(refused));
  }
  wanted->message.by = by;
  wanted->message.table = handler->table;
  const auto permit =
    handler->begin_flow != nullptr ? permit_to_wait(*service, request, by != nullptr) : nullptr;
  wanted->is_detached = handler->begin_flow != nullptr && !permit;
  const bool can_repeat = is_repeatable(*wanted);
  auto ask = [=, reply = reply,
              call = *std::move(wanted)](const expected<std::string, http_response>& text) mutable {
    if (!text)
      return reply(with_effect(text.error(), false));
    auto body = table_from_text(*find_table(handler->table), *text);
    if (!body)
      return reply(misfit_response(400, body.error().text, *handler, can_repeat));
    call.message.body = *std::move(body);
    auto answer = [=, reply = std::move(reply), actor = call.message.to,
                   held = permit](const call_outcome& outcome) {
      if (!outcome && outcome.error().code == call_errc::key_reused)
        return reply(misfit_response(422, outcome.error().text, *handler, can_repeat));
      // During an upgrade, the handler may only be a flow on the worker that has the actor.
      if (handler->begin_flow != nullptr || (!outcome && outcome.error().code == call_errc::running))
        return reply(response_of_flow(actor, *handler, outcome, can_repeat, *form));
      reply(outcome ? response_of_answer(*handler, *outcome, *form)
                    : response_to(outcome.error(), can_repeat));
    };
    // The operator's server begins traces itself. An end user must not choose a trace, or how many there are.
    std::optional<trace_step> step;
    if (const auto& context = service->settings.links.context;
        call.message.by && is_trace_due(context.clock->now()))
      step.emplace(context, "public call", trace_context{});
    service->client->call(std::move(call), http_call_timeout, std::move(answer));
  };
  read_whole(request, std::move(ask), json_bytes_max);
}

std::vector<api_route> durable_routes(const worker_pointer& service) {
  const auto overview = [](const worker_pointer& own, const http_request&, const http_reply& reply) {
    reply(json_of(overview_of(*own)));
  };
  std::vector<api_route> routes{
    route_of(service, "GET", "", overview),
    route_of(service, "GET", "/*", serve_keys, {"after", "limit", "by", "is", "from", "until", "backward"}),
    route_of(service, "GET", "/*/*", serve_actor, {"bytes"}),
    taking_keys(route_of(service, "DELETE", "/*/*", serve_actor, {"work", "after"})),
    taking_keys(route_of(service, "POST", "/*/*/*",
                         [](const auto&... given) { serve_call_by(nullptr, given...); }, {"bytes"}))};
  for (auto* const further :
       {work_routes, collection_routes, flow_routes, pause_routes, dead_letter_routes, cut_routes})
    std::ranges::move(further(service), std::back_inserter(routes));
  return routes;
}

} // namespace troupe::durable
