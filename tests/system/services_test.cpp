// SPDX-License-Identifier: BSD-3-Clause
// Services that an embedding program brings: settings, a route, and a public protocol.
#include "actors/peer/stream.hpp"
#include "node/api/api_server.hpp"
#include "node/node.hpp"
#include "transport/http/http_client.hpp"

#include <catch2/catch.hpp>

namespace services_test {

using namespace troupe;

namespace {

/// Whoever opens a stream of /greeting/1 gets the configured text.
service greeting_service() {
  service made;
  made.name = "greeting";
  made.settings = {setting{"text", "what peers are greeted with", std::string{"hello"}},
                   setting{"limit", "a number", std::uint64_t{5}}.range(1, 9)};
  made.make = [](const service_links&, const section_values& with,
                 stored_state&) -> expected<std::optional<service_parts>, explained> {
    const auto text = with.text("text");
    if (text.empty())
      return std::nullopt;
    service_parts parts;
    parts.protocols.push_back(peer::serve_streams({"/greeting/1"}, [text](const peer_id&) {
      peer::stream_events events;
      events.opened = [text](const peer::stream& self, std::string_view) {
        self.write(as_bytes(text));
        self.close();
      };
      return events;
    }));
    parts.save = save_json([] { return "{}"; });
    parts.routes.push_back({"", [text](const http_request&, const http_reply& reply) {
                              reply(json_response("\"" + text + "\""));
                            }});
    return parts;
  };
  return made;
}

std::string start_error(std::vector<service> services, const std::string& key = {},
                        setting_value value = {}) {
  node::options options;
  options.services = std::move(services);
  if (!key.empty())
    options.config.services[key] = std::move(value);
  runtime threads;
  const auto started = node::start(threads, std::move(options));
  return started ? "" : started.error().text;
}

} // namespace

TEST_CASE("services: an embedder's own one has settings, a route and a protocol", "[system][services]") {
  std::promise<transport::transport_errc> ended;
  std::string heard;
  runtime threads;
  node::options options;
  options.services = {greeting_service()};
  options.config.services["greeting.text"] = std::string{"good day"};
  const auto host = node::start(threads, std::move(options)).value();
  const auto guest = node::start(threads, {}).value();
  const auto greeting = std::ranges::find(host->services(), std::string{"greeting"}, &running_service::name);
  REQUIRE(greeting != host->services().end());
  const auto answer = ask<http_response>([&](auto done) {
    greeting->parts.routes.front().serve({"GET", "/"}, done);
  });
  CHECK(answer.body == "\"good day\"\n");

  peer::stream_events events;
  events.opened = [](const peer::stream& self, std::string_view) { self.close(); };
  events.message = [&](byte_view message) { heard = as_text(message); };
  events.closed = [&](transport::transport_errc why) { ended.set_value(why); };
  guest->open_stream({host->self(), host->listen_addresses(), "/greeting/1"},
                     std::make_unique<peer::stream_handler>(events, peer::stream_rules{}));
  CHECK(ended.get_future().get() == transport::transport_errc::none);
  CHECK(heard == "good day");
}

TEST_CASE("services: a route learns the announced size of an upload", "[system][services]") {
  runtime threads;
  const auto host = node::start(threads, {}).value();
  const auto tell_size = [](const http_request& asked, const http_reply& reply) {
    read_whole(asked, [reply, size = asked.body->known_size().value_or(0)](const auto&) {
      reply({200, "text/plain", std::to_string(size)});
    });
  };
  const auto api = api_server::start(threads, {host.get()},
                                     {.address = "127.0.0.1:0", .routes = {{"/size", tell_size, "POST"}}})
                     .value();
  const auto at =
    transport::parse_http_address(api->url().substr(std::string_view{"http://"}.size())).value();
  const http_request upload{"POST", "/size", {}, {{"X-Expected-Entity-Length", "4"}}, whole_body("text")};
  CHECK(transport::http_fetch(at, upload, std::chrono::seconds{30}).value().body == "4");
}

TEST_CASE("services: a node with wrong ones does not start and says why", "[system][services]") {
  CHECK(start_error({greeting_service(), greeting_service()}) ==
        "two services are called greeting: rename yours");
  CHECK(start_error({greeting_service()}, "greeting.limit", std::uint64_t{10}) ==
        "greeting.limit must be between 1 and 9, not 10");
  CHECK(start_error({}, "greeting.text", std::string{"hi"}) ==
        "unknown setting greeting.text: no service has it");
  auto forgetful = greeting_service();
  forgetful.make = [](const auto&, const auto&, auto&) { return service_parts{}; };
  CHECK(start_error({forgetful}).starts_with("service greeting does not save its state"));
}

TEST_CASE("services: one that its settings turn off does not run", "[system][services]") {
  runtime threads;
  node::options options;
  options.services = {greeting_service()};
  options.config.services["greeting.text"] = std::string{};
  const auto host = node::start(threads, std::move(options)).value();
  CHECK(host->handles_of("greeting") == nullptr);
}

} // namespace services_test
