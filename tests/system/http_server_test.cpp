// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/http_server.hpp"

#include "messages/types/fetched_body.hpp"
#include "tests/support/skip.hpp"
#include "tests/system/http_client.hpp"

#include <catch2/catch.hpp>

#include <sys/resource.h>

#include <atomic>
#include <ctime>
#include <future>
#include <thread>
#include <utility>

namespace http_server_test {

using namespace troupe;
using client = test::http_client;
using transport::http_server;

namespace {

/// Answers once the whole body has come.
void answer_path(const http_request& asked, const http_reply& reply) {
  read_whole(asked, [=](const expected<std::string, http_response>& body) {
    const std::string told{asked.header("authorization")};
    reply(body ? http_response{200, "text/plain", asked.method + " " + asked.path + " " + told + "\n"}
               : body.error());
  });
}

transport::http_limits small_bodies() {
  transport::http_limits limits;
  limits.body_bytes = 100'000;
  return limits;
}

} // namespace

TEST_CASE("http server: answers with path and token and keeps the connection", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path);
  REQUIRE(server);
  client asking{(*server)->port()};
  asking.send("GET /livez?x=1 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer t0\r\n\r\n");
  REQUIRE(asking.receive("t0\n").find("GET /livez Bearer t0\n") != std::string::npos);
  asking.send("\r\nGET /again HTTP/1.1\r\nHost: a\r\n\r\n");
  REQUIRE(asking.receive("again \n").find("GET /again \n") != std::string::npos);
}

TEST_CASE("http server: a file that cannot be read is an error with the reason", "[system][http]") {
  struct broken final : http_body {
    void next(taker take) override { take(unexpected(explained{"the disk is gone"})); }
  };
  const auto server = http_server::listen("127.0.0.1", 0, [](const auto&, const http_reply& reply) {
    http_response answer;
    answer.file = http_response::content{1'000, [](auto, auto) { return std::make_shared<broken>(); }};
    reply(std::move(answer));
  });
  client asking{(*server)->port()};
  asking.send("GET /file HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  const auto answer = asking.receive();
  CHECK(answer.starts_with("HTTP/1.1 503"));
  CHECK(answer.find("the disk is gone") != answer.npos);
}

TEST_CASE("http server: waits for a file of other nodes for as long as the client does", "[system][http]") {
  using namespace std::chrono_literals;
  struct distant final : fetched_body {
    void next(taker take) override { asked.set_value(std::move(take)); }
    bool is_worth_retrying() const override { return true; }
    std::promise<taker> asked;
  };
  auto file = std::make_shared<distant>();
  const std::weak_ptr watched{file};
  auto asked = file->asked.get_future();
  transport::http_limits limits;
  limits.file_time = 50ms;
  const auto server = http_server::listen(
    "127.0.0.1", 0,
    [&file](const auto&, const http_reply& reply) {
      http_response answer;
      answer.file = http_response::content{4, [&file](auto, auto) { return std::move(file); }};
      reply(std::move(answer));
    },
    limits);
  std::optional<client> asking{std::in_place, (*server)->port()};
  asking->send("GET /file HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  const auto take = asked.get();
  std::this_thread::sleep_for(300ms);
  SECTION("it comes") {
    take(std::string{"text"});
    CHECK_THAT(asking->receive(), Catch::EndsWith("text"));
  }
  SECTION("it stalls") {
    take(unexpected(explained{"nothing comes"}));
    CHECK_THAT(asking->receive(), Catch::StartsWith("HTTP/1.1 503") && Catch::Contains("Retry-After: 1"));
  }
  SECTION("the client leaves") {
    asking.reset();
    for (int times = 0; times < 500 && !watched.expired(); ++times)
      std::this_thread::sleep_for(10ms);
    CHECK(watched.expired());
  }
}

TEST_CASE("http server: a HEAD request is answered like GET, without the body", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path);
  client asking{(*server)->port()};
  asking.send(
    "HEAD /livez HTTP/1.1\r\nHost: a\r\n\r\nGET /next HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  const auto both = asking.receive();
  const auto second = both.find("HTTP/1.1 200", 1);
  REQUIRE(second != both.npos);
  REQUIRE(both.substr(0, second).find("Content-Length: 12\r\n") != both.npos);
  REQUIRE(both.substr(0, second).ends_with("\r\n\r\n"));
  REQUIRE(both.ends_with("\r\n\r\nGET /next \n"));
}

TEST_CASE("http server: the path is found in every form of a request target", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path);
  const auto path_of = [&](const std::string& target) {
    client asking{(*server)->port()};
    asking.send("GET " + target + " HTTP/1.0\r\nauthorization: Bearer t0\r\n\r\n");
    const auto text = asking.receive();
    return text.substr(text.find("\r\n\r\n") + 4);
  };
  REQUIRE(path_of("/livez?verbose=1") == "GET /livez Bearer t0\n");
  REQUIRE(path_of("http://a:80/livez?u=http://b/") == "GET /livez Bearer t0\n");
  REQUIRE(path_of("http://a") == "GET / Bearer t0\n");
  REQUIRE(path_of("http://a?x=/y") == "GET / Bearer t0\n");
  REQUIRE(path_of("/%6civez%2fx%2F") == "GET /livez%2Fx%2F Bearer t0\n");
  for (const auto* malformed : {"/%", "/%4", "/%zz"})
    REQUIRE(path_of(malformed) == "{\"error\": \"malformed target\"}\n");
}

TEST_CASE("http server: a connection is kept alive according to the client's version", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path);
  const auto kept = [&](const std::string& request) {
    client asking{(*server)->port()};
    asking.send(request + "\r\n\r\n");
    const auto first = asking.receive(" \n");
    asking.send(request + "\r\n\r\n");
    const bool again = !asking.receive(" \n").empty();
    REQUIRE((first.find("Connection: keep-alive") != first.npos) == again);
    REQUIRE((first.find("Connection: close") != first.npos) == !again);
    return again;
  };
  REQUIRE(kept("GET / HTTP/1.1\r\nHost: a"));
  REQUIRE(kept("GET / HTTP/1.0\r\nConnection: keep-alive"));
  REQUIRE_FALSE(kept("GET / HTTP/1.0"));
  REQUIRE_FALSE(kept("GET / HTTP/1.1\r\nHost: a\r\nConnection: close"));
}

TEST_CASE("http server: a client that waits before sending a body is told to continue", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path, small_bodies());
  client asking{(*server)->port()};
  asking.send("POST /x HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n");
  REQUIRE(asking.receive("\r\n\r\n") == "HTTP/1.1 100 Continue\r\n\r\n");
  asking.send("body");
  REQUIRE(asking.receive("/x \n").find("POST /x \n") != std::string::npos);
  asking.send("POST /x HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1000000\r\n\r\n");
  REQUIRE(asking.receive().starts_with("HTTP/1.1 413"));
}

