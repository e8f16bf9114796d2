// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/api_handler.hpp"

#include <catch2/catch.hpp>

namespace api_handler_test {

using namespace troupe;

namespace {

/// Answers with the route's own name, so that a test sees which one was chosen.
guarded_route route(const std::string& path, const std::string& method = "GET",
                    api_guard guard = api_guard::token) {
  const auto serve = [name = method + " " + path](const http_request&, const http_reply& reply) {
    reply({200, "text/plain", name});
  };
  return {{path, serve, method}, guard};
}

http_response ask(http_request asked, const api_access& access = {}, bool is_own_user = true) {
  asked.is_own_user = is_own_user;
  const auto handler = api_handler(
    {route("/livez", "GET", api_guard::none), route("/page.js", "GET", api_guard::host), route("/metrics"),
     route("/api/v1/trace/*"), route("/api/v1/trace/export"), route("/api/v1/group/*/members"),
     route("/api/v1/snapshot"), route("/api/v1/snapshot", "POST")},
    access);
  http_response got;
  handler(asked, [&](http_response answer) { got = std::move(answer); });
  return got;
}

unsigned status(const std::string& path, http_fields headers, const api_access& access = {}) {
  return ask({"GET", path, {}, std::move(headers)}, access).status;
}

} // namespace

TEST_CASE("api handler: the most exact route serves a request", "[unit][api]") {
  CHECK(ask({"GET", "/api/v1/trace/export"}).body == "GET /api/v1/trace/export");
  CHECK(ask({"GET", "/api/v1/trace/4bf9"}).body == "GET /api/v1/trace/*");
  CHECK(ask({"GET", "/api/v1/group/7/members"}).body == "GET /api/v1/group/*/members");
  CHECK(ask({"POST", "/api/v1/snapshot"}).body == "POST /api/v1/snapshot");
  CHECK(ask({"GET", "/livez/"}).body == "GET /livez");
  for (const auto* unknown : {"/nowhere", "/api/v1", "/api/v1/trace", "/api/v1/trace/a/b", "/livez/x"})
    CHECK(ask({"GET", unknown}).status == 404);
}

TEST_CASE("api handler: no parameter is lost by its spelling", "[unit][api]") {
  const auto serve = [](const http_request& asked, const http_reply& reply) {
    reply({200, "text/plain", std::string{asked.last_segment()} + std::string{asked.parameter("limit")}});
  };
  const auto handler =
    api_handler({{{.path = "/list", .serve = serve, .parameters = {"limit"}}},
                 {{.path = "/put", .serve = serve, .method = "POST", .parameters = {"pin"}}},
                 {{.path = "/own", .serve = serve}}},
                {.host = "", .token = "", .trusts_local_users = true});
  const auto answer = [&](const char* path, http_fields query) {
    http_response got;
    handler({"GET", path, std::move(query)}, [&](http_response response) { got = std::move(response); });
    return got;
  };
  CHECK(answer("/list/", {{"Limit", "5"}, {"limit", "5"}, {"_", "1700000000"}, {"t", "1"}}).body == "list5");
  CHECK(answer("/list", {{"Limit", "5"}, {"limit", "6"}}).status == 400);
  for (const auto* name : {"limt", "limits", "max_limit"})
    CHECK_THAT(answer("/list", {{name, "5"}}).body, Catch::Contains("it takes limit"));
  CHECK(answer("/list", {{"limit", "5"}, {"limited", "no"}, {"pin", "x"}}).body == "list5");
  handler({"POST", "/put", {{"limit", "5"}}},
          [](const http_response& response) { CHECK_THAT(response.body, Catch::Contains("it takes pin")); });
  CHECK(answer("/own", {{"limt", "5"}, {"pin", "x"}}).status == 200); // it has not declared any
}

TEST_CASE("api handler: only with the token, the node may have any name", "[unit][api]") {
  const std::pair<std::string, std::string> host{"host", "node.example:4080"};
  const api_access access{"0.0.0.0", "secret"};
  CHECK(status("/metrics", {host, {"authorization", "Bearer secret"}}, access) == 200);
  CHECK(status("/metrics", {host, {"authorization", "Bearer wrong"}}, access) == 421);
  CHECK(status("/metrics", {host}, access) == 421);
  CHECK(status("/metrics", {host, {"authorization", "Bearer "}}) == 421);
}

TEST_CASE("api handler: other methods are told which ones there are", "[unit][api]") {
  const auto refusal = ask({"POST", "/metrics"});
  CHECK(refusal.status == 405);
  CHECK(refusal.headers == http_fields{{"Allow", "GET, HEAD, OPTIONS"}});
  CHECK(ask({"PUT", "/api/v1/snapshot"}).headers == http_fields{{"Allow", "GET, HEAD, POST, OPTIONS"}});
  for (const auto* path : {"/", "*", "/livez"}) { // as HAProxy probes them
    const auto answer = ask({"OPTIONS", path});
    CHECK(answer.status == 200);
    CHECK(answer.body.empty());
    CHECK(answer.headers == http_fields{{"Allow", "GET, HEAD, OPTIONS"}});
  }
}

TEST_CASE("api handler: without a page, the root lists the routes", "[unit][api]") {
  const auto all = ask({"GET", "/"}).body;
  CHECK(all.find("GET /metrics\n") != std::string::npos);
  CHECK(all.find("POST /api/v1/snapshot\n") != std::string::npos);
}

TEST_CASE("api handler: a name that could belong to a foreign web site is refused", "[unit][api]") {
  const api_access access{"Node.example", {}};
  for (const auto* host : {"localhost:4080", "LOCALHOST", "127.0.0.1:4080", "192.0.2.1", "[::1]:4080",
                           "[::1]", "node.example:4080", ""})
    CHECK(status("/metrics", {{"host", host}}, access) == 200);
  for (const auto* host :
       {"evil.example", "evil.example:4080", "localhost.evil.example", "127.0.0.1.evil:80"}) {
    CHECK(status("/metrics", {{"host", host}}, access) == 421);
    CHECK(status("/page.js", {{"host", host}}, access) == 421);
    CHECK(status("/livez", {{"host", host}}, access) == 200);
  }
}

TEST_CASE("api handler: a foreign page cannot ask for data as if it were an image", "[unit][api]") {
  const auto from = [](const char* path, const char* site) {
    return status(path, {{"host", "127.0.0.1:4080"}, {"sec-fetch-site", site}});
  };
  CHECK(from("/metrics", "same-origin") == 200);
  CHECK(from("/metrics", "none") == 200); // typed by the user
  CHECK(from("/metrics", "cross-site") == 403);
}

TEST_CASE("api handler: requests of other web sites are refused", "[unit][api]") {
  const auto from = [](const char* origin) {
    return status("/metrics", {{"host", "127.0.0.1:4080"}, {"origin", origin}});
  };
  CHECK(from("http://127.0.0.1:4080") == 200);
  for (const auto* other : {"http://evil.example", "http://127.0.0.1:8080", "http://localhost:4080", "null"})
    CHECK(from(other) == 403);
}

TEST_CASE("api handler: without a token, other users only get probes, pages and metrics", "[unit][api]") {
  for (const auto* path : {"/livez", "/page.js", "/metrics"})
    CHECK(ask({"GET", path}, {}, false).status == 200);
  for (const auto* method : {"GET", "POST"}) {
    const auto refused = ask({method, "/api/v1/snapshot"}, {}, false);
    CHECK(refused.status == 403);
    CHECK_THAT(refused.body, Catch::Contains("node.trust_local_users"));
  }
  api_access access{.host = "", .token = "", .trusts_local_users = true};
  CHECK(ask({"POST", "/api/v1/snapshot"}, access, false).status == 200);
  access.token = "secret";
  CHECK(ask({"POST", "/api/v1/snapshot"}, access, true).status == 401);
  CHECK(ask({"POST", "/api/v1/snapshot", {}, {{"authorization", "Bearer secret"}}}, access, false).status ==
        200);
}

TEST_CASE("api handler: a token protects everything but probes and pages", "[unit][api]") {
  const api_access access{{}, "secret"};
  const auto refusal = ask({"GET", "/metrics"}, access);
  CHECK(refusal.status == 401);
  CHECK(refusal.headers == http_fields{{"WWW-Authenticate", "Bearer"}});
  for (const auto* wrong :
       {"Bearer secre", "Bearer secretsecret", "Bearer", "Bearer ", "Basic secret", "secret"})
    CHECK(status("/metrics", {{"authorization", wrong}}, access) == 401);
  for (const auto* right : {"Bearer secret", "bearer  secret"})
    CHECK(status("/metrics", {{"authorization", right}}, access) == 200);
  CHECK(status("/metrics/", {}, access) == 401);
  CHECK(status("/livez", {}, access) == 200);
  CHECK(status("/page.js", {}, access) == 200);
}

} // namespace api_handler_test
