// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/api_handler.hpp"

#include "actors/durable/http/call_headers.hpp"
#include "actors/runtime/sure_answer.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/types/http_effect.hpp"
#include "node/config/nearest_word.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>

namespace troupe {
namespace {

/// Compares in constant time, so that the time taken does not show how much of a wrong token was right.
bool same_token(std::string_view given, std::string_view wanted) {
  unsigned different = given.size() == wanted.size() ? 0u : 1u;
  for (std::size_t i = 0; i < given.size(); ++i)
    different |= static_cast<unsigned>(given[i] ^ wanted[i % wanted.size()]);
  return different == 0;
}

/// A name that a foreign web site could point to this machine is not trusted.
bool trusted(std::string_view host, const std::string& configured) {
  if (host.starts_with('['))
    return true; // IPv6
  const auto name = typed::lower_case(host.substr(0, host.rfind(':')));
  return name == "localhost" || name == typed::lower_case(configured) ||
         name.find_first_not_of("0123456789.") == std::string::npos;
}

/// A proxy that runs as the node's user or as root would otherwise let all its visitors in.
bool is_forwarded(const http_request& asked) {
  return std::ranges::any_of(std::array{"forwarded", "x-forwarded-for", "x-real-ip"},
                             [&](const char* name) { return !asked.header(name).empty(); });
}

enum class token_scope : std::uint8_t { unknown, reads, calls, full };

token_scope scope_of(const http_request& asked, const api_access& access) {
  const auto is = [given = bearer_of(asked.header("authorization"))](const std::string& token) {
    return !token.empty() && same_token(given, token);
  };
  if (is(access.token))
    return token_scope::full;
  if (is(access.call_token))
    return token_scope::calls;
  return is(access.read_token) ? token_scope::reads : token_scope::unknown;
}

/// The readable routes are listed, because GET alone proves nothing: it may subscribe the node to a topic, or
/// make it download and pay for a file.
bool only_reads(const guarded_route& guarded) {
  // clang-format off
  static const std::set<std::string_view> below_api{
    "openapi.json", "peers", "peers/*", "network", "actors", "events", "cluster",
    "trace", "trace/*", "trace/export", "snapshot", "snapshot/*",
    "agreement", "agreement/value", "agreement/file", "agreement/operation", "agreement/operations",
    "pubsub", "overlay", "overlay/nodes/*", "overlay/closest/*",
    "blocks", "blocks/debts", "blocks/spent", "blocks/*/status", "chunks", "chunks/files", "chunks/*/status",
    "feeds", "feeds/pins", "feeds/versions", "insurance", "insurance/cheats/*",
    "durable", "durable/*", "durable/*/*", "durable/*/*/_logs/*", "durable/*/*/_maps/*", "durable/*/*/_work",
    "durable/_flows", "durable/*/*/_flows/*", "durable/*/*/_flows/*/steps", "durable/_paused",
    "durable/_snapshot", "durable/_snapshot/*", "durable/dead-letters"};
  // clang-format on
  constexpr std::string_view api = "/api/v1/";
  const std::string_view path = guarded.route.path;
  // A worker adds the cluster's status as an embedder would. What other added routes do is unknown.
  if (guarded.route.method != "GET" || (guarded.is_embedders && path != "/api/v1/cluster"))
    return false;
  return path == "/metrics" || path == "/statusz" ||
         (path.starts_with(api) && below_api.contains(path.substr(api.size())));
}

/// The chosen route decides, as the path of a request such as dead-letters/ID/resend looks like a call.
bool only_calls(const guarded_route& guarded) {
  const auto& route = guarded.route;
  if (guarded.is_embedders)
    return false;
  if (route.method == "GET")
    return route.path == "/api/v1/durable/*/*/_flows/*" || route.path == "/api/v1/durable/*/*/_logs/*";
  return route.method == "POST" && route.path == "/api/v1/durable/*/*/*";
}

std::optional<http_response> scope_refusal(token_scope scope, const guarded_route& route) {
  if (route.guard != api_guard::token)
    return std::nullopt;
  if (scope == token_scope::reads && !only_reads(route))
    return http_error(403, "this token only reads the node's state: use the one in node.api_token");
  if (scope == token_scope::calls && !only_calls(route))
    return http_error(403, "this token only calls actors: use the one in node.api_token");
  return std::nullopt;
}

std::optional<http_response> refusal(const http_request& asked, const api_access& access,
                                     const guarded_route& route, bool has_token) {
  const auto guard = route.guard;
  if (guard == api_guard::none)
    return std::nullopt;
  const auto host = asked.header("host");
  // A foreign web site does not have the token. With TLS, the browser has checked the name, and has to get
  // the page under it before it can send a token.
  if (!has_token && !(access.has_tls && !access.token.empty()) && !trusted(host, access.host))
    return http_error(421,
                      "this name is not known here: use localhost, an IP address or the host of node.api");
  const auto origin = asked.header("origin"); // such as http://127.0.0.1:4080
  const auto scheme = origin.find("://");
  if (!origin.empty() &&
      (scheme == origin.npos || typed::lower_case(origin.substr(scheme + 3)) != typed::lower_case(host)))
    return http_error(403, "other web sites may not use this API");
  // A page can ask for data without an Origin, for example as an image. A link to the node's page is fine.
  if (guard == api_guard::token && asked.header("sec-fetch-site") == "cross-site")
    return http_error(403, "other web sites may not use this API");
  if (guard == api_guard::host || has_token)
    return std::nullopt;
  if (access.token.empty()) {
    // Scrapers run as users of their own, and metrics have no data of the application.
    if (access.trusts_local_users || route.route.path == "/metrics")
      return std::nullopt;
    if (is_forwarded(asked))
      return http_error(403,
                        "without a token, this API takes no requests through a proxy: set node.api_token, "
                        "or admit them with node.trust_local_users");
    if (asked.is_own_user)
      return std::nullopt;
    return http_error(403, "without a token, only the user of the node and root may use this API: set "
                           "node.api_token, or admit all users of the machine with node.trust_local_users");
  }
  auto refused = http_error(401, "wrong or missing bearer token: send the one in node.api_token");
  refused.headers = {{"WWW-Authenticate", "Bearer"}};
  return refused;
}

/// `*` in the pattern stands for one segment, and `**` at its end for one or more.
bool matches(std::string_view pattern, std::string_view path) {
  if (!path.starts_with(pattern.substr(0, pattern.find('*')))) // this rules out most routes quickly
    return false;
  while (!pattern.empty() && !path.empty()) {
    if (pattern == "/**")
      return true;
    const auto part = pattern.substr(0, pattern.find('/', 1));
    const auto given = path.substr(0, path.find('/', 1));
    if (part != given && (part != "/*" || given == "/"))
      return false;
    pattern.remove_prefix(part.size());
    path.remove_prefix(given.size());
  }
  return pattern.empty() && path.empty();
}

/// Such as "limt" for "limit", or "pinned" for "pin".
bool resembles(std::string_view given, std::string_view known) {
  constexpr std::size_t letters_per_edit = 3;
  constexpr std::size_t suffix_min = 4; // too many names end with "id"
  return given.starts_with(known) || (known.size() >= suffix_min && given.ends_with(known)) ||
         (given.size() <= 2 * known.size() &&
          edit_distance(given, known) <= (known.size() + 1) / letters_per_edit);
}

/// Returns the query with the route's own spelling of its parameters. Another parameter is refused if it
/// seems to stand for one of them, or if it is one of another route and this request changes something.
/// The rest pass, as clients add some to get past caches.
expected<http_fields, explained> checked_query(http_fields query, const api_route& route,
                                               const std::set<std::string>& of_any_route) {
  if (route.parameters.empty() && !route.refuses_other_parameters)
    return query;
  std::set<std::string> absent{route.parameters.begin(), route.parameters.end()};
  for (const auto& field : query)
    absent.erase(typed::lower_case(typed::trimmed(field.first)));
  for (auto& field : query) {
    const auto name = typed::lower_case(typed::trimmed(field.first));
    if (std::ranges::count(route.parameters, name) > 0) {
      field.first = name;
      if (std::ranges::find(query, name, &http_fields::value_type::first)->second != field.second)
        return unexpected(explained{fmt::format("the parameter {} has two values: give one", name)});
    } else if (route.takes_idempotency_key && durable::has_idempotency_key({"", "", {field}})) {
      continue; // The route says where the key belongs.
    } else if (route.refuses_other_parameters || (route.method != "GET" && of_any_route.contains(name)) ||
               std::ranges::any_of(absent, [&](const auto& known) { return resembles(name, known); })) {
      return unexpected(explained{fmt::format(
        "this route has no parameter {}: it takes {}", printable(name),
        route.parameters.empty() ? "none" : fmt::to_string(fmt::join(route.parameters, " and ")))});
    }
  }
  return query;
}

class router {
public:
  router(std::vector<guarded_route> routes, api_access access)
    : routes_(std::move(routes)), access_(std::move(access)) {
    // `*` sorts before everything else that a path may contain, so it comes last now.
    std::ranges::stable_sort(routes_, std::greater{}, [](const auto& one) { return one.route.path; });
    for (const auto& guarded : routes_) {
      parameters_.insert(guarded.route.parameters.begin(), guarded.route.parameters.end());
      depths_.push_back(guarded.route.path.ends_with("/**") ? 0
                                                            : std::ranges::count(guarded.route.path, '/'));
    }
  }

