// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/message_feed.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/base64.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace troupe {
namespace {

/// JSON escapes line breaks, so no content can end the event early.
std::string message_event(const message_feed::message& message) {
  boost::json::object data{{"from", nullptr}};
  if (!message.from.empty())
    data["from"] = to_base58(message.from);
  if (message.to_all)
    data["to_all"] = *message.to_all;
  if (!message.type.empty())
    data["type"] = std::string{message.type};
  if (is_utf8(message.content))
    data["text"] = std::string{as_text(message.content)};
  else
    data["base64"] = base64_encoded(message.content);
  return fmt::format("event: message\ndata: {}\n\n", boost::json::serialize(data));
}

/// The events that one reader has not taken yet.
class waiting_events {
public:
  void add(std::string event) {
    std::unique_lock hold{guard_};
    if (const auto take = std::exchange(taker_, nullptr)) {
      hold.unlock();
      take(std::move(event));
    } else if (events_.size() < message_feed::waiting_bytes_max) { // so that a message of any size can fit
      events_ += event;
    } else {
      ++missed_;
    }
  }

  /// All that waits is one piece, so a reader that has fallen behind needs few writes.
  void next(http_body::taker take) {
    std::unique_lock hold{guard_};
    if (events_.empty()) {
      taker_ = std::move(take);
      return;
    }
    auto piece = std::exchange(events_, {});
    if (const auto count = std::exchange(missed_, 0); count > 0) // they all came after those that wait
      piece += fmt::format("event: missed\ndata: {{\"count\":{}}}\n\n", count);
    hold.unlock();
    take(std::move(piece));
  }

private:
  std::mutex guard_;
  std::string events_ = "event: subscribed\ndata: {}\n\n";
  std::uint64_t missed_ = 0;
  http_body::taker taker_; ///< only while no event waits
};

class message_reader final : public http_body {
public:
  explicit message_reader(std::shared_ptr<std::atomic<std::size_t>> readers)
    : readers_(std::move(readers)), has_room_(++*readers_ <= message_feed::readers_max) {}
  message_reader(const message_reader&) = delete;
  message_reader& operator=(const message_reader&) = delete;
  ~message_reader() override { --*readers_; }

  bool has_room() const { return has_room_; }
  void start(const std::function<subscription(message_feed::sink)>& subscribe) {
    // The service may still have the handler for a moment when the subscription has ended.
    subscription_ = subscribe([weak = std::weak_ptr{waiting_}](const message_feed::message& message) {
      if (const auto waiting = weak.lock())
        waiting->add(message_event(message));
    });
  }
  void next(taker take) override { waiting_->next(std::move(take)); }

private:
  std::shared_ptr<std::atomic<std::size_t>> readers_;
  bool has_room_;
  std::shared_ptr<waiting_events> waiting_ = std::make_shared<waiting_events>();
  subscription subscription_;
};

} // namespace

http_response message_feed::open(const std::function<subscription(sink)>& subscribe) const {
  const auto reader = std::make_shared<message_reader>(readers_);
  if (!reader->has_room())
    return try_again_response(fmt::format("{} clients read messages already: close some", readers_max));
  reader->start(subscribe);
  return event_stream_response(reader);
}

http_response event_stream_response(std::shared_ptr<http_body> events) {
  // Without the second header, nginx holds events back until its buffer is full.
  return {.content_type = "text/event-stream",
          .headers = {{"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}},
          .stream = std::move(events),
          .is_live = true};
}

http_response try_again_response(std::string_view why) {
  auto response = http_error(503, why);
  response.headers.emplace_back("Retry-After", "1");
  return response;
}

} // namespace troupe
