// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/hex.hpp"
#include "messages/codec/pubsub_codec.hpp"
#include "messages/codec/uvarint.hpp"
#include "messages/crypto/keys.hpp"

#include <catch2/catch.hpp>

namespace pubsub_codec_test {

using namespace troupe;
using namespace troupe::pubsub;

const bytes first{1, 2, 3};
const bytes second{0xff, 0, 0xfe}; // ids are no text
const std::string_view topic = "chat";

TEST_CASE("pubsub codec: an RPC with one entry of each kind keeps them all", "[unit][pubsub]") {
  rpc_writer writer;
  REQUIRE(writer.empty());
  writer.subscribe(topic, true);
  writer.subscribe("other", false);
  writer.publish(encode_message(topic, as_bytes("hello")));
  writer.ihave(topic, {first, second});
  writer.iwant({first});
  writer.graft(topic);
  writer.prune("other", 60);
  writer.idontwant({second});
  const auto encoded = writer.take();
  REQUIRE(writer.empty());

  const auto read = decode_rpc(as_bytes(encoded)).value();
  REQUIRE(read.subscriptions.size() == 2);
  REQUIRE(read.subscriptions[0].on);
  REQUIRE(read.subscriptions[0].topic == topic);
  REQUIRE_FALSE(read.subscriptions[1].on);
  REQUIRE(read.messages.size() == 1);
  REQUIRE(as_text(read.messages[0].data) == "hello");
  REQUIRE(read.messages[0].topic == topic);
  REQUIRE_FALSE(read.messages[0].from);
  REQUIRE_FALSE(read.messages[0].signed_by);
  REQUIRE(read.ihave.size() == 1);
  REQUIRE(read.ihave[0].topic == topic);
  REQUIRE(read.ihave[0].ids.size() == 2);
  REQUIRE(to_bytes(read.ihave[0].ids[1]) == second);
  REQUIRE(to_bytes(read.iwant.at(0)) == first);
  REQUIRE(read.graft.at(0) == topic);
  REQUIRE(read.prune.at(0).topic == "other");
  REQUIRE(read.prune.at(0).backoff_s == 60);
  REQUIRE(to_bytes(read.idontwant.at(0)) == second);
}

TEST_CASE("pubsub codec: the bytes are those of libp2p's rpc.proto", "[unit][pubsub]") {
  rpc_writer writer;
  writer.subscribe("t", true);
  writer.publish(encode_message("t", as_bytes("hi")));
  writer.graft("t");
  REQUIRE(to_hex(as_bytes(writer.take())) == "0a05080112017412071202686922017"
                                             "41a051a030a0174");
}

TEST_CASE("pubsub codec: a signature covers author, data, number and topic, in this order",
          "[unit][pubsub]") {
  const auto key = key_pair::from_seed({7});
  auto encoded = encode_message(topic, as_bytes("hello"), key.id(), 5);
  const auto covered = signed_part(*decode_message(encoded));
  REQUIRE(covered == to_bytes(as_bytes("libp2p-pubsub:" + std::string{as_text(encoded)})));
  add_signature(encoded, key.sign(covered));
  REQUIRE(signed_part(*decode_message(encoded)) == covered);

  const auto read = decode_message(encoded).value();
  REQUIRE(to_bytes(*read.from) == to_bytes(key.id().multihash()));
  REQUIRE(to_hex(*read.seqno) == "0000000000000005");
  REQUIRE(verify_ed25519(key.id(), signed_part(read), *read.signed_by));
}

TEST_CASE("pubsub codec: malformed and oversized RPCs are refused", "[unit][pubsub]") {
  REQUIRE(decode_rpc({}).has_value());
  REQUIRE(decode_rpc(bytes(rpc_size_max + 1)).error() == codec_errc::too_long);
  REQUIRE(decode_rpc(from_hex("0a05").value()).error() == codec_errc::malformed);     // cut off
  REQUIRE(decode_rpc(from_hex("12020a05").value()).error() == codec_errc::malformed); // inside a message
  REQUIRE(decode_rpc(from_hex("1a031a010a").value()).error() == codec_errc::malformed);
  REQUIRE(decode_rpc(from_hex("7801").value()).has_value()); // an unknown field

  const std::vector<byte_view> ids(rpc_entries_max, first);
  rpc_writer writer;
  writer.iwant(ids);
  REQUIRE(decode_rpc(as_bytes(writer.take())).value().iwant.size() == rpc_entries_max);
  // go-libp2p may announce more, so the excess is ignored.
  writer.iwant(ids);
  writer.iwant({first});
  writer.ihave(topic, ids);
  writer.ihave("other", {first});
  const auto encoded = writer.take();
  const auto read = decode_rpc(as_bytes(encoded)).value();
  REQUIRE(read.iwant.size() == rpc_entries_max);
  std::size_t announced_ids = 0;
  for (const auto& part : read.ihave)
    announced_ids += part.ids.size();
  REQUIRE(announced_ids == rpc_entries_max);
  REQUIRE(read.ihave.back().ids.empty());
  for (std::size_t i = 0; i <= rpc_entries_max; ++i)
    writer.subscribe("t", true);
  REQUIRE(decode_rpc(as_bytes(writer.take())).error() == codec_errc::too_long);
}

TEST_CASE("pubsub codec: a signature covers unknown fields, and unsigned bytes are not passed on",
          "[unit][pubsub]") {
  const auto plain = encode_message(topic, as_bytes("hello"), key_pair::from_seed({7}).id(), 5);
  const auto joined = [](std::string_view before, byte_view middle, std::string_view after) {
    return from_hex(std::string{before} + to_hex(middle) + std::string{after}).value();
  };
  const auto covered = [](const bytes& encoded) { return signed_part(decode_message(encoded).value()); };
  const auto forwarded = [](const bytes& encoded) {
    return to_bytes(message_in(*frame_message(decode_message(encoded).value())));
  };
  const auto extended = joined("", plain, "4a026869"); // field 9
  CHECK(covered(extended) == joined("", covered(plain), "4a026869"));
  CHECK(covered(joined("4a026869", plain, "")) == covered(extended));
  CHECK(forwarded(extended) == extended);
  const auto smuggled = joined("12026869", plain, ""); // an earlier value of the data
  CHECK(covered(smuggled) == covered(plain));
  CHECK(forwarded(smuggled) == plain);
  CHECK(decode_message(joined("", plain, "1001"))->has_wrong_type);
}

TEST_CASE("pubsub codec: bundles stay within the limits of rust-libp2p, and lose nothing", "[unit][pubsub]") {
  rpc_writer writer;
  const bytes id(46);
  const std::vector<byte_view> ids(3'000, id);
  for (std::size_t i = 0; i < 1'200; ++i) {
    writer.subscribe(std::string(100, 't'), true);
    writer.publish(encode_message(topic, bytes(i < 1'100 ? 1 : 3'000)));
    writer.graft(topic);
  }
  writer.ihave(topic, ids);
  writer.iwant(ids);
  std::size_t entries = 0;
  for (const auto& frame : writer.take_frames()) {
    const auto encoded = frame->view().subspan(read_uvarint(frame->view())->size);
    const auto read = decode_rpc(encoded).value();
    auto control = encoded.size();
    for (const auto& message : read.messages)
      control -= message.encoded.size() + 2;
    CHECK(encoded.size() <= 65'536 - 8'000);
    CHECK(read.messages.size() <= 500);
    CHECK(control <= 16'384);
    entries += read.subscriptions.size() + read.messages.size() + read.graft.size() + read.iwant.size();
    for (const auto& part : read.ihave)
      entries += part.ids.size();
  }
  CHECK(entries == 3 * 1'200 + 2 * 3'000);
}

TEST_CASE("pubsub codec: all peers get a large message from one buffer", "[unit][pubsub]") {
  const auto encoded = encode_message(topic, bytes(shared_size_min));
  const auto frame = frame_message(decode_message(encoded).value());
  rpc_writer writer;
  writer.publish(frame);
  writer.graft(topic);
  CHECK(writer.take_frames().at(0).get() == frame.get());
}

} // namespace pubsub_codec_test
