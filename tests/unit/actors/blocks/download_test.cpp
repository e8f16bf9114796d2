// SPDX-License-Identifier: BSD-3-Clause
// Whom a download asks for which part, and when it asks somebody else. The test is all peers and the store.
#include "actors/blocks/download.hpp"

#include "messages/codec/frame_reader.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/block_frames.hpp"
#include "tests/support/only_frame.hpp"

#include <catch2/catch.hpp>

#include <set>

namespace download_test {

using namespace troupe;
using namespace troupe::blocks;
using namespace std::chrono_literals;

using numbers = std::vector<std::uint32_t>;

constexpr std::uint32_t last_size = 10; // bytes of the last part

numbers numbers_in(const part_ranges& ranges) {
  numbers made;
  for (const auto& range : ranges)
    for (std::uint32_t i = 0; i < range.count; ++i)
      made.push_back(range.first + i);
  return made;
}

const peer_id& peer(std::size_t i) {
  static const auto all = [] {
    std::vector<peer_id> made;
    for (std::size_t n = 0; n < 200; ++n)
      made.push_back(key_pair::from_seed({static_cast<std::uint8_t>(n)}).id());
    return made;
  }();
  return all[i];
}

struct fetching {
  manifest about;
  download machine;
  time_point now{1h};
  std::map<peer_id, numbers> asked = {};     ///< the requests since the last look
  std::map<peer_id, numbers> cancelled = {}; ///< likewise
  std::vector<peer_id> wants = {};
  std::vector<download::add_part> to_store = {};
  std::vector<std::pair<peer_id, std::uint32_t>> punished = {};
  std::size_t duplicates = 0;
  std::size_t ends = 0;
  std::string reason = {}; ///< empty: it succeeded

  explicit fetching(std::uint32_t parts, std::size_t peers = 0)
    : about{{}, (parts - 1) * std::uint64_t{part_size} + last_size},
      machine{{id_of(about).hash, 5s, 30s, random_stream{1}}} {
    machine.start(now);
    for (std::size_t i = 0; i < peers; ++i)
      give(download::peer_came{peer(i)});
  }
  /// With a manifest, and peers that have everything.
  static fetching started(std::uint32_t parts, std::size_t peers) {
    fetching made{parts, peers};
    made.give(download::found{made.about, {}});
    for (std::size_t i = 0; i < peers; ++i)
      made.tell(i, {{0, parts}});
    return made;
  }

  template <class Input>
  void give(const Input& what) {
    machine.handle(what, now);
    drain();
  }
  void tell(std::size_t from, const part_ranges& parts) {
    give(from_peer<wire::BlocksHave>{peer(from), have_message{id_of(about).hash, about, parts}});
  }
  void wait(duration time) {
    for (const auto end = now + time; now < end;) {
      now += 100ms;
      machine.expire(timer_id{1}, now);
      drain();
    }
  }
  void drain() {
    while (auto next = machine.poll())
      if (const auto* message = std::get_if<download::send>(&*next))
        take(message->to, message->what);
      else if (auto* part = std::get_if<download::add_part>(&*next))
        to_store.push_back(std::move(*part));
      else if (const auto* bad = std::get_if<download::punish>(&*next))
        punished.emplace_back(bad->who, bad->cost);
      else if (std::holds_alternative<download::duplicate>(*next))
        ++duplicates;
      else if (const auto* end = std::get_if<download::ended>(&*next)) {
        ++ends;
        reason = end->how ? "" : end->how.error().text;
      }
  }
  void take(const peer_id& to, const chunk_ptr& sent) {
    const auto run = frames_in(sent);
    const auto& at = run.items.at(0);
    const auto* payload = sent->data() + at.offset;
    const auto add = [&](auto& all, const part_ranges& ranges) {
      for (const auto number : numbers_in(ranges))
        all[to].push_back(number);
    };
    if (at.type == frame_type_v<wire::BlocksGet>)
      add(asked, decode(**flat<wire::BlocksGet>::adopt(sent, payload, at.length))->parts);
    else if (at.type == frame_type_v<wire::BlocksCancel>)
      add(cancelled, decode(**flat<wire::BlocksCancel>::adopt(sent, payload, at.length))->parts);
    else
      wants.push_back(to);
  }

