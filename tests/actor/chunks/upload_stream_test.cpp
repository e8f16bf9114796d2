// SPDX-License-Identifier: BSD-3-Clause
// The stream UPLOAD, on which a node hands over folders, files with parity, and updates.
#include "actors/chunks/feeds/feeds_interface.hpp"
#include "tests/actor/chunks/network_node.hpp"

#include <fmt/format.h>

namespace upload_stream_actor_test {

using namespace chunk_scene;
using namespace std::chrono_literals;

namespace {

/// The peer has two chunks for the node. Returns the id of the subscription.
std::uint32_t invite(scene& now, const digest& address = {9}) {
  now.open_lane();
  now.say(invite_frame(stream_of_upload(address), 0, 3));
  return now.got<wire::StreamSubscribe>().at(0)->id();
}

void offer_two(scene& now, std::uint32_t id) {
  now.say(offered_frame(id, 1, 2, 3, {root_of("a"), root_of("b")}));
  now.on.run();
}

void deliver(scene& now, std::uint32_t id, const std::string& text) {
  now.say(encode_deliveries(id, {make_chunk(text.size(), as_bytes(text))}).front());
  now.on.run();
}

/// Makes the last offer, whose answer says that all is stored.
bool is_confirmed(scene& now, std::uint32_t id) {
  now.say(offered_frame(id, 3, 3, 3, {}));
  return std::ranges::any_of(now.got<wire::StreamWanted>(),
                             [](const auto& answer) { return !answer->more(); });
}

} // namespace

TEST_CASE("upload stream: a file with parity is durable on the full node when it has been put",
          "[actor][chunks]") {
  const coded_file file{GENERATE(as<std::size_t>{}, 10, batch_max * chunk_size), parity_default};
  light_and_full net;
  CHECK(net.light.put(file.text, {.parity = parity_default}).value() == file.root);
  CHECK(net.full.after_power_cut()->status().value().chunks == file.chunks.size());
  CHECK(net.full.has_all(file.chunks));
  CHECK(net.light.put(file.text, {.parity = parity_default}));
  CHECK(net.light.counted().sent.load() == file.chunks.size()); // none of them twice
  CHECK_FALSE(net.is_anybody_blamed());
}

TEST_CASE("upload stream: a folder comes with all its entries, also equal ones", "[actor][chunks]") {
  light_and_full net;
  const auto text = random_text(200'000);
  const auto pack =
    fmt::format("file {0} - a\n{1}folder 0 - b\nfile {0} - c\n{1}end\nend\n", text.size(), text);
  const auto folder = net.light.put(pack, {.is_pack = true}).value();
  CHECK(net.full.has_all(chunks_of(text)));
  const auto found =
    net.light.ask<health>([&](auto done) { net.light.users().check_health(folder, false, nullptr, done); });
  CHECK(found.value().chunks == chunks_of(text).size() + 2);
  CHECK(found->missing == 0);
  CHECK_FALSE(net.is_anybody_blamed());
}

TEST_CASE("upload stream: each update is durable on the full node when it has been put", "[actor][chunks]") {
  light_and_full net;
  net.light.give_key(key_pair::from_seed({7}));
  for (std::uint64_t number = 1; number <= 3; ++number) {
    const auto update =
      net.light.ask<feed_update>([&](auto done) { feeds{net.light.service}.put("news", "text", done); });
    const auto address = address_of_update(update.value().feed(), number);
    CHECK(net.full.after_power_cut()->read({address}).value().front() == encode_update(*update));
  }
  CHECK(net.light.counted().sent.load() == 3);
}

TEST_CASE("upload stream: its chunks do not replace those of a file with its address", "[actor][chunks]") {
  scene now;
  const auto id = invite(now, now.put("text").value());
  offer_two(now, id);
  deliver(now, id, "a");
  deliver(now, id, "b");
  CHECK(is_confirmed(now, id));
  CHECK(now.count() == 3);
  REQUIRE(now.stored().collect_garbage(true));
  CHECK(now.count() == 1);
  CHECK(now.has_all(chunks_of("text")));
}

TEST_CASE("upload stream: one that lacks chunks is neither confirmed nor kept", "[actor][chunks]") {
  scene now;
  const auto id = invite(now);
  SECTION("an offer is empty") {
    now.say(offered_frame(id, 1, 2, 3, {}));
  }
  SECTION("another chunk comes than was offered") {
    offer_two(now, id);
    deliver(now, id, "a");
    deliver(now, id, "c");
  }
  CHECK_FALSE(is_confirmed(now, id));
  CHECK(now.faults > 0);
  now.on.pass(1min);
  CHECK(now.count() == 0);
}

TEST_CASE("upload stream: it ends if the node has no such upload", "[actor][chunks]") {
  scene now;
  now.open_lane();
  now.say(subscribe_frame(2, stream_of_upload({9}), 1, 3));
  CHECK(quit_reason{now.got<wire::StreamQuit>().at(0)->why()} == quit_reason::failed);
  CHECK(now.actors.restarts() == 0);
}

TEST_CASE("upload stream: a put fails at once if the only full node does not know it", "[actor][chunks]") {
  std::optional<expected<digest, chunk_problem>> told;
  scene now{{.as = overlay::role::light}};
  now.open_lane();
  now.meet();
  now.users().put_with(whole_body("text"), {.parity = 1}, scene::keep_in(told));
  const auto stream = stream_in(*now.got<wire::StreamInvite>().at(0));
  CHECK(is_upload(stream));
  now.say(refused_frame(stream, quit_reason::unknown_stream));
  now.on.run();
  REQUIRE_FALSE(told.value());
  CHECK_THAT(told->error().text, Catch::Matchers::Contains("take no files"));
  CHECK(now.faults == 0);
}

} // namespace upload_stream_actor_test
