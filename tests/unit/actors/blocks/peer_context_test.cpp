// SPDX-License-Identifier: BSD-3-Clause
// What a node tells and sends one peer, and how it limits a greedy one.
#include "actors/blocks/peer_context.hpp"

#include "actors/peer/send_lane.hpp"
#include "messages/codec/frame_reader.hpp"
#include "tests/support/block_frames.hpp"

#include <catch2/catch.hpp>

namespace peer_context_test {

using namespace troupe;
using namespace troupe::blocks;
using namespace std::chrono_literals;

constexpr std::size_t plenty = 1u << 30;
const digest file{1};
constexpr std::uint8_t of_one_piece = 0xee; // The second byte of such a file's hash. Other files are large.

/// The context of a peer. The test is the store and the network.
struct serving {
  peer_context machine;
  time_point now{1h};
  std::vector<have_message> told = {};
  std::vector<refusal_message> refused = {};
  std::vector<peer_context::read_part> reads = {}; ///< that the test has not answered
  std::vector<std::uint32_t> parts = {};           ///< sent
  std::vector<std::uint64_t> files = {};           ///< The prefixes of the files that were sent, in order.
  std::size_t look_ups = 0;
  std::size_t cost = 0;
  std::size_t punished = 0;

  explicit serving(std::size_t credit = plenty) { give(peer_context::credit{credit}); }

