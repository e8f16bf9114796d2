// SPDX-License-Identifier: BSD-3-Clause
// The actors that exchange chunks with a peer, when messages cross or actors restart. The test is the peer.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/sync/file_stream.hpp"
#include "actors/runtime/shell/supervisor_interface.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "messages/coding/file_tree.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/stage.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

namespace exchange_actor_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;

namespace {

using peers_part = handle<takes<peer::send_frames>, takes<peer::misbehaved>, takes<peer::lane_spec>>;
struct no_state {};

struct outside {
  std::vector<chunk_ptr> sent;
  std::size_t faults = 0;
  std::size_t mounted = 0;
};

peers_part::behavior_type peers_of(self_ptr<peers_part, no_state>, node_context, outside* to) {
  return {[to](const peer::send_frames& what) { to->sent.push_back(what.frames); },
          [to](const peer::misbehaved&) { ++to->faults; }, [to](const peer::lane_spec&) { ++to->mounted; }};
}

using table_pointer = std::shared_ptr<const overlay::hive::view>;

table_pointer table_with(std::vector<overlay::member> members) {
  return std::make_shared<const overlay::hive::view>(
    overlay::hive::view{overlay::kademlia{digest{1}}, std::move(members), {}, overlay::role::full, 1});
}

overlay::overlay_handle::behavior_type overlay_with(self_ptr<overlay::overlay_handle, no_state>, node_context,
                                                    const table_pointer& table) {
  return {[table](overlay::get_view) { return overlay::view_answer{table}; },
          [](const overlay::look_up&) { return overlay::lookup::found{}; },
          [table](const overlay::watch_table& by) { post(by.who, overlay::view_answer{table}); }};
}

/// A chunk in bin 0 of the peer.
bytes peer_chunk() {
  bytes made(span_size + 100);
  made[0] = 100;
  while (address_of_chunk(made)[0] < 0x80)
    ++made.back();
  return made;
}

/// This node and one peer, which is a neighbour.
struct scene {
  explicit scene(std::uint64_t quota = 1'000'000) {
    const auto values =
      store::value_store::open(disk, std::make_shared<store::memory_record_store>(), {quota}).value().store;
    stored = chunk_store::open(values, digest{1}, true, 1).value();
    peers = spawn(on.system(), on.context("peers"), peers_of, &seen);
    setup->links.system = &on.system();
    setup->links.context = on.context("node");
    setup->links.peers = caf::actor_cast<peer::peers_handle>(caf::actor_cast<caf::strong_actor_ptr>(peers));
    setup->store = spawn_proxy<store_handle>(on.system(), on.context("store-address"));
    setup->links.caller = spawn_caller(on.system(), on.context("caller"));
    setup->filter = stored->filter();
    setup->counters = std::make_shared<chunk_counters>();
    auto single = make_retrieval(setup);
    auto all = make_streams(setup);
    retrieval = std::move(single.lane);
    streams = std::move(all.lane);
    std::vector<child> children{make_child({"store"}, setup->store, [this](auto& in, const auto& as) {
      return spawn_store(in, as, stored, setup->upstream, false);
    })};
    children.insert(children.end(), single.actors.begin(), single.actors.end());
    children.insert(children.end(), all.actors.begin(), all.actors.end());
    supervision_options rules;
    rules.plan = strategy::rest_for_one;
    root = spawn_supervisor(on.system(), on.context("chunks"), rules, children);
    on.run();
  }
  ~scene() { on.stop(root, peers, caller); }

