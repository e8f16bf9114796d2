// SPDX-License-Identifier: BSD-3-Clause
// Which streams of peers run, and what the peers are told about them.
#include "actors/chunks/sync/downstream.hpp"

#include "actors/chunks/sync/file_stream.hpp"
#include "tests/unit/actors/chunks/machine_probe.hpp"

namespace downstream_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;
using test::chunk_peer;
using numbers = std::vector<std::uint64_t>;
using reasons = std::vector<quit_reason>;

const auto bin = stream_of_bin(3);

/// Two neighbours are connected.
struct scene : test::machine_probe<downstream> {
  struct run {
    std::string key;
    downstream::plan plan;
  };

  explicit scene(bool syncs = true, bool is_restart = false) : machine_probe{downstream{syncs, is_restart}} {
    machine.start(now);
    give(store_summary{.losses = 1, .quota = 1'000 * chunk_size});
    move({2, 3});
    give(lane_changed{chunk_peer(1), true});
    give(lane_changed{chunk_peer(2), true});
  }
  void move(const std::vector<std::size_t>& peers) {
    give(moved{std::make_shared<surroundings>(test::surroundings_with(2, peers))});
  }
  void invite(std::uint8_t from, const stream_name& stream, std::uint64_t last = 100) {
    give(from_peer<wire::StreamInvite>{chunk_peer(from), invite_message{stream, 7, last}});
  }
  /// Starts the only syncer that is due.
  run start() {
    const auto orders = take<downstream::start_syncer>();
    REQUIRE(orders.size() == 1);
    return {orders[0].key, give(orders[0].stream)};
  }
  run subscribe(std::uint8_t to = 1, const stream_name& stream = bin) {
    invite(to, stream);
    return start();
  }
  void report(const run& of, auto news) {
    give(downstream::report{of.plan.peer, of.plan.options.first_id, news});
  }
  void come_to(const run& of, std::uint64_t last) {
    report(of, syncer::view{100, 100 - last, last == 100, last});
  }
  void flush(bool works = true) {
    REQUIRE(take<downstream::flush>().size() == 1);
    give(downstream::flushed{works});
  }
  numbers confirmed() {
    numbers found;
    for (const auto& one : test::messages_in<wire::StreamStored>(take<outlet>()))
      found.push_back(one.last);
    return found;
  }
  reasons refused() {
    reasons found;
    for (const auto& one : test::messages_in<wire::StreamRefused>(take<outlet>()))
      found.push_back(one.why);
    return found;
  }
};

TEST_CASE("downstream: an invite to a bin starts a syncer once the peer has a place", "[unit][chunks]") {
  scene on;
  on.give(lane_changed{chunk_peer(3), true});
  on.invite(3, bin);
  CHECK(on.take<downstream::start_syncer>().empty());
  on.move({2, 3, 4});
  const auto run = on.start();
  CHECK(run.plan.epoch == 7);
  CHECK(run.plan.options.last == 100);
  CHECK(run.plan.options.fits(digest{0x18})); // the peer's address begins with 0x08
  CHECK_FALSE(run.plan.options.fits(digest{0x28}));
  CHECK(on.machine.syncer_of(chunk_peer(3), run.plan.options.first_id + 1) == run.key);
  CHECK(on.machine.syncer_of(chunk_peer(1), run.plan.options.first_id).empty());
}

TEST_CASE("downstream: nothing is confirmed before a flush that began after it was stored",
          "[unit][chunks]") {
  scene on;
  const auto run = on.subscribe();
  on.come_to(run, 10);
  on.come_to(run, 20);
  CHECK(on.confirmed().empty());
  on.flush();
  CHECK(on.confirmed() == numbers{10});
  CHECK(on.take<downstream::flush>().empty());
  on.pass(downstream::flushed_every);
  on.flush(false);
  CHECK(on.confirmed().empty());
  on.pass(downstream::flushed_again_after);
  on.flush();
  CHECK(on.confirmed() == numbers{20});
}

TEST_CASE("downstream: a loss takes back what was confirmed, and starts the streams again",
          "[unit][chunks]") {
  scene on;
  const auto before = on.subscribe();
  on.come_to(before, 10);
  on.give(store_summary{.losses = 1});
  CHECK(on.confirmed().empty());
  on.give(store_summary{.losses = 2});
  on.come_to(before, 20); // was on its way
  on.flush();
  CHECK(on.confirmed() == numbers{0});
  CHECK(on.take<downstream::stop_syncer>().at(0).key == before.key);
  CHECK(on.start().plan.options.first_id != before.plan.options.first_id);
  on.pass(1min);
  CHECK(on.take<downstream::flush>().empty());
}

TEST_CASE("downstream: nothing is confirmed during a withdrawal", "[unit][chunks]") {
  scene on;
  on.come_to(on.subscribe(), 10);
  auto lasts = std::make_shared<char>();
  on.give(downstream::withdraw{lasts});
  on.flush();
  CHECK(on.confirmed() == numbers{0});
  on.come_to(on.start(), 10);
  on.pass(1s);
  CHECK(on.take<downstream::flush>().empty());
  lasts.reset();
  on.pass(downstream::flushed_every);
  on.flush();
  CHECK(on.confirmed() == numbers{10});
}

TEST_CASE("downstream: a withdrawal waits for each peer, unless it leaves or is silent", "[unit][chunks]") {
  scene on;
  const auto lasts = std::make_shared<char>();
  on.give(downstream::withdraw{lasts});
  const auto id = test::messages_in<wire::StreamUnsubscribe>(on.take<outlet>()).at(1).id;
  const auto echo = [&](std::uint8_t from, std::uint32_t of) {
    on.give(from_peer<wire::StreamQuit>{chunk_peer(from), quit_message{of, quit_reason::unsubscribed}});
  };
  echo(1, id);
  echo(2, id - 2);
  CHECK(on.take<downstream::withdrawn>().empty());
  std::vector<peer_id> silent;
  SECTION("it answers") {
    echo(2, id);
  }
  SECTION("it leaves") {
    on.give(lane_changed{chunk_peer(2), false});
  }
  SECTION("it is silent") {
    on.pass(downstream::echo_within);
    silent = {chunk_peer(2)};
  }
  CHECK(on.take<downstream::withdrawn>().at(0).silent == silent);
  on.pass(downstream::echo_within);
  CHECK(on.take<downstream::withdrawn>().empty());
}

TEST_CASE("downstream: a peer that takes the node for a neighbour counts on it", "[unit][chunks]") {
  scene on;
  const auto first_bin = [&] { return on.take<downstream::counted_on>().back().first_bin; };
  on.subscribe(1, stream_of_bin(2)); // the bin that the node is in: any peer sends that
  CHECK(first_bin() == bin_count);
  on.subscribe(1, stream_of_bin(5)); // its chunks are in the peer's bin here
  CHECK(first_bin() == 2);
  on.subscribe(2, stream_of_bin(1));
  CHECK(first_bin() == 1);
  on.give(lane_changed{chunk_peer(2), false});
  CHECK(first_bin() == 2);
}

TEST_CASE("downstream: a peer hears when its bin cannot be stored", "[unit][chunks]") {
  scene on;
  const auto run = on.subscribe();
  SECTION("the syncer fails") {
    on.report(run, downstream::over{quit_reason::failed, true});
  }
  SECTION("the disk does not sync") {
    on.come_to(run, 10);
    on.flush(false);
  }
  CHECK(on.refused() == reasons{quit_reason::failed});
}

TEST_CASE("downstream: a syncer that pauses ends its subscriptions, and still hears of a loss",
          "[unit][chunks]") {
  scene on;
  const auto run = on.subscribe();
  on.report(run, downstream::over{quit_reason::no_room, true});
  CHECK(on.refused() == reasons{quit_reason::no_room});
  on.give(downstream::paused{run.key});
  CHECK(test::messages_in<wire::StreamUnsubscribe>(on.take<outlet>()).size() == 2);
  CHECK(on.take<downstream::stop_syncer>().empty());
  on.give(store_summary{.losses = 2});
  CHECK(on.confirmed() == numbers{0});
}

TEST_CASE("downstream: a chunk is requested from one peer at a time", "[unit][chunks]") {
  scene on;
  const auto first = on.subscribe(1), second = on.subscribe(2);
  on.report(first, syncer::check{first.plan.options.first_id, test::addresses_of(1, 3)});
  on.report(second, syncer::check{second.plan.options.first_id, test::addresses_of(3, 5)});
  CHECK(on.take<downstream::permit>().size() == 1);
  SECTION("until it is stored") {
    on.report(first, syncer::release{first.plan.options.first_id});
  }
  SECTION("until the peer is gone") {
    on.give(lane_changed{chunk_peer(1), false});
  }
  SECTION("until the syncer has crashed") {
    on.give(downstream::paused{first.key});
  }
  CHECK(on.take<downstream::permit>().at(0).key == second.key);
}

TEST_CASE("downstream: streams go on when the lane opens again, but not much later", "[unit][chunks]") {
  scene on;
  on.subscribe(2);
  on.give(lane_changed{chunk_peer(2), false});
  CHECK(on.take<downstream::stop_syncer>().size() == 1);
  const bool is_late = GENERATE(false, true);
  on.pass(downstream::invites_kept - (is_late ? 0ms : 1ms));
  on.move({2});
  on.move({2, 3});
  on.take<outlet>();
  on.give(lane_changed{chunk_peer(2), true});
  CHECK(on.take<downstream::start_syncer>().size() == (is_late ? 0 : 1));
  CHECK(test::messages_in<wire::StreamUnsubscribe>(on.take<outlet>()).size() == (is_late ? 0 : 2));
}

TEST_CASE("downstream: files are refused if they are too large, too many, or not wanted", "[unit][chunks]") {
  scene on;
  on.invite(1, {"NONE", {}});
  on.invite(1, stream_of_file({}), 501);
  CHECK(on.refused() == reasons{quit_reason::unknown_stream, quit_reason::no_room});
  for (std::uint64_t i = 0; i < downstream::files_from_peer_max; ++i)
    on.invite(1, stream_of_file(test::address_of(i)), 500);
  on.invite(1, stream_of_file(test::address_of(0)));
  on.invite(2, stream_of_file(test::address_of(99)));
  CHECK(on.refused().empty());
  on.invite(1, stream_of_file(test::address_of(99)));
  CHECK(on.refused() == reasons{quit_reason::too_many});
  scene alone{false};
  alone.invite(1, stream_of_file({}));
  alone.invite(1, bin);
  CHECK(alone.refused() == reasons{quit_reason::unknown_stream, quit_reason::unknown_stream});
  CHECK(alone.take<downstream::start_syncer>().empty());
}

TEST_CASE("downstream: a few refusals wait until the lane is open", "[unit][chunks]") {
  scene on;
  for (std::size_t i = 0; i <= downstream::files_from_peer_max; ++i)
    on.invite(3, stream_of_file(test::address_of(i)), 501);
  CHECK(on.refused().empty());
  on.give(lane_changed{chunk_peer(3), true});
  CHECK(on.refused() == reasons(downstream::files_from_peer_max, quit_reason::no_room));
}

TEST_CASE("downstream: the upload of a file outlives a run, but not its stream", "[unit][chunks]") {
  scene on;
  const std::weak_ptr upload = on.subscribe(1, stream_of_file({})).plan.upload;
  auto again = on.subscribe(1, stream_of_file({}));
  REQUIRE(again.plan.upload);
  CHECK(std::exchange(again.plan.upload, nullptr) == upload.lock());
  on.report(again, downstream::over{quit_reason::failed});
  CHECK(on.refused() == reasons{quit_reason::failed});
  CHECK(upload.expired());
}

TEST_CASE("downstream: the upload of a peer that stays away is undone", "[unit][chunks]") {
  scene on;
  on.give(lane_changed{chunk_peer(9), true}); // a light node
  const std::weak_ptr upload = on.subscribe(9, stream_of_file({})).plan.upload;
  on.give(lane_changed{chunk_peer(9), false});
  CHECK_FALSE(on.machine.snapshot().peers.contains(chunk_peer(9)));
  on.pass(downstream::invites_kept - 1s);
  CHECK_FALSE(upload.expired());
  on.pass(1s);
  CHECK(upload.expired());
}

TEST_CASE("downstream: a node is synced when all bins are, and never without peers", "[unit][chunks]") {
  scene on;
  const auto run = on.subscribe();
  on.come_to(run, 60);
  CHECK(on.machine.snapshot().lag == 40);
  CHECK_FALSE(on.machine.snapshot().is_synced);
  on.come_to(run, 100);
  on.take<outlet>();
  on.pass(1s);
  CHECK(test::messages_in<wire::ChunksSynced>(on.take<outlet>()).at(1).synced);
  on.move({});
  CHECK_FALSE(on.machine.snapshot().is_synced);
}

TEST_CASE("downstream: after a restart, each peer is asked once for new invites", "[unit][chunks]") {
  const bool is_restart = GENERATE(false, true);
  scene on{true, is_restart};
  CHECK(test::messages_in<wire::ChunksSynced>(on.take<outlet>()).at(0).forgot == is_restart);
  on.give(lane_changed{chunk_peer(1), false});
  on.give(lane_changed{chunk_peer(1), true});
  CHECK_FALSE(test::messages_in<wire::ChunksSynced>(on.take<outlet>()).at(0).forgot);
}

TEST_CASE("downstream: chunks of a peer reassure its syncers, but not too often", "[unit][chunks]") {
  scene on;
  const auto first = on.subscribe(1);
  on.subscribe(2);
  on.give(downstream::delivering{chunk_peer(1)});
  on.give(downstream::delivering{chunk_peer(1)});
  const auto told = on.take<downstream::reassure>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].key == first.key);
  on.pass(syncer::chunk_within / 2);
  on.give(downstream::delivering{chunk_peer(1)});
  CHECK(on.take<downstream::reassure>().size() == 1);
}

} // namespace downstream_test