  /// A piece of zeros.
  void piece(std::size_t from, std::uint32_t number, std::size_t offset, std::size_t size) {
    static const bytes zeros(part_size + 1);
    const flat<wire::BlocksPiece> sent =
      part_piece{prefix_of(id_of(about).hash), number, offset, {}, byte_view{zeros}.first(size)};
    give(download::piece_came{peer(from), *sent});
  }
  void part(std::size_t from, std::uint32_t number) {
    const bool is_last = (number + 1) * std::uint64_t{part_size} > about.size;
    piece(from, number, 0, is_last ? last_size : part_size);
  }
  void store(expected<void, blocks_errc> how = {}) {
    for (const auto& one : std::exchange(to_store, {}))
      give(download::stored{one.from, one.number, how});
  }
  /// The only peer with a request since the last look.
  std::size_t asked_one() const {
    std::size_t i = 0;
    while (!asked.contains(peer(i)) || asked.at(peer(i)).empty())
      ++i;
    return i;
  }
  numbers asked_of(std::size_t i) { return std::exchange(asked[peer(i)], {}); }
  numbers cancelled_at(std::size_t i) { return std::exchange(cancelled[peer(i)], {}); }
};

// ---- questions

TEST_CASE("download: all peers are asked what they have, and new ones, too", "[unit][blocks]") {
  fetching file{4, 3};
  CHECK(file.wants.empty()); // the store has not answered
  file.give(download::found{});
  CHECK(std::set(file.wants.begin(), file.wants.end()) == std::set{peer(0), peer(1), peer(2)});
  file.give(download::peer_came{peer(3)});
  CHECK(file.wants.back() == peer(3));
  file.wants.clear();
  file.wait(2s);
  CHECK(file.wants.size() == 4); // an answer may have been lost
}

TEST_CASE("download: the only one of 200 peers that has the file is found", "[unit][blocks]") {
  fetching file{1, 200};
  file.give(download::found{});
  file.tell(199, {{0, 1}});
  CHECK(file.asked_of(199) == numbers{0});
}

TEST_CASE("download: nothing happens after the end", "[unit][blocks]") {
  fetching file{2, 1};
  file.give(download::abandoned{}); // before the store has answered
  CHECK(file.reason == "the download was ended");
  file.wants.clear();
  file.give(download::found{file.about, {0, 1}});
  file.give(download::peer_came{peer(1)});
  file.tell(0, {{0, 2}});
  file.part(0, 0);
  file.wait(40s);
  CHECK(file.ends == 1);
  CHECK(file.wants.empty());
  CHECK(file.asked.empty());
}

// ---- requests

TEST_CASE("download: each part is requested from one peer only, and never too many at once",
          "[unit][blocks]") {
  auto file = fetching::started(40, 20);
  numbers all;
  for (std::size_t i = 0; i < 20; ++i)
    for (const auto number : file.asked_of(i))
      all.push_back(number);
  std::ranges::sort(all);
  CHECK(all.size() == download::in_flight_max);
  CHECK(std::ranges::adjacent_find(all) == all.end());
}

TEST_CASE("download: parts that are being stored count as memory in use", "[unit][blocks]") {
  auto file = fetching::started(60, 1);
  std::size_t came = 0;
  for (auto next = file.asked_of(0); !next.empty(); next = file.asked_of(0))
    for (const auto number : next) {
      file.part(0, number);
      ++came;
    }
  CHECK(came == download::in_flight_max);
  CHECK(file.to_store.size() == came);
  file.store();
  CHECK(file.asked_of(0).size() == download::window_max);
}

TEST_CASE("download: a peer that answers quickly gets more requests, and a slow one fewer",
          "[unit][blocks]") {
  auto file = fetching::started(30, 1);
  const auto answer = [&](duration after) {
    const auto next = file.asked_of(0);
    file.now += after;
    for (const auto number : next)
      file.part(0, number);
    file.store();
  };
  CHECK(file.machine.snapshot().sources[0].waiting == 2);
  answer(10ms);
  CHECK(file.machine.snapshot().sources[0].waiting == 4);
  answer(2s);
  CHECK(file.machine.snapshot().sources[0].waiting < 4);
}

TEST_CASE("download: parts of a peer that leaves are requested from others at once", "[unit][blocks]") {
  auto file = fetching::started(4, 2);
  auto first = file.asked_of(0);
  auto second = file.asked_of(1);
  CHECK(first.size() == 2);
  CHECK(second.size() == 2);
  for (const auto number : second)
    file.part(1, number);
  file.give(download::peer_went{peer(0)});
  CHECK(file.asked_of(1) == first);
}

TEST_CASE("download: a peer that refuses a part is not asked for it again until it announces it",
          "[unit][blocks]") {
  auto file = fetching::started(1, 1);
  CHECK(file.asked_of(0) == numbers{0});
  file.give(from_peer<wire::BlocksRefusal>{peer(0), refusal_message{{}, {{0, 1}}, refusal::missing}});
  file.wait(1s);
  CHECK(file.asked_of(0).empty());
  file.tell(0, {{0, 1}});
  CHECK(file.asked_of(0) == numbers{0});
}

TEST_CASE("download: a busy peer gets a pause of a second, and others its requests", "[unit][blocks]") {
  auto file = fetching::started(2, 1);
  file.give(from_peer<wire::BlocksRefusal>{peer(0), refusal_message{{}, {{0, 2}}, refusal::busy}});
  file.asked.clear();
  file.wait(900ms);
  CHECK(file.asked_of(0).empty());
  file.give(download::peer_came{peer(1)});
  file.tell(1, {{0, 1}});
  CHECK(file.asked_of(1) == numbers{0});
  file.wait(200ms);
  CHECK(file.asked_of(0) == numbers{1});
}

TEST_CASE("download: a long file needs little work besides copying it", "[unit][blocks]") {
  auto file = fetching::started(2'000, 8);
  while (file.ends == 0)
    for (std::size_t i = 0; i < 8; ++i)
      for (const auto number : file.asked_of(i)) {
        file.part(i, number);
        file.store();
      }
  CHECK(file.machine.complete());
  CHECK(file.duplicates == 0);
}

// ---- silence and late parts

TEST_CASE("download: a late part is used, and only others that were asked for it are told not to send it",
          "[unit][blocks]") {
  auto file = fetching::started(1, 3);
  const auto silent = file.asked_one();
  CHECK(file.asked_of(silent) == numbers{0});
  file.wait(download::silent_max);
  CHECK(file.cancelled_at(silent) == numbers{0});
  const auto other = file.asked_one();
  CHECK(other != silent);
  file.piece(silent, 0, 0, 1);
  CHECK(file.cancelled_at(other) == numbers{0}); // before it sends, too
  file.piece(silent, 0, 1, last_size - 1);
  file.store();
  CHECK(file.cancelled_at(silent).empty());
  CHECK(file.cancelled_at(3 - silent - other).empty());
  CHECK(file.ends == 1);
  CHECK(file.punished.empty());
}

TEST_CASE("download: a part that came from two peers is stored once", "[unit][blocks]") {
  auto file = fetching::started(3, 2);
  file.wait(download::silent_max);
  for (std::size_t times = 0; times < 2; ++times)
    for (std::size_t from = 0; from < 2; ++from)
      for (std::uint32_t number = 0; number < 3; ++number) {
        file.part(from, number);
        if (file.to_store.size() == 2)
          file.store();
      }
  file.store();
  CHECK(file.ends == 1);
  CHECK(file.machine.complete());
  CHECK(file.duplicates > 0);
  CHECK(file.punished.empty());
}

TEST_CASE("download: a peer that sends only a little now and then does not hold up the download",
          "[unit][blocks]") {
  auto file = fetching::started(2, 1);
  file.piece(0, 0, 0, 1);
  file.give(download::peer_came{peer(1)});
  file.tell(1, {{0, 2}});
  for (std::size_t i = 1; i < 25; ++i) {
    file.wait(100ms);
    file.piece(0, 0, i % 3, 1); // also begins again
  }
  auto moved = file.asked_of(1);
  std::ranges::sort(moved);
  CHECK(moved == numbers{0, 1});
}

TEST_CASE("download: a peer that needs a minute for a part is slow, but makes progress", "[unit][blocks]") {
  auto file = fetching::started(2, 1);
  for (std::size_t at = 0; at < part_size; at += piece_size) {
    file.wait(3'500ms);
    file.piece(0, 0, at, std::min(piece_size, part_size - at));
  }
  file.store();
  CHECK(file.ends == 0);
  CHECK(file.machine.has(0));
}

TEST_CASE("download: slow peers complete a file, although they need minutes for a part", "[unit][blocks]") {
  const auto peers = GENERATE(1u, 2u, 3u);
  const auto pace = GENERATE(3s, 8s, 25s); // for each piece
  CAPTURE(peers, pace.count());
  auto file = fetching::started(5, peers);
  // What a peer was asked for is on its link at once, and cannot be taken back.
  std::vector<std::deque<std::pair<std::uint32_t, std::size_t>>> links(peers);
  for (int round = 0; round < 300 && file.ends == 0; ++round) {
    file.wait(pace);
    for (std::size_t i = 0; i < peers; ++i) {
      for (const auto number : file.asked_of(i))
        for (std::size_t at = 0; at < size_of_part(file.about, number); at += piece_size)
          links[i].emplace_back(number, at);
      // The few bytes of the last part take no time.
      for (std::size_t sent = 0; sent <= last_size && !links[i].empty(); links[i].pop_front()) {
        const auto [number, at] = links[i].front();
        sent = std::min<std::size_t>(piece_size, size_of_part(file.about, number) - at);
        file.piece(i, number, at, sent);
      }
    }
    file.store();
  }
  CHECK(file.machine.complete());
  CHECK(file.punished.empty());
}

TEST_CASE("download: a peer that never completes a part does not keep the download going", "[unit][blocks]") {
  auto file = fetching::started(2, 1);
  for (std::size_t times = 0; times < download::unproven_pieces_max + 20; ++times) {
    file.wait(3s);
    file.piece(0, 0, times % 2 * piece_size, piece_size);
  }
  CHECK(file.ends == 1);
}

TEST_CASE("download: a peer that begins the same part for ever does not keep the download going",
          "[unit][blocks]") {
  auto file = fetching::started(2, 1);
  for (int times = 0; times < 60 && file.ends == 0; ++times) {
    file.wait(3s);
    file.piece(0, 0, 0, piece_size);
  }
  CHECK(file.ends == 1);
}

TEST_CASE("download: a peer that only begins a part cannot keep another one from sending it",
          "[unit][blocks]") {
  auto file = fetching::started(1, 2);
  int waits = 0; // since the honest peer 1 was asked
  for (int times = 0; times < 100 && file.to_store.empty(); ++times) {
    file.piece(0, 0, 0, 1);
    const bool is_new = !file.asked_of(1).empty();
    const bool is_asked = file.cancelled_at(1).empty() && (is_new || waits > 0);
    waits = is_asked ? waits + 1 : 0;
    if (waits == 5) // it needs half a second
      file.part(1, 0);
    file.wait(100ms);
  }
  file.store();
  CHECK(file.machine.complete());
}

TEST_CASE("download: after each silence a peer rests for longer", "[unit][blocks]") {
  auto file = fetching::started(1, 1);
  std::vector<duration> pauses;
  for (auto last = file.now; pauses.size() < 3;) {
    file.asked.clear();
    while (file.asked.empty()) {
      file.wait(100ms);
      REQUIRE(file.ends == 0);
    }
    pauses.push_back(file.now - std::exchange(last, file.now));
  }
  CHECK(std::ranges::is_sorted(pauses));
  CHECK(pauses.back() > pauses.front());
}

TEST_CASE("download: parts of which pieces were lost are not joined", "[unit][blocks]") {
  auto file = fetching::started(3, 1);
  const auto next = file.asked_of(0);
  REQUIRE(next.size() == 2);
  file.piece(0, next[0], 0, 1'000);
  file.piece(0, next[1], 1'000, part_size - 1'000); // all between them was lost
  CHECK(file.to_store.empty());
  file.wait(download::lost_after + download::rest_min);
  CHECK(!file.asked_of(0).empty());
}

// ---- wrong parts

TEST_CASE("download: a part that does not belong to the file costs its sender the connection",
          "[unit][blocks]") {
  for (const auto why : {blocks_errc::wrong_size, blocks_errc::wrong_path, blocks_errc::wrong_tree}) {
    auto file = fetching::started(1, 1);
    file.part(0, 0);
    file.give(download::peer_came{peer(1)});
    file.tell(1, {{0, 1}});
    file.store(unexpected(why));
    CHECK(file.punished == std::vector{std::pair{peer(0), 100u}});
    CHECK(file.asked_of(1) == numbers{0});
    file.part(0, 0); // still under way
    CHECK(file.to_store.empty());
    CHECK(file.punished.size() == 1);
  }
}

TEST_CASE("download: a piece that is too long or empty costs its sender the connection", "[unit][blocks]") {
  for (const std::size_t size : {std::size_t{0}, part_size + 1}) {
    auto file = fetching::started(3, 1);
    file.piece(0, file.asked_of(0).front(), 0, size);
    CHECK(file.punished == std::vector{std::pair{peer(0), 100u}});
  }
}

TEST_CASE("download: announcing parts beyond the end of the file costs the connection", "[unit][blocks]") {
  for (const auto& beyond : {part_range{4, 1}, part_range{3, 2}, part_range{~0u, ~0u}}) {
    auto file = fetching::started(4, 1);
    file.tell(0, {{0, 1}, beyond});
    CHECK(file.punished == std::vector{std::pair{peer(0), 100u}});
    CHECK(file.machine.snapshot().sources.empty());
  }
}

TEST_CASE("download: parts that nobody requested are punished, except for a few of an earlier download",
          "[unit][blocks]") {
  auto file = fetching::started(2, 1);
  file.piece(0, 2, 0, 5); // the file has no such part
  CHECK(file.punished == std::vector{std::pair{peer(0), 20u}});
  file.part(0, 0);
  file.store();
  for (std::size_t i = 0; i < download::window_max; ++i)
    file.part(0, 0);
  CHECK(file.punished.size() == 1);
  file.part(0, 0);
  CHECK(file.punished.size() == 2);
  CHECK(file.to_store.empty());
}

TEST_CASE("download: while a wrong part is checked, the right one can come from another peer",
          "[unit][blocks]") {
  auto file = fetching::started(1, 2);
  const auto first = file.asked_one();
  file.wait(download::silent_max);
  file.part(first, 0);
  file.store(unexpected(blocks_errc::wrong_tree));
  file.asked.clear();
  file.wait(100ms);
  CHECK(file.asked_of(1 - first).empty()); // it was asked already
  file.part(1 - first, 0);
  file.store();
  CHECK(file.machine.complete());
  CHECK(file.duplicates == 0);
}

// ---- the store

TEST_CASE("download: problems of the store end it with the reason", "[unit][blocks]") {
  for (const auto& [why, text] : {std::pair{blocks_errc::no_space, "no space is left on the disk"},
                                  std::pair{blocks_errc::unknown_file, "the file was deleted meanwhile"}}) {
    auto file = fetching::started(3, 1);
    file.part(0, file.asked_of(0).front());
    file.store(unexpected(why));
    CHECK(file.ends == 1);
    CHECK(file.reason == text);
    CHECK(file.punished.empty());
  }
}

/// A download whose effects only count.
struct lonely {
  explicit lonely(std::optional<manifest> about)
    : machine{{id_of(file).hash, 5s, 30s, random_stream{1}, true, true}} {
    machine.start(now);
    machine.handle(download::found{std::move(about), {}}, now);
  }
  void wait(duration time) {
    for (const auto end = now + time; now < end;) {
      now += 100ms;
      machine.expire(timer_id{1}, now);
      while (const auto next = machine.poll()) {
        if (std::holds_alternative<download::search>(*next)) {
          ++searches;
          if (answer)
            machine.handle(download::searched{*answer}, now);
        }
        ends += std::holds_alternative<download::ended>(*next) ? 1u : 0u;
      }
    }
  }
  const manifest file{{}, part_size + 1};
  download machine;
  time_point now{1h};
  std::optional<bool> answer = {}; ///< of each search; empty: they go on
  std::size_t searches = 0;
  std::size_t ends = 0;
};

TEST_CASE("download: looks for other nodes if no connected one has the file", "[unit][blocks]") {
  lonely on{std::nullopt};
  on.answer = false;
  on.wait(200ms);
  CHECK(on.searches == 0);
  on.wait(100ms);
  CHECK(on.searches == 1);
  on.wait(4600ms);
  CHECK(on.searches == 3); // somebody may just have got it
  CHECK(on.ends == 0);
  on.wait(100ms);
  CHECK(on.ends == 1);
}

TEST_CASE("download: other nodes that were found get time to answer, but only once", "[unit][blocks]") {
  lonely on{std::nullopt};
  on.answer = true;
  on.wait(5200ms);
  CHECK(on.ends == 0);
  on.wait(100ms);
  CHECK(on.ends == 1);
}

TEST_CASE("download: does not end while other nodes are looked for", "[unit][blocks]") {
  lonely on{std::nullopt};
  on.wait(12s);
  CHECK(on.searches == 1);
  CHECK(on.ends == 0);
  on.machine.handle(download::searched{false}, on.now);
  on.wait(100ms);
  CHECK(on.ends == 1);
}

TEST_CASE("download: looks for other nodes if no connected one has the missing parts", "[unit][blocks]") {
  lonely on{manifest{{}, part_size + 1}};
  on.wait(300ms);
  CHECK(on.searches == 1);
  on.machine.handle(download::peer_came{peer(1)}, on.now);
  on.machine.handle(from_peer<wire::BlocksHave>{peer(1), have_message{id_of(on.file).hash, {}, {{0, 2}}}},
                    on.now);
  on.wait(1s);
  CHECK(on.searches == 1);
}

void offer(fetching& file, std::size_t from, const part_ranges& parts, std::uint64_t price) {
  const auto frame = have_frame(id_of(file.about).hash, file.about, parts, price);
  file.give(from_peer<wire::BlocksHave>{peer(from), test::only_frame<wire::BlocksHave>(frame)});
}

TEST_CASE("a download buys only what no cheaper peer sends", "[blocks][payments]") {
  fetching file{4, 2};
  file.give(download::found{});
  file.give(download::needed{{}, {{0, 4}}, {{{{0, 4}, 5}}}});
  offer(file, 0, {{0, 4}}, 5);
  offer(file, 1, {{0, 3}}, 1);
  CHECK(file.asked[peer(0)] == numbers{3});
  file.wait(3s); // the cheap one is silent
  CHECK(file.asked[peer(0)].size() > 1);
}

TEST_CASE("the price limit of a reader counts only for its own parts", "[blocks][payments]") {
  fetching file{200, 1};
  file.give(download::found{});
  file.give(download::needed{0, {{0, 200}}, {{{{0, 200}, 1}, {{150, 1}, 2}}}});
  offer(file, 0, {{0, 200}}, 2);
  CHECK(file.asked[peer(0)] == numbers{150});
  file.wait(30s);
  CHECK(file.reason.find("--max-price 2") != std::string::npos);
}

TEST_CASE("a part costs what its request named, and is dropped if no reader would buy it",
          "[blocks][payments]") {
  fetching file{1, 1};
  const std::uint64_t max_price = GENERATE(0U, 9U);
  file.give(download::found{});
  file.give(download::needed{0, {{0, 1}}, {{{{0, 1}, max_price}}}});
  offer(file, 0, {{0, 1}}, 2);
  offer(file, 0, {{0, 1}}, 9);
  const auto piece =
    test::only_frame<wire::BlocksPiece>(encode(id_of(file.about).hash, 0, {bytes(last_size), {}}).at(0));
  file.give(download::piece_came{peer(0), *piece});
  file.give(download::piece_came{peer(0), *piece});
  REQUIRE(file.to_store.size() == (max_price == 0 ? 0 : 1));
  for (const auto& part : file.to_store)
    CHECK(part.price == 2);
}

TEST_CASE("a seller earns nothing by sending what a free peer was asked for", "[blocks][payments]") {
  fetching file{1, 2};
  file.give(download::found{});
  file.give(download::needed{0, {{0, 1}}, {{{{0, 1}, 9}}}});
  offer(file, 0, {{0, 1}}, 0);
  offer(file, 1, {{0, 1}}, 9);
  const auto piece =
    test::only_frame<wire::BlocksPiece>(encode(id_of(file.about).hash, 0, {bytes(last_size), {}}).at(0));
  file.give(download::piece_came{peer(1), *piece});
  CHECK(file.to_store.empty());
}

TEST_CASE("a seller does not shorten the wait for a free peer that has sent parts", "[blocks][payments]") {
  fetching file{2, 2};
  file.give(download::found{});
  file.give(download::needed{0, {{0, 2}}, {{{{0, 2}, 0}}}});
  offer(file, 0, {{1, 1}}, 0);
  offer(file, 1, {{0, 2}}, 9);
  const auto piece =
    test::only_frame<wire::BlocksPiece>(encode(id_of(file.about).hash, 1, {bytes(last_size), {}}).at(0));
  file.give(download::piece_came{peer(0), *piece});
  file.give(download::stored{peer(0), 1, {}});
  file.wait(20s);
  CHECK(file.reason.empty());
  file.wait(15s);
  CHECK(file.reason.find("--max-price 9") != std::string::npos);
}

TEST_CASE("download: it ends if each connection is cut before a part has come", "[unit][blocks]") {
  auto file = fetching::started(3, 0);
  for (std::size_t cuts = 0; cuts < download::cuts_max; ++cuts) {
    REQUIRE(file.ends == 0);
    file.give(download::peer_came{peer(0)});
    file.tell(0, {{0, 3}});
    file.give(download::peer_went{peer(0)});
  }
  CHECK_THAT(file.reason, Catch::Contains("keeps ending"));
}

} // namespace download_test