  void open_lane() {
    streams.credit(peer, 1u << 20);
    on.run();
  }
  moved neighbour_at(std::size_t depth) const {
    return {std::make_shared<const surroundings>(surroundings{digest{1}, depth, {{peer, digest{}}}})};
  }
  void meet(std::size_t depth = 0) {
    post(setup->downstream, neighbour_at(depth));
    post(setup->retrieval, neighbour_at(depth));
    on.run();
  }
  void add(const chunk_store::item& chunk) {
    post(setup->store, store_job{[&](chunk_store& in) { CHECK(in.put({&chunk, 1})); }});
    on.run();
  }
  void say(const chunk_ptr& frames) { CHECK(streams.sink({peer, nullptr}, frames_in(frames))); }
  template <class Message>
  void say(const Message& what) {
    say(encode(what));
  }
  void invite() { say(invite_message{stream_of_bin(0), 1, 1}); }
  /// The peer answers the only request that it has got.
  void answer(const bytes& chunk) {
    REQUIRE(seen.sent.size() == 1);
    const auto run = frames_in(seen.sent[0]);
    const auto request = decode(*test::frame_as<wire::ChunkRequest>(run, run.items[0])).value();
    CHECK(retrieval.sink({peer, nullptr}, frames_in(encode_answer(request.id, chunk))));
  }
  /// What the peer got since the last call of this function.
  template <class Message>
  std::vector<Message> got() {
    on.run();
    std::vector<Message> made;
    for (const auto& one : std::exchange(seen.sent, {}))
      test::take_stream_frames(one, [&](const auto& what) {
        if constexpr (std::same_as<std::decay_t<decltype(what)>, Message>)
          made.push_back(what);
      });
    return made;
  }

  /// Tells who is in the overlay.
  void change_table(std::vector<overlay::member> members) {
    post(caf::actor_cast<overlay::table_watcher>(setup->upstream),
         overlay::view_answer{table_with(std::move(members))});
    on.run();
  }
  /// The same. Returns how many invites the peer got.
  std::size_t invites_with(std::vector<overlay::member> members) {
    change_table(std::move(members));
    return invites();
  }
  std::size_t invites() {
    std::size_t made = 0;
    for (const auto& one : std::exchange(seen.sent, {}))
      for (const auto& item : frames_in(one).items)
        made += item.type == frame_type_v<wire::StreamInvite> ? 1u : 0u;
    return made;
  }
  bool is_synced() {
    std::optional<bool> told;
    request_from<sync_state>(
      caller, setup->downstream, 5s, get_sync_state{}, [&](const sync_state& now) { told = now.is_synced; },
      [](const std::string&) {});
    on.run();
    return told.value();
  }

  test::stage on;
  const std::shared_ptr<test::faulty_storage> disk =
    std::make_shared<test::faulty_storage>(std::make_shared<store::memory_storage>());
  std::shared_ptr<chunk_store> stored;
  outside seen;
  const peer_id peer = key_pair::from_seed({}).id();
  peers_part peers;
  caller_handle caller = spawn_caller(on.system(), on.context("caller"));
  std::shared_ptr<exchange_setup> setup = std::make_shared<exchange_setup>();
  peer::lane_spec retrieval;
  peer::lane_spec streams;
  supervisor_handle root;
};

} // namespace

TEST_CASE("chunk exchange: a stream that begins again does not wait for its earlier run", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.meet();
  now.invite();
  const auto before = now.got<subscribe_message>();
  REQUIRE(before.size() == 2);
  const digest chunk{0x80}; // in bin 0 of the peer
  now.say(offered_message{before[1].id, 1, 1, 1, {chunk}});
  now.on.run_one(); // the offer is at the syncer, which will ask whether the chunk is missing
  now.invite();
  now.on.run();
  const auto sent = now.seen.sent;
  const auto after = now.got<subscribe_message>();
  REQUIRE(after.size() == 2);
  now.seen.sent = sent;
  CHECK(now.got<unsubscribe_message>().size() == 2); // otherwise the peer would keep the first ones
  now.say(offered_message{after[1].id, 1, 1, 1, {chunk}});
  const auto wanted = now.got<wanted_message>();
  REQUIRE(wanted.size() == 1);
  CHECK(wanted[0].wanted[0]);
  CHECK(now.seen.faults == 0);
}

