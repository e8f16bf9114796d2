// SPDX-License-Identifier: BSD-3-Clause
// What a node does with the answers of a collector of traces.
#include "node/span_push.hpp"

#include "actors/runtime/trace/recorder.hpp"

#include <catch2/catch.hpp>

namespace span_push_test {

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct manual_clock final : node_clock {
  duration passed{};
  time_point now() const override { return time_point{passed}; }
  std::uint64_t wall_ms() const override { // begins on 6 November 1994, 08:49:37
    return 784'111'777'000 + static_cast<std::uint64_t>(passed / 1ms);
  }
};

struct kept_lines final : log_sink {
  std::vector<std::string> lines;
  bool wants(log_level) const override { return true; }
  void write(log_level, std::string_view, time_point, std::string_view line) override {
    lines.emplace_back(line);
  }
};

struct exporter {
  std::shared_ptr<manual_clock> clock = std::make_shared<manual_clock>();
  std::shared_ptr<kept_lines> log = std::make_shared<kept_lines>();
  std::shared_ptr<trace_recorder> traces = std::make_shared<trace_recorder>(1, time_anchor{});
  expected<http_response, explained> answer = http_response{};
  std::size_t requests = 0;
  span_push push{{clock, log, random_stream{1}, "n", nullptr, traces}, [this](const http_request&) {
                   ++requests;
                   return answer;
                 }};

  void record(std::size_t count) const {
    trace_span span;
    span.actor = "n/actor";
    for (std::size_t i = 0; i < count; ++i) {
      span.context = traces->new_trace();
      traces->add(span);
    }
  }
  /// Lets the time pass until there is another request, for at most two hours.
  duration next_request(duration step = 100ms) {
    const auto begun = clock->passed;
    for (const auto before = requests; requests == before && clock->passed - begun < 2h;) {
      clock->passed += step;
      static_cast<void>(push.send());
    }
    return clock->passed - begun;
  }
};

duration wait_after(const std::string& retry_after) {
  exporter node;
  node.answer = http_response{.status = 429, .headers = {{"retry-after", retry_after}}};
  node.record(1);
  REQUIRE_FALSE(node.push.send());
  return node.next_request(1s);
}

} // namespace

TEST_CASE("span push: repeats only after 429, 502, 503 and 504", "[unit][trace]") {
  for (const unsigned status : {301u, 400u, 404u, 408u, 413u, 429u, 500u, 501u, 502u, 503u, 504u, 505u}) {
    CAPTURE(status);
    const bool repeats = status == 429 || (status >= 502 && status <= 504);
    exporter node;
    node.answer = http_response{status};
    node.record(3);
    CHECK_FALSE(node.push.send());
    node.answer = http_response{};
    node.clock->passed += 2s;
    CHECK(node.push.send().has_value() == repeats); // without a request, the failure stands
    CHECK(node.push.sent() == (repeats ? 3 : 0));
    CHECK(node.push.dropped() == (repeats ? 0 : 3));
  }
}

TEST_CASE("span push: waits as long as Retry-After says", "[unit][trace]") {
  CHECK(wait_after("30") == 30s);
  CHECK(wait_after("Sun, 06 Nov 1994 08:50:17 GMT") == 40s);
  CHECK(wait_after("Sunday, 06-Nov-94 08:50:17 GMT") == 40s);
  CHECK(wait_after("Sun Nov  6 08:50:17 1994") == 40s);
  CHECK(wait_after("99999999999999999999999") == span_push::retry_after_max);
  for (const auto* useless : {"0", "-5", "soon", "Sun, 06 Nov 1994 08:00:00 GMT"})
    CHECK(wait_after(useless) == 2s); // the first backoff, with its jitter
}

TEST_CASE("span push: backs off while the collector is away, and starts over after a success",
          "[unit][trace]") {
  exporter node;
  node.answer = unexpected(explained{"nothing listens"});
  node.record(1);
  REQUIRE_FALSE(node.push.send());
  for (const duration least : {1s, 2s, 4s, 8s, 16s, 30s, 30s}) {
    const auto waited = node.next_request();
    CHECK(waited >= least);
    CHECK(waited <= least * 13 / 10);
  }
  node.answer = http_response{};
  node.next_request();
  CHECK(node.push.sent() == 1);
  node.answer = http_response{503};
  node.record(1);
  REQUIRE_FALSE(node.push.send());
  CHECK(node.next_request() < 2s);
}

TEST_CASE("span push: rejected spans are counted as dropped, and not repeated", "[unit][trace]") {
  for (const auto& [count, rejected] :
       std::vector<std::pair<std::string, std::uint64_t>>{{R"("2")", 2}, {"2", 2}, {"900", 5}}) {
    exporter node;
    node.answer =
      json_response(R"({"partialSuccess":{"errorMessage":"too old","rejectedSpans":)" + count + "}}");
    node.record(5);
    const auto outcome = node.push.send();
    REQUIRE_FALSE(outcome);
    CHECK(outcome.error().text.ends_with(" of 5 steps: too old"));
    CHECK(node.push.dropped() == rejected);
    CHECK(node.push.sent() == 5 - rejected);
    static_cast<void>(node.push.send_last());
    CHECK(node.requests == 1);
  }
}

TEST_CASE("span push: a warning of the collector is logged once, and costs no span", "[unit][trace]") {
  exporter node;
  const std::string warning = R"({"partialSuccess":{"errorMessage":"old version"}})";
  for (const auto& body : std::vector<std::string>{warning, warning, R"({"partialSuccess":{}})", "[]", ""}) {
    node.answer = json_response(body);
    node.record(1);
    CHECK(node.push.send());
  }
  CHECK(node.push.sent() == 5);
  CHECK(node.log->lines == std::vector<std::string>{"the collector of traces warns: old version"});
}

TEST_CASE("span push: at the end all batches are sent, unless the collector has asked to wait",
          "[unit][trace]") {
  for (const bool asks_to_wait : {false, true}) {
    exporter node;
    node.answer = http_response{.status = 503, .headers = {{"retry-after", asks_to_wait ? "60" : ""}}};
    node.record(span_push::batch_max + 1);
    REQUIRE_FALSE(node.push.send());
    node.answer = http_response{};
    CHECK(node.push.send_last().has_value() == !asks_to_wait);
    CHECK(node.push.sent() == (asks_to_wait ? 0 : span_push::batch_max + 1));
  }
}

TEST_CASE("span push: a limited number of spans wait", "[unit][trace]") {
  exporter node;
  node.answer = http_response{503};
  for (const std::size_t count : {span_push::waiting_max, std::size_t{7}}) {
    node.record(count);
    REQUIRE_FALSE(node.push.send());
  }
  CHECK(node.push.dropped() == 7);
}

} // namespace span_push_test
