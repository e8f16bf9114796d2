// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/public_handler.hpp"

#include "actors/durable/api/kinds_interface.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/types/http_effect.hpp"
#include "node/api/openapi.hpp"
#include "node/public/caller_address.hpp"
#include "node/public/large_hook_body.hpp"
#include "node/public/module_types.hpp"
#include "node/public/socket_session.hpp"
#include "public_module.hpp"

#include <fmt/format.h>

namespace troupe {
namespace {

constexpr std::string_view socket_path = "/api/v1/socket";
constexpr auto token_ended_text = "the token has expired, or its key was removed";

http_response turned_down(unsigned status, std::string_view why) {
  auto response = with_effect(http_error(status, why), false);
  if (status == 429 || status == 503)
    response.headers.emplace_back("Retry-After", "1");
  return response;
}

/// The claim lets shards and handlers tell such callers apart. One of them could otherwise use up the limits
/// of all.
identity_pointer anonymous_caller(const std::string& address) {
  const auto claims = fmt::format(R"({{"address_hash":"{:.16}"}})", to_hex(sha256(as_bytes(address))));
  return std::make_shared<const identified_caller>(identified_caller{{"", claims}, "address " + address});
}

bool is_api_request(const http_request& request) {
  return request.raw_path.starts_with(durable::actors_path) || request.raw_path == socket_path;
}

bool is_stream_request(const http_request& request) {
  // The path has an encoded slash as %2F, so its last two segments are those that the routes see.
  return request.method == "GET" &&
         (request.raw_path == socket_path ||
          (std::string_view{request.path}.substr(0, request.path.rfind('/')).ends_with("/_logs") &&
           typed::lower_case(request.header("accept")).find("text/event-stream") != std::string::npos));
}

struct admitted_request {
  std::shared_ptr<caller_account> permit;
  identity_pointer identity;
  std::shared_ptr<const node_clock> clock;
};

/// Keeps a stream to the rate of its caller, and ends the stream once the token is no longer valid. The
/// server's timer alone would miss a revoked key, and a jump of the wall clock.
class guarded_stream final : public http_body, public std::enable_shared_from_this<guarded_stream> {
public:
  guarded_stream(std::shared_ptr<http_body> inner, admitted_request request, caller_handle timers)
    : inner_(std::move(inner)), request_(std::move(request)), timers_(std::move(timers)) {}

  void next(taker take) override {
    const auto pause =
      request_.permit ? request_.permit->reading.spent_for(request_.clock->now()) : duration{};
    if (pause <= duration{})
      return read(std::move(take));
    const resume later{[weak = weak_from_this(), take = std::move(take)] {
      if (const auto self = weak.lock())
        self->read(take);
    }};
    post(timers_,
         call{[=](caller_handle::pointer self) { send_after(self, caller_handle{self}, pause, later); }});
  }

private:
  void read(taker take) {
    if (request_.permit && !std::exchange(has_begun_, true))
      request_.permit->reading.charge(caller_limits::costly_request * caller_account::request_bytes,
                                      request_.clock->now());
    inner_->next([take = std::move(take), of = request_](expected<std::string, explained> piece) {
      if (piece && of.permit)
        of.permit->reading.charge(piece->size(), of.clock->now());
      take(of.identity->is_valid(of.clock->wall_ms()) ? std::move(piece)
                                                      : unexpected(explained{token_ended_text}));
    });
  }

  std::shared_ptr<http_body> inner_;
  admitted_request request_;
  caller_handle timers_;
  bool has_begun_ = false;
};

/// Charges a body in chunks to the daily budget as it arrives, as its size is not known before.
class charged_body final : public http_body {
public:
  charged_body(std::shared_ptr<http_body> inner, std::shared_ptr<caller_account> to, time_point now)
    : inner_(std::move(inner)), to_(std::move(to)), now_(now) {}