TEST_CASE("chunk exchange: an invite is not forgotten before the peer is known", "[actor][chunks]") {
  scene now;
  now.invite();
  post(now.setup->downstream, moved{std::make_shared<surroundings>()});
  now.on.run();
  now.open_lane();
  now.meet();
  CHECK(now.got<subscribe_message>().size() == 2);
}

TEST_CASE("chunk exchange: streams go on after a restart", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.meet();
  now.invite();
  const auto before = now.got<subscribe_message>();
  REQUIRE(before.size() == 2);
  post(now.setup->store, store_job{[](chunk_store&) { throw std::runtime_error{"a test"}; }});
  now.on.pass(10s);
  REQUIRE(now.seen.mounted == 1);
  now.open_lane();
  now.meet();
  const auto after = now.got<subscribe_message>(); // the peer does not invite this node again
  REQUIRE(after.size() == 2);
  CHECK(after[0].id > before[1].id); // the peer still knows the others
}

TEST_CASE("chunk exchange: when a lane opens again, the peer hears what this node could not tell it",
          "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.meet();
  now.invite();
  const auto before = now.got<subscribe_message>();
  REQUIRE(before.size() == 2);
  now.streams.credit(now.peer, 0);
  now.on.run();
  REQUIRE(now.seen.sent.empty());
  now.open_lane();
  const auto sent = now.seen.sent;
  const auto left = now.got<unsubscribe_message>(); // otherwise the peer would keep them for ever
  REQUIRE(left.size() == 2);
  CHECK(left[0].id == before[0].id);
  now.seen.sent = sent;
  CHECK(now.got<subscribe_message>().size() == 2);
  const auto says_how_far = [](const chunk_ptr& one) {
    return frames_in(one).items.front().type == frame_type_v<wire::ChunksSynced>;
  };
  CHECK(std::ranges::count_if(sent, says_how_far) == 1);
}

TEST_CASE("chunk exchange: who asks for a chunk when it has just come gets it, too", "[actor][chunks]") {
  scene now;
  now.meet();
  bytes chunk(span_size + 1);
  chunk[0] = 1;
  std::size_t found = 0;
  const auto want = [&] {
    post(now.setup->retrieval,
         want_chunk{address_of_chunk(chunk), 10s,
                    [&](const expected<bytes, explained>& how) { found += how ? 1u : 0u; }});
  };
  want();
  now.on.run();
  now.answer(chunk);
  now.on.run_one(); // the answer is at the fetch, which will end
  want();
  now.on.run();
  CHECK(found == 2);
  want(); // the store may not have got to it yet
  now.on.run();
  CHECK(found == 3);
  CHECK(now.seen.sent.size() == 1);
}

