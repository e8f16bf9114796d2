// SPDX-License-Identifier: BSD-3-Clause
// Which peers are invited to which bins, and what counts as a copy.
#include "actors/chunks/sync/upstream.hpp"

#include "tests/unit/actors/chunks/machine_probe.hpp"

namespace upstream_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;
using test::chunk_peer;
using numbers = std::pair<std::uint64_t, std::uint64_t>;
using bins = std::vector<std::size_t>;

/// The depth is 2, and the bins 0 and 3 have 100 chunks.
struct scene : test::machine_probe<upstream> {
  store_summary store{.epoch = 7, .newest = {100, 0, 0, 100}, .depth = 2};
  upstream::copies told;

  explicit scene(const std::vector<std::size_t>& peers, bool syncs = true) : machine_probe{upstream{syncs}} {
    give(store);
    give(test::surroundings_with(2, peers));
    for (std::uint8_t i = 1; i <= static_cast<std::uint8_t>(peers.size()); ++i)
      give(lane_changed{chunk_peer(i), true});
  }
  void stored(std::uint8_t by, std::uint64_t last, std::size_t bin = 3) {
    give(from_peer<wire::StreamStored>{chunk_peer(by), stored_message{stream_of_bin(bin), last}});
  }
  /// Copied and safe.
  numbers copies(std::size_t bin = 3) {
    for (const auto& one : take<upstream::copies>())
      told = one;
    return {told.copied[bin], told.safe[bin]};
  }
  bins invited() {
    bins found;
    for (const auto& invite : test::messages_in<wire::StreamInvite>(take<outlet>())) {
      found.push_back(bin_of(invite.stream).value());
      CHECK(invite.epoch == store.epoch);
      CHECK(invite.last == store.newest[found.back()]);
    }
    return found;
  }
};

TEST_CASE("upstream: a peer is invited once to each of its bins that has chunks", "[unit][chunks]") {
  CHECK(scene{{0}}.invited() == bins{0});
  CHECK(scene{{1}}.invited().empty());
  CHECK(scene{{2}, false}.invited().empty());
  scene on{{2}};
  CHECK(on.invited() == bins{3});
  on.store.newest[1] = on.store.newest[5] = 1;
  on.store.newest[3] = 200;
  on.give(on.store);
  CHECK(on.invited() == bins{5});
  on.give(upstream::forgot{chunk_peer(1)});
  CHECK(on.invited() == bins{3, 5});
}

TEST_CASE("upstream: a proven cheat gets no bins, and is no copy", "[unit][chunks][custody]") {
  scene on{{2}};
  CHECK(on.invited() == bins{3});
  on.stored(1, 100);
  on.store.duties.cheats = {chunk_peer(1)};
  on.store.newest[5] = 1;
  on.give(on.store);
  on.stored(1, 100);
  CHECK(on.take<upstream::serve>().back().bins.none());
  CHECK(on.take<upstream::reachable>().back().now->full.empty());
  CHECK(on.invited().empty());
  CHECK(on.copies() == numbers{0, 0});
}

TEST_CASE("upstream: a bin with only one peer also goes to the neighbours", "[unit][chunks]") {
  CHECK(scene{{0, 1, 2}}.invited() == bins{0, 0, 3});
  CHECK(scene{{0, 0, 2}}.invited() == bins{0, 0, 3});
  scene on{{0, 2, 2}};
  on.stored(1, 100, 0);
  on.stored(2, 100, 0);
  CHECK(on.copies(0) == numbers{100, 100});
  on.give(test::surroundings_with(2, {0, 2, 2, 0})); // the bin has two peers now
  CHECK(on.copies(0) == numbers{100, 0});
}

TEST_CASE("upstream: a peer is invited when both its lane and its place are known", "[unit][chunks]") {
  scene on{{}};
  on.give(lane_changed{chunk_peer(1), true});
  CHECK(on.invited().empty());
  auto table = test::surroundings_with(2, {2, 2});
  table.is_light = GENERATE(false, true);
  on.give(table);
  CHECK(on.invited() == (table.is_light ? bins{} : bins{3}));
  CHECK(on.take<upstream::reachable>().back().now->full.size() == 1);
}