TEST_CASE("http server: a client that has half-closed gets its answer", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path);
  client asking{(*server)->port()};
  asking.send("GET /x HTTP/1.1\r\nHost: a\r\n\r\n");
  asking.finish();
  REQUIRE(asking.receive().ends_with("GET /x \n"));
}

TEST_CASE("http server: an invalid request is refused and ends only its own connection", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path, small_bodies());
  const std::string large(200'000, 'x');
  const std::vector<std::pair<std::string, std::string>> cases{
    {"GET / HTTP/1.1\r\nHost: a\r\nX: " + large + "\r\n\r\n", "431"},
    {"GET /" + large + " HTTP/1.1\r\nHost: a\r\n\r\n", "431"},
    {"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 200000\r\n\r\n" + large, "413"},
    {"GET / HTTP/1.1\r\n\r\n", "400"},
    {"GET /\r\n\r\n", "400"},
    {"GET livez HTTP/1.0\r\n\r\n", "400"},
    {"GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", "400"},
    {"GET / HTTP/1.1\r\nHost: a\r\nno colon\r\n\r\n", "400"},
    {"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "400"},
    {"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: x\r\n\r\n", "400"},
    {std::string("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\r\n\r\n", 13), "400"},
    {"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "505"},
  };
  for (const auto& [request, status] : cases) {
    INFO(request.substr(0, 100));
    client bad{(*server)->port()};
    bad.send(request);
    CHECK(bad.receive().starts_with("HTTP/1.1 " + status));
  }
  client good{(*server)->port()};
  good.send("GET /ok HTTP/1.0\r\n\r\n");
  REQUIRE(good.receive().find("GET /ok") != std::string::npos);
}

TEST_CASE("http server: each step of a request has a time limit", "[system][http]") {
  transport::http_limits limits;
  limits.request_time = limits.idle_time = std::chrono::milliseconds{200};
  const auto server = http_server::listen(
    "127.0.0.1", 0, [](const http_request&, const auto&) {}, limits);
  client silent{(*server)->port()};
  client slow{(*server)->port()};
  slow.send("GET / HTTP/1.1\r\nHost:");
  client slow_body{(*server)->port()};
  slow_body.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nabc");
  client unanswered{(*server)->port()};
  unanswered.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  REQUIRE(silent.receive().empty());
  REQUIRE(slow.receive().empty());
  // Only a request without an effect may simply be repeated.
  CHECK_THAT(slow_body.receive(), Catch::StartsWith("HTTP/1.1 503") && !Catch::Contains("Retry-After"));
  CHECK_THAT(unanswered.receive(), Catch::StartsWith("HTTP/1.1 503") && Catch::Contains("Retry-After: 1"));
}

TEST_CASE("http server: a connection above the limit replaces the one idle for longest", "[system][http]") {
  transport::http_limits limits;
  limits.connections = 2;
  const auto server = http_server::listen("127.0.0.1", 0, answer_path, limits);
  client first{(*server)->port()};
  client second{(*server)->port()};
  const auto answered = [](client& asking) {
    asking.send("GET /x HTTP/1.1\r\nHost: a\r\n\r\n");
    return asking.receive("/x \n").find("/x") != std::string::npos;
  };
  REQUIRE(answered(second));
  REQUIRE(answered(first));
  client third{(*server)->port()};
  REQUIRE(answered(third));
  REQUIRE(second.receive().empty());
  REQUIRE(answered(first));
}

TEST_CASE("http server: accepts again once there are descriptors, without spinning until then",
          "[system][http]") {
#ifdef __SANITIZE_ADDRESS__
  return troupe::test::report_skip("the sanitizer needs descriptors to check the type of an object");
#endif
  const auto server = http_server::listen("127.0.0.1", 0, answer_path);
  rlimit before{};
  ::getrlimit(RLIMIT_NOFILE, &before);
  const int next_free = ::dup(0);
  ::close(next_free);
  const rlimit one_more{static_cast<rlim_t>(next_free) + 1, before.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &one_more);
  client asking{(*server)->port()}; // takes the last slot
  asking.send("GET /x HTTP/1.0\r\n\r\n");
  const auto used = std::clock();
  std::this_thread::sleep_for(std::chrono::milliseconds{500});
  const auto seconds = static_cast<double>(std::clock() - used) / CLOCKS_PER_SEC;
  ::setrlimit(RLIMIT_NOFILE, &before);
  CHECK(seconds < 0.1);
  CHECK(asking.receive().find("GET /x") != std::string::npos);
}

namespace {

/// A body of 64 KiB pieces that never ends. Counts what was asked for.
struct endless final : http_body {
  explicit endless(std::shared_ptr<std::atomic<int>> count) : pieces(std::move(count)) {}
  void next(std::function<void(expected<std::string, explained>)> take) override {
    ++*pieces;
    take(std::string(65'536, 'x'));
  }
  const std::shared_ptr<std::atomic<int>> pieces;
};

} // namespace

TEST_CASE("http server: a streamed answer goes no faster than the client reads, and delays nobody",
          "[system][http]") {
  const auto pieces = std::make_shared<std::atomic<int>>(0);
  transport::http_limits limits;
  limits.request_time = std::chrono::milliseconds{500};
  const auto counters = std::make_shared<transport::http_counters>();
  const auto server = http_server::listen(
    "127.0.0.1", 0,
    [pieces](const http_request& asked, const http_reply& reply) {
      http_response answer{200, "text/plain", "short"};
      if (asked.path == "/endless")
        answer.stream = std::make_shared<endless>(pieces);
      reply(std::move(answer));
    },
    limits, counters);
  client slow{(*server)->port()};
  slow.send("GET /endless HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(slow.receive("\r\n\r\n").find("Transfer-Encoding: chunked") != std::string::npos);
  client quick{(*server)->port()};
  quick.send("GET / HTTP/1.0\r\n\r\n");
  CHECK(quick.receive().ends_with("short"));
  while (counters->slow_readers == 0) // the one that reads nothing is disconnected
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  CHECK(*pieces < 1'000);
}

TEST_CASE("http server: a slow but steady reader is not cut off", "[system][http]") {
  transport::http_limits limits;
  limits.request_time = std::chrono::seconds{1};
  const auto server = http_server::listen(
    "127.0.0.1", 0,
    [](const http_request&, const http_reply& reply) {
      http_response answer;
      answer.stream = std::make_shared<endless>(std::make_shared<std::atomic<int>>(0));
      reply(std::move(answer));
    },
    limits);
  client slow{(*server)->port(), 60'000};
  slow.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  for (int i = 0; i < 60; ++i, std::this_thread::sleep_for(std::chrono::milliseconds{50}))
    REQUIRE(slow.skip(25'000) == 25'000);
}

TEST_CASE("http server: the reader of a file may pause for longer", "[system][http]") {
  transport::http_limits limits;
  limits.request_time = std::chrono::milliseconds{300};
  constexpr std::size_t size = 10'000'000;
  const auto server = http_server::listen(
    "127.0.0.1", 0,
    [](const http_request&, const http_reply& reply) {
      http_response answer;
      answer.file = http_response::content{
        size, [](auto, auto) { return std::make_shared<endless>(std::make_shared<std::atomic<int>>(0)); }};
      reply(std::move(answer));
    },
    limits);
  client pausing{(*server)->port()};
  pausing.send("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  REQUIRE(pausing.skip(1'000) == 1'000);
  std::this_thread::sleep_for(std::chrono::milliseconds{900});
  CHECK(pausing.skip(2 * size) > size - 1'000);
}

TEST_CASE("http server: uploads whose clients are silent make room for others", "[system][http]") {
  transport::http_limits limits;
  limits.connections = 2;
  limits.stalled_time = std::chrono::milliseconds{300};
  const auto server = http_server::listen(
    "127.0.0.1", 0,
    [](const http_request& asked, const http_reply& reply) {
      if (asked.body)
        asked.body->allow(1'000);
      answer_path(asked, reply);
    },
    limits);
  client first{(*server)->port()};
  client second{(*server)->port()};
  for (auto* each : {&first, &second})
    each->send("POST /x HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nabc");
  std::this_thread::sleep_for(std::chrono::milliseconds{900});
  client third{(*server)->port()};
  third.send("GET /livez HTTP/1.0\r\n\r\n");
  CHECK(third.receive().find("GET /livez") != std::string::npos);
}

TEST_CASE("http server: an endless body is refused once it exceeds the limit", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path, small_bodies());
  client asking{(*server)->port()};
  asking.send("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
  for (int i = 0; i < 3; ++i)
    asking.send("a000\r\n" + std::string(0xa000, 'x') + "\r\n");
  CHECK(asking.receive().starts_with("HTTP/1.1 413"));
}

TEST_CASE("http server: a part of an answer is sent on request", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, [](const http_request&, const http_reply& reply) {
    reply({200, "text/plain", "0123456789", {{"ETag", "\"v1\""}}});
  });
  client asking{(*server)->port()};
  asking.send("GET / HTTP/1.1\r\nHost: a\r\nRange: bytes=2-4\r\n\r\n");
  const auto part = asking.receive("234");
  CHECK(part.starts_with("HTTP/1.1 206"));
  CHECK(part.find("Content-Range: bytes 2-4/10") != part.npos);
  asking.send("GET / HTTP/1.1\r\nHost: a\r\nIf-None-Match: \"v1\"\r\nConnection: close\r\n\r\n");
  CHECK(asking.receive().starts_with("HTTP/1.1 304"));
}

TEST_CASE("http server: a busy port is explained", "[system][http]") {
  const auto server = http_server::listen("127.0.0.1", 0, answer_path);
  const auto again = http_server::listen("127.0.0.1", (*server)->port(), answer_path);
  REQUIRE_FALSE(again);
  REQUIRE(again.error().text.find("cannot listen on 127.0.0.1:") == 0);
}

TEST_CASE("http server: a reply after the server was destroyed is harmless", "[system][http]") {
  std::promise<std::function<void(http_response)>> asked;
  std::function<void(http_response)> late;
  auto server = http_server::listen(
    "127.0.0.1", 0, [&](const http_request&, auto reply) { asked.set_value(std::move(reply)); });
  client asking{(*server)->port()};
  asking.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  late = asked.get_future().get();
  server->reset();
  auto body = whole_body("too late");
  const std::weak_ptr<http_body> watched = body;
  std::exchange(late, nullptr)({.stream = std::move(body)});
  CHECK(watched.expired()); // nothing keeps the reply for a server that never runs again
  CHECK(asking.receive().empty());
}

} // namespace http_server_test
