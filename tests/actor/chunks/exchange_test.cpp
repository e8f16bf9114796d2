// SPDX-License-Identifier: BSD-3-Clause
// The actors that exchange chunks with a peer, when messages cross or actors restart. The test is the peer.
#include "messages/codec/hex.hpp"
#include "tests/actor/chunks/chunk_scene.hpp"

namespace exchange_actor_test {

using namespace chunk_scene;
using namespace std::chrono_literals;

namespace {

/// A chunk in bin 0 of the peer, and of the node.
bytes peer_chunk(std::uint16_t number = 0) {
  bytes made(span_size + 100);
  made[0] = 100;
  made[span_size] = static_cast<std::uint8_t>(number);
  made[span_size + 1] = static_cast<std::uint8_t>(number >> 8);
  while (address_of_chunk(made)[0] < 0x80)
    ++made.back();
  return made;
}

void invite(const scene& now, std::uint64_t last = 1) {
  now.say(invite_frame(stream_of_bin(0), 1, last));
}

/// The peer comes, and invites the node. Returns the ids of the subscriptions: to new chunks, and to the one
/// that is there.
std::array<std::uint32_t, 2> begin_stream(scene& now, std::size_t depth = 0) {
  now.open_lane();
  now.meet(depth);
  invite(now);
  const auto both = now.got<wire::StreamSubscribe>();
  REQUIRE(both.size() == 2);
  return {both[0]->id(), both[1]->id()};
}

void deliver(scene& now, std::uint32_t id, std::uint16_t number) {
  const auto chunk = peer_chunk(number);
  now.say(offered_frame(id, number, number, number, {address_of_chunk(chunk)}));
  now.on.run();
  now.say(encode_deliveries(id, {chunk}).front());
  now.on.run();
}

/// The latest number that the peer was told is stored; 0: none.
std::uint64_t confirmed(scene& now) {
  const auto all = now.got<wire::StreamStored>();
  return all.empty() ? 0 : all.back()->last();
}

bool is_synced(scene& now) {
  return now.ask<sync_state>([&](auto done) { now.users().streams(done); }).value().is_synced;
}

std::size_t invites_with(scene& now, members around) {
  now.change_table(std::move(around));
  return now.got<wire::StreamInvite>().size();
}

void want(const scene& now, const digest& chunk, std::vector<bytes>& found) {
  now.service->source(now.links.caller, 10s)(
    {chunk}, [&found](std::size_t, const found_chunk& how) { found.push_back(how.value_or(bytes{})); });
}

/// Sends a file as a light node does. Returns whether the node has confirmed it.
bool hand_over(scene& now, const std::string& text) {
  const auto chunks = chunks_of(text);
  const auto stream = stream_of_file(root_of(text));
  now.say(invite_frame(stream, 0, last_in_stream(text.size())));
  const auto asked = now.got<wire::StreamSubscribe>().at(0);
  for (auto first = asked->first(), last = asked->last();;) {
    const auto offer = offer_of(chunks, asked->id(), stream, first, last);
    now.say(offer);
    const auto answers = now.got<wire::StreamWanted>();
    if (answers.empty() || !answers[0]->more())
      return !answers.empty();
    const auto hashes = hashes_in(*messages_in<wire::StreamOffered>(frames_in(offer)).at(0));
    for (std::size_t place = 0; place < hashes.size(); ++place)
      if (is_wanted(*answers[0], place))
        now.say(encode_deliveries(asked->id(), {chunks.at(hashes[place])}).front());
    first = answers[0]->first();
    last = answers[0]->last();
  }
}

} // namespace

// ---- streams that the node gets

TEST_CASE("chunk exchange: a stream that begins again does not wait for its earlier run", "[actor][chunks]") {
  const auto steps = GENERATE(range(0, 6)); // how far the offer has got
  scene now;
  const auto before = begin_stream(now);
  const digest chunk{0x80}; // in bin 0 of the peer
  now.say(offered_frame(before[1], 1, 1, 1, {chunk}));
  for (int i = 0; i < steps; ++i)
    now.on.run_one();
  invite(now);
  const auto after = now.got<wire::StreamSubscribe>();
  REQUIRE(after.size() == 2);
  CHECK(now.got<wire::StreamUnsubscribe>().size() == 2); // otherwise the peer would keep the first ones
  now.got<wire::StreamWanted>();
  now.say(offered_frame(after[1]->id(), 1, 1, 1, {chunk}));
  const auto wanted = now.got<wire::StreamWanted>();
  REQUIRE(wanted.size() == 1);
  CHECK(is_wanted(*wanted[0], 0));
  CHECK(now.faults == 0);
}

TEST_CASE("chunk exchange: an invite is not forgotten before the peer is known", "[actor][chunks]") {
  scene now;
  invite(now);
  now.change_table({});
  now.open_lane();
  now.meet();
  CHECK(now.got<wire::StreamSubscribe>().size() == 2);
}

TEST_CASE("chunk exchange: after a restart, the node asks for invites, and streams go on",
          "[actor][chunks]") {
  const std::string actor = GENERATE("store", "retrieval", "downloads", "streams");
  scene now;
  const auto before = begin_stream(now);
  CHECK_FALSE(now.got<wire::ChunksSynced>().at(0)->forgot());
  now.actors.kill(actor);
  now.on.pass(10s);
  REQUIRE(now.mounted == 3); // the lanes of streams, feeds and custody
  now.open_lane();
  CHECK(now.got<wire::ChunksSynced>().at(0)->forgot());
  invite(now);
  const auto after = now.got<wire::StreamSubscribe>();
  REQUIRE(after.size() == 2);
  CHECK(after[0]->id() > before[1]); // the peer may still know the others
  deliver(now, after[1]->id(), 1);
  now.on.pass(1s);
  CHECK(confirmed(now) == 1);
}

TEST_CASE("chunk exchange: when a lane opens again, the peer hears what this node could not tell it",
          "[actor][chunks]") {
  scene now;
  const auto before = begin_stream(now);
  now.got<wire::ChunksSynced>();
  now.give_credit(now.peer, 0);
  REQUIRE(now.got<wire::StreamUnsubscribe>().empty());
  now.open_lane();
  const auto left = now.got<wire::StreamUnsubscribe>(); // otherwise the peer would keep them for ever
  REQUIRE(left.size() == 2);
  CHECK(left[0]->id() == before[0]);
  CHECK(now.got<wire::StreamSubscribe>().size() == 2);
  CHECK(now.got<wire::ChunksSynced>().size() == 1);
}

TEST_CASE("chunk exchange: each invite that leads to nothing is answered", "[actor][chunks]") {
  const auto answer_to = [](scene& now, const stream_name& stream, std::uint64_t last) {
    now.say(invite_frame(stream, 0, last));
    const auto refused = now.got<wire::StreamRefused>();
    REQUIRE(refused.size() == 1);
    CHECK(stream_in(*refused[0]) == stream);
    return quit_reason{refused[0]->why()};
  };
  const bool syncs = GENERATE(true, false);
  scene now{{.quota = 1'000'000, .syncs = syncs}};
  now.open_lane();
  CHECK(answer_to(now, {"NONE", {}}, 1) == quit_reason::unknown_stream);
  if (!syncs) {
    CHECK(answer_to(now, stream_of_file({}), 2) == quit_reason::unknown_stream);
    return;
  }
  CHECK(answer_to(now, stream_of_file({}), 1'000) == quit_reason::no_room);
  for (std::uint8_t i = 1; i <= downstream::files_from_peer_max; ++i)
    now.say(invite_frame(stream_of_file({i}), 0, 2));
  CHECK(now.got<wire::StreamRefused>().empty());
  CHECK(answer_to(now, stream_of_file({}), 2) == quit_reason::too_many);
}

TEST_CASE("chunk exchange: the first refusals wait until the lane is open", "[actor][chunks]") {
  scene now{{.quota = 1'000'000}};
  for (std::uint8_t i = 0; i < 100; ++i)
    now.say(invite_frame(stream_of_file({i}), 0, 1'000));
  now.change_table({});
  now.open_lane();
  CHECK(now.got<wire::StreamRefused>().size() == downstream::files_from_peer_max);
}

TEST_CASE(
  "chunk exchange: a stream whose chunks cannot be stored begins again, after longer and longer pauses",
  "[actor][chunks]") {
  scene now{{.quota = 10}};
  auto id = begin_stream(now)[1];
  for (const auto pause : {1'000ms, 2'000ms, 4'000ms, 8'000ms}) {
    now.say(offered_frame(id, 1, 1, 1, {address_of_chunk(peer_chunk())}));
    CHECK(now.got<wire::StreamUnsubscribe>().size() == 2); // otherwise the peer would soon have too many
    CHECK_FALSE(is_synced(now));
    now.on.pass(pause - 1ms);
    CHECK(now.got<wire::StreamSubscribe>().empty());
    now.on.pass(pause / 4);
    id = now.got<wire::StreamSubscribe>().at(1)->id();
  }
  CHECK(now.actors.restarts() == 0);
}

TEST_CASE("chunk exchange: a peer is told that its chunks are stored when a power cut cannot take them",
          "[actor][chunks]") {
  scene now;
  now.add({0x80}); // the first chunk of a bin needs a sync of its own
  const auto ids = begin_stream(now);
  now.disk->fail(disk_call::sync, store::store_errc::io_failed);
  deliver(now, ids[1], 1);
  now.on.pass(15s);
  CHECK(confirmed(now) == 0);
  CHECK(now.on.log().has("new chunks could not be written"));
  now.disk->heal();
  now.on.pass(1min);
  CHECK(confirmed(now) == 1);
}

TEST_CASE("chunk exchange: chunks that come soon after each other share a sync", "[actor][chunks]") {
  scene now;
  const auto ids = begin_stream(now);
  deliver(now, ids[1], 1);
  const auto before = now.disk->syncs;
  for (std::uint16_t number = 2; number <= 10; ++number)
    deliver(now, ids[0], number);
  CHECK(confirmed(now) == 0);
  now.on.pass(1s);
  CHECK(confirmed(now) == 10);
  CHECK(now.disk->syncs == before + 1);
}

TEST_CASE("chunk exchange: an offered chunk that is here needs a sync only if it is not durable",
          "[actor][chunks]") {
  scene now;
  const auto ids = begin_stream(now);
  deliver(now, ids[1], 1);
  now.on.pass(1s);
  now.add(address_of_chunk(peer_chunk(2)), peer_chunk(2));
  const auto before = now.disk->syncs;
  for (const std::uint64_t number : {2U, 3U}) {
    now.say(offered_frame(ids[0], number, number, number, {address_of_chunk(peer_chunk(2))}));
    now.on.pass(2s);
    CHECK(confirmed(now) == number);
    CHECK(now.disk->syncs == before + 1);
    CHECK(now.after_power_cut()->status().value().chunks == 2);
  }
}

TEST_CASE("chunk exchange: of a long offer, exactly the missing chunks are wanted", "[actor][chunks]") {
  scene now;
  const auto ids = begin_stream(now);
  std::vector<digest> offered;
  for (std::uint16_t number = 0; number < batch_max; ++number) {
    offered.push_back(address_of_chunk(peer_chunk(number)));
    if (number % 37 != 0)
      now.add(offered.back(), peer_chunk(number));
  }
  now.say(offered_frame(ids[0], 2, batch_max + 1, batch_max + 1, offered));
  const auto answer = now.got<wire::StreamWanted>().at(0);
  for (std::size_t place = 0; place < batch_max; ++place)
    CHECK(is_wanted(*answer, place) == (place % 37 == 0));
}

TEST_CASE("chunk exchange: with a lower depth, streams look again for what was deleted", "[actor][chunks]") {
  const bool deletes = GENERATE(true, false);
  scene now{{.quota = 10'000, .self = {0x81}}}; // in bin 0 of the peer, which does not count on it
  deliver(now, begin_stream(now, 4)[1], 1);
  now.add({1}, bytes(4'000));
  now.count_as_safe();
  now.add({0x82}, bytes(4'000));
  if (deletes)
    now.add({0x83}, bytes(4'000)); // takes the place of those that belong on other nodes
  now.meet(5);
  CHECK(now.got<wire::StreamSubscribe>().empty());
  now.meet(0);
  CHECK(now.got<wire::StreamSubscribe>().size() == (deletes ? 2 : 0));
  now.on.pass(steady_depth::settled_after);
  CHECK(confirmed(now) == (deletes ? 0 : 1));
}

TEST_CASE("chunk exchange: a node keeps the bins that a neighbour counts on it for", "[actor][chunks]") {
  scene now;
  deliver(now, begin_stream(now, 4)[1], 1); // bin 0 of a peer that is in bin 7
  now.count_as_safe();
  CHECK(now.stored().collect_garbage(false).value() == 0);
  now.give_credit(now.peer, 0);
  now.count_as_safe();
  CHECK(now.stored().collect_garbage(false).value() > 0);
}

TEST_CASE("chunk exchange: what had come does not count if the depth falls while a stream begins",
          "[actor][chunks]") {
  const auto steps = GENERATE(range(0, 6));
  scene now{{.quota = 10'000, .self = {0x81}}}; // in bin 0 of the peer, which does not count on it
  deliver(now, begin_stream(now, 4)[1], 1);
  now.add({1}, bytes(4'000));
  now.count_as_safe();
  now.add({0x82}, bytes(4'000));
  now.add({0x83}, bytes(4'000));
  invite(now);
  for (int i = 0; i < steps; ++i)
    now.on.run_one();
  store::tell<&chunk_store::set_depth>(now.service->store, {0, true});
  const auto asked = now.got<wire::StreamSubscribe>();
  REQUIRE_FALSE(asked.empty());
  CHECK(asked.back()->first() == 1); // the chunk that was deleted
}

TEST_CASE("chunk exchange: a node is not synced before it knows what it lacks", "[actor][chunks]") {
  scene now;
  now.open_lane();
  CHECK_FALSE(is_synced(now)); // there is no full node that could tell it
  now.meet();
  REQUIRE(is_synced(now));
  invite(now, 0);
  CHECK_FALSE(is_synced(now)); // the answer comes before that of the store
  CHECK(is_synced(now));
}

TEST_CASE("chunk exchange: a lane that closes while its actor restarts does not count as open",
          "[actor][chunks]") {
  scene now;
  begin_stream(now);
  REQUIRE_FALSE(is_synced(now));
  now.actors.kill("streams");
  now.on.pass(10s); // nobody says that the lane has closed
  REQUIRE(now.mounted == 3); // the lanes of streams, feeds and custody
  CHECK(is_synced(now)); // nothing is missing that a connected peer has
}

TEST_CASE("chunk exchange: invites are kept while the connection is gone for a moment", "[actor][chunks]") {
  scene now;
  begin_stream(now);
  now.on.pass(2min);
  now.give_credit(now.peer, 0);
  now.change_table({});
  now.open_lane();
  now.meet();
  CHECK(now.got<wire::StreamSubscribe>().size() == 2);
}

TEST_CASE("chunk exchange: a light node's file is not confirmed after an error of the store",
          "[actor][chunks]") {
  const auto call = GENERATE(disk_call::read, disk_call::append, disk_call::sync);
  scene now;
  now.open_lane();
  const auto text = random_text(20'000);
  REQUIRE(now.put(text.substr(0, 2 * chunk_size))); // these chunks are here already
  const auto before = now.count();
  now.disk->fail(call, store::store_errc::io_failed);
  CHECK_FALSE(hand_over(now, text));
  CHECK(quit_reason{now.got<wire::StreamRefused>().at(0)->why()} == quit_reason::failed);
  now.disk->heal();
  now.on.pass(1min);
  CHECK(now.count() == before);
  CHECK(hand_over(now, text));
  CHECK(now.has_all(chunks_of(text)));
}

// ---- streams that the node sends

TEST_CASE("chunk exchange: a subscription before the lane is open is dropped, and an invite follows",
          "[actor][chunks]") {
  scene now;
  now.meet();
  now.add({0x80});
  now.say(subscribe_frame(2, stream_of_bin(0), 1, 1));
  now.on.run();
  now.open_lane();
  CHECK(now.got<wire::StreamOffered>().empty());
  CHECK(now.got<wire::StreamInvite>().size() == 1);
  now.say(subscribe_frame(2, stream_of_bin(0), 1, 1));
  CHECK(now.got<wire::StreamOffered>().size() == 1);
}

TEST_CASE("chunk exchange: a peer that enters the overlay again is invited again", "[actor][chunks]") {
  scene now;
  now.open_lane();
  CHECK(invites_with(now, {now.neighbour()}) == 0); // there are no chunks
  now.add({0x80});
  now.add({0x10});
  CHECK(invites_with(now, {now.neighbour()}) == 2);
  CHECK(invites_with(now, {now.neighbour()}) == 0);
  CHECK(invites_with(now, {}) == 0); // this ends its streams
  CHECK(invites_with(now, {now.neighbour()}) == 2);
}

TEST_CASE("chunk exchange: a peer that has forgotten its streams is invited again", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.add({0x80});
  REQUIRE(invites_with(now, {now.neighbour()}) == 1);
  now.say(subscribe_frame(2, stream_of_bin(0), 1, 0));
  now.say(make_frame(wire::CreateChunksSynced, false, false, false));
  CHECK(now.got<wire::StreamInvite>().empty());
  now.say(make_frame(wire::CreateChunksSynced, false, true, false));
  CHECK(now.got<wire::StreamInvite>().size() == 1);
  now.say(subscribe_frame(2, stream_of_bin(0), 1, 0)); // the id is free again
  CHECK(now.got<wire::StreamOffered>().size() == 2);
  CHECK(now.faults == 0);
}

TEST_CASE("chunk exchange: only a peer that should have chunks can say that it has them", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.add({0x80});
  const auto only_here_after_news = [&] {
    now.say(stored_frame(stream_of_bin(0), 1));
    now.on.run();
    return now.state().only_here;
  };
  CHECK(only_here_after_news() == 1);
  CHECK(invites_with(now, {now.neighbour()}) == 1);
  CHECK(only_here_after_news() == 0);
}

TEST_CASE("chunk exchange: the copies of a peer that has left during a restart do not count",
          "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.meet();
  now.add({0x80});
  now.say(stored_frame(stream_of_bin(0), 1));
  now.on.run();
  REQUIRE(now.state().only_here == 0);
  now.actors.kill("streams");
  now.change_table({});
  now.on.pass(10s);
  CHECK(now.state().only_here == 1);
}

TEST_CASE("chunk exchange: with two full peers, the word of one does not make chunks deletable",
          "[actor][chunks]") {
  scene now{{.quota = 100'000}};
  const overlay::member other{key_pair::from_seed({1}).id(), digest{2}, overlay::role::full};
  now.open_lane();
  now.give_credit(other.who, 1u << 20);
  now.change_table({now.neighbour(), other});
  const auto first = random_text(60'000);
  const auto second = random_text(60'001);
  REQUIRE(now.stored().release(now.put(first).value())); // as if they had come from others
  const auto claims_all = [&](const peer_id& who) {
    for (std::size_t bin = 0; bin < bin_count; ++bin)
      now.say_as(who, stored_frame(stream_of_bin(bin), 1'000'000));
    now.on.run();
  };
  claims_all(now.peer);
  claims_all(now.peer);
  const auto refused = now.put(second);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().status == 507);
  CHECK(now.has_all(chunks_of(first)));
  claims_all(other.who);
  std::optional<expected<digest, chunk_problem>> accepted;
  now.users().put(whole_body(second), scene::keep_in(accepted));
  const auto echo = quit_frame(now.got<wire::StreamUnsubscribe>().at(0)->id(), quit_reason::unsubscribed);
  now.say(echo);
  now.say_as(other.who, echo);
  now.on.run();
  CHECK(accepted.value());
}

TEST_CASE("chunk exchange: after a start, the earlier depth counts until the overlay's is steady",
          "[actor][chunks]") {
  scene now{{.depth_before = 8}};
  now.open_lane();
  now.add({0x80});
  now.add({0x10});
  CHECK(invites_with(now, {now.neighbour()}) == 0);
  now.on.pass(steady_depth::settled_after - 1s);
  CHECK(now.got<wire::StreamInvite>().empty());
  now.on.pass(1s);
  CHECK(now.got<wire::StreamInvite>().size() == 2);
}

TEST_CASE("chunk exchange: a change of the table only concerns streams that begin or end",
          "[actor][chunks]") {
  scene now;
  now.open_lane();
  const overlay::member other{key_pair::from_seed({1}).id(), digest{2}, overlay::role::full};
  now.meet();
  now.say(subscribe_frame(2, stream_of_bin(0), 1, 0));
  now.on.run();
  // Nobody tells the server about this chunk yet. An offer would show that it has looked without a reason.
  const auto tell_changes = std::exchange(now.home->tell_changes, [](chunk_store&) {});
  now.add({0x80});
  now.on.pass(1s);
  now.change_table({now.neighbour(), other});
  now.on.pass(1s);
  CHECK(now.got<wire::StreamOffered>().empty());
  tell_changes(now.stored());
  now.on.pass(1s);
  CHECK(now.got<wire::StreamOffered>().size() == 1);
  now.say(wanted_frame(2, {false}, 2, 0, true));
  now.on.pass(1s);
  now.change_table({other});
  now.on.pass(1s);
  CHECK(now.got<wire::StreamQuit>().size() == 1);
}

TEST_CASE("chunk exchange: a live stream without a range begins at the cursor, as in Swarm",
          "[actor][chunks]") {
  const auto cursor = GENERATE(as<std::uint8_t>{}, 0, 10);
  scene now;
  now.open_lane();
  now.meet();
  for (std::uint8_t i = 0; i < cursor; ++i)
    now.add({0x80, i});
  now.say(subscribe_frame(2, stream_of_bin(0), 0, 0));
  now.on.pass(1s);
  now.add({0x81});
  now.on.pass(1s);
  CHECK(now.got<wire::StreamOffered>().at(0)->first() == (cursor == 0 ? 1u : 10u));
}

TEST_CASE("chunk exchange: peers hear of chunks that get new numbers", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.meet();
  const auto text = random_text(100'000);
  REQUIRE(now.put(text));
  now.say(subscribe_frame(2, stream_of_bin(0), now.stored().summary().newest[0] + 1, 0));
  now.on.pass(1s);
  REQUIRE(now.got<wire::StreamOffered>().empty());
  REQUIRE(now.put(text));
  now.on.pass(1s);
  const auto is_in_bin = [](const auto& chunk) { return chunk.first[0] >= 0x80; };
  CHECK(std::ssize(hashes_in(*now.got<wire::StreamOffered>().at(0))) ==
        std::ranges::count_if(chunks_of(text), is_in_bin));
}

// ---- single chunks

TEST_CASE("chunk exchange: who asks for a chunk when it has just come gets it, too", "[actor][chunks]") {
  const auto steps = GENERATE(range(0, 5)); // how far the answer has got
  std::vector<bytes> found;
  scene now;
  now.meet();
  const auto chunk = peer_chunk();
  want(now, address_of_chunk(chunk), found);
  now.say_about_chunk(answer_frame(now.got<wire::ChunkRequest>().at(0)->id(), &chunk));
  for (int i = 0; i < steps; ++i)
    now.on.run_one();
  want(now, address_of_chunk(chunk), found);
  CHECK(now.got<wire::ChunkRequest>().empty());
  CHECK(found == std::vector{chunk, chunk});
}

TEST_CASE("chunk exchange: recent chunks need no store, until newer ones replace them", "[actor][chunks]") {
  std::vector<bytes> found;
  scene now;
  now.meet(4); // the chunks belong on other nodes
  now.answer_requests();
  const auto requests_for = [&](std::uint16_t number) {
    const auto chunk = peer_chunk(number);
    now.elsewhere[address_of_chunk(chunk)] = chunk;
    want(now, address_of_chunk(chunk), found);
    return now.got<wire::ChunkRequest>().size();
  };
  CHECK(requests_for(0) == 1);
  CHECK(requests_for(0) == 0);
  CHECK(found == std::vector{peer_chunk(), peer_chunk()});
  CHECK(now.count() == 0);
  for (std::uint16_t number = 1; number <= retrieval::recent_max; ++number)
    requests_for(number);
  CHECK(requests_for(0) == 1);
}

TEST_CASE("chunk exchange: users and peers get stored chunks in the same way", "[actor][chunks]") {
  std::vector<bytes> found;
  scene now;
  now.meet();
  const auto chunk = peer_chunk();
  now.add(address_of_chunk(chunk), chunk);
  want(now, address_of_chunk(chunk), found);
  now.say_about_chunk(request_frame(7, address_of_chunk(chunk), 1));
  const auto answers = now.got<wire::ChunkAnswer>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0]->id() == 7);
  CHECK(to_bytes(bytes_in(answers[0]->data())) == chunk);
  CHECK(found == std::vector<bytes>(1, chunk));
  CHECK(now.got<wire::ChunkRequest>().empty());
}

TEST_CASE("chunk exchange: a chunk that is elsewhere does not wait for the store", "[actor][chunks]") {
  std::vector<bytes> found;
  scene now;
  now.meet();
  std::size_t orders = 0;
  now.home->tell_changes = [&](chunk_store&) { ++orders; };
  want(now, {0x80}, found);
  CHECK(now.got<wire::ChunkRequest>().size() == 1);
  CHECK(orders == 0);
}

TEST_CASE("chunk exchange: a file of one chunk is served without a read of the store", "[actor][chunks]") {
  scene now;
  const auto text = random_text(chunk_size);
  now.meet_holder(chunks_of(text));
  const auto answer = now.serve("GET", "/*", "/" + to_hex(root_of(text)));
  now.actors.kill("store");
  CHECK(now.read(answer.file.value().open(100, 50)).value() == text.substr(100, 50));
}

TEST_CASE("chunk exchange: retrieved chunks are stored together, and at last when no more come",
          "[actor][chunks]") {
  std::vector<bytes> found;
  scene now;
  now.meet();
  now.answer_requests();
  now.unanswered.insert({0x80});
  want(now, {0x80}, found);
  for (std::uint16_t number = 0; number < 300; ++number) {
    const auto chunk = peer_chunk(number);
    now.elsewhere[address_of_chunk(chunk)] = chunk;
    want(now, address_of_chunk(chunk), found);
    now.on.run();
  }
  CHECK(now.count() == 256);
  now.on.pass(30s);
  CHECK(now.has_all(now.elsewhere));
}

TEST_CASE("chunk exchange: searches that fail one after the other keep no chunk from the store",
          "[actor][chunks]") {
  std::vector<bytes> found;
  scene now;
  now.meet();
  now.answer_requests();
  now.elsewhere[address_of_chunk(peer_chunk(1))] = peer_chunk(1);
  for (std::uint8_t second = 0; second < 2; ++second) {
    now.unanswered.insert({0x80, second});
    want(now, {0x80, second}, found);
    if (second == 0)
      want(now, address_of_chunk(peer_chunk(1)), found);
    now.on.pass(1s);
  }
  CHECK(now.count() == 1);
}

TEST_CASE("chunk exchange: a retrieved chunk does not appear in the store after gc", "[actor][chunks]") {
  const bool has_other_search_failed = GENERATE(false, true);
  std::vector<bytes> found;
  scene now;
  now.meet();
  now.answer_requests();
  if (!has_other_search_failed)
    now.unanswered.insert({0x80});
  want(now, {0x80}, found);
  now.on.run();
  now.elsewhere[address_of_chunk(peer_chunk(1))] = peer_chunk(1);
  want(now, address_of_chunk(peer_chunk(1)), found);
  now.on.run();
  CHECK(now.count() == (has_other_search_failed ? 1 : 0));
  CHECK(now.ask<std::uint64_t>([&](auto done) { now.users().collect_garbage(true, done); }).value() > 0);
  now.on.pass(30s);
  CHECK(now.count() == 0);
}

TEST_CASE("chunk exchange: chunks that are read together keep their lengths and places", "[actor][chunks]") {
  scene now;
  const auto text = random_text(100 * chunk_size + 5);
  REQUIRE(now.put(text));
  std::vector<digest> addresses;
  std::vector<bytes> contents;
  for (const auto& [address, chunk] : chunks_of(text)) {
    addresses.push_back(address);
    contents.push_back(chunk);
  }
  CHECK(now.stored().read(addresses).value() == contents);
  addresses[20][0] ^= 1U; // It still passes the filter.
  contents[20].clear();
  CHECK(now.stored().read(addresses).value() == contents);
}

} // namespace exchange_actor_test