TEST_CASE("upstream: chunks are safe when two peers have them, or the only one", "[unit][chunks]") {
  scene on{{2, 3, 4}};
  on.stored(1, 80);
  on.stored(1, 90);
  CHECK(on.copies() == numbers{90, 0});
  on.stored(3, 40);
  CHECK(on.copies() == numbers{90, 40});
  on.stored(2, 1'000); // more than there are
  CHECK(on.copies() == numbers{100, 90});
  scene pair{{2}};
  pair.stored(1, 80);
  CHECK(pair.copies() == numbers{80, 80});
}

TEST_CASE("upstream: copies are taken back", "[unit][chunks]") {
  scene on{{2, 3}};
  on.stored(1, 90);
  on.stored(2, 50);
  REQUIRE(on.copies() == numbers{90, 50});
  SECTION("by a lower number") {
    on.stored(1, 0);
  }
  SECTION("by a closed lane") {
    on.give(lane_changed{chunk_peer(1), false});
  }
  SECTION("if the peer has lost its invites") {
    on.give(upstream::forgot{chunk_peer(1)});
  }
  SECTION("if it is no neighbour any more") {
    on.give(test::surroundings_with(3, {2, 3}));
  }
  CHECK(on.copies() == numbers{50, 0});
}

TEST_CASE("upstream: only those that are invited to a bin have copies of it", "[unit][chunks]") {
  scene on{{0}};
  on.stored(1, 90);
  on.stored(2, 90);
  on.stored(1, 90, bin_count);
  CHECK(on.copies() == numbers{0, 0});
}

TEST_CASE("upstream: a new run takes back the copies that the store has from an earlier one",
          "[unit][chunks]") {
  scene on{{}};
  on.told.copied[3] = on.told.safe[3] = 90;
  CHECK(on.copies() == numbers{0, 0});
}

TEST_CASE("upstream: growth is told together", "[unit][chunks]") {
  scene on{{2}};
  for (const std::size_t bin : {0u, 3u}) {
    ++on.store.newest[bin];
    on.give(on.store);
    CHECK(on.take<upstream::grown>().empty());
    on.pass(upstream::growth_told_every / 2);
  }
  const auto told = on.take<upstream::grown>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].bins == bin_set{0b1001});
}

TEST_CASE("upstream: a lower depth counts at once when a neighbour leaves", "[unit][chunks]") {
  scene on{{2, 3}};
  on.invited();
  on.give(lane_changed{chunk_peer(2), false});
  on.give(test::surroundings_with(0, {2}));
  CHECK(on.take<moved>().back().now->depth == 0);
  CHECK(on.invited() == bins{0});
}

TEST_CASE("upstream: after a time without peers, a lower depth counts later", "[unit][chunks]") {
  scene on{{}};
  on.give(lane_changed{chunk_peer(1), true});
  on.give(test::surroundings_with(0, {2}));
  on.pass(steady_depth::settled_after - 1ms);
  CHECK(on.take<moved>().back().now->depth == 2);
  CHECK(on.invited() == bins{3});
  on.pass(1ms);
  CHECK(on.take<moved>().back().now->depth == 0);
  CHECK(on.invited() == bins{0});
}

TEST_CASE("upstream: a peer without a disk has no copies", "[unit][chunks]") {
  scene on{{2, 3}};
  const auto say_in_memory = [&on](bool is_so) {
    const auto frame = make_frame(wire::CreateChunksSynced, false, false, is_so);
    on.give(from_peer<wire::ChunksSynced>{chunk_peer(1), test::only_frame<wire::ChunksSynced>(frame)});
  };
  say_in_memory(true);
  on.stored(1, 90);
  CHECK(on.copies() == numbers{0, 0});
  on.stored(2, 50);
  CHECK(on.copies() == numbers{50, 50});
  say_in_memory(false);
  CHECK(on.copies() == numbers{90, 50});
}

} // namespace upstream_test
