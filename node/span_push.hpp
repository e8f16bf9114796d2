// SPDX-License-Identifier: BSD-3-Clause
// Sends the recorded spans of a node to a collector of OpenTelemetry. `span_push` decides what to send, and
// does nothing by itself; `span_pusher` runs it on a thread of its own. A collector that fails or hangs only
// costs spans, which are counted. Answers are treated as OTLP/HTTP demands:
// https://opentelemetry.io/docs/specs/otlp/#otlphttp-response
#pragma once

#include "actors/runtime/backoff.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/runtime/trace/span.hpp"
#include "transport/http/http_client.hpp"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace troupe {

class span_push {
public:
  static constexpr std::size_t batch_max = 512;
  static constexpr std::size_t waiting_max = 8'192; ///< further spans are dropped
  /// The longest Retry-After that is followed, so that a wrong one does not end the traces for good.
  static constexpr std::chrono::seconds retry_after_max = std::chrono::hours{1};

  using fetch = std::function<expected<http_response, explained>(const http_request&)>;

  /// `context` is that of the node. Only spans from now on are sent.
  span_push(node_context context, fetch send);

  /// True if a whole batch has been recorded since the last call of send().
  bool batch_ready() const;
  /// Sends up to so many batches of new spans. If the collector does not answer, or answers 429, 502, 503
  /// or 504, they wait, and nothing is sent until the time of Retry-After or of the backoff is over. Spans
  /// that it refuses in any other way are dropped. Returns the outcome of the last request, which may be that
  /// of an earlier call.
  expected<void, explained> send(std::size_t batches = waiting_max / batch_max);
  /// For the end of the node: sends all spans without waiting for the backoff, until a request fails. It
  /// still keeps to Retry-After.
  expected<void, explained> send_last();

  std::uint64_t sent() const { return sent_; }
  std::uint64_t dropped() const { return dropped_; }

private:
  void take_new();
  /// Returns false if the batch has to be sent again.
  bool send_batch();
  void take_partial_success(const http_response& answer, std::size_t spans);

  const node_context context_;
  const fetch send_;
  std::uint64_t seen_; // number of the last span that was taken from the recorder
  std::deque<trace_span> waiting_;
  backoff backoff_;
  time_point backoff_until_ = time_point::min();
  time_point retry_after_ = time_point::min(); // named by the collector
  expected<void, explained> outcome_;          // of the last request
  std::string warning_;                        // the last one of the collector
  std::atomic<std::uint64_t> sent_{0};
  std::atomic<std::uint64_t> dropped_{0};
};

class span_pusher {
public:
  /// `collector` is such as "http://127.0.0.1:4318". The error is one line for the user.
  static expected<std::unique_ptr<span_pusher>, explained> start(const node_context& context,
                                                                 const std::string& collector);
  ~span_pusher(); ///< sends the last spans; a collector that does not answer holds it up for a second
  span_pusher(const span_pusher&) = delete;
  span_pusher& operator=(const span_pusher&) = delete;

  const span_push& counters() const { return push_; }

private:
  span_pusher(const node_context& context, const transport::http_address& collector);
  void run();
  void report(const expected<void, explained>& outcome);

  const node_context context_;
  span_push push_;
  bool failing_ = false;
  std::mutex guard_;
  std::condition_variable stop_;
  bool stopping_ = false;
  std::atomic<std::chrono::steady_clock::time_point> give_up_at_{
    std::chrono::steady_clock::time_point::max()};
  std::thread thread_; // last: it uses the others
};

} // namespace troupe
