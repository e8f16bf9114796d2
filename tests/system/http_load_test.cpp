// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/http_load.hpp"
#include "transport/http/http_server.hpp"

#include <catch2/catch.hpp>

#include <thread>

namespace http_load_test {

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("http load: a connection that was closed as idle is only replaced on request", "[system][http]") {
  transport::http_limits limits;
  limits.idle_time = 3s;
  const auto counters = std::make_shared<transport::http_counters>();
  const auto echo = [](const http_request& request, const http_reply& reply) {
    reply({200, "text/plain", request.path});
  };
  const auto server = transport::http_server::listen("127.0.0.1", 0, echo, limits, counters).value();
  std::string answers;
  const auto next_path = [&]() -> std::string {
    for (int looks = 0; answers == "/a" && counters->connections_open > 0 && looks < 2'000; ++looks)
      std::this_thread::sleep_for(10ms);
    return answers.empty() ? "/a" : answers == "/a" ? "/b" : "";
  };
  const auto answered = [&](std::string_view body, auto) { answers += body; };
  CHECK_THROWS_AS(bench::post_all({server->port()}, 1, next_path, answered), std::runtime_error);
  CHECK(std::exchange(answers, {}) == "/a");
  bench::post_all({server->port()}, 1, next_path, answered, true);
  CHECK(answers == "/a/b");
}

} // namespace http_load_test
