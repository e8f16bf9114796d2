// SPDX-License-Identifier: BSD-3-Clause
// A troupe node in topics of js-, go- and rust-libp2p: many messages in each direction, none lost and none
// twice.
#include "actors/pubsub/pubsub_interface.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "node/node.hpp"
#include "tests/interop/foreign_peer.hpp"
#include "tests/interop/our_node.hpp"

#include <catch2/catch.hpp>

#include <mutex>
#include <set>

namespace pubsub_interop_test {

using namespace troupe;
using test::becomes_true;
using test::foreign;
using test::foreign_peer;

enum class dialler : std::uint8_t { we, they };

struct inbox {
  std::mutex guard;
  std::size_t count = 0;
  std::set<std::string> different = {};
};

void exchange(foreign kind, bool with_signatures, const std::string& transport = "tcp",
              dialler who = dialler::we) {
  if (!test::available(kind))
    return;
  CAPTURE(transport, who);
  // rust-libp2p drops its own messages if 5,000 wait for a peer, or if one has waited for 5 s.
  const std::uint64_t messages = kind == foreign::rust ? 2'000 : 10'000;
  auto config = test::config_for(transport);
  config.services.insert_or_assign("pubsub.signed", with_signatures);
  test::our_node ours{config};
  foreign_peer theirs{kind, with_signatures ? "StrictSign" : "StrictNoSign", transport};
  const pubsub::topics topics{*ours.running};
  inbox came;
  const auto subscription = topics.subscribe("chat", [&](const pubsub::message_ptr& what) {
    const std::lock_guard hold{came.guard};
    ++came.count;
    came.different.emplace(as_text(what->data()));
  });
  REQUIRE(theirs.ask({{"cmd", "subscribe"}, {"topic", "chat"}}).at("ok").as_bool());
  if (who == dialler::we)
    REQUIRE(ours.reach(theirs.address()));
  else
    REQUIRE(theirs.ask({{"cmd", "dial"}, {"addr", ours.address()}}).at("ok").as_bool());

  const auto our_mesh = [&] {
    const auto all = ask<pubsub::topic_reports>([&](auto done) { topics.list(done); });
    return std::ranges::any_of(all, [](const auto& one) {
      return one.name == "chat" && std::ranges::any_of(one.peers, &pubsub::topic::peer_state::in_mesh);
    });
  };
  const auto received = [&] { return theirs.ask({{"cmd", "received"}, {"topic", "chat"}}); };
  REQUIRE(becomes_true(our_mesh));
  REQUIRE(becomes_true([&] { return received().at("mesh").to_number<int>() == 1; }));

  for (std::uint64_t i = 0; i < messages; ++i) {
    const auto text = "message " + std::to_string(i);
    const auto sent = ask<pubsub::outcome>([&](auto done) { topics.publish("chat", as_bytes(text), done); });
    INFO((sent ? "" : sent.error().text));
    REQUIRE(sent);
  }
  const auto published =
    theirs.ask({{"cmd", "publish"}, {"topic", "chat"}, {"count", messages}, {"size", 100}});
  INFO("the peer answered " << boost::json::serialize(published));
  REQUIRE(published.at("ok").as_bool());
  CHECK(becomes_true([&] { return received().at("different").to_number<std::uint64_t>() == messages; }));
  CHECK(received().at("count").to_number<std::uint64_t>() == messages);
  CHECK(becomes_true([&] {
    const std::lock_guard hold{came.guard};
    return came.different.size() == messages;
  }));
  const std::lock_guard hold{came.guard};
  CHECK(came.count == messages);
}

TEST_CASE("interop js: topics with signatures", "[interop]") {
  exchange(foreign::js, true);
}
TEST_CASE("interop js: topics without signatures", "[interop]") {
  exchange(foreign::js, false);
}
TEST_CASE("interop go: topics with signatures", "[interop]") {
  exchange(foreign::go, true);
}
TEST_CASE("interop go: topics without signatures", "[interop]") {
  exchange(foreign::go, false);
}
TEST_CASE("interop js: topics over the other transports", "[interop]") {
  exchange(foreign::js, false, GENERATE("noise", "mplex", "quic"));
}
TEST_CASE("interop go: topics over the other transports", "[interop]") {
  exchange(foreign::go, false, GENERATE("noise", "mplex", "quic"));
}
TEST_CASE("interop rust: topics over each transport", "[.rust]") {
  const std::string transport = GENERATE("tcp", "noise", "mplex", "quic");
  exchange(foreign::rust, true, transport, GENERATE(dialler::we, dialler::they));
}

} // namespace pubsub_interop_test
