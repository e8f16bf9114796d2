// SPDX-License-Identifier: BSD-3-Clause
// The lists that a node keeps for each peer: their order and their limits.
#include "actors/overlay/gossip.hpp"

#include <catch2/catch.hpp>

namespace troupe::overlay::gossip_test {

/// The distance from the address 0 grows with `place`.
record_ptr record_at(std::size_t place, std::uint64_t number = 1) {
  const address at{0, static_cast<std::uint8_t>(place >> 8), static_cast<std::uint8_t>(place)};
  const auto text = std::to_string(place) + "/" + std::to_string(number);
  return std::make_shared<const node_record>(node_record{{}, at, number, {}, to_bytes(as_bytes(text))});
}

std::vector<std::string> all_sent(gossip& lists) {
  std::vector<std::string> texts;
  for (time_point now{}; lists.has_more(); now += std::chrono::minutes{1})
    for (const auto& message : lists.flush(now))
      for (const auto& envelope : message.what.records)
        texts.emplace_back(as_text(envelope));
  return texts;
}

TEST_CASE("overlay gossip: the closest records wait, each in its last version", "[unit][overlay]") {
  gossip lists{address{255}};
  lists.joined({}, {}, {});
  constexpr auto offered = 2 * gossip::waiting_max;
  for (std::size_t i = 0; i < offered; ++i)
    lists.announce(record_at(1 + i * 777 % offered));
  lists.announce(record_at(5, 2));
  const auto sent = all_sent(lists);
  REQUIRE(sent.size() == gossip::waiting_max);
  for (std::size_t place = 1; place <= sent.size(); ++place)
    REQUIRE(sent[place - 1] == std::to_string(place) + (place == 5 ? "/2" : "/1"));
}

TEST_CASE("overlay gossip: what a peer knows is remembered up to the limit", "[unit][overlay]") {
  gossip lists{address{255}};
  lists.joined({}, {}, {});
  for (std::size_t place = 1; place <= gossip::remembered_max + 1; ++place)
    lists.heard({}, record_at(place));
  for (const auto& record : {record_at(1), record_at(2), record_at(3, 2)})
    lists.announce(record);
  CHECK(all_sent(lists) == std::vector<std::string>{"1/1", "3/2"});
}

TEST_CASE("overlay gossip: records below the depth of a peer share a message", "[unit][overlay]") {
  gossip lists{address{255}};
  const auto sent = [&] {
    const auto messages = lists.flush({});
    return messages.empty() ? 0 : messages.front().what.records.size();
  };
  lists.joined({}, {}, {});
  lists.set_depth({}, 22); // the places 1 to 3
  lists.announce(record_at(10));
  REQUIRE(sent() == 1);
  lists.announce(record_at(11));
  lists.announce(record_at(12));
  REQUIRE_FALSE(lists.has_more());
  REQUIRE(sent() == 0);
  SECTION("when their time has come") {
    lists.release_spares();
    CHECK(sent() == 2);
  }
  SECTION("with a record that it needs") {
    lists.announce(record_at(3));
    CHECK(sent() == 3);
  }
  SECTION("when it lowers its depth") {
    lists.set_depth({}, 0);
    CHECK(sent() == 2);
  }
  SECTION("when the message is full") {
    for (std::size_t place = 13; place < 11 + records_max; ++place)
      lists.announce(record_at(place));
    CHECK(sent() == records_max);
  }
}

} // namespace troupe::overlay::gossip_test
