// SPDX-License-Identifier: BSD-3-Clause
// The routes that wait for flows, show them, and cancel or retry them (docs/reference/http-api.md, "Flows").
#include "actors/durable/api/message.hpp"
#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/flows/flow_records.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "actors/durable/http/routes_interface.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "actors/durable/snapshot/cut_reader.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/types/http_effect.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::durable {
namespace {

namespace json = boost::json;

struct named_flow {
  actor_name actor;
  std::uint64_t id;

  call_request read() const {
    return {.message = {.to = actor, .tag = flow_id_text(id)}, .asks = call_request::action::read_flow};
  }
};

std::optional<named_flow> flow_for(worker_state& service, const http_request& request,
                                   const http_reply& reply) {
  const auto segments = segments_of(request);
  if (kind_for(service, segments.at(0), reply) == nullptr || !has_no_condition(request, "a flow", reply))
    return std::nullopt;
  if (const auto id = flow_id_in(segments.at(3));
      id != 0 && id != UINT64_MAX && segments[1].size() <= key_max)
    return named_flow{{segments[0], segments[1]}, id};
  reply(rejection(404, "the actor has no such flow (the id of a flow has 16 hexadecimal digits)"));
  return std::nullopt;
}

http_response failed_read(call_error error) {
  error.is_untouched = true;
  return response_to(error, true);
}

/// The program may have dropped the flow's handler since, or have given it another answer.
http_response response_of_ended(const worker_state& service, const flow_record& flow, json_form form) {
  const auto* const now = find_handler(service.settings.kinds, flow.start).value_or(nullptr);
  const bool is_same = now != nullptr && now->answer_table == flow.answer_table;
  return response_of_flow(flow.start.to,
                          is_same ? *now : kind::handler{{}, flow.answer_table, false, nullptr},
                          flow.outcome.value(), true, form);
}

void serve_result(bool is_public, const worker_pointer& service, const http_request& request,
                  const http_reply& reply) {
  const auto flow = flow_for(*service, request, reply);
  const auto form = flow ? form_in(request, reply) : std::nullopt;
  if (!form)
    return;
  const auto permit = permit_to_wait(*service, request, is_public);
  const auto answer = [=, held = permit](const call_outcome& awaited) {
    auto response = awaited ? response_of_ended(*service, decode<flow_record>(*awaited).value(), *form)
                    : awaited.error().code == call_errc::running
                      ? response_of_flow(flow->actor, {}, awaited, true, *form)
                      : failed_read(awaited.error());
    response.headers.emplace_back("Cache-Control", "no-store");
    reply(std::move(response));
  };
  if (!permit)
    service->client->call(flow->read(), http_call_timeout, answer);
  else
    service->client->await_flow(flow->actor, flow_id_text(flow->id), http_call_timeout, answer);
}

void serve_command(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  const auto flow = flow_for(*service, request, reply);
  const auto is_forced = flow ? switch_in(request, "force", reply) : std::nullopt;
  if (!is_forced)
    return;
  const auto command = request.method == "POST" ? retry_flow : *is_forced ? abort_flow : cancel_flow;
  service->client->call(
    {flow_letter(flow->actor, {flow->id, command})}, http_call_timeout, [=](const call_outcome& outcome) {
      if (outcome || outcome.error().code != call_errc::not_found)
        return reply(outcome ? json_of(flow_json(decode<flow_record>(*outcome).value()))
                             : response_to(outcome.error(), true));
      service->client->call(flow->read(), http_call_timeout, [=](const call_outcome& ended) {
        reply(ended ? rejection(409, "the flow has ended already") : failed_read(ended.error()));
      });
    });
}

json::array steps_json(std::uint64_t first_step, const std::vector<journal_turn>& turns) {
  json::array steps;
  const auto end = [](json::value& step, std::uint64_t time_ms, const std::string* refusal) {
    step.at("ended_ms") = time_ms;
    if (refusal != nullptr)
      step.as_object()["refusal"] = mended_utf8(reason_in(*refusal));
  };
  for (const auto& turn : turns) {
    if (const auto place = turn.woken_by - first_step;
        place < steps.size() && steps[place].at("ended_ms").is_null())
      end(steps[place], turn.time_ms, is_refusal_table(turn.table) ? &turn.body : nullptr);
    for (const auto& each : turn.steps) {
      auto& shown = steps.emplace_back(json::object{{"number", first_step + steps.size()},
                                                    {"sort", name_of(each.sort)},
                                                    {"text", each.text()},
                                                    {"version", turn.version},
                                                    {"begun_ms", turn.time_ms},
                                                    {"ended_ms", nullptr}});
      if (each.sort == step_sort::sleep)
        shown.as_object()["due_ms"] = each.due_ms;
      if (each.result || each.sort == step_sort::send)
        end(shown, turn.time_ms, each.result && !*each.result ? &each.result->error().text : nullptr);
    }
    for (const auto number : turn.cancelled)
      if (auto* const step = steps.if_contains(number - first_step)) {
        step->as_object()["cancelled_ms"] = turn.time_ms;
        if (const auto& sort = step->at("sort");
            sort == name_of(step_sort::sleep) || sort == name_of(step_sort::until))
          end(*step, turn.time_ms, nullptr);
      }
  }
  return steps;
}

/// A flow whose code has ended has a story in place of its journal.
http_response flow_with_steps(const stored_flow& flow) {
  const auto story = decode<flow_story>(flow.record.story);
  const auto& body = story || flow.journal.empty() ? flow.record.start.body : flow.journal.front().body;
  auto shown = flow_json(flow.record);
  shown["body"] =
    body.empty() && flow.journal.empty() ? json::value{} : message_to_json(flow.record.start.table, body);
  shown["steps"] =
    story ? steps_json(story->first_step, story->turns) : steps_json(flow.record.first_step, flow.journal);
  shown["has_all_steps"] = story ? story->turns.empty() || story->turns.front().woken_by == 0
                                 : !flow.journal.empty() && flow.is_complete();
  auto response = json_of(shown);
  response.headers.emplace_back("Cache-Control", "no-store");
  return response;
}

flow_record flow_in(const listed_record& record) {
  if (record.key.front() == story_prefix) {
    const auto kept = decode<answers_record>(record.value);
    return (kept ? decode<flow_record>(kept->answers.at(0).value_or("")) : std::nullopt)
      .value_or(flow_named_by(record.key + big_endian(0)));
  }
  return decode<flow_record>(record.value).value_or(flow_named_by(record.key));
}

void serve_steps(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  const auto flow = flow_for(*service, request, reply);
  if (!flow)
    return;
  const auto answer = [=](const actor_store::result<listing>& found) {
    if (!found)
      return reply(failed_read({call_errc::unavailable, describe(found.error())}));
    if (found->records.empty() || serial_in(found->records.front().key) != 0)
      return service->client->call(flow->read(), http_call_timeout, [=](const call_outcome& ended) {
        reply(ended ? flow_with_steps(stored_flow{decode<flow_record>(*ended).value()})
              : ended.error().code == call_errc::running
                ? flow_with_steps(stored_flow{flow_named_by(flow_key(flow->actor, flow->id))})
                : failed_read(ended.error()));
      });
    stored_flow stored{flow_in(found->records.front())};
    for (const auto& each : std::span{found->records}.subspan(1))
      stored.add_turn(each.key, each.value);
    reply(flow_with_steps(stored));
  };
  const shard_range keys{shard_of(flow->actor, service->statuses.size()),
                         flow_range(flow->actor, flow->id, listing_bytes_max)};
  post(service->addresses.store, listing_order{{{keys}, SIZE_MAX}, {service->settings.links.caller, answer}});
}

/// Which flows a list has, apart from their kind and key.
struct flow_filter {
  bool has_ended;
  bool is_stuck;
  std::string outcome;
  std::uint64_t since_ms;
  std::uint64_t until_ms;

