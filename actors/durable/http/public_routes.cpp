// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/http/public_interface.hpp"

#include "actors/durable/api/webhook_fields.hpp"
#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/http/call_headers.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "actors/durable/http/routes_interface.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/types/http_effect.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

enum class public_route : std::uint8_t { none, call, log, flow };

public_route open_route_of(const kind& of, const std::string& method,
                           const std::vector<std::string>& segments) {
  for (const auto& each : of.handlers) {
    if (each.is_open && segments.size() == 3 && method == "POST" && short_name_of(each.table) == segments[2])
      return public_route::call;
    if (each.is_open && each.begin_flow != nullptr && segments.size() == 4 && segments[2] == "_flows" &&
        (method == "GET" || method == "DELETE"))
      return public_route::flow;
  }
  const auto* const log = segments.size() == 4 && segments[2] == "_logs" && method == "GET"
                            ? of.collection_named(segments[3])
                            : nullptr;
  return log != nullptr && log->is_open ? public_route::log : public_route::none;
}

/// Call this in a catch block. `status` is for a refusal without a code.
http_response response_of_exception(unsigned status) {
  const auto error = error_of_exception();
  return error.refusal_code.empty() ? rejection(error.code == call_errc::refused ? status : 500, error.text)
                                    : response_of_refusal(error, false);
}

/// Returns an empty text if the route takes all parameters of the request, each with one value.
std::string wrong_parameter(public_route route, const http_request& request) {
  for (const auto& [name, value] : request.query) {
    const bool is_of_logs = name == "after" || name == "limit" || name == "access_token";
    if (name != "bytes" && (route != public_route::log || !is_of_logs))
      return fmt::format("this route has no parameter {}: it takes bytes{}", printable(name, printed_max),
                         route == public_route::log ? ", after and limit" : "");
    if (request.parameter(name) != value)
      return fmt::format("the parameter {} has two values: give one", name);
  }
  return {};
}

void deliver_webhook(const worker_pointer& service, const webhook& hook, const webhook_request& request,
                     const http_reply& reply) try {
  const webhook_fields parsed_once{request};
  auto call = hook.read(request);
  if (!call)
    return reply(json_response("{}"));
  const bool names_event = !call->idempotency_key.empty();
  if (!names_event) { // The program names no key, but the sender may have asked for one.
    auto asked = idempotency_key_of({"POST", "", request.query, request.headers});
    if (!asked)
      return reply(rejection(400, asked.error().text));
    call->idempotency_key = *std::move(asked);
  }
  const bool has_key = !call->idempotency_key.empty();
  if (has_key) // Two senders may number their events alike.
    call->idempotency_key = to_hex(sha256({as_bytes(hook.name + '/'), as_bytes(call->idempotency_key)}));
  call->is_detached = true; // Senders give up after a few seconds.
  call->is_event = true;
  const auto handler = find_handler(service->settings.kinds, call->message);
  if (!handler)
    throw std::logic_error{handler.error().text};
  service->client->call(*std::move(call), http_call_timeout, [=](const call_outcome& outcome) {
    // The event has happened, or is a dead letter. Its sender may count the tries in it, or a newer program
    // has made the message.
    if (!outcome && outcome.error().code == call_errc::key_reused && names_event)
      return reply(json_response("{}"));
    if (!outcome && outcome.error().code == call_errc::refused && (*handler)->begin_flow != nullptr)
      return reply(response_of_refusal(outcome.error(), true));
    reply(outcome ? response_of_answer(**handler, *outcome, json_form::plain)
          : outcome.error().code == call_errc::running ? http_response{.status = 202, .body = "{}"}
                                                       : response_to(outcome.error(), has_key));
  });
} catch (const webhook_answer& answer) {
  reply(json_response(answer.json));
} catch (...) {
  reply(response_of_exception(403));
}

} // namespace

public_routes::public_routes(const service_host& host)
  : service_(std::any_cast<worker_pointer>(*host.handles_of(service_name))) {}

/// The routes below read the path with the same segments_of(), so no encoding can name one actor here and
/// another there.
void public_routes::serve(const std::shared_ptr<const caller>& who, const http_request& request,
                          const http_reply& reply) const {
  const auto segments = segments_of(request);
  const auto* const of = find_kind(service_->settings.kinds, segments.at(0));
  const auto route = of == nullptr ? public_route::none : open_route_of(*of, request.method, segments);
  if (route == public_route::none)
    return reply(rejection(404, "nothing is open here: /api/v1/openapi.json lists what is"));
  if (segments[1].empty() || segments[1].size() > key_max)
    return reply(rejection(400, fmt::format("a key has 1 to {} bytes", key_max)));
  // With If-Match, a caller could test guesses about the whole state. A forced end would skip a flow's
  // compensations.
  if (std::ranges::count(request.headers, "if-match", &http_fields::value_type::first) > 0 ||
      request.has_parameter("force"))
    return reply(rejection(400, "If-Match and force are only for operators"));
  if (request.method == "DELETE" && has_idempotency_key(request))
    return reply(rejection(400, unwanted_key_text));
  if (const auto wrong = wrong_parameter(route, request); !wrong.empty())
    return reply(rejection(400, wrong));
  try {
    if (!of->allows(*who, segments[1]))
      throw refused{forbidden_text};
    if (route == public_route::flow && who->subject.empty())
      throw refused{"without a token, repeat the call with its Idempotency-Key to get the result"};
  } catch (...) {
    return reply(response_of_exception(who->subject.empty() ? 401 : 403));
  }
  if (route == public_route::call)
    serve_call_by(who, service_, request, reply);
  else if (route == public_route::log)
    serve_log_to(true, service_, request, reply);
  else
    serve_own_flow(who->subject, service_, request, reply);
}

void public_routes::serve(const webhook& hook, const http_request& request, const http_reply& reply) const {
  auto take_body = [service = service_, hook,
                    raw = webhook_request{"", request.headers, request.query, &service_->settings.around},
                    reply](expected<std::string, http_response> body) mutable {
    if (!body)
      return reply(with_effect(body.error(), false));
    raw.body = *std::move(body);
    raw.now = wall_time{std::chrono::milliseconds{service->settings.links.context.clock->wall_ms()}};
    service->client->call_back(
      [=, whole = std::move(raw)](const call_outcome&) { deliver_webhook(service, hook, whole, reply); }, {});
  };
  read_whole(request, std::move(take_body), SIZE_MAX); // The server has the limit.
}

void public_routes::run_aside(std::function<void()> work) const {
  service_->client->call_back([work = std::move(work)](const call_outcome&) { work(); }, {});
}

} // namespace troupe::durable
