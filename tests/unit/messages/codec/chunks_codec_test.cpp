// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/chunks_codec.hpp"

#include "messages/codec/frame_reader.hpp"
#include "messages/codec/frame_writer.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

namespace chunks_codec_test {

using namespace troupe;
using namespace troupe::chunks;

template <class Table>
flat<Table> frame_in(const chunk_ptr& frames) {
  const auto run = frames_in(frames);
  REQUIRE(run.items.size() == 1);
  REQUIRE(run.items[0].type == frame_type_v<Table>);
  return flat<Table>::adopt(run.owner, run.owner->data() + run.items[0].offset, run.items[0].length).value();
}
template <class Table, class Message>
auto again(const Message& what) {
  return decode(*frame_in<Table>(encode(what)));
}

const stream_name bin{"SYNC", {16}};
const auto some = sha256(as_bytes("a"));

TEST_CASE("chunks codec: requests are decoded as they were encoded", "[unit][chunks]") {
  const auto request = again<wire::ChunkRequest>(request_message{7, some, 3});
  REQUIRE(request);
  CHECK(request->id == 7);
  CHECK(request->address == some);
  CHECK(request->hops == 3);
  CHECK(again<wire::ChunkCancel>(cancel_message{8})->id == 8);
  CHECK(again<wire::ChunksSynced>(synced_message{true})->synced);
  CHECK(again<wire::StreamStored>(stored_message{{"SYNC", {3}}, 9})->last == 9);

  const bytes data(span_size, 5);
  const auto answer = frame_in<wire::ChunkAnswer>(encode_answer(9, data));
  CHECK(view_of(*answer)->id == 9);
  CHECK(to_bytes(*view_of(*answer)->data) == data);
  const auto miss = frame_in<wire::ChunkAnswer>(encode_answer(9, std::nullopt));
  REQUIRE(view_of(*miss));
  CHECK_FALSE(view_of(*miss)->data);
}

TEST_CASE("chunks codec: a peer that knows fewer kinds of chunks confirms nothing", "[unit][chunks]") {
  const auto old = make_frame(wire::CreateStreamStoredDirect, "SYNC", &bin.key, 9U, std::uint8_t{1});
  CHECK_FALSE(is_valid(*frame_in<wire::StreamStored>(old)));
}

TEST_CASE("chunks codec: messages of streams are decoded as they were encoded", "[unit][chunks]") {
  const auto invite = again<wire::StreamInvite>(invite_message{bin, 5, 100});
  REQUIRE(invite);
  CHECK(invite->stream == bin);
  CHECK(invite->epoch == 5);
  CHECK(invite->last == 100);
  const auto subscribe = again<wire::StreamSubscribe>(subscribe_message{3, bin, 101, 0});
  REQUIRE(subscribe);
  CHECK(subscribe->id == 3);
  CHECK(subscribe->stream == bin);
  CHECK(subscribe->first == 101);
  CHECK(subscribe->last == 0);
  const auto offered = again<wire::StreamOffered>(offered_message{3, 5, 8, 9, {some, {1}}, {1, 2}});
  REQUIRE(offered);
  CHECK(offered->id == 3);
  CHECK(offered->first == 5);
  CHECK(offered->last == 8);
  CHECK(offered->newest == 9);
  CHECK(offered->hashes == std::vector<digest>{some, {1}});
  CHECK(offered->proof == bytes{1, 2});
  CHECK(again<wire::StreamOffered>(offered_message{3, 5, 8, 9, {}})->hashes.empty());
  const auto wanted = again<wire::StreamWanted>(wanted_message{3, {true, false, true}, 9, 20, false});
  REQUIRE(wanted);
  CHECK(wanted->wanted == std::vector<bool>{true, false, true, false, false, false, false, false});
  CHECK(wanted->first == 9);
  CHECK(wanted->last == 20);
  CHECK_FALSE(wanted->more);
  CHECK(again<wire::StreamUnsubscribe>(unsubscribe_message{4})->id == 4);
  CHECK(again<wire::StreamQuit>(quit_message{4, quit_reason::unsubscribed})->why ==
        quit_reason::unsubscribed);
  const auto refused = again<wire::StreamRefused>(refused_message{bin, quit_reason::no_room});
  REQUIRE(refused);
  CHECK(refused->stream == bin);
  CHECK(refused->why == quit_reason::no_room);
}

TEST_CASE("chunks codec: wanted chunks are bits, the lowest first", "[unit][chunks]") {
  const auto frame = frame_in<wire::StreamWanted>(encode(wanted_message{1, {true, false, true}, 9, 0}));
  REQUIRE(frame->wanted()->size() == 1);
  CHECK(frame->wanted()->Get(0) == 0x05);
  std::vector<bool> many(batch_max);
  many[9] = many.back() = true;
  CHECK(again<wire::StreamWanted>(wanted_message{1, many})->wanted == many);
}

/// An offer with so many bytes of hashes.
auto offer_with(std::size_t size) {
  flatbuffers::FlatBufferBuilder with;
  with.Finish(wire::CreateStreamOffered(with, 1, 1, 1'000, 1'000, with.CreateVector(bytes(size))));
  return decode(*frame_in<wire::StreamOffered>(single_frame<wire::StreamOffered>(with)));
}

TEST_CASE("chunks codec: limits of offers", "[unit][chunks]") {
  CHECK(offer_with(64));
  CHECK_FALSE(offer_with(40)); // as Swarm refuses it
  CHECK(offer_with(batch_max * sizeof(digest)));
  CHECK_FALSE(offer_with((batch_max + 1) * sizeof(digest)));
  CHECK(again<wire::StreamOffered>(offered_message{1, 1, 1, 1, {}, bytes(proof_max)}));
  CHECK_FALSE(again<wire::StreamOffered>(offered_message{1, 1, 1, 1, {}, bytes(proof_max + 1)}));
  CHECK_FALSE(again<wire::StreamOffered>(offered_message{1, 2, 1, 1, {}}));
}

TEST_CASE("chunks codec: limits of other messages", "[unit][chunks]") {
  CHECK(again<wire::StreamInvite>(invite_message{{std::string(16, 'a'), bytes(32)}, 1, 1}));
  CHECK_FALSE(again<wire::StreamInvite>(invite_message{{std::string(17, 'a'), {}}, 1, 1}));
  CHECK_FALSE(again<wire::StreamInvite>(invite_message{{"", {}}, 1, 1}));
  CHECK_FALSE(again<wire::StreamSubscribe>(subscribe_message{1, {"SYNC", bytes(33)}, 1, 1}));
  CHECK_FALSE(again<wire::StreamSubscribe>(subscribe_message{1, bin, 2, 1}));
  CHECK_FALSE(again<wire::StreamWanted>(wanted_message{1, {}, 2, 1}));
  CHECK_FALSE(again<wire::StreamWanted>(wanted_message{1, std::vector<bool>(batch_max + 1)}));
  CHECK_FALSE(again<wire::StreamQuit>(quit_message{1, static_cast<quit_reason>(0)}));
  CHECK_FALSE(again<wire::StreamQuit>(quit_message{1, static_cast<quit_reason>(6)}));
  CHECK_FALSE(again<wire::StreamRefused>(refused_message{{"", {}}, quit_reason::failed}));
  CHECK_FALSE(again<wire::StreamRefused>(refused_message{bin, static_cast<quit_reason>(0)}));
  CHECK_FALSE(again<wire::StreamRefused>(refused_message{bin, static_cast<quit_reason>(7)}));
  for (const auto size : {std::size_t{0}, span_size - 1, chunk_data_max + 1})
    CHECK_FALSE(view_of(*frame_in<wire::ChunkAnswer>(encode_answer(1, bytes(size)))));
  CHECK(view_of(*frame_in<wire::ChunkAnswer>(encode_answer(1, bytes(chunk_data_max)))));
}

TEST_CASE("chunks codec: many chunks are sent in few buffers, and few in a small one", "[unit][chunks]") {
  std::vector<bytes> chunks;
  for (std::uint8_t i = 0; i < 64; ++i)
    chunks.emplace_back(i % 10 == 9 ? 0 : chunk_data_max - i, i);
  const auto made = encode_deliveries(6, chunks);
  CHECK(made.size() == 4);
  std::erase_if(chunks, [](const auto& one) { return one.empty(); });
  std::size_t next = 0;
  for (const auto& frames : made) {
    const auto run = frames_in(frames);
    for (const auto& at : run.items) {
      const auto frame =
        flat<wire::StreamDelivery>::adopt(run.owner, run.owner->data() + at.offset, at.length).value();
      REQUIRE(next < chunks.size());
      CHECK(view_of(*frame)->id == 6);
      CHECK(to_bytes(view_of(*frame)->data) == chunks[next++]);
    }
  }
  CHECK(next == chunks.size());

  for (const auto size : {span_size, span_size + 1, span_size + 2, span_size + 7, chunk_data_max}) {
    const auto few = encode_deliveries(6, {bytes(size), bytes(size)});
    REQUIRE(few.size() == 1);
    CHECK(few[0]->capacity() < 2 * size + 200);
  }
  CHECK(encode_deliveries(6, {{}}).empty());
}

} // namespace chunks_codec_test
