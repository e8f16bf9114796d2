// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/node_routes.hpp"

#include <catch2/catch.hpp>

namespace node_routes_test {

using namespace troupe;
using Catch::Matchers::Contains;

namespace {

const peer_status alice{"12D3KooA", "i:aaaaaa", "/ip4/127.0.0.1/tcp/1", true,
                        false,      false,      "troupe/0.1.0",         {}};
const peer_status bob{"12D3KooB", "i:bbbbbb", "/ip4/127.0.0.1/tcp/2", false, true, true, "", {"voting"}};
const peer_status carol{"12D3KooC", "i:cccccc", "", false, false, false, "", {}};

node_sources sources(bool ready = true) {
  node_sources made;
  made.ready = [ready] { return ready; };
  made.metrics = [](const auto& answer) {
    answer({{"troupe_connections", "open connections", metric::kind::gauge, {{"direction", "in"}}, 2},
            {"troupe_connections", "open connections", metric::kind::gauge, {{"direction", "out"}}, 1},
            {"troupe_dropped_total", "lines dropped", metric::kind::counter, {}, 7}});
  };
  made.peers = [](const auto& answer) {
    auto bob_itself = bob;
    bob_itself.self = true;
    bob_itself.connected = false;
    bob_itself.agent = "troupe/0.2.0";
    auto alice_as_seen_by_bob = alice;
    alice_as_seen_by_bob.self = false;
    alice_as_seen_by_bob.connected = true;
    answer({{alice, bob, carol}, {bob_itself, alice_as_seen_by_bob}});
  };
  made.status = [] { return R"({"ready":true})"; };
  made.actors = [] {
    return std::vector<actor_status>{{"i:aaaaaa/services/echo", 5, 2, true, std::chrono::seconds{3}}};
  };
  made.events = std::make_shared<event_feed>();
  return made;
}

http_response ask(const node_sources& from, const std::string& path) {
  http_response got;
  api_handler(node_routes(from), {.host = "", .token = "", .trusts_local_users = true})(
    {"GET", path}, [&](http_response answer) { got = std::move(answer); });
  return got;
}

} // namespace

TEST_CASE("node routes: livez is always ok and readyz follows the node", "[unit][api]") {
  CHECK(ask(sources(), "/livez").status == 200);
  CHECK(ask(sources(false), "/livez").status == 200);
  CHECK(ask(sources(), "/readyz").status == 200);
  CHECK(ask(sources(false), "/readyz").status == 503);
}

TEST_CASE("node routes: metrics are Prometheus text with one help per name", "[unit][api]") {
  const auto text = ask(sources(), "/metrics").body;
  CHECK_THAT(text, Contains("troupe_connections{direction=\"in\"} 2"));
  CHECK_THAT(text, Contains("troupe_connections{direction=\"out\"} 1"));
  CHECK_THAT(text, Contains("# TYPE troupe_dropped_total counter"));
  CHECK(text.find("# HELP troupe_connections") == text.rfind("# HELP troupe_connections"));
}

TEST_CASE("node routes: status, peers and actors are JSON", "[unit][api]") {
  CHECK(ask(sources(), "/statusz").body == "{\"ready\":true}\n");
  const auto peers = ask(sources(), "/api/v1/peers");
  CHECK(peers.content_type == "application/json");
  CHECK_THAT(peers.body, Contains(R"("actor":"i:bbbbbb")") && Contains(R"("marks":["voting"])"));
  const auto one = ask(sources(), "/api/v1/peers/12D3KooB");
  CHECK(one.status == 200);
  CHECK_THAT(one.body, Contains(R"("actor":"i:bbbbbb")") && !Contains("i:aaaaaa"));
  CHECK(ask(sources(), "/api/v1/peers/12D3KooX").status == 404);
  CHECK(
    ask(sources(), "/api/v1/actors").body ==
    R"({"actors":[{"name":"i:aaaaaa/services/echo","restarts":2,"waiting":5,"busy_ms":3000,"running":true}]})"
    "\n");
}

TEST_CASE("node routes: the network merges what the nodes of this process know", "[unit][api]") {
  const auto network = ask(sources(), "/api/v1/network").body;
  CHECK_THAT(network, Contains(R"("links":[["i:aaaaaa","i:bbbbbb"]])")); // once, though both have it
  CHECK_THAT(network, Contains(R"("agent":"troupe/0.2.0","local":true,"connected":true)"));
  CHECK_THAT(network, Contains(R"("agent":"","local":false,"connected":false)"));
}

TEST_CASE("node routes: events are a stream", "[unit][api]") {
  const auto answer = ask(sources(), "/api/v1/events");
  CHECK(answer.content_type == "text/event-stream");
  CHECK(answer.stream != nullptr);
}

} // namespace node_routes_test
