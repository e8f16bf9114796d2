// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/configured_peers.hpp"

#include <catch2/catch.hpp>

namespace configured_peers_test {

using namespace troupe;
using namespace troupe::peer;
using namespace std::chrono_literals;

namespace {

multiaddr address(std::size_t port) {
  return multiaddr::parse("/ip4/10.0.0.1/tcp/" + std::to_string(port)).value();
}

peer_id someone(std::uint8_t which) {
  bytes multihash(38, which);
  multihash[0] = 0x00;
  multihash[1] = 36;
  return *peer_id::from_multihash(multihash);
}

std::vector<std::string> said(configured_peers& by) {
  std::vector<std::string> all;
  while (const auto effect = by.poll())
    all.push_back(std::get<note>(*effect).text);
  return all;
}

} // namespace

TEST_CASE("configured peers: one that misses the first dials is not mentioned, but one that stays away is",
          "[unit][peer]") {
  configured_peers all;
  const std::vector<multiaddr> by{address(1)};
  const time_point start{};
  all.add(by.front(), start);
  all.missed({}, by, "refused", start);
  all.missed({}, by, "refused", start + configured_peers::patience - 1ms);
  CHECK(said(all).empty());
  for (const auto after : {500ms, 1'000ms, 60'000ms})
    all.missed({}, by, "refused", start + after);
  CHECK(said(all) ==
        std::vector<std::string>{"[P2P] cannot reach /ip4/10.0.0.1/tcp/1 (refused), trying again"});
}

TEST_CASE("configured peers: of more than 256, nothing is said", "[unit][peer]") {
  configured_peers all;
  std::vector<multiaddr> by;
  for (std::size_t i = 0; i <= configured_peers::peers_max; ++i) {
    by.push_back(address(i + 1));
    all.add(by.back(), {});
  }
  all.missed({}, by, "refused", time_point{} + 1s);
  CHECK(said(all).size() == configured_peers::peers_max);
}

TEST_CASE("configured peers: those that are taken out are named, with their ids unless they stay",
          "[unit][peer]") {
  configured_peers all;
  for (std::size_t i = 1; i <= 4; ++i)
    all.add(address(i), {});
  all.reached(someone(1), {address(1), address(2)});
  all.reached(someone(2), {address(3)});
  const auto gone = all.keep_only({address(2), address(5)});
  REQUIRE(gone.size() == 3);
  CHECK((gone[0].to == address(1) && gone[0].who.empty()));
  CHECK((gone[1].to == address(3) && gone[1].who == someone(2)));
  CHECK((gone[2].to == address(4) && gone[2].who.empty()));
  CHECK(all.contains(address(2)));
  CHECK_FALSE(all.contains(address(5)));
}

} // namespace configured_peers_test