  bool admits(const listed_record& record) const {
    if (!has_ended)
      return serial_in(record.key) == 0 && (!is_stuck || flow_in(record).is_stuck());
    const auto flow = flow_in(record);
    const auto* const own = !flow.outcome       ? ""
                            : *flow.outcome     ? "done"
                            : flow.is_cancelled ? "cancelled"
                                                : "refused";
    return (outcome.empty() || outcome == own) && flow.changed_ms >= since_ms && flow.changed_ms < until_ms;
  }
};

std::optional<flow_filter> filter_in(const http_request& request, const http_reply& reply) {
  const auto is_stuck = switch_in(request, "stuck", reply);
  const auto has_ended = is_stuck ? switch_in(request, "ended", reply) : std::nullopt;
  if (!has_ended)
    return std::nullopt;
  const auto time = [&](const char* name, std::uint64_t otherwise) {
    return request.has_parameter(name) ? typed::parse_number(request.parameter(name)) : otherwise;
  };
  const auto since_ms = time("since_ms", 0), until_ms = time("until_ms", UINT64_MAX);
  const std::string outcome{request.parameter("outcome")};
  const bool needs_end = request.has_parameter("outcome") || request.has_parameter("since_ms") ||
                         request.has_parameter("until_ms");
  if (!since_ms || !until_ms)
    reply(rejection(400, "since_ms and until_ms are milliseconds since 1970"));
  else if (request.has_parameter("outcome") && outcome != "done" && outcome != "refused" &&
           outcome != "cancelled")
    reply(rejection(400, "outcome is done, refused or cancelled"));
  else if (*is_stuck && (*has_ended || needs_end))
    reply(rejection(400, "a flow that has ended is not stuck, so stuck fits no other filter"));
  else
    return flow_filter{*has_ended || needs_end, *is_stuck, outcome, *since_ms, *until_ms};
  return std::nullopt;
}

void serve_flows(const worker_pointer& service, const http_request& request, const http_reply& reply) {
  const actor_name of{std::string{request.parameter("kind")}, std::string{request.parameter("key")}};
  const auto filter = filter_in(request, reply);
  if (!filter || (!of.kind.empty() && kind_for(*service, of.kind, reply) == nullptr))
    return;
  if (!of.key.empty() && (of.kind.empty() || of.key.size() > key_max))
    return reply(rejection(400, fmt::format("key needs a kind, and has at most {} bytes", key_max)));
  // A cursor is the shard in one byte, and the key of the last record that was read.
  const auto after = from_hex(request.parameter("after"));
  if (!after || after->size() > record_key_max)
    return reply(rejection(400, "after is the value of `next` in the answer before"));
  const auto shards = service->statuses.size();
  const auto prefix = filter->has_ended ? stories_prefix(of) : flows_prefix(of);
  auto ranges = ranges_in_all(
    shards, of.kind.empty() ? prefix.substr(0, 1) : prefix,
    after->empty() ? std::nullopt
                   : std::optional{listed_record{after->front(), std::string{as_text(*after).substr(1)}}});
  std::erase_if(ranges, [&](const shard_range& each) {
    return each.keys.from >= each.keys.until || (!of.key.empty() && each.shard != shard_of(of, shards));
  });
  serve_listing(
    *service, {std::move(ranges), 0, std::bind_front(&flow_filter::admits, *filter)}, request, reply, "flows",
    [](const listed_record& record) -> json::value { return flow_json(flow_in(record)); },
    [](const listed_record& record) {
      return to_hex(as_bytes(static_cast<char>(record.shard) + record.key));
    });
}

} // namespace