  template <class Input>
  void give(const Input& what) {
    machine.handle(what, now);
    drain();
  }
  void expire(std::uint64_t timer) {
    machine.expire(timer_id{timer}, now);
    drain();
  }
  void drain() {
    while (const auto next = machine.poll())
      if (const auto* message = std::get_if<peer_context::send>(&*next))
        take(message->what);
      else if (const auto* read = std::get_if<peer_context::read_part>(&*next))
        reads.push_back(*read);
      else if (std::holds_alternative<peer_context::look_up>(*next))
        ++look_ups;
      else if (std::holds_alternative<peer_context::punish>(*next))
        ++punished;
  }
  void take(const chunk_ptr& sent) {
    cost += peer::credit_cost(*sent);
    for (const auto& at : frames_in(sent).items) {
      const auto* payload = sent->data() + at.offset;
      if (at.type == frame_type_v<wire::BlocksHave>)
        told.push_back(decode(**flat<wire::BlocksHave>::adopt(sent, payload, at.length)).value());
      else if (at.type == frame_type_v<wire::BlocksRefusal>)
        refused.push_back(decode(**flat<wire::BlocksRefusal>::adopt(sent, payload, at.length)).value());
      else if (const auto piece = view_of(**flat<wire::BlocksPiece>::adopt(sent, payload, at.length));
               piece.offset == 0)
        parts.push_back(piece.number);
      if (at.type == frame_type_v<wire::BlocksPiece>)
        files.push_back((*flat<wire::BlocksPiece>::adopt(sent, payload, at.length))->name()->file());
    }
    files.erase(std::unique(files.begin(), files.end()), files.end());
  }
  /// Answers all reads, also those that follow.
  void read_all() {
    while (!reads.empty()) {
      const auto read = reads.front();
      reads.erase(reads.begin());
      using answer = peer_context::part_read;
      if (read.file[1] == of_one_piece)
        give(answer{read.file, read.number, file_part{bytes(piece_size), {}}});
      else if (read.is_small)
        give(answer{read.file, read.number, unexpected(blocks_errc::too_long)});
      else
        give(answer{read.file, read.number, file_part{bytes(part_size), std::vector<digest>(20)}});
    }
  }
};

// ---- what is here

TEST_CASE("peer context: a peer that wants a file learns which parts are here", "[unit][blocks]") {
  serving to;
  to.give(want_message{file});
  CHECK(to.look_ups == 1);
  const manifest about{{}, 9 * part_size, "name"};
  to.give(peer_context::found{id_of(about).hash, about, {0, 1, 2, 7}});
  CHECK(to.told.empty()); // it did not want that one
  to.give(want_message{id_of(about).hash});
  to.give(peer_context::found{id_of(about).hash, about, {0, 1, 2, 7}});
  REQUIRE(to.told.size() == 1);
  CHECK(to.told[0].about == about);
  CHECK(to.told[0].parts == part_ranges{{0, 3}, {7, 1}});
}

TEST_CASE("peer context: a peer also learns that nothing is here", "[unit][blocks]") {
  serving to;
  to.give(want_message{file});
  to.give(peer_context::found{file, {}, {}});
  REQUIRE(to.told.size() == 1);
  CHECK(!to.told[0].about);
  CHECK(to.told[0].parts.empty());
}

TEST_CASE("peer context: a question that was taken back is not answered", "[unit][blocks]") {
  serving to;
  to.give(want_message{file});
  to.give(cancel_message{file});
  to.give(peer_context::found{file, {}, {1}});
  to.give(peer_context::news{file, 2});
  CHECK(to.told.empty());
}

TEST_CASE("peer context: any pattern of parts fits into messages that the peer accepts", "[unit][blocks]") {
  serving to;
  to.give(want_message{file});
  std::vector<std::uint32_t> every_second;
  for (std::uint32_t i = 0; i < 8'192; i += 2)
    every_second.push_back(i);
  to.give(peer_context::found{file, {}, every_second});
  CHECK(to.told.size() == 4);
  to.told.clear();
  for (const auto i : every_second)
    to.give(peer_context::news{file, i + 10'000});
  to.expire(1);
  std::uint64_t all = 0;
  for (const auto& one : to.told)
    all += count_of(one.parts);
  CHECK(all == every_second.size());
}

TEST_CASE("peer context: new parts are announced at once, but in batches", "[unit][blocks]") {
  serving to;
  to.give(peer_context::news{file, 0}); // nobody wants it
  to.give(want_message{file});
  CHECK(to.told.empty());
  for (std::uint32_t i = 1; i < 10; ++i)
    to.give(peer_context::news{file, i});
  REQUIRE(to.told.size() == 1);
  CHECK(to.told[0].parts == part_ranges{{1, 1}});
  to.expire(1);
  REQUIRE(to.told.size() == 2);
  CHECK(to.told[1].parts == part_ranges{{2, 8}});
  to.expire(1);
  CHECK(to.told.size() == 2);
  to.give(peer_context::news{file, 10});
  CHECK(to.told.size() == 3);
  to.give(peer_context::news{file, std::nullopt}); // the whole file was added
  CHECK(to.look_ups == 2);
}

TEST_CASE("peer context: a peer cannot make the node remember any number of files", "[unit][blocks]") {
  serving to;
  const auto ask = [&](std::size_t number) {
    const digest wanted{static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number / 256)};
    const auto before = to.look_ups;
    to.give(want_message{wanted});
    if (to.look_ups > before)
      to.give(peer_context::found{wanted, {}, {}});
  };
  for (std::size_t i = 0; i < peer_context::wanted_files_max + 10; ++i)
    ask(i);
  CHECK(to.look_ups == peer_context::wanted_files_max);
  ask(5);
  CHECK(to.look_ups == peer_context::wanted_files_max + 1);
}

TEST_CASE("peer context: a peer cannot keep the store busy with questions", "[unit][blocks]") {
  serving to;
  for (int i = 0; i < 1'000; ++i)
    to.give(want_message{file});
  CHECK(to.look_ups == peer_context::look_ups_max);
  to.give(peer_context::found{file, {}, {}});
  to.give(want_message{file});
  CHECK(to.look_ups == peer_context::look_ups_max + 1);
}

// ---- requests

TEST_CASE("peer context: parts are sent in the order of the requests, and each once", "[unit][blocks]") {
  serving to;
  to.give(get_message{file, {{5, 4}, {11, 1}}});
  to.give(get_message{file, {{0, 1}, {11, 1}}});
  CHECK(to.reads.size() == peer_context::reads_max);
  to.read_all();
  CHECK(to.parts == std::vector<std::uint32_t>{5, 6, 7, 8, 11, 0});
}

TEST_CASE("peer context: without credit no part is read, and credit is never exceeded", "[unit][blocks]") {
  serving to{0};
  to.give(get_message{file, {{0, 20}}});
  CHECK(to.reads.empty());
  std::size_t all = 0;
  while (to.parts.size() < 20) {
    to.give(peer_context::credit{700'000});
    all += 700'000;
    to.read_all();
    REQUIRE(to.cost <= all);
    REQUIRE(all <= 40 * 700'000);
  }
}

TEST_CASE("peer context: many small files are read at once, with the credit of a few parts",
          "[unit][blocks]") {
  const auto credit = GENERATE(true, false) ? plenty : 3 * peer_context::piece_cost;
  serving to{credit};
  for (std::uint8_t number = 0; number < 100; ++number)
    to.give(get_message{{number, of_one_piece}, {{0, 1}}});
  CHECK(to.reads.size() == (credit == plenty ? 68 : 3));
  to.read_all();
  CHECK(to.files.size() == (credit == plenty ? 100 : 3));
  CHECK(to.cost <= credit);
}

TEST_CASE("peer context: a large file among small ones keeps its place, and needs the credit of a part",
          "[unit][blocks]") {
  const std::vector<digest> all{{1, of_one_piece}, {2}, {3, of_one_piece}, {4, of_one_piece}, {5}};
  serving to{all.size() * peer_context::piece_cost};
  for (const auto& each : all)
    to.give(get_message{each, {{0, 1}}});
  to.give(cancel_message{all[3]});
  to.read_all();
  CHECK(to.files == std::vector{prefix_of(all[0])});
  to.give(peer_context::credit{plenty});
  to.read_all();
  CHECK(to.files == std::vector{prefix_of(all[0]), prefix_of(all[1]), prefix_of(all[2]), prefix_of(all[4])});
  CHECK(to.refused.empty());
}

TEST_CASE("peer context: large files that were taken for small ones stay within the limits",
          "[unit][blocks]") {
  serving to;
  for (std::size_t number = 0; number < peer_context::queued_max + 10; ++number)
    to.give(
      get_message{{static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number / 256)}, {{0, 1}}});
  CHECK(to.refused.size() == 10);
  for (const auto& read : std::exchange(to.reads, {})) {
    to.give(peer_context::part_read{read.file, 0, unexpected(blocks_errc::too_long)});
    REQUIRE(to.machine.snapshot() <= peer_context::queued_max);
  }
  CHECK(to.reads.size() == peer_context::reads_max);
}

TEST_CASE("peer context: requests beyond the limits are refused", "[unit][blocks]") {
  serving to{0};
  to.give(get_message{file, {{0, peer_context::request_max + 1}}});
  CHECK(to.punished == 1);
  CHECK(to.machine.snapshot() == 0);
  for (std::uint32_t i = 0; i < peer_context::queued_max; i += peer_context::request_max)
    to.give(get_message{file, {{i, peer_context::request_max}}});
  CHECK(to.refused.empty());
  to.give(get_message{file, {{5'000, 3}}});
  REQUIRE(to.refused.size() == 1);
  CHECK(to.refused[0].why == refusal::busy);
  CHECK(to.refused[0].parts == part_ranges{{5'000, 3}});
  CHECK(to.machine.snapshot() == peer_context::queued_max);
}

TEST_CASE("peer context: requests can be taken back until the part is sent", "[unit][blocks]") {
  serving to;
  to.give(get_message{file, {{0, 10}}});
  to.give(get_message{{2}, {{10, 1}}});
  to.give(cancel_message{file, {{1, 5}, {8, 1}}}); // 0 to 3 are being read
  CHECK(to.machine.snapshot() == 4);
  to.read_all();
  CHECK(to.parts == std::vector<std::uint32_t>{0, 6, 7, 9, 10});
  to.give(get_message{file, {{0, 10}}});
  to.give(get_message{{2}, {{11, 1}}});
  to.give(cancel_message{file});
  CHECK(to.machine.snapshot() == 1);
  to.read_all();
  CHECK(to.parts == std::vector<std::uint32_t>{0, 6, 7, 9, 10, 11});
}

TEST_CASE("peer context: a part that cannot be read is refused, and can be requested again",
          "[unit][blocks]") {
  serving to;
  to.give(get_message{file, {{3, 1}}});
  to.give(peer_context::part_read{file, 3, unexpected(blocks_errc::missing_part)});
  REQUIRE(to.refused.size() == 1);
  CHECK(to.refused[0].why == refusal::missing);
  to.reads.clear();
  to.give(get_message{file, {{3, 1}}});
  to.read_all();
  CHECK(to.parts == std::vector<std::uint32_t>{3});
}

} // namespace peer_context_test
