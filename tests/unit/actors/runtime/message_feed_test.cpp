// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/message_feed.hpp"

#include <catch2/catch.hpp>

namespace message_feed_test {

using namespace troupe;

/// A service with a feed.
struct source {
  http_response open() {
    return feed.open([this](message_feed::sink pass) {
      return subscription{[this, id = sinks.add(std::move(pass))] { sinks.remove(id); }};
    });
  }
  void send(std::string_view content) const {
    for (const auto all = sinks.now(); const auto& [id, pass] : *all)
      pass({peer_id{}, as_bytes(content)});
  }

  message_feed feed;
  handler_list<message_feed::sink> sinks;
};

/// Asks for one piece. The result is empty until there is one.
std::shared_ptr<std::string> next_piece(const http_response& reader) {
  const auto got = std::make_shared<std::string>();
  reader.stream->next([got](expected<std::string, explained> piece) { *got = piece.value(); });
  return got;
}

std::string event_with(const std::string& field) {
  return "event: message\ndata: {\"from\":null," + field + "}\n\n";
}

TEST_CASE("message feed: all that waits is one piece, which begins with the subscription", "[unit][api]") {
  source service;
  const auto reader = service.open();
  service.send("a");
  service.send("");
  CHECK(*next_piece(reader) ==
        "event: subscribed\ndata: {}\n\n" + event_with(R"("text":"a")") + event_with(R"("text":"")"));
  const auto later = next_piece(reader);
  CHECK(later->empty());
  service.send("b\n\ndata: c");
  CHECK(*later == event_with(R"("text":"b\n\ndata: c")"));
}

TEST_CASE("message feed: what is not UTF-8 is in base64 with padding", "[unit][api]") {
  source service;
  const auto reader = service.open();
  next_piece(reader);
  service.send("\xff");
  service.send("\xfb\xff");
  service.send("\xfb\xff\xfe");
  CHECK(*next_piece(reader) == event_with(R"("base64":"/w==")") + event_with(R"("base64":"+/8=")") +
                                 event_with(R"("base64":"+//+")"));
}

TEST_CASE("message feed: a slow reader is told how many messages it has missed", "[unit][api]") {
  source service;
  const auto reader = service.open();
  next_piece(reader);
  const std::string large(message_feed::waiting_bytes_max, 'x');
  service.send(large);
  service.send("lost");
  service.send("lost, too");
  const bool is_told = // so that a failure does not print megabytes
    *next_piece(reader) == event_with(R"("text":")" + large + '"') + "event: missed\ndata: {\"count\":2}\n\n";
  CHECK(is_told);
  service.send("again");
  CHECK(*next_piece(reader) == event_with(R"("text":"again")"));
}

TEST_CASE("message feed: readers are limited, and one that leaves ends its subscription", "[unit][api]") {
  source service;
  std::vector<http_response> readers;
  while (readers.size() < message_feed::readers_max)
    readers.push_back(service.open());
  CHECK(readers.back().status == 200);
  CHECK(service.open().status == 503);
  CHECK(service.sinks.now()->size() == message_feed::readers_max);
  readers.pop_back();
  CHECK(service.open().status == 200);
  readers.clear();
  CHECK(service.sinks.empty());
}

} // namespace message_feed_test
