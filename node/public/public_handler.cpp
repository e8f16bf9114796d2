// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/public_handler.hpp"

#include "actors/durable/api/kinds_interface.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/types/http_effect.hpp"
#include "node/api/openapi.hpp"
#include "node/public/site_folder.hpp"
#include "node/public/socket_session.hpp"
#include "public_module.hpp"

#include <fmt/format.h>

#include <arpa/inet.h>

namespace troupe {
namespace {

constexpr std::string_view socket_path = "/api/v1/socket";

http_response turned_down(unsigned status, std::string_view why) {
  auto response = with_effect(http_error(status, why), false);
  if (status == 429 || status == 503)
    response.headers.emplace_back("Retry-After", "1");
  return response;
}

bool is_stream_request(const http_request& request) {
  // The path has an encoded slash as %2F, so its last two segments are those that the routes see.
  return request.method == "GET" &&
         (request.raw_path == socket_path ||
          (std::string_view{request.path}.substr(0, request.path.rfind('/')).ends_with("/_logs") &&
           typed::lower_case(request.header("accept")).find("text/event-stream") != std::string::npos));
}

/// Errors need the headers of CORS, too, or a page could not tell an expired token from a broken network.
http_reply with_public_headers(std::string allowed_origin, http_reply reply) {
  return [origin = std::move(allowed_origin), reply = std::move(reply)](http_response response) {
    auto& headers = response.headers;
    headers.insert(headers.end(), {{"Vary", "Origin"}, {"X-Content-Type-Options", "nosniff"}});
    if (!origin.empty())
      headers.insert(headers.end(),
                     {{"Access-Control-Allow-Origin", origin},
                      {"Access-Control-Expose-Headers", "Location, Retry-After, WWW-Authenticate"}});
    if (response.status == 401)
      headers.emplace_back("WWW-Authenticate", "Bearer");
    reply(std::move(response));
  };
}

http_response preflight_response(const http_request& request) {
  return {.status = 204,
          .headers = {
            {"Access-Control-Allow-Methods", "GET, POST, DELETE"},
            {"Access-Control-Allow-Headers", std::string{request.header("access-control-request-headers")}},
            {"Access-Control-Max-Age", "7200"}}};
}

http_response fixed_document(const char* type, const std::string& text) {
  return {
    200,
    type,
    text,
    {{"ETag", '"' + to_hex(sha256(as_bytes(text))).substr(0, 16) + '"'}, {"Cache-Control", "no-cache"}}};
}

} // namespace

public_handler::public_handler(const service_host& host, public_settings with,
                               std::vector<durable::webhook> hooks)
  : with_(std::move(with)), context_(host.links().context.named(public_section)), hooks_(std::move(hooks)),
    actors_(host), limits_(with_) {
  documents_ = {{"/api/v1/openapi.json",
                 fixed_document("application/json", public_openapi_document(durable::kinds_running_on(host),
                                                                            hooks_, !with_.anonymous))},
                {"/api/v1/troupe.js", fixed_document("text/javascript; charset=utf-8", public_module)},
                {"/api/v1/troupe.d.ts", fixed_document("text/plain; charset=utf-8", public_module_types)}};
  if (!with_.keys.empty())
    tokens_.emplace(with_.keys, with_.tokens, context_);
}

void public_handler::serve(const http_request& request, http_reply reply) {
  const bool is_allowed = allows_origin(request);
  reply = with_public_headers(std::string{is_allowed ? request.header("origin") : ""}, std::move(reply));
  if (request.raw_path.starts_with(durable::actors_path) || request.raw_path == socket_path) {
    // A browser sends a form or opens a WebSocket without a preflight, so leaving out the headers would not
    // do.
    if (!is_allowed)
      return reply(turned_down(403, "pages of this origin may not call: add it to public.origins"));
    return request.method == "OPTIONS" ? reply(preflight_response(request))
                                       : identify(request, std::move(reply), true);
  }
  for (const auto& each : hooks_)
    if (request.method == "POST" && request.path == "/hooks/" + each.name) {
      if (auto admitted = admit({{}, request.path + ' ' + address_of(request)}, request, std::move(reply)))
        actors_.serve(each, request, std::move(admitted));
      return;
    }
  const auto document = documents_.find(request.path);
  reply(document != documents_.end() && request.method == "GET" ? document->second
                                                                : site_response(with_.site, request));
}

bool public_handler::allows_origin(const http_request& request) const {
  const auto origin = request.header("origin");
  if (origin.empty())
    return true;
  const auto host = typed::lower_case(request.header("host"));
  return origin == "https://" + host || (with_.certificate.empty() && origin == "http://" + host) ||
         std::ranges::any_of(with_.origins, [&](const auto& each) { return each == "*" || each == origin; });
}

/// One customer has a whole /64 of IPv6, so only that part counts.
std::string public_handler::address_of(const http_request& request) const {
  auto address = request.peer;
  for (const auto& [name, value] : request.headers)
    if (with_.behind_proxy &&
        name == "x-forwarded-for") // The client may have made up all but the last address.
      address = typed::trimmed(value.substr(value.rfind(',') + 1, 64));
  in6_addr six{};
  return ::inet_pton(AF_INET6, address.c_str(), &six) == 1 && !IN6_IS_ADDR_V4MAPPED(&six)
           ? to_hex(byte_view{six.s6_addr}.first(8))
           : address;
}

void public_handler::identify(const http_request& request, http_reply reply, bool may_refresh) {
  const auto header = request.header("authorization");
  const bool is_in_url = request.has_parameter("access_token");
  if (is_in_url && (!header.empty() || !is_stream_request(request)))
    return reply(turned_down(401, "only a stream without the header Authorization takes access_token"));
  if (header.empty() && !is_in_url && with_.anonymous)
    return serve_caller(
      std::make_shared<const identified_caller>(identified_caller{{}, "address " + address_of(request)}),
      request, std::move(reply));
  const auto token = is_in_url ? request.parameter("access_token") : bearer_of(header);
  if (token.empty() || !tokens_)
    return reply(turned_down(401, tokens_ ? "send a token, as `Authorization: Bearer TOKEN`"
                                          : "this port cannot check tokens, as public.keys is not set"));
  const auto identity = tokens_->check(token);
  if (identity)
    return serve_caller(*identity, request, std::move(reply));
  if (!may_refresh || !identity.error().lacks_key ||
      !tokens_->refresh([this, request, reply] { identify(request, reply, false); }))
    reply(turned_down(has_keys() ? 401 : 503, identity.error().text));
}

/// Returns a reply that holds the caller's permit until the answer, or until the end of a stream. Returns
/// null after a refusal.
http_reply public_handler::admit(const identified_caller& identity, const http_request& request,
                                 http_reply reply) {
  auto permit = limits_.admit(identity.account, is_stream_request(request), context_.clock->now());
  if (!permit || (request.body && request.body->known_size().value_or(0) > with_.body_bytes)) {
    reply(permit ? turned_down(413, fmt::format("a body has at most {} bytes", with_.body_bytes))
                 : turned_down(429, permit.error().text));
    return nullptr;
  }
  struct open_request {
    caller_limits::permit permit;
    http_reply reply;
    std::uint64_t lasts_ms;
  };
  const auto lasts_ms = identity.expires_ms - std::min(identity.expires_ms, context_.clock->wall_ms());
  return [open = std::make_shared<open_request>(
            open_request{*std::move(permit), std::move(reply), lasts_ms})](http_response response) {
    if (auto* const stream = response.stream.get()) {
      response.stream = {std::make_shared<std::array<std::shared_ptr<void>, 2>>(
                           std::array<std::shared_ptr<void>, 2>{open->permit, response.stream}),
                         stream};
      response.ends_after = std::chrono::milliseconds{std::min<std::uint64_t>(open->lasts_ms, INT64_MAX)};
    }
    open->permit = nullptr; // The caller's next request may come before this function is destroyed.
    open->reply(std::move(response));
  };
}

void public_handler::serve_caller(const identity_pointer& identity, const http_request& request,
                                  http_reply reply) {
  // The timer of a WebSocket would miss a jump of the wall clock.
  if (context_.clock->wall_ms() >= identity->expires_ms)
    return reply(turned_down(401, "the token has expired"));
  reply = admit(*identity, request, std::move(reply));
  if (!reply)
    return;
  if (request.method == "PING")
    return reply(json_response("{}"));
  if (request.raw_path == socket_path)
    return open_socket(identity, request, reply);
  actors_.serve({identity, &identity->who}, request, std::move(reply));
}

void public_handler::open_socket(const identity_pointer& identity, const http_request& request,
                                 const http_reply& reply) {
  if (request.method != "GET" || request.body ||
      typed::lower_case(request.header("upgrade")) != "websocket") {
    auto response = turned_down(426, "this route is a WebSocket");
    response.headers.emplace_back("Upgrade", "websocket");
    return reply(std::move(response));
  }
  const auto session =
    std::make_shared<socket_session>(std::bind_front(&public_handler::serve_caller, this, identity));
  reply({.status = 101,
         .stream = session,
         .is_live = true,
         .receive = std::bind_front(&socket_session::receive, session)});
}

} // namespace troupe
