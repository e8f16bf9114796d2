// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/blocks_codec.hpp"

#include "messages/codec/frame_reader.hpp"
#include "tests/support/block_frames.hpp"

#include <catch2/catch.hpp>

namespace blocks_codec_test {

using namespace troupe;
using namespace troupe::blocks;

const digest file{1, 2, 3};
const manifest about{{4}, 9'999'999, "name", "text/plain"};

template <class Table>
flat<Table> table(const chunk_ptr& sent) {
  const auto run = frames_in(sent);
  REQUIRE(run.items.size() == 1);
  REQUIRE(run.items[0].type == frame_type_v<Table>);
  const auto read = flat<Table>::adopt(sent, sent->data() + run.items[0].offset, run.items[0].length);
  REQUIRE(read);
  return *read;
}

template <class Table, class Message>
std::optional<Message> again(const Message& what) {
  return decode(*table<Table>(encode(what)));
}

TEST_CASE("blocks codec: all messages survive encoding", "[unit][messages]") {
  const part_ranges parts{{0, 3}, {3, 1}, {70, 5}};
  CHECK(again<wire::BlocksWant>(want_message{file})->file == file);
  CHECK(again<wire::BlocksCancel>(cancel_message{file})->parts.empty());
  CHECK(again<wire::BlocksCancel>(cancel_message{file, parts})->parts == parts);
  CHECK(again<wire::BlocksGet>(get_message{file, parts})->parts == parts);
  const auto have = again<wire::BlocksHave>(have_message{id_of(about).hash, about, parts});
  CHECK(have->about == about);
  CHECK(have->parts == parts);
  for (const auto why : {refusal::missing, refusal::busy})
    CHECK(again<wire::BlocksRefusal>(refusal_message{file, parts, why})->why == why);
}

TEST_CASE("blocks codec: ranges that overlap, overflow, are empty or not in order are refused",
          "[unit][messages]") {
  const part_ranges too_many = [] {
    part_ranges made;
    for (std::uint32_t i = 0; i <= ranges_max; ++i)
      made.push_back({2 * i, 1});
    return made;
  }();
  for (const auto& bad :
       {part_ranges{{0, 0}}, part_ranges{{0, 5}, {4, 1}}, part_ranges{{5, 1}, {0, 1}}, part_ranges{{~0u, 1}},
        part_ranges{{5, ~0u}}, part_ranges{{0, (1u << 26) + 1}}, part_ranges{{1, ~0u}, {0, 1}}, too_many}) {
    CHECK(!again<wire::BlocksGet>(get_message{file, bad}));
    CHECK(!again<wire::BlocksCancel>(cancel_message{file, bad}));
    CHECK(!again<wire::BlocksHave>(have_message{file, {}, bad}));
    CHECK(!again<wire::BlocksRefusal>(refusal_message{file, bad, refusal::busy}));
  }
  CHECK(!again<wire::BlocksGet>(get_message{file, {}}));
}

TEST_CASE("blocks codec: a manifest of another file is refused", "[unit][messages]") {
  CHECK(!again<wire::BlocksHave>(have_message{file, about, {}}));
}

TEST_CASE("blocks codec: a part travels in pieces, of which only the first has a proof", "[unit][messages]") {
  file_part part{bytes(1'000'000, 7), {{1}, {2}, {3}}};
  part.data[500'000] = 1;
  bytes all;
  for (const auto& sent : encode(file, 5, part)) {
    const auto frame = table<wire::BlocksPiece>(sent);
    const auto piece = view_of(*frame);
    CHECK(piece.offset == all.size());
    CHECK(piece.file == prefix_of(file));
    CHECK(piece.number == 5);
    CHECK(path_in(piece.path) == (all.empty() ? part.path : std::vector<digest>{}));
    all.insert(all.end(), piece.data.begin(), piece.data.end());
  }
  CHECK(all == part.data);
}

TEST_CASE("blocks codec: a proof with an incomplete hash at its end is too long", "[unit][messages]") {
  auto path = joined({{1}, {2}});
  path.push_back(0);
  CHECK(path_in(path).size() == 3);
}

TEST_CASE("blocks codec: consecutive numbers become one range", "[unit][messages]") {
  const auto ranges = ranges_of({0, 1, 2, 5, 7, 8});
  CHECK(ranges == part_ranges{{0, 3}, {5, 1}, {7, 2}});
  CHECK(count_of(ranges) == 6);
  CHECK(ranges_of({}).empty());
}

} // namespace blocks_codec_test
