// SPDX-License-Identifier: BSD-3-Clause
// How files get from a light node to a full one and back, with the actors of both on a simulated network.
#include "tests/actor/chunks/network_node.hpp"

namespace light_node_actor_test {

using namespace chunk_scene;

namespace {

/// A peer that only has the lane of the streams.
void mount_fake(peer_stage& on, std::size_t number,
                std::function<bool(const peer::received&, const frame_run&)> sink) {
  on.mount(number,
           {.protocol = streams_protocol, .mode = peer::delivery::ephemeral, .sink = std::move(sink)});
}

/// A peer that offers a file as it should, and then sends chunks that do not belong to it.
void mount_liar(peer_stage& on, std::size_t number, const std::string& text) {
  mount_fake(on, number, [&on, number, chunks = chunks_of(text)](const auto& how, const frame_run& run) {
    const auto say = [&](const chunk_ptr& what) {
      post(on.at(number).peers, peer::send_frames{how.from, streams_protocol, what});
    };
    for (const auto& asked : messages_in<wire::StreamSubscribe>(run))
      say(offer_of(chunks, asked->id(), stream_in(*asked), asked->first(), asked->last()));
    for (const auto& answer : messages_in<wire::StreamWanted>(run))
      say(encode_deliveries(answer->id(), {bytes(span_size)}).front());
    return true;
  });
}

} // namespace

TEST_CASE("light node: a file is on a full node when it has been put", "[actor][chunks]") {
  peer_stage stage{2};
  stage.start_all();
  network_node light{stage, 0, overlay::role::light, {{stage.id(1), {}, overlay::role::full}}};
  const network_node full{stage, 1, overlay::role::full, {{stage.id(0), {}, overlay::role::light}}};
  stage.connect(0, 1);
  const auto begun = stage.scheduler.now();
  for (const std::size_t size : {1'500'000u, 10u}) {
    const auto before = full.count();
    const auto text = random_text(size);
    const auto tree = tree_of(as_bytes(text));
    CHECK(light.put(text).value() == tree.root);
    CHECK(full.count() == before + tree.chunks);
  }
  CHECK(stage.scheduler.now() - begun < std::chrono::seconds{1}); // nothing was tried again
}

TEST_CASE("light node: when a file has been put, a power cut cannot take it from the full node",
          "[actor][chunks]") {
  peer_stage stage{2};
  stage.start_all();
  network_node light{stage, 0, overlay::role::light, {{stage.id(1), {}, overlay::role::full}}};
  const network_node full{stage, 1, overlay::role::full, {{stage.id(0), {}, overlay::role::light}}};
  stage.connect(0, 1);
  const auto text = random_text(1'500'000);
  const auto file = light.put(text).value();
  const auto left = full.after_power_cut();
  CHECK(left->status().value().chunks == tree_of(as_bytes(text)).chunks);
  CHECK_FALSE(left->remove(file).value()); // it is no file of this node's user
}

TEST_CASE("light node: a file stays although a full node has it", "[actor][chunks]") {
  peer_stage stage{2};
  stage.start_all();
  network_node light{stage, 0, overlay::role::light, {{stage.id(1), {}, overlay::role::full}}, 1'000'000};
  const network_node full{stage, 1, overlay::role::full, {{stage.id(0), {}, overlay::role::light}}};
  stage.connect(0, 1);
  const auto text = random_text(600'000);
  const auto file = light.put(text).value();
  CHECK(light.put(random_text(450'000)).error().status == 507);
  CHECK(light.has_all(chunks_of(text)));
  CHECK(light.stored().kept_files(file).value().at(0).only_here == 0);
}

TEST_CASE("light node: another full node gets the file if the closest one does not answer",
          "[actor][chunks]") {
  peer_stage stage{3};
  stage.start_all();
  const auto text = random_text(100'000);
  const auto tree = tree_of(as_bytes(text));
  std::ptrdiff_t invitations = 0;
  mount_fake(stage, 1, [&](const auto&, const frame_run& run) {
    invitations += std::ranges::count(run.items, frame_type_v<wire::StreamInvite>, &frame_run::item::type);
    return true;
  });
  network_node light{stage,
                     0,
                     overlay::role::light,
                     {{stage.id(1), tree.root, overlay::role::full}, {stage.id(2), {}, overlay::role::full}}};
  const network_node full{stage, 2, overlay::role::full, {}};
  stage.connect(0, 1);
  stage.connect(0, 2);
  CHECK(light.put(text));
  CHECK(invitations == 1);
  CHECK(full.count() == tree.chunks);
}

TEST_CASE("light node: put says at once that no full node has room for the file", "[actor][chunks]") {
  peer_stage stage{2};
  stage.start_all();
  network_node light{stage, 0, overlay::role::light, {{stage.id(1), {}, overlay::role::full}}};
  network_node full{stage, 1, overlay::role::full, {{stage.id(0), {}, overlay::role::light}}, 1'000'000};
  REQUIRE(full.put(random_text(600'000))); // stays, as no other node has it
  stage.connect(0, 1);
  const auto begun = stage.scheduler.now();
  for (const std::size_t size : {1'000'000u, 450'000u}) { // too large for the node, and for what is left
    const auto how = light.put(random_text(size));
    REQUIRE_FALSE(how);
    CHECK(how.error().status == 507);
  }
  CHECK(light.put(random_text(100'000)));
  CHECK(stage.scheduler.now() - begun < std::chrono::seconds{1});
}

TEST_CASE("light node: a false proof costs points", "[actor][chunks]") {
  peer_stage stage{2};
  stage.start_all();
  const network_node full{stage, 0, overlay::role::full, {}};
  const auto say = [&](const chunk_ptr& what) {
    post(stage.at(1).peers, peer::send_frames{stage.id(0), streams_protocol, what});
  };
  mount_fake(stage, 1, [&](const auto&, const frame_run& run) {
    for (const auto& asked : messages_in<wire::StreamSubscribe>(run))
      say(offered_frame(asked->id(), 1, 1, 2, {sha256({})}, bytes(40)));
    return true;
  });
  stage.connect(1, 0);
  stage.run(std::chrono::seconds{1});
  say(invite_frame(stream_of_file({}), 0, 2));
  stage.run(std::chrono::seconds{1});
  CHECK(stage.at(0).memory->book.score(stage.id(1), stage.scheduler.now()) >= 50);
  CHECK(full.count() == 0);
}

TEST_CASE("light node: a file comes as a stream, also if the closest full node sends false data",
          "[actor][chunks]") {
  peer_stage stage{3};
  stage.start_all();
  const auto text = random_text(1'500'000);
  const auto root = tree_of(as_bytes(text)).root;
  mount_liar(stage, 1, text);
  network_node light{stage,
                     0,
                     overlay::role::light,
                     {{stage.id(1), root, overlay::role::full}, {stage.id(2), {}, overlay::role::full}}};
  network_node full{stage, 2, overlay::role::full, {}};
  REQUIRE(full.put(text).value() == root);
  stage.connect(0, 1);
  stage.connect(0, 2);
  stage.run(std::chrono::seconds{1}); // until the lanes are open
  CHECK(light.read(root, 0, text.size()) == text);
  CHECK(stage.at(0).memory->book.score(stage.id(1), stage.scheduler.now()) > 0);
  CHECK(full.counted().sent.load() == 367);     // only the data
  CHECK(light.counted().retrieved.load() == 1); // the root, which has the size
  CHECK(light.read(root, 1'000'000, 5'000) == text.substr(1'000'000, 5'000));
  CHECK(full.counted().sent.load() == 369);
  CHECK(full.read(root, 1'000'000, 5'000) == text.substr(1'000'000, 5'000)); // it needs no stream
}

TEST_CASE("light node: a file is read chunk by chunk if no full node sends a stream", "[actor][chunks]") {
  peer_stage stage{2};
  stage.start_all();
  const auto text = random_text(1'500'000);
  network_node light{stage, 0, overlay::role::light, {{stage.id(1), {}, overlay::role::full}}};
  network_node full{stage, 1, overlay::role::full, {}};
  const auto root = full.put(text).value();
  mount_fake(stage, 1, [](const auto&, const auto&) { return true; }); // in place of the real one
  stage.connect(0, 1);
  stage.run(std::chrono::seconds{1});
  CHECK(light.read(root, 0, text.size()) == text);
  CHECK(light.counted().retrieved.load() > 367);
}

} // namespace light_node_actor_test