/// A shard does not keep the record of an open flow in memory, so that record comes from the store. A flow's
/// caller never changes, so the check still holds when the request is served.
void serve_own_flow(const std::string& subject, const worker_pointer& service, const http_request& request,
                    const http_reply& reply) {
  const auto flow = flow_for(*service, request, reply);
  if (!flow)
    return;
  const auto serve_if_own = [=](const call_outcome& stored) {
    if (!stored && stored.error().code != call_errc::not_found && stored.error().code != call_errc::running)
      return reply(failed_read(stored.error()));
    if (const auto record = stored ? decode<flow_record>(*stored) : std::nullopt;
        !record || record->start.who().subject != subject)
      return reply(rejection(404, "this caller has no such flow, or the flow's result has expired"));
    if (request.method == "GET")
      return serve_result(true, service, request, reply);
    // The answer for operators would show the flow's steps and exceptions.
    serve_command(service, request, [reply](const http_response& full) {
      reply(full.status == 200 ? json_response("{}") : full);
    });
  };
  const auto take_open = [=](const actor_store::result<listing>& found) {
    if (!found)
      reply(failed_read({call_errc::unavailable, describe(found.error())}));
    else if (found->records.empty()) // The flow has ended meanwhile.
      service->client->call(flow->read(), http_call_timeout, serve_if_own);
    else
      serve_if_own(found->records.front().value);
  };
  const shard_range keys{
    shard_of(flow->actor, service->statuses.size()),
    {flow_key(flow->actor, flow->id), flow_key(flow->actor, flow->id, 1), listing_bytes_max}};
  service->client->call(flow->read(), http_call_timeout, [=](const call_outcome& ended) {
    if (ended || ended.error().code != call_errc::running)
      return serve_if_own(ended);
    post(service->addresses.store, listing_order{{{keys}, 1}, {service->settings.links.caller, take_open}});
  });
}

