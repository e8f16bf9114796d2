// SPDX-License-Identifier: BSD-3-Clause
// Passes the messages of a service to HTTP clients as server-sent events (docs/reference/http-api.md,
// "Receiving messages"). Each reader has a subscription and a queue of its own. Thread-safe.
#pragma once

#include "actors/runtime/subscription.hpp"
#include "messages/types/bytes.hpp"
#include "messages/types/http.hpp"
#include "messages/types/peer_id.hpp"

#include <atomic>

namespace troupe {

class message_feed {
public:
  static constexpr std::size_t readers_max = 64; ///< each costs a queue, and some time for each message
  /// While so many bytes of events wait for a reader, it misses further messages.
  static constexpr std::size_t waiting_bytes_max = 4U << 20U;

  struct message {
    peer_id from; ///< empty if nobody has signed it
    byte_view content;
    std::optional<bool> to_all = std::nullopt; ///< only for broadcasts
    std::string_view type = {};
  };
  using sink = std::function<void(const message&)>;

  /// Answers with the stream of events, which keeps the subscription until it is destroyed. Send it only when
  /// the subscription is in effect, as its first event says so. With too many readers, the answer is 503.
  http_response open(const std::function<subscription(sink)>& subscribe) const;

private:
  std::shared_ptr<std::atomic<std::size_t>> readers_ = std::make_shared<std::atomic<std::size_t>>(0);
};

/// Sends the pieces of `events` as server-sent events.
http_response event_stream_response(std::shared_ptr<http_body> events);

/// 503 for a request that had no effect.
http_response try_again_response(std::string_view why);

} // namespace troupe