  void serve(const http_request& asked, const http_reply& reply) const {
    std::string_view path = asked.path;
    while (path.size() > 1 && path.ends_with('/')) // so that probes do not fail
      path.remove_suffix(1);
    const auto first = route_for(path);
    if (first == routes_.end())
      return without_route(asked, path, reply);
    const auto scope = scope_of(asked, access_);
    if (auto refused = refusal(asked, access_, *first, scope != token_scope::unknown))
      return reply(std::move(*refused));
    std::string methods;
    for (auto one = first; one != routes_.end() && one->route.path == first->route.path; ++one) {
      if (one->route.method == asked.method) {
        auto refused = scope_refusal(scope, *one);
        return refused ? reply(*std::move(refused)) : serve_route(one->route, asked, path, reply);
      }
      methods += one->route.method == "GET" ? "GET, HEAD, " : one->route.method + ", ";
    }
    answer_method(asked, methods + "OPTIONS", reply);
  }

private:
  std::vector<guarded_route>::const_iterator route_for(std::string_view path) const {
    const auto depth = std::ranges::count(path, '/');
    auto route = routes_.begin();
    for (auto own = depths_.begin(); own != depths_.end(); ++own, ++route)
      if ((*own == depth || *own == 0) && matches(route->route.path, path))
        break;
    return route;
  }