std::shared_ptr<void> permit_to_wait(const worker_state& service, const http_request& request,
                                     bool is_public) {
  constexpr long waiters_max = 1'024;
  const bool prefers_async = std::ranges::any_of(request.headers, [](const auto& header) {
    return typed::lower_case(header.first) == "prefer" &&
           typed::lower_case(header.second).find("respond-async") != std::string::npos;
  });
  const auto& counter = is_public ? service.client->public_flow_waiters : service.client->flow_waiters;
  return prefers_async || counter.use_count() > waiters_max
           ? nullptr
           : std::make_shared<std::shared_ptr<void>>(counter);
}

http_response response_of_flow(const actor_name& actor, const kind::handler& handler,
                               const call_outcome& outcome, bool can_repeat, json_form form) {
  if (outcome)
    return response_of_answer(handler, *outcome, form);
  if (outcome.error().code == call_errc::refused) // A flow keeps what it has done before its refusal.
    return response_of_refusal(outcome.error(), true);
  if (outcome.error().code != call_errc::running)
    return response_to(outcome.error(), can_repeat);
  const auto location = fmt::format("/api/v1/durable/{}/_flows/{}",
                                    actor_json(actor).at("path").as_string().c_str(), outcome.error().flow());
  auto response = json_of(json::object{{"flow", outcome.error().flow()}, {"location", location}});
  response.status = 202;
  response.headers.emplace_back("Location", location);
  return response;
}

std::vector<api_route> flow_routes(const worker_pointer& service) {
  return {route_of(service, "GET", "/_flows", serve_flows,
                   {"kind", "key", "stuck", "ended", "outcome", "since_ms", "until_ms", "after", "limit"}),
          route_of(service, "GET", "/*/*/_flows/*",
                   [](const auto&... given) { serve_result(false, given...); }, {"bytes"}),
          route_of(service, "DELETE", "/*/*/_flows/*", serve_command, {"force"}),
          route_of(service, "GET", "/*/*/_flows/*/steps", serve_steps),
          route_of(service, "POST", "/*/*/_flows/*/retry", serve_command)};
}

} // namespace troupe::durable
