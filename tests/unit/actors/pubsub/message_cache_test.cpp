// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/message_cache.hpp"

#include <catch2/catch.hpp>

namespace message_cache_test {

using namespace troupe;
using namespace troupe::pubsub;
using std::chrono::seconds;

/// Its key is its number.
message_ptr text(const std::string& what) {
  return std::make_shared<const message>(encode_message("t", as_bytes(what)), to_bytes(as_bytes(what)),
                                         std::stoull(what));
}

std::vector<std::string> texts(const std::vector<const message_cache::entry*>& entries) {
  std::vector<std::string> made;
  for (const auto* entry : entries)
    made.emplace_back(as_text(entry->what->id()));
  return made;
}

TEST_CASE("pubsub: MessageCache: messages are announced for 3 heartbeats and kept for 5", "[unit][pubsub]") {
  message_cache cache{5, 1u << 20};
  for (std::uint64_t i = 0; i < 7; ++i) {
    cache.put({text(std::to_string(i))});
    if (i >= 2)
      REQUIRE(texts(cache.recent(3)) ==
              std::vector{std::to_string(i - 2), std::to_string(i - 1), std::to_string(i)});
    cache.shift();
  }
  REQUIRE(cache.size() == 4);
  REQUIRE(cache.find(2) == nullptr);
  REQUIRE(cache.find(3)->what->id().front() == '3');
  REQUIRE(cache.find(6) != nullptr);
}

TEST_CASE("pubsub: a full message cache drops the oldest messages", "[unit][pubsub]") {
  const auto size = message_cache::overhead + text("0")->encoded().size();
  message_cache cache{5, 3 * size};
  for (std::uint64_t i = 0; i < 5; ++i)
    cache.put({text(std::to_string(i))});
  REQUIRE(cache.size() == 3);
  REQUIRE(cache.size_in_bytes() == 3 * size);
  REQUIRE(texts(cache.recent(5)) == std::vector<std::string>{"2", "3", "4"});
  cache.shift();
  cache.put({text("5")});
  REQUIRE(texts(cache.recent(1)) == std::vector<std::string>{"5"});
}

} // namespace message_cache_test
