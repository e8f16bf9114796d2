// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/small_entries.hpp"

#include "tests/unit/actors/chunks/machine_probe.hpp"

namespace small_entries_test {

using namespace troupe;
using namespace troupe::blocks;

struct scene : test::machine_probe<small_entries> {
  peer_id holder = test::chunk_peer(1);
  peer_id other = test::chunk_peer(2);
  digest folder{1};

  scene() { give(small_entries::seen{holder, folder}); }
  static digest file(std::size_t number) {
    const auto content = std::to_string(number);
    return id_of({block_tree{std::vector{hash_block(as_bytes(content))}}.root(), content.size()}).hash;
  }
  bool want(std::size_t number) { return give(small_entries::want{folder, file(number)}); }
  void deliver(const peer_id& from, std::size_t number, const std::string& content) {
    const auto piece =
      test::only_frame<wire::BlocksPiece>(encode(file(number), 0, {to_bytes(as_bytes(content)), {}}).front());
    give(small_entries::piece_came{from, &*piece});
  }
  std::vector<std::size_t> batch_sizes() {
    std::vector<std::size_t> sizes;
    for (const auto& batch : take<small_entries::got>())
      sizes.push_back(batch.entries.size());
    return sizes;
  }
};

TEST_CASE_METHOD(scene, "small entries: a peer that had one entry learns no address of another", "[blocks]") {
  REQUIRE(want(0));
  CHECK(file_in(*test::only_frame<wire::BlocksGet>(take<small_entries::send>().at(0).frame)) ==
        alias_of(file(0), {}));
  pass(small_entries::patience);
  CHECK(file_in(*test::only_frame<wire::BlocksCancel>(take<small_entries::send>().at(0).frame)) ==
        alias_of(file(0), {}));
}

TEST_CASE_METHOD(scene, "small entries: the window grows with quick answers, up to its limit", "[blocks]") {
  for (std::size_t number = 0; number < small_entries::wanted_max; ++number)
    REQUIRE(want(number));
  CHECK(!want(small_entries::wanted_max));
  CHECK(take<small_entries::send>().size() == small_entries::window_min);
  for (std::size_t number = 0; number < 200; ++number)
    deliver(holder, number, std::to_string(number));
  pass(small_entries::batch_wait);
  CHECK(take<small_entries::send>().size() == 200 + small_entries::window_max - small_entries::window_min);
  CHECK(as_text(take<small_entries::got>().back().entries.back().content) == "199");
  pass(small_entries::quick);
  deliver(holder, 200, "200");
  pass(small_entries::batch_wait);
  CHECK(batch_sizes() == std::vector<std::size_t>{1});
  CHECK(take<small_entries::send>().empty());
}

TEST_CASE_METHOD(scene, "small entries: a batch ends when it is full, complete or old", "[blocks]") {
  for (std::size_t number = 0; number < 100; ++number)
    REQUIRE(want(number));
  for (std::size_t number = 0; number < 95; ++number)
    deliver(holder, number, std::to_string(number));
  CHECK(batch_sizes() == std::vector<std::size_t>{4, 8, 16, 32, small_entries::batch_max});
  pass(small_entries::batch_wait / 2);
  CHECK(batch_sizes().empty());
  pass(small_entries::batch_wait / 2);
  CHECK(batch_sizes() == std::vector<std::size_t>{3});
  for (std::size_t number = 95; number < 100; ++number)
    deliver(holder, number, std::to_string(number));
  CHECK(batch_sizes() == std::vector<std::size_t>{5});
}

TEST_CASE_METHOD(scene, "small entries: a file that has come is neither late nor refused", "[blocks]") {
  REQUIRE((want(0) && want(1)));
  deliver(holder, 0, "0");
  give(from_peer<wire::BlocksRefusal>{
    holder, test::only_frame<wire::BlocksRefusal>(refusal_frame(file(0), {{0, 1}}, refusal::missing))});
  pass(small_entries::patience);
  CHECK(batch_sizes() == std::vector<std::size_t>{1});
  const auto missed = take<small_entries::missed>();
  REQUIRE(missed.size() == 1);
  CHECK(missed[0].file == file(1));
}

TEST_CASE_METHOD(scene, "small entries: what a peer does not deliver is left to downloads", "[blocks]") {
  for (std::size_t number = 0; number < 10; ++number)
    REQUIRE(want(number));
  deliver(other, 0, "0");
  bool rests = true;
  SECTION("false content") {
    deliver(holder, 0, "1");
    pass(small_entries::batch_wait);
    CHECK(take<small_entries::missed>().size() == 7);
  }
  SECTION("a refusal") {
    give(from_peer<wire::BlocksRefusal>{
      holder, test::only_frame<wire::BlocksRefusal>(refusal_frame(file(0), {{0, 1}}, refusal::missing))});
    CHECK(take<small_entries::missed>().size() == 7);
    rests = false;
  }
  SECTION("silence") {
    pass(small_entries::patience);
    CHECK(take<small_entries::missed>().size() == 10);
  }
  CHECK(take<small_entries::got>().empty());
  CHECK(!want(10));
  give(small_entries::seen{other, folder});
  CHECK(want(10) == !rests);
  pass(small_entries::patience);
  CHECK(machine.snapshot() == 0);
}

TEST_CASE_METHOD(scene, "small entries: each piece of a batch is checked, and counts once", "[blocks]") {
  for (std::size_t number = 0; number < 40; ++number)
    REQUIRE(want(number));
  for (std::size_t number = 0; number < 20; ++number) // The window then has room for all the rest.
    deliver(holder, number, std::to_string(number));
  pass(small_entries::batch_wait);
  take<small_entries::got>();
  const std::map<std::size_t, std::string> wrong{
    {23, "24"}, {25, ""}, {27, std::string(block_size + 1, 'x')}};
  for (std::size_t turn = 0; turn < 100; ++turn) {
    const auto number = turn / 2;
    const auto content = wrong.contains(number) ? wrong.at(number) : std::to_string(number);
    const wire::PieceName name{prefix_of(file(number)), 0, 0};
    flatbuffers::FlatBufferBuilder with;
    with.Finish(wire::CreateBlocksPiece(with, &name, {}, with.CreateVector(to_bytes(as_bytes(content)))));
    give(small_entries::piece_came{holder, flatbuffers::GetRoot<wire::BlocksPiece>(with.GetBufferPointer())});
  }
  CHECK(take<small_entries::missed>().size() == wrong.size());
  const auto [orders, entries] = take<small_entries::got>().at(0);
  CHECK(entries.size() == 20 - wrong.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    CHECK(orders.at(i).file == file(std::stoul(std::string{as_text(entries[i].content)})));
    CHECK(entries[i].block == hash_block(entries[i].content));
  }
  CHECK(machine.snapshot() == 0);
}

TEST_CASE_METHOD(scene, "small entries: only idle folders give way to further ones", "[blocks]") {
  for (std::uint8_t number = 0; number <= small_entries::sources_max; ++number) {
    give(small_entries::seen{holder, folder = {number}});
    CHECK(want(number) == (number < small_entries::sources_max));
  }
  deliver(holder, 0, "0");
  pass(small_entries::batch_wait);
  give(small_entries::seen{holder, folder});
  CHECK(want(100));
}

} // namespace small_entries_test
