// SPDX-License-Identifier: BSD-3-Clause
// A peer that serves false parts is punished, and the file still comes from an honest one.
#include "tests/support/block_frames.hpp"
#include "tests/support/block_world.hpp"

#include <catch2/catch.hpp>

namespace hostile_peer_test {

using namespace troupe;
using namespace troupe::blocks;
using namespace std::chrono_literals;
using troupe::test::block_world;

constexpr std::size_t liar = 0;
constexpr std::size_t honest = 1;
constexpr std::size_t reader = 2;
constexpr std::size_t size = (4u << 20) - 5;

/// Node 2 downloads a file from both others.
struct meeting {
  block_world on{3};
  content_id id = on.add(liar, size);

  meeting() {
    on.add(honest, size);
    on.connect(liar, reader);
    on.connect(honest, reader);
  }
  std::size_t cost() const {
    std::size_t all = 0;
    for (const auto& one : on.punished)
      all += one.by == reader && one.who == liar ? one.cost : 1'000; // nobody else did anything
    return all;
  }
  void check_file() {
    CHECK(on.complete(reader, id));
    CHECK(on.stored(reader, id) == 4);
    CHECK(on.most_in_flight <= download::in_flight_max);
  }
};

TEST_CASE("hostile peer: false content, proofs and numbers are punished, and the file is completed",
          "[unit][blocks]") {
  using change = std::function<void(std::uint32_t&, file_part&)>;
  const std::vector<std::pair<std::string, change>> changes{
    {"other content", [](auto&, auto& what) { what.data[70'000] ^= 1; }},
    {"a proof that is too short", [](auto&, auto& what) { what.path.pop_back(); }},
    {"a proof that is too long", [](auto&, auto& what) { what.path.push_back({}); }},
    {"no proof", [](auto&, auto& what) { what.path.clear(); }},
    {"a proof for another tree", [](auto&, auto& what) { what.path.back()[0] ^= 1; }},
    {"a part that is too long", [](auto&, auto& what) { what.data.push_back(0); }}};
  for (const auto& [name, how] : changes) {
    INFO(name);
    meeting of;
    of.on.lie(liar, how);
    of.on.fetch(reader, of.id);
    CHECK(of.on.finish() < 3s);
    CHECK(of.cost() >= 100);
    of.check_file();
  }
}

TEST_CASE("hostile peer: a part with the number of another one is punished", "[unit][blocks]") {
  block_world on{3};
  const auto id = on.add(liar, 2u << 20);
  on.add(honest, 2u << 20);
  on.lie(liar, [](auto& number, auto&) { number = 1 - number; });
  on.connect(liar, reader);
  on.fetch(reader, id);
  on.run(50ms);
  REQUIRE(!on.punished.empty());
  CHECK(on.punished.front().who == liar);
  CHECK(on.punished.front().cost == 100);
  CHECK(on.stored(reader, id) == 0);
  on.connect(honest, reader);
  CHECK(on.finish() < 100ms);
  CHECK(on.complete(reader, id));
}

TEST_CASE("hostile peer: parts that end too early are requested from others", "[unit][blocks]") {
  meeting of;
  of.on.lie(liar, [](auto&, auto& what) { what.data.resize(what.data.size() / 2); });
  of.on.fetch(reader, of.id);
  CHECK(of.on.finish() < 3s);
  of.check_file();
}

TEST_CASE("hostile peer: numbers beyond the end of the file are punished", "[unit][blocks]") {
  meeting of;
  of.on.lie(liar, [](auto& number, auto&) { number += 1'000; });
  of.on.fetch(reader, of.id);
  CHECK(of.on.finish() < 3s);
  CHECK(of.cost() > 0);
  of.check_file();
}

TEST_CASE("hostile peer: a flood of parts that nobody requested ends the connection", "[unit][blocks]") {
  meeting of;
  of.on.fetch(reader, of.id);
  of.on.run(12ms);
  const auto pieces = encode(of.id.hash, 3, file_part{bytes(10), {}});
  for (std::size_t i = 0; i < 100; ++i)
    of.on.send(liar, reader, pieces.front());
  of.on.finish();
  CHECK(of.cost() >= 100);
  of.check_file();
}

TEST_CASE("hostile peer: one that has everything but refuses it does not stop the download",
          "[unit][blocks]") {
  for (const auto why : {refusal::missing, refusal::busy}) {
    meeting of;
    of.on.arrives = [&](const block_world::passing& frame) {
      if (frame.from == liar && frame.part) // it refuses instead
        of.on.send(liar, reader, encode(refusal_message{of.id.hash, {{*frame.part, 1}}, why}));
      return frame.from != liar || !frame.part;
    };
    of.on.fetch(reader, of.id);
    CHECK(of.on.finish() < 3s);
    of.check_file();
  }
}

} // namespace hostile_peer_test