  void next(taker take) override {
    inner_->next([take = std::move(take), to = to_, now = now_](expected<std::string, explained> piece) {
      to->charge_message(piece ? piece->size() : 0, now);
      take(std::move(piece));
    });
  }

private:
  std::shared_ptr<http_body> inner_;
  std::shared_ptr<caller_account> to_;
  time_point now_;
};

void hide_failure(const node_context& context, std::string_view path, http_response& response) {
  if (response.status < 500)
    return;
  // The text of an exception or of the store may have secrets, or the data of other users.
  context.line(response.status == 500 ? log_level::error : log_level::debug,
               fmt::format("the public request {} has failed: {}", printable(path, 300), response.body));
  response.body =
    with_effect(http_error(response.status, durable::public_failure_text(response.status == 500)),
                !typed::trimmed(response.body).ends_with(R"("may_have_happened": false})"))
      .body;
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
                               std::vector<durable::webhook> hooks, const std::string& state_folder)
  : with_(std::move(with)), context_(host.links().context.named(public_section)), hooks_(std::move(hooks)),
    actors_(host), timers_(host.links().caller), site_(std::make_shared<site_folder>(with_.site)),
    limits_(with_) {
  documents_ = {
    {"/api/v1/openapi.json",
     fixed_document("application/json",
                    public_openapi_document(durable::kinds_running_on(host), hooks_, !with_.anonymous))},
    {"/api/v1/troupe.js", fixed_document("text/javascript; charset=utf-8", public_module)},
    {"/api/v1/troupe.d.ts",
     fixed_document("text/plain; charset=utf-8", durable::module_types_of(durable::kinds_running_on(host)))}};
  for (const auto& name : with_.blocked)
    blocked_.insert({"subject " + name, "address " + network_of(name)});
  for (const auto& each : with_.issuers) {
    const auto copy = fmt::format("{}/provider-keys{}", state_folder,
                                  tokens_.empty() ? "" : fmt::format("-{}", tokens_.size() + 1));
    tokens_.emplace_back(each, context_, state_folder.empty() ? "" : copy);
  }
}

/// One provider that is away must not keep the users of the others out.
bool public_handler::has_keys() const {
  return tokens_.empty() || std::ranges::any_of(tokens_, &token_checker::has_keys);
}

std::uint64_t public_handler::body_bytes_of(const http_request& request) const {
  return hook_for(request) != nullptr ? with_.hook_bytes : with_.body_bytes;
}

const durable::webhook* public_handler::hook_for(const http_request& request) const {
  constexpr std::string_view folder = "/hooks/";
  if (request.method != "POST" || !request.path.starts_with(folder))
    return nullptr;
  const auto found = std::ranges::find(hooks_, request.path.substr(folder.size()), &durable::webhook::name);
  return found == hooks_.end() ? nullptr : &*found;
}

/// Behind a proxy, all connections come from that proxy.
bool public_handler::admits_connection(const std::string& peer) {
  return is_proxy(with_, peer) ||
         limits_.count("connections " + network_of(peer), with_.connections_s, context_.clock->now());
}

void public_handler::serve(const http_request& request, http_reply reply) {
  if (is_api_request(request) && request.method != "OPTIONS" && allows_origin(request))
    return identify(request, std::move(reply), true);
  const auto* const hook = hook_for(request);
  hook != nullptr ? serve_hook(*hook, request, std::move(reply)) : serve_page(request, reply);
}

void public_handler::serve_hook(const durable::webhook& hook, const http_request& request, http_reply reply) {
  const identified_caller sender{{}, request.path + ' ' + address_of(with_, request)};
  reply = admit(std::make_shared<const identified_caller>(sender), request, std::move(reply));
  if (!reply)
    return;
  if (!request.body ||
      typed::parse_number(request.header("content-length")).value_or(UINT64_MAX) <= with_.body_bytes)
    return actors_.serve(hook, request, reply);
  const auto body =
    std::make_shared<large_hook_body>(request.body, with_, large_hook_bytes_,
                                      limits_.account(sender.account, with_.calls_s, context_.clock->now()));
  auto metered = request;
  metered.body = body;
  actors_.serve(hook, metered, [body, reply](http_response response) {
    body->release();
    reply(body->lacks_room() ? turned_down(503, "too many large requests are on their way")
                             : std::move(response));
  });
}

/// Answers a request that has no caller, and charges it to its address.
void public_handler::serve_page(const http_request& request, const http_reply& reply) {
  // Without this limit, one large download would lock its address out of the site for minutes.
  static constexpr std::uint64_t charged_bytes_max = 1U << 20U;
  const auto used =
    limits_.count("pages " + address_of(with_, request), with_.pages_s, context_.clock->now());
  if (!used)
    return reply(turned_down(429, "too many requests have come from this address: slow down"));
  // A browser sends a form or opens a WebSocket without a preflight, so it is not enough to leave out the
  // headers of CORS.
  if (is_api_request(request))
    return reply(allows_origin(request)
                   ? preflight_response(request)
                   : turned_down(403, "pages of this origin may not call: add it to public.origins"));
  const auto send = [used, clock = context_.clock, reply](http_response page) {
    used->charge(0, page.body.size(), clock->now());
    if (page.file)
      page.file->open = [used, clock, open = page.file->open](std::uint64_t first, std::uint64_t size) {
        used->charge(0, std::min(size, charged_bytes_max), clock->now());
        return open(first, size);
      };
    reply(std::move(page));
  };
  if (const auto document = documents_.find(request.path);
      document != documents_.end() && request.method == "GET")
    return send(document->second);
  if (auto page = site_->response_to(request, false))
    return send(*std::move(page));
  actors_.run_aside([send, site = site_, asked = http_request{request.method, request.path, request.query}] {
    send(site->response_to(asked, true).value());
  });
}

/// Errors need the headers of CORS, too, or a page could not tell an expired token from a broken network.
void public_handler::amend(const http_request& request, http_response& response) {
  auto& headers = response.headers;
  headers.insert(headers.end(), {{"Vary", "Origin"}, {"X-Content-Type-Options", "nosniff"}});
  if (const auto origin = request.header("origin"); !origin.empty() && allows_origin(request))
    headers.insert(headers.end(),
                   {{"Access-Control-Allow-Origin", std::string{origin}},
                    {"Access-Control-Expose-Headers", "Location, Retry-After, WWW-Authenticate"}});
  if (response.status == 401)
    headers.emplace_back("WWW-Authenticate", "Bearer");
  // Otherwise only the sender would learn of a wrong secret. Anybody can cause this line, so it comes once a
  // second at most.
  if (response.status / 100 == 4 && request.path.starts_with("/hooks/") &&
      context_.clock->now() >= next_hook_warning_.load()) {
    next_hook_warning_ = context_.clock->now() + std::chrono::seconds{1};
    context_.line(log_level::warn, fmt::format("{} has answered {}: {}", printable(request.raw_path),
                                               response.status, response.body));
  }
  hide_failure(context_, request.raw_path, response);
}

bool public_handler::allows_origin(const http_request& request) const {
  const auto origin = request.header("origin");
  if (origin.empty())
    return true;
  const auto host = typed::lower_case(request.header("host"));
  return origin == "https://" + host || (with_.certificate.empty() && origin == "http://" + host) ||
         std::ranges::any_of(with_.origins, [&](const auto& each) { return each == "*" || each == origin; });
}

void public_handler::identify(const http_request& request, http_reply reply, bool may_refresh) {
  const auto header = request.header("authorization");
  const bool is_in_url = request.has_parameter("access_token");
  if (is_in_url && (!header.empty() || !is_stream_request(request)))
    return reply(turned_down(401, "only a stream without the header Authorization takes access_token"));
  if (header.empty() && !is_in_url && with_.anonymous)
    return serve_caller(anonymous_caller(address_of(with_, request)), request, std::move(reply));
  const auto token = is_in_url ? request.parameter("access_token") : bearer_of(header);
  if (token.empty() || tokens_.empty())
    return reply(turned_down(401, !tokens_.empty()
                                    ? "send a token, as `Authorization: Bearer TOKEN`"
                                    : "this port cannot check tokens, as public.issuer is not set"));
  for (const auto& each : tokens_)
    if (const auto identity = each.known(token))
      return serve_caller(identity, request, std::move(reply));
  verify(token, request, std::move(reply), may_refresh);
}

void public_handler::verify(std::string_view token, const http_request& request, http_reply reply,
                            bool may_refresh) {
  const auto now = context_.clock->now();
  const auto failures = limits_.account("failures " + address_of(with_, request), with_.calls_s, now);
  if (may_refresh && failures->is_spent(now))
    return reply(turned_down(429, "too many bad tokens have come from this address"));
  // Only the keys of the issuer that a token names may verify it. Else the first issuer explains the refusal.
  const auto named =
    tokens_.size() == 1
      ? tokens_.end()
      : std::ranges::find_if(tokens_, [&](const auto& each) { return each.rules().is_issuer_of(token); });
  auto& checker = named != tokens_.end() ? *named : tokens_.front();
  const auto identity = checker.verify(token);
  if (identity)
    return serve_caller(*identity, request, std::move(reply));
  const bool needs_refresh = may_refresh && identity.error().lacks_key && checker.has_keys();
  failures->charge(needs_refresh ? caller_limits::costly_request : 1, 0, now);
  if (!needs_refresh || !checker.refresh([this, request, reply] { identify(request, reply, false); }))
    reply(turned_down(checker.has_keys() && !needs_refresh ? 401 : 503, identity.error().text));
}

/// Returns a reply that counts the request as open until its answer is sent. Returns null after a refusal.
http_reply public_handler::admit(const identity_pointer& identity, const http_request& request,
                                 http_reply reply) {
  // For the rate, a body in chunks counts as the largest one.
  const auto announced = typed::parse_number(request.header("content-length"));
  const auto size = !request.body ? 0 : announced.value_or(with_.body_bytes);
  using enum caller_limits::request_sort;
  const auto sort = is_stream_request(request) ? (request.raw_path == socket_path ? socket : stream)
                    : request.method == "POST" && is_api_request(request) ? message
                                                                          : other;
  auto permit =
    limits_.admit(identity->account, sort, std::min(size, with_.body_bytes), context_.clock->now());
  if (const auto most = body_bytes_of(request); !permit || announced.value_or(0) > most) {
    reply(permit ? turned_down(413, fmt::format("a body has at most {} bytes", most))
                 : turned_down(429, permit.error().text));
    return nullptr;
  }
  constexpr std::uint64_t record_bytes = 256; // Even an empty message can leave an actor and an answer.
  if (sort == message) {
    const auto now = context_.clock->now();
    (*permit)->charge_message(record_bytes + announced.value_or(0), now);
    if ((*permit)->is_report_due(now) && !blocked_.contains(identity->account))
      context_.line(log_level::warn,
                    printable(identity->account) + " sends more than a tenth of public.daily_mb in a day");
  }
  // Routes copy their reply, and a copy that outlives the answer must not keep the permit.
  const auto open = std::make_shared<std::pair<admitted_request, http_reply>>(
    admitted_request{*std::move(permit), identity, context_.clock}, std::move(reply));
  return [open, timers = timers_](http_response response) {
    auto admitted = std::move(open->first);
    admitted.permit->charge(0, response.body.size(), admitted.clock->now());
    response.held = admitted.permit;
    if (!response.stream || response.receive) // The requests within a WebSocket pay for their own answers.
      admitted.permit = nullptr;
    if (response.stream) {
      const auto end_ms = admitted.identity->expires_ms;
      response.ends_after = std::chrono::milliseconds{end_ms - std::min(end_ms, admitted.clock->wall_ms())};
      response.stream =
        std::make_shared<guarded_stream>(std::move(response.stream), std::move(admitted), timers);
    }
    open->second(std::move(response));
  };
}

void public_handler::serve_caller(const identity_pointer& identity, const http_request& request,
                                  http_reply reply) {
  if (!identity->is_valid(context_.clock->wall_ms()))
    return reply(turned_down(401, token_ended_text));
  reply = admit(identity, request, std::move(reply));
  if (!reply)
    return;
  if (blocked_.contains(identity->account)) // This comes after admit(), which slows a flood of such requests.
    return reply(turned_down(403, "the operator has blocked this caller"));
  if (request.method == "PING" && request.peer.empty()) // Only the requests of a WebSocket have no peer.
    return reply(json_response("{}"));
  if (request.raw_path == socket_path)
    return open_socket(identity, request, reply);
  std::optional<http_request> chunked;
  if (request.body && request.header("content-length").empty()) {
    const auto now = context_.clock->now();
    chunked.emplace(request).body = std::make_shared<charged_body>(
      request.body, limits_.account(identity->account, with_.calls_s, now), now);
  }
  actors_.serve({identity, &identity->who}, chunked ? *chunked : request, reply);
}

void public_handler::open_socket(const identity_pointer& identity, const http_request& request,
                                 const http_reply& reply) {
  if (request.method != "GET" || request.body ||
      typed::lower_case(request.header("upgrade")) != "websocket") {
    auto response = turned_down(426, "this route is a WebSocket");
    response.headers.emplace_back("Upgrade", "websocket");
    return reply(std::move(response));
  }
  const auto used = limits_.account(identity->account, with_.calls_s, context_.clock->now());
  const auto session =
    std::make_shared<socket_session>([this, identity, used](const http_request& inner, http_reply answer) {
      const bool is_too_fast = used->is_spent(context_.clock->now());
      serve_caller(
        identity, inner,
        [context = context_, path = inner.raw_path, answer = std::move(answer)](http_response response) {
          hide_failure(context, path, response);
          answer(std::move(response));
        });
      return !is_too_fast;
    });
  reply({.status = 101,
         .stream = session,
         .is_live = true,
         .receive = std::bind_front(&socket_session::receive, session)});
}

} // namespace troupe
