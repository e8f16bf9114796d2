// SPDX-License-Identifier: BSD-3-Clause
// A full node deletes chunks for its owner's file, while its only peer may do the same. The test is the peer.
#include "tests/actor/chunks/chunk_scene.hpp"

namespace withdrawal_test {

using namespace chunk_scene;

/// The node holds chunks of others that the peer has confirmed. A file is being put, and needs its room.
struct crowded_scene : scene {
  crowded_scene() : scene({.quota = 400'000}) {
    open_lane();
    meet();
    REQUIRE(stored().release(put(first).value()));
    confirm(stored().summary().newest);
    users().put(whole_body(std::string{first.rbegin(), first.rend()}),
                [this](auto result) { second = result; });
    echo = got<wire::StreamUnsubscribe>().at(0)->id();
    REQUIRE_FALSE(second);
    REQUIRE(has_all(chunks_of(first)));
  }
  void confirm(const bin_numbers& last) {
    for (std::size_t bin = 0; bin < bin_count; ++bin)
      say(stored_frame(stream_of_bin(bin), last[bin]));
    on.run();
  }

  const std::string first = random_text(250'000);
  std::optional<expected<digest, chunk_problem>> second;
  std::uint32_t echo = 0;
};

TEST_CASE("withdrawal: chunks are deleted when the peer has heard of it", "[actor][chunks]") {
  crowded_scene now;
  now.say(quit_frame(now.echo, quit_reason::unsubscribed));
  now.on.run();
  CHECK(now.second.value());
  CHECK_FALSE(now.has_all(chunks_of(now.first)));
}

TEST_CASE("withdrawal: nothing is deleted if the peer may have deleted its copy", "[actor][chunks]") {
  crowded_scene now;
  SECTION("it withdraws at the same moment") {
    now.confirm({});
    now.say(quit_frame(now.echo, quit_reason::unsubscribed));
  }
  SECTION("it is silent") {
    now.on.pass(downstream::echo_within);
  }
  now.on.run();
  CHECK(now.second.value().error().status == 507);
  CHECK(now.has_all(chunks_of(now.first)));
  CHECK(now.count() == chunks_of(now.first).size());
}

} // namespace withdrawal_test
