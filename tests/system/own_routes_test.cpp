// SPDX-License-Identifier: BSD-3-Clause
// The routes of an embedding program beside those of the node.
#include "node/api/api_server.hpp"
#include "transport/http/http_client.hpp"

#include <boost/json.hpp>
#include <catch2/catch.hpp>

namespace own_routes_test {

using namespace troupe;

void serve_own(const http_request&, const http_reply& reply) {
  reply({200, "text/plain", "own"});
}

struct program_with {
  explicit program_with(std::vector<api_route> routes)
    : api(api_server::start(threads, {host.get()}, {.address = "127.0.0.1:0", .routes = std::move(routes)})
            .value()) {}

  std::string get(const std::string& path) const {
    const auto at = transport::parse_http_address(api->url().substr(std::string_view{"http://"}.size()));
    return transport::http_fetch(at.value(), {"GET", path}, std::chrono::seconds{30}).value().body;
  }

  runtime threads;
  std::unique_ptr<node> host = node::start(threads, {}).value();
  std::unique_ptr<api_server> api;
};

TEST_CASE("own routes: they win over those that the node has got later", "[system][api]") {
  const program_with program{{{"/api/v1/openapi.json", serve_own},
                              {"/api/v1/broadcast", serve_own},
                              {"/api/v1/pubsub/*", serve_own},
                              {"/api/v1/agreement/*", serve_own},
                              {"/livez", serve_own}}};
  for (const auto* path : {"openapi.json", "broadcast", "pubsub/chat", "agreement/value"})
    CHECK(program.get(std::string{"/api/v1/"} + path) == "own");
  CHECK(program.get("/livez") == "ok\n");
  CHECK_THAT(program.get("/api/v1/agreement"), Catch::Contains("members"));
}

TEST_CASE("own routes: the OpenAPI document has them", "[system][api]") {
  const program_with program{{{.path = "/rooms/*/a b", .serve = serve_own, .parameters = {"since"}},
                              {"/api/v1/pubsub/*", serve_own},
                              {"/rooms", serve_own, "PURGE"}}};
  const auto paths = boost::json::parse(program.get("/api/v1/openapi.json")).at("paths");
  const auto text_at = [&](const char* path, const char* pointer) {
    return boost::json::value_to<std::string>(paths.at(path).at_pointer(pointer));
  };
  CHECK(text_at("/rooms/{segment2}/a%20b", "/get/parameters/0/name") == "segment2");
  CHECK(text_at("/rooms/{segment2}/a%20b", "/get/parameters/1/name") == "since");
  CHECK(text_at("/rooms", "/x-purge/summary") == "A route of this program");
  CHECK(text_at("/api/v1/pubsub/{topic}", "/get/summary") == "A route of this program");
  CHECK(text_at("/api/v1/pubsub/{topic}", "/post/operationId") == "publish");
  CHECK_FALSE(paths.as_object().contains("/api/v1/durable"));
}

} // namespace own_routes_test
