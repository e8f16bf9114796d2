// SPDX-License-Identifier: BSD-3-Clause
// An HTTP server with several threads.
#include "tests/system/http_client.hpp"
#include "transport/http/http_server.hpp"

#include <catch2/catch.hpp>

#include <deque>
#include <future>
#include <thread>

namespace http_threads_test {

using namespace troupe;
using namespace std::chrono_literals;

auto listen(http_handler handler, transport::http_limits limits = {}) {
  return transport::http_server::listen(
           "127.0.0.1", 0, std::move(handler), limits, std::make_shared<transport::http_counters>(),
           {.threads = 3, .is_thread_safe = [](const http_request& asked) { return asked.path == "/safe"; }})
    .value();
}

std::string post(const std::string& path, const std::string& body = "hi") {
  return "POST " + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

void echo(const http_request& asked, const http_reply& reply) {
  read_whole(
    asked, [reply](const auto& body) { reply(body ? json_response("<" + *body + ">") : body.error()); }, 8);
}

TEST_CASE("http threads: only thread-safe routes run at the same time", "[system][http]") {
  const bool is_safe = GENERATE(true, false);
  std::atomic<int> inside = 0;
  std::atomic<bool> have_met = false;
  const auto wait_for_others = [&] {
    if (++inside > 1)
      have_met = true;
    for (int left = is_safe ? 1'000 : 5; left > 0 && !have_met; --left)
      std::this_thread::sleep_for(5ms);
    --inside;
  };
  const auto server = listen([&](const http_request& asked, const http_reply& reply) {
    if (asked.path == "/")
      return echo(asked, reply);
    wait_for_others();
    echo(asked, [&, reply](http_response answer) {
      wait_for_others();
      reply(std::move(answer));
    });
  });
  std::deque<test::http_client> clients;
  for (int i = 0; i < 6; ++i) {
    clients.emplace_back(server->port()).send(post("/", "first"));
    clients.back().receive("<first>\n");
  }
  for (auto& each : clients)
    each.send(post(is_safe ? "/safe" : "/other"));
  for (auto& each : clients)
    CHECK_THAT(each.receive("<hi>"), Catch::Contains("<hi>"));
  CHECK(have_met == is_safe);
}

TEST_CASE("http threads: at the limit, a connection finds the thread that can make room", "[system][http]") {
  const auto idle = GENERATE(0U, 1U, 2U, 3U);
  std::array<std::promise<void>, 3> arrived;
  const auto server = listen(
    [&](const http_request& asked, const http_reply& reply) {
      asked.path == "/" ? echo(asked, reply) : arrived.at(std::stoul(asked.name)).set_value();
    },
    {.connections = 3});
  std::deque<test::http_client> clients;
  for (unsigned i = 0; i < 3; ++i) {
    clients.emplace_back(server->port()).send(post(i == idle ? "/" : "/" + std::to_string(i)));
    i == idle ? void(clients.back().receive("<hi>")) : arrived.at(i).get_future().wait();
  }
  test::http_client further{server->port()};
  further.send(post("/"));
  CHECK(further.receive("<hi>").starts_with("HTTP/1.1 200") == (idle < 3));
}

TEST_CASE("http threads: a body that comes with its header has its own end and the usual limits",
          "[system][http]") {
  const auto server = listen(echo, {.body_bytes = 20});
  test::http_client client{server->port()};
  const std::string path = GENERATE("/safe", "/other");
  client.send(post(path, "one") + post(path, "123456789") + post(path, "two") +
              post(path, std::string(21, 'x')));
  const auto answers = client.receive();
  std::size_t at = 0;
  for (const auto* each : {"<one>", "more than 8 bytes", "<two>", "too large"})
    at = answers.find(each, at);
  CHECK(at != std::string::npos);
}

} // namespace http_threads_test
