// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/pubsub_settings.hpp"

#include <catch2/catch.hpp>

namespace pubsub_settings_test {

using namespace troupe;
using namespace troupe::pubsub;
using entries = std::vector<std::string>;

expected<configuration, explained> read(std::map<std::string, setting_value, std::less<>> given) {
  return configuration::read(section_values{configuration::settings(), std::move(given)});
}

TEST_CASE("pubsub settings: entries for one topic build on those for all", "[unit][pubsub]") {
  const auto chosen =
    read({{"score", entries{"a:B=c:first_cap=7", " First_Weight = +1e1 ", "retention_ms=2000"}},
          {"message_ids", entries{"news:content", "RUST"}}})
      .value();
  const auto special = chosen.options_of("a:B=c");
  CHECK((special.with.scoring.first_cap == 7 && special.with.scoring.first_weight == 10));
  CHECK(special.with.ids == message_ids::rust);
  CHECK(special.scoring.retention == std::chrono::seconds{2});
  CHECK(chosen.options_of("news").with.ids == message_ids::content);
  CHECK(chosen.options_of("other").with.scoring.first_cap == topic_scoring{}.first_cap);
}

TEST_CASE("pubsub settings: wrong, contradictory and toothless scores are explained", "[unit][pubsub]") {
  const auto [given, explanation] = GENERATE(table<entries, std::string>({
    {{"first_cap"}, "is not NAME=NUMBER"},
    {{"first_cap=1,5"}, "is not NAME=NUMBER"},
    {{"invalid_weight=+-2"}, "is not NAME=NUMBER"},
    {{"application_weight=-1"}, "a bad rating would reward"},
    {{"deficit_weight=-1", "delivery_activation_ms=1e9", "mesh_time_cap=3600"}, "for more than an hour"},
    {{"first_cap=nan"}, "is not from"},
    {{"retention_ms=-1"}, "is not from 0"},
    {{"firstcap=1"}, "names no parameter"},
    {{":first_cap=1"}, "has no topic"},
    {{"t:gossip_threshold=-1"}, "the same for all topics"},
    {{"invalid_weight=1"}, "cannot be positive"},
    {{"t:first_decay=1"}, "in the topic t, first_decay"},
    {{"publish_threshold=-1"}, "above gossip_threshold"},
    {{"graylist_threshold=-1"}, "above publish_threshold"},
    {{"delivery_threshold=500"}, "even the best peer"},
    {{"penalty_threshold=100"}, "never reach"},
    {{"mesh_time_cap=3600"}, "forwards nothing would never be replaced"},
    {{"t:deficit_weight=-0.001"}, "forwards nothing would stay in the mesh"},
  }));
  const auto chosen = read({{"score", given}});
  REQUIRE_FALSE(chosen);
  CHECK_THAT(chosen.error().text, Catch::Contains(explanation));
}

TEST_CASE("pubsub settings: the scores of the published evaluation, and a node without a mesh, are valid",
          "[unit][pubsub]") {
  CHECK(read({{"score", entries{"mesh_time_cap=3600", "deficit_weight=-0.25", "failure_weight=-0.25",
                                "invalid_decay=0.9994"}}}));
  CHECK(read({{"d", std::uint64_t{0}}, {"d_low", std::uint64_t{0}}, {"d_high", std::uint64_t{0}}}));
  CHECK_FALSE(read({{"signed", false}, {"message_ids", entries{"rust"}}}));
  CHECK_FALSE(read({{"shared_addresses", entries{"10.0.0.1/tcp/1"}}}));
}

} // namespace pubsub_settings_test