  void serve_route(const api_route& route, const http_request& asked, std::string_view path,
                   const http_reply& reply) const {
    if (!route.takes_any_bytes && asked.raw_path.find("%00") != std::string::npos)
      return reply(http_error(400, "malformed target"));
    if (route.method != "GET" && !route.takes_idempotency_key && durable::has_idempotency_key(asked))
      return reply(with_effect(http_error(400, durable::unwanted_key_text), false));
    std::optional<http_request> tidied;
    if (!asked.query.empty() || path != asked.path) {
      auto query = checked_query(asked.query, route, parameters_);
      if (!query)
        return reply(http_error(400, query.error().text));
      tidied.emplace(asked).query = *std::move(query);
      tidied->path = path;
    }
    // A route may pass its reply to an actor that is down. If it throws, the server answers first.
    const auto once = std::make_shared<sure_answer<std::optional<http_response>>>(
      [reply = reply](std::optional<http_response> answer) {
        reply(answer
                ? *std::move(answer)
                : with_effect(
                    http_error(503, "the request was dropped without an answer, and may have been carried "
                                    "out or not: see the node's log"),
                    true));
      },
      std::nullopt);
    route.serve(tidied ? *tidied : asked, [once](http_response answer) { once->end(std::move(answer)); });
  }

  static void answer_method(const http_request& asked, const std::string& allowed, const http_reply& reply) {
    auto answer = asked.method == "OPTIONS" ? http_response{200, "text/plain"} // HAProxy checks with it
                                            : http_error(405, "this route takes only " + allowed);
    answer.headers = {{"Allow", allowed}};
    reply(std::move(answer));
  }

  void without_route(const http_request& asked, std::string_view path, const http_reply& reply) const {
    if (path != "/" && path != "*")
      return reply(http_error(404, "no such route: docs/reference/routes.md lists them"));
    if (asked.method != "GET" || path == "*")
      return answer_method(asked, "GET, HEAD, OPTIONS", reply);
    std::string all;
    for (auto one = routes_.rbegin(); one != routes_.rend(); ++one)
      all += one->route.method + " " + one->route.path + "\n";
    reply({200, "text/plain", std::move(all)});
  }

  std::vector<guarded_route> routes_;
  std::vector<std::ptrdiff_t> depths_; // The number of segments of each route, or 0 for any number.
  std::set<std::string> parameters_; // of all routes
  const api_access access_;
};

} // namespace

std::string_view bearer_of(std::string_view authorization) {
  constexpr std::string_view scheme = "bearer ";
  if (typed::lower_case(authorization.substr(0, scheme.size())) != scheme)
    return {};
  return authorization.substr(
    std::min(authorization.find_first_not_of(' ', scheme.size()), authorization.size()));
}

bool takes_requests_of(const api_route& added, const api_route& earlier) {
  // The router chooses the path first, and only then the method.
  return added.path == earlier.path ? added.method == earlier.method : matches(earlier.path, added.path);
}

http_handler api_handler(std::vector<guarded_route> routes, api_access access) {
  const auto all = std::make_shared<const router>(std::move(routes), std::move(access));
  return [all](const http_request& asked, const http_reply& reply) { all->serve(asked, reply); };
}

} // namespace troupe