TEST_CASE("chunk exchange: each invite that leads to nothing is answered", "[actor][chunks]") {
  scene now;
  now.open_lane();
  const auto answer_to = [&](const stream_name& stream, std::uint64_t last) {
    now.say(invite_message{stream, 0, last});
    const auto refused = now.got<refused_message>();
    REQUIRE(refused.size() == 1);
    CHECK(refused[0].stream == stream);
    return refused[0].why;
  };
  CHECK(answer_to({"NONE", {}}, 1) == quit_reason::unknown_stream);
  CHECK(answer_to(stream_of_file({}), 1'000) == quit_reason::no_room);
  now.setup->syncs = false;
  CHECK(answer_to(stream_of_file({}), 2) == quit_reason::unknown_stream);
  now.setup->syncs = true;
  for (std::uint8_t i = 1; i <= files_from_peer_max; ++i)
    now.say(invite_message{stream_of_file({i}), 0, 2});
  CHECK(now.got<refused_message>().empty());
  CHECK(answer_to(stream_of_file({}), 2) == quit_reason::too_many);
}

TEST_CASE("chunk exchange: a subscription waits until this node can answer it", "[actor][chunks]") {
  scene now;
  now.change_table({{now.peer, digest{}, overlay::role::full}});
  const bytes chunk(100);
  now.add({digest{0x80}, chunk});
  now.say(subscribe_message{2, stream_of_bin(0), 1, 1});
  now.on.run();
  now.open_lane();
  CHECK(now.got<offered_message>().size() == 1);
}

TEST_CASE("chunk exchange: a stream whose chunks cannot be stored begins again later", "[actor][chunks]") {
  scene now{10}; // bytes
  now.open_lane();
  now.meet();
  now.invite();
  const auto before = now.got<subscribe_message>();
  REQUIRE(before.size() == 2);
  const auto chunk = peer_chunk();
  now.say(offered_message{before[1].id, 1, 1, 1, {address_of_chunk(chunk)}});
  now.on.run();
  now.say(encode_deliveries(before[1].id, {chunk}).front());
  CHECK(now.got<unsubscribe_message>().size() == 2); // otherwise the peer would soon have too many
  CHECK_FALSE(now.is_synced());
  now.on.pass(10s);
  CHECK(now.got<subscribe_message>().size() == 2);
}

TEST_CASE("chunk exchange: one peer cannot take all places for early subscriptions", "[actor][chunks]") {
  scene now;
  now.change_table({{now.peer, digest{}, overlay::role::full}});
  const bytes chunk(100);
  now.add({digest{0x80}, chunk});
  now.say(subscribe_message{2, stream_of_bin(0), 1, 1});
  const auto other = key_pair::from_seed({1}).id();
  for (std::uint32_t i = 0; i < 2'000; ++i)
    CHECK(
      now.streams.sink({other, nullptr}, frames_in(encode(subscribe_message{i, stream_of_bin(0), 1, 1}))));
  now.on.run();
  now.open_lane();
  CHECK(now.got<offered_message>().size() == 1);
}

TEST_CASE("chunk exchange: a peer is told that its chunks are stored when a power cut cannot take them",
          "[actor][chunks]") {
  scene now;
  const bytes earlier(100);
  now.add({digest{0x80}, earlier}); // the first chunk of a bin needs a sync of its own
  now.open_lane();
  now.meet();
  now.invite();
  const auto subscribed = now.got<subscribe_message>();
  REQUIRE(subscribed.size() == 2);
  const auto chunk = peer_chunk();
  now.disk->fail(test::faulty_storage::call::sync, store::store_errc::io_failed);
  now.say(offered_message{subscribed[1].id, 1, 1, 1, {address_of_chunk(chunk)}});
  now.on.run();
  now.say(encode_deliveries(subscribed[1].id, {chunk}).front());
  now.on.pass(10s);
  CHECK(now.got<stored_message>().empty());
  now.disk->heal();
  now.on.pass(1min);
  const auto stored = now.got<stored_message>();
  REQUIRE(stored.size() == 1);
  CHECK(stored[0].last == 1);
}

TEST_CASE("chunk exchange: a peer that enters the overlay again is invited again", "[actor][chunks]") {
  scene now;
  now.open_lane();
  const overlay::member neighbour{now.peer, digest{}, overlay::role::full};
  CHECK(now.invites_with({neighbour}) == 0); // there are no chunks
  post(now.setup->upstream, bins_grown{{0, 3}});
  CHECK(now.invites_with({neighbour}) == 2);
  CHECK(now.invites_with({neighbour}) == 0);
  CHECK(now.invites_with({}) == 0); // this ends its streams
  CHECK(now.invites_with({neighbour}) == 2);
}

TEST_CASE("chunk exchange: only a peer that should have chunks can say that it has them", "[actor][chunks]") {
  scene now;
  now.open_lane();
  const bytes chunk(100);
  now.add({digest{0x80}, chunk});
  const auto only_here_after_news = [&] {
    now.say(stored_message{stream_of_bin(0), 1});
    now.on.run();
    std::uint64_t left = 0;
    post(now.setup->store, store_job{[&](chunk_store& in) { left = in.only_here(); }});
    now.on.run();
    return left;
  };
  CHECK(only_here_after_news() == 1);
  CHECK(now.invites_with({{now.peer, digest{}, overlay::role::full}}) == 1);
  CHECK(only_here_after_news() == 0);
}

TEST_CASE("chunk exchange: after a start, the earlier depth counts until the overlay's is steady",
          "[actor][chunks]") {
  scene now;
  *now.setup->depth = steady_depth{8};
  now.open_lane();
  post(now.setup->upstream, bins_grown{{0, 3}});
  const overlay::member peer{now.peer, digest{}, overlay::role::full}; // in bin 7
  now.setup->overlay = spawn(now.on.system(), now.on.context("overlay"), overlay_with, table_with({peer}));
  CHECK(now.invites_with({peer}) == 0);
  now.on.pass(steady_depth::settled_after - 1s);
  CHECK(now.invites() == 0);
  now.on.pass(1s);
  CHECK(now.invites() == 2);
  now.on.stop(now.setup->overlay);
}

TEST_CASE("chunk exchange: with a lower depth, streams look again for what has come", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.meet(4);
  now.invite();
  CHECK(now.got<subscribe_message>().size() == 2);
  now.meet(5);
  CHECK(now.got<subscribe_message>().empty());
  now.meet(3); // the store may have deleted chunks that the node needs now
  CHECK(now.got<subscribe_message>().size() == 2);
}

TEST_CASE("chunk exchange: what had come does not count if the depth falls before the store says so",
          "[actor][chunks]") {
  scene now{1'000}; // bytes
  now.open_lane();
  now.meet(4);
  post(now.setup->store, store_job{[&](chunk_store& in) {
         in.set_depth(4);
         chunk_store::progress before{.epoch = 1};
         before.done.add({1, 1});
         CHECK(in.save_progress(progress_key(now.peer, stream_of_bin(0)), before));
       }});
  const bytes chunk(600);
  now.add({digest{0x80}, chunk});
  now.add({digest{2}, chunk}); // takes the place of the first one, which belongs on other nodes
  now.invite();
  now.on.run_one(); // the store is asked what has come
  post(now.setup->store, store_job{[](chunk_store& in) { in.set_depth(0); }});
  now.meet(0);
  CHECK(now.got<subscribe_message>().size() == 2); // for new chunks, and for the one that was deleted
}

TEST_CASE("chunk exchange: a node is not synced before it knows what it lacks", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.meet(4);
  REQUIRE(now.is_synced());
  now.say(invite_message{stream_of_bin(0), 1, 0});
  CHECK_FALSE(now.is_synced()); // the answer comes before that of the store
  CHECK(now.is_synced());
  post(now.setup->downstream, now.neighbour_at(3));
  CHECK_FALSE(now.is_synced());
  CHECK(now.is_synced());
}

TEST_CASE("chunk exchange: a lane that closes while its actor restarts does not count as open",
          "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.change_table({{now.peer, digest{}, overlay::role::full}});
  now.invite();
  REQUIRE(now.got<subscribe_message>().size() == 2);
  REQUIRE_FALSE(now.is_synced());
  post(now.setup->upstream,
       file_stored{{}, 1, [](handover::outcome) { throw std::runtime_error{"a test"}; }});
  now.on.pass(10s); // nobody says that the lane has closed
  REQUIRE(now.seen.mounted == 1);
  CHECK(now.is_synced()); // nothing is missing that a connected peer has
}

TEST_CASE("chunk exchange: invites are kept while the connection is gone for a moment", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.meet();
  now.invite();
  REQUIRE(now.got<subscribe_message>().size() == 2);
  now.on.pass(2min);
  now.streams.credit(now.peer, 0);
  now.on.run();
  post(now.setup->downstream, moved{std::make_shared<surroundings>()});
  now.on.run();
  now.open_lane();
  now.meet();
  CHECK(now.got<subscribe_message>().size() == 2);
}

TEST_CASE("chunk exchange: a change of the table only concerns streams that begin or end",
          "[actor][chunks]") {
  scene now;
  now.open_lane();
  const overlay::member peer{now.peer, digest{}, overlay::role::full};
  const overlay::member other{key_pair::from_seed({1}).id(), digest{2}, overlay::role::full};
  now.change_table({peer});
  now.say(subscribe_message{2, stream_of_bin(0), 1, 0});
  now.on.run();
  // Nobody tells the server about this chunk yet. An offer would show that it has looked without a reason.
  const bytes chunk(100);
  REQUIRE(now.stored->put(std::array{chunk_store::item{digest{0x80}, chunk}}));
  now.on.pass(1s);
  now.change_table({peer, other});
  now.on.pass(1s);
  CHECK(now.got<offered_message>().empty());
  post(now.setup->upstream, bins_grown{{0}});
  now.on.pass(1s);
  CHECK(now.got<offered_message>().size() == 1);
  now.say(wanted_message{2, {false}, 2, 0, true});
  now.on.pass(1s);
  now.change_table({other});
  now.on.pass(1s);
  CHECK(now.got<quit_message>().size() == 1);
}

TEST_CASE("chunk exchange: a live stream without a range begins at the cursor, as in Swarm",
          "[actor][chunks]") {
  const auto cursor = GENERATE(as<std::uint8_t>{}, 0, 10);
  scene now;
  now.open_lane();
  now.change_table({{now.peer, digest{}, overlay::role::full}});
  const bytes chunk(100);
  for (std::uint8_t i = 0; i < cursor; ++i)
    now.add({digest{0x80, i}, chunk});
  now.say(subscribe_message{2, stream_of_bin(0), 0, 0});
  now.on.pass(1s);
  now.add({digest{0x81}, chunk});
  now.on.pass(1s);
  CHECK(now.got<offered_message>().at(0).first == (cursor == 0 ? 1u : 10u));
}

TEST_CASE("chunk exchange: recent chunks need no store, until newer ones replace them", "[actor][chunks]") {
  scene now;
  const auto address = address_of_chunk(peer_chunk());
  now.setup->filter = nullptr;
  now.setup->recent->add(address, peer_chunk());
  auto without_store = *now.setup;
  without_store.store = spawn_proxy<store_handle>(now.on.system(), now.on.context("never-started"));
  const auto found = std::make_shared<bytes>();
  chunk_source{without_store}.get(address, 1s, [found](const auto& how) { *found = how.value_or(bytes{}); });
  now.on.run();
  CHECK(*found == peer_chunk());
  for (std::size_t i = 0; i < recent_chunks::chunks_max; ++i)
    now.setup->recent->add(sha256(as_bytes(std::to_string(i))), {});
  CHECK_FALSE(now.setup->recent->find(address));
}

TEST_CASE("chunk exchange: users and peers get stored chunks in the same way", "[actor][chunks]") {
  scene now;
  bytes chunk(span_size + 1);
  chunk[0] = 1;
  const auto address = address_of_chunk(chunk);
  now.add({address, chunk});
  std::vector<std::optional<bytes>> found;
  const chunk_source from{*now.setup};
  for (const auto& one : {address, digest{}})
    from.get_stored(one, [&](std::optional<bytes> what) { found.push_back(std::move(what)); });
  CHECK(found.size() == 1); // a chunk that is elsewhere does not wait for the store
  now.on.run();
  CHECK(found == std::vector<std::optional<bytes>>{std::nullopt, chunk});
  CHECK(now.retrieval.sink({now.peer, nullptr}, frames_in(encode(request_message{7, address, 1}))));
  now.on.run();
  REQUIRE(now.seen.sent.size() == 1);
  const auto run = frames_in(now.seen.sent[0]);
  const auto frame = test::frame_as<wire::ChunkAnswer>(run, run.items[0]);
  const auto answer = view_of(*frame).value();
  CHECK(answer.id == 7);
  CHECK(to_bytes(answer.data.value()) == chunk);
}

} // namespace exchange_actor_test
