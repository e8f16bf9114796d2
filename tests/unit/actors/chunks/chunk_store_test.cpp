// SPDX-License-Identifier: BSD-3-Clause
// The chunks of a node: their numbers, what is deleted if there is no room, and progress with peers.
#include "tests/unit/actors/chunks/chunk_machine.hpp"

namespace chunk_store_test {

TEST_CASE("chunk store: chunks are in the bin of their proximity", "[unit][chunks]") {
  machine on;
  const addresses all{at(0, 1), at(3, 2), at(16, 3), at(200, 4), at(3, 5)};
  REQUIRE(put(*on.now, all));
  CHECK(listed_in(on, 0) == addresses{all[0]});
  CHECK(listed_in(on, 3) == addresses{all[1], all[4]});
  CHECK(listed_in(on, 16) == addresses{all[2], all[3]});
  CHECK(on.newest()[3] == 2);
  CHECK(on.newest()[4] == 0);
  CHECK(on.state().chunks == 5);
  CHECK(has(on, all[3]));
  CHECK_FALSE(has(on, at(3, 6)));
  CHECK(on->find_missing({all[1], at(3, 6)}, nullptr).value() == std::vector<bool>{false, true});
}

TEST_CASE("chunk store: a full filter knows all its addresses, and few others", "[unit][chunks]") {
  const auto address = [](int i) { return sha256(as_bytes(std::to_string(i))); };
  chunks::address_filter filter{1'000};
  for (int i = 0; i < 1'000; ++i)
    filter.add(address(i));
  int others = 0;
  for (int i = 0; i < 1'000; ++i) {
    REQUIRE(filter.may_have(address(i)));
    others += filter.may_have(address(1'000 + i));
  }
  CHECK(others < 60);
}

TEST_CASE("chunk store: the filter knows the chunks after a power cut", "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, {at(1, 1)}));
  REQUIRE((GENERATE(false, true) ? on->sync().has_value() : on->tidy(0).has_value()));
  on.disk->lose_unsynced();
  on.records->lose_unsynced();
  on.open();
  CHECK(has(on, at(1, 1)));
  const auto filter = std::make_shared<chunks::address_filter>(100);
  REQUIRE(chunk_store::open(on.values.store, self, true, 7, filter));
  CHECK(filter->may_have(at(1, 1)));
}

TEST_CASE("chunk store: chunks are stored once", "[unit][chunks]") {
  machine on;
  const addresses some{at(1, 1), at(1, 2), at(1, 1)};
  REQUIRE(put(*on.now, some));
  REQUIRE(put(*on.now, some));
  REQUIRE(put(*on.now, {at(1, 2), at(2, 3)}));
  CHECK(on.newest()[1] == 2);
  CHECK(on.newest()[2] == 1);
  CHECK(listed_in(on, 1) == addresses{some[0], some[1]});
  CHECK(on.state().used == 3 * chunk_size);
}

TEST_CASE("chunk store: lists are limited, and end with what exists", "[unit][chunks]") {
  machine on;
  CHECK(on->list(5, 1, 0, 10).value().last == 0); // nothing yet
  const auto all = several(5, 0, 10);
  REQUIRE(put(*on.now, {all.begin(), all.begin() + 4}));
  REQUIRE(put(*on.now, {all.begin() + 4, all.end()}));
  const auto list = [&](std::uint64_t first, std::uint64_t last, std::size_t count) {
    auto made = on->list(5, first, last, count).value();
    return std::pair{std::move(made.addresses), made.last};
  };
  CHECK(list(3, 5, 9) == std::pair{addresses{all[2], all[3], all[4]}, std::uint64_t{5}});
  CHECK(list(3, 9, 2) == std::pair{addresses{all[2], all[3]}, std::uint64_t{4}});
  CHECK(list(10, 0, 9) == std::pair{addresses{all[9]}, std::uint64_t{10}});
  CHECK(list(11, 0, 9) == std::pair{addresses{}, std::uint64_t{10}});
  CHECK(list(50, 60, 9) == std::pair{addresses{}, std::uint64_t{60}});
  CHECK(list(50, 0, 9) == std::pair{addresses{}, std::uint64_t{49}});
  CHECK(list(0, 0, 9) == std::pair{addresses{all[9]}, std::uint64_t{10}});
  CHECK(list(0, 0xffffffff, 99) == std::pair{all, std::uint64_t{10}});
}

TEST_CASE("chunk store: large calls are read back in order", "[unit][chunks]") {
  machine on;
  const auto all = several(2, 0, 2'500);
  REQUIRE(put(*on.now, all, 32));
  CHECK(listed_in(on, 2, 512) == all);
  on.open();
  CHECK(listed_in(on, 2, 512) == all);
}

TEST_CASE("chunk store: numbers are never used again", "[unit][chunks]") {
  machine on;
  on.only_cache();
  const auto epoch = on.epoch();
  REQUIRE(put(*on.now, several(0, 0, 90)));
  const auto before = on.newest()[0];
  REQUIRE(put(*on.now, several(9, 100, 90))); // deletes the whole bin 0
  REQUIRE(listed_in(on, 0).empty());
  on.open();
  CHECK(on.epoch() == epoch);
  CHECK(on.newest()[0] >= before);
  CHECK(on.newest()[1] == 0);
  REQUIRE(put(*on.now, {at(0, 1)}));
  CHECK(on->list(0, 1, before, 9).value().addresses.empty());
  CHECK(on->list(0, before + 1, 0, 9).value().addresses == addresses{at(0, 1)});
  CHECK(listed_in(on, 9).size() + 1 == on.state().chunks);
}

TEST_CASE("chunk store: the farthest and oldest chunks are deleted to make room", "[unit][chunks]") {
  machine on;
  REQUIRE(on->set_depth(2, true));
  for (std::uint64_t i = 0; i < 20; ++i)
    REQUIRE(put(*on.now, {at(i % 4, i), at(i % 4, 100 + i), at(i % 4, 200 + i), at(i % 4, 300 + i)}));
  REQUIRE(put(*on.now, several(4, 1'000, 20))); // full
  CHECK(on.state().deleted == 0);
  CHECK(put(*on.now, {at(3, 400)}).error() == store_errc::quota_exceeded); // no peer has them
  on.spread();
  REQUIRE(put(*on.now, {at(3, 400)}));
  CHECK(on.state().deleted == 12); // in groups of 4, until a tenth is free
  CHECK(listed_in(on, 0) == addresses{at(0, 12), at(0, 112), at(0, 212), at(0, 312), at(0, 16), at(0, 116),
                                      at(0, 216), at(0, 316)});
  CHECK_FALSE(has(on, at(0, 0)));
  CHECK(put(*on.now, several(5, 2'000, 60)).error() == store_errc::quota_exceeded);
  CHECK(on.state().deleted == 12);
  REQUIRE(upload(*on.now, digest{1}, several(5, 2'000, 60)));
  CHECK(listed_in(on, 0).empty());
  CHECK(listed_in(on, 1).empty());
  // For the owner, also from the depth on. There, only the age counts.
  CHECK(listed_in(on, 2) == addresses{at(2, 18), at(2, 118), at(2, 218), at(2, 318)});
  CHECK(listed_in(on, 3).size() == 5);
  CHECK(listed_in(on, 4).size() == 20);
  CHECK(on.state().used <= on.state().quota);
}

TEST_CASE("chunk store: a call that is larger than the quota deletes nothing", "[unit][chunks]") {
  machine on;
  on.only_cache();
  REQUIRE(put(*on.now, several(0, 0, 50)));
  CHECK(put(*on.now, several(1, 100, 101)).error() == store_errc::quota_exceeded);
  CHECK(on.state().chunks == 50);
}

// ---- progress

/// As a stream saves it that begins now.
chunks::stream_progress progress_of(const machine& on, const std::vector<chunks::interval>& ranges) {
  auto made = on->find_progress(digest{0xff}, 5).value();
  for (const auto& one : ranges)
    made.done.add(one);
  return made;
}

bool has_progress(const machine& on, const digest& stream, std::uint64_t epoch = 5) {
  return on->find_progress(stream, epoch).value().done.complete_to() > 0;
}

TEST_CASE("chunk store: progress is found after a restart", "[unit][chunks]") {
  machine on;
  const digest stream{1};
  CHECK_FALSE(has_progress(on, stream));
  REQUIRE(on->save_progress(stream, progress_of(on, {{1, 10}})));
  REQUIRE(on->save_progress(stream, progress_of(on, {{1, 10}, {20, 30}})));
  on.open();
  const auto found = on->find_progress(stream, 5).value();
  CHECK_FALSE(has_progress(on, stream, 6)); // the peer has another store now
  CHECK(found.epoch == 5);
  CHECK(found.done.ranges() == std::vector<chunks::interval>{{1, 10}, {20, 30}});
  CHECK_FALSE(has_progress(on, digest{2}));
}

TEST_CASE("chunk store: progress is forgotten if the node needs deleted chunks again", "[unit][chunks]") {
  machine on;
  const digest stream{1};
  const auto running = progress_of(on, {{1, 20}});
  REQUIRE(on->set_depth(4, true));
  REQUIRE(put(*on.now, several(2, 0, 90)));
  REQUIRE(on->save_progress(stream, progress_of(on, {{1, 10}})));
  on.spread();
  REQUIRE(put(*on.now, several(6, 100, 60))); // deletes all of bin 2
  CHECK(has_progress(on, stream));
  REQUIRE(on->set_depth(3, true));
  CHECK(has_progress(on, stream));
  const bool restarts = GENERATE(false, true);
  if (restarts)
    on.open();
  REQUIRE(on->set_depth(2, true));
  REQUIRE(on->save_progress(stream, running)); // of a stream that was not restarted
  CHECK_FALSE(has_progress(on, stream));
  REQUIRE(on->save_progress(stream, progress_of(on, {{1, 5}}))); // from the start
  CHECK(has_progress(on, stream));
}

TEST_CASE("chunk store: a node that restarts has no neighbours yet, and keeps its progress",
          "[unit][chunks]") {
  machine on;
  REQUIRE(on->set_depth(4, true));
  REQUIRE(put(*on.now, several(2, 0, 90)));
  REQUIRE(on->save_progress(digest{1}, progress_of(on, {{1, 10}})));
  on.spread();
  REQUIRE(put(*on.now, several(6, 100, 60))); // deletes all of bin 2, which belongs on others
  on.open();
  CHECK(has_progress(on, digest{1}));
  CHECK(on->summary().depth == 4);
}

TEST_CASE("chunk store: chunks that belong here do not give way to those of peers", "[unit][chunks]") {
  machine on;
  REQUIRE(on->set_depth(2, true));
  REQUIRE(on->save_progress(digest{1}, progress_of(on, {{1, 10}})));
  REQUIRE(put(*on.now, several(2, 0, 100)));
  on.spread();
  CHECK(put(*on.now, {at(9, 100)}).error() == store_errc::quota_exceeded);
  CHECK(on->find_missing({at(9, 100)}, nullptr).error() == store_errc::quota_exceeded);
  CHECK(on->find_missing({at(2, 0)}, nullptr).value() == std::vector<bool>{false});
  CHECK(has_all(on, several(2, 0, 100)));
  CHECK(has_progress(on, digest{1}));
}

TEST_CASE("chunk store: deleting chunks that peers rely on is a loss, and ends all progress",
          "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(2, 0, 90)));
  REQUIRE(on->save_progress(digest{1}, progress_of(on, {{1, 10}})));
  on.spread();
  const auto losses = on.losses();
  REQUIRE(upload(*on.now, digest{2}, several(3, 100, 50)));
  CHECK(on.losses() > losses);
  on.open();
  CHECK_FALSE(has_progress(on, digest{1}));
}

TEST_CASE("chunk store: the oldest progress is forgotten", "[unit][chunks]") {
  machine on;
  const auto stream = [](std::uint64_t number) { return sha256(as_bytes(std::to_string(number))); };
  for (std::uint64_t i = 0; i <= 4'096; ++i) {
    REQUIRE(on->save_progress(stream(i), progress_of(on, {{1, 10}})));
    if (i == 1'000)
      REQUIRE(on->save_progress(stream(0), progress_of(on, {{1, 11}})));
  }
  CHECK(has_progress(on, stream(0)));
  CHECK_FALSE(has_progress(on, stream(1)));
  CHECK(has_progress(on, stream(2)));
}

// ---- disks that fail

TEST_CASE("chunk store: a changed chunk costs no others, and makes its pin incomplete", "[unit][chunks]") {
  machine on;
  const auto all = several(3, 0, 5);
  REQUIRE(put(*on.now, all));
  REQUIRE(pin(*on.now, at(1, 1), 0, all));
  REQUIRE(on->end_pin(at(1, 1), 5).value());
  damage(on, all[2]);
  const auto losses = on.losses();
  REQUIRE_FALSE(has(on, all[2]));
  on->settle();
  CHECK(on.losses() > losses);
  CHECK(on->summary().damaged == 1);
  CHECK_FALSE(on.state().pinned.at(0).is_complete);
  REQUIRE(on->tidy(0));
  on.open();
  CHECK(on->find_missing(all, nullptr).value() == std::vector<bool>{false, false, true, false, false});
  const auto epoch = on.epoch();
  REQUIRE_FALSE(has(on, all[2]));
  REQUIRE(on->sync());
  on.open();
  CHECK(on.epoch() == epoch); // only the first start has everything offered again
}

TEST_CASE("chunk store: damage does not interrupt a pin, but counts when it has ended", "[unit][chunks]") {
  machine on;
  const auto all = several(3, 0, 5);
  auto ticket = store::make_upload_ticket();
  REQUIRE(put(*on.now, all));
  REQUIRE(pin(*on.now, at(1, 1), 0, all, ticket));
  damage(on, all[2]);
  REQUIRE(on.values.store->forget(all[2])); // as compaction does
  on->settle();
  CHECK(on->end_pin(at(1, 1), 5).value());
  ticket.reset();
  REQUIRE(on->tidy(0));
  CHECK_FALSE(on.state().pinned.at(0).is_complete);
}

TEST_CASE("chunk store: the oldest chunks of all bins go first after a restart, too", "[unit][chunks]") {
  machine on;
  for (std::uint64_t i = 0; i < 25; ++i)
    REQUIRE(put(*on.now, {at(0, i), at(1, 100 + i), at(2, 200 + i), at(3, 300 + i)}));
  on.open();
  on.only_cache();
  REQUIRE(put(*on.now, several(4, 1'000, 30)));
  for (std::size_t bin = 0; bin < 4; ++bin)
    CHECK(listed_in(on, bin) == several(bin, 100 * bin + 10, 15));
}

TEST_CASE("chunk store: a changed chunk is not returned, and can be put again", "[unit][chunks]") {
  machine on;
  const auto one = at(3, 1);
  REQUIRE(put(*on.now, {one, at(3, 2)}));
  damage(on, one);
  CHECK_FALSE(has(on, one));
  CHECK_FALSE(has(on, one));
  REQUIRE(put(*on.now, {one}));
  CHECK(has(on, one));
  CHECK(has(on, at(3, 2)));
}

TEST_CASE("chunk store: an upload replaces a changed chunk that nobody has read", "[unit][chunks]") {
  machine on;
  const addresses all{at(3, 1), at(3, 2)};
  REQUIRE(put(*on.now, all));
  damage(on, all[0]);
  REQUIRE(upload(*on.now, digest{1}, all));
  CHECK(has(on, all[0]));
}

TEST_CASE("chunk store: a damaged list of chunks stops neither lists nor deletion", "[unit][chunks]") {
  machine on;
  REQUIRE(put(*on.now, several(3, 0, 10)));
  REQUIRE(put(*on.now, several(3, 100, 10)));
  const auto file = on.disk->list().value().front();
  const auto log = on.disk->read(file).value();
  const auto place = std::ranges::search(log, at(3, 0));
  for (const unsigned bit : {3U, 4U}) // One wrong bit would be corrected.
    on.disk->flip(file, static_cast<std::size_t>(place.begin() - log.begin()), bit);
  CHECK(listed_in(on, 3) == several(3, 100, 10));
  on.only_cache();
  REQUIRE(put(*on.now, several(4, 200, 85)));
  CHECK(listed_in(on, 3).empty());
}

TEST_CASE("chunk store: after damage, peers and this node start again", "[unit][chunks]") {
  machine on;
  const auto epoch = on.epoch();
  REQUIRE(put(*on.now, several(3, 0, 10)));
  REQUIRE(on->save_progress(digest{1}, progress_of(on, {{1, 10}})));
  const auto file = on.disk->list().value().back();
  REQUIRE(on.disk->truncate(file, on.disk->size(file).value() - 1));
  on.records = std::make_shared<store::memory_record_store>();
  on.open();
  REQUIRE(on.values.lost > 0);
  CHECK(on.epoch() != epoch);
  CHECK(listed_in(on, 3) == several(3, 0, 10));
  REQUIRE(on->set_depth(16, true));
  CHECK_FALSE(has_progress(on, digest{1}));
}

TEST_CASE("chunk store: a pinned file that has lost a chunk is not complete", "[unit][chunks]") {
  machine on;
  const std::map<digest, addresses> files{{at(1, 1), several(3, 0, 5)}, {at(1, 2), several(3, 100, 5)}};
  for (const auto& [root, all] : files) {
    REQUIRE(put(*on.now, all));
    REQUIRE(pin(*on.now, root, 0, all));
    REQUIRE(on->end_pin(root, 5).value());
  }
  const auto file = on.disk->list().value().front();
  const auto log = on.disk->read(file).value();
  const auto place = std::ranges::search(log, content_of(at(3, 2)));
  on.disk->flip(file, static_cast<std::size_t>(place.begin() - log.begin()) + 500, 3);
  on.records = std::make_shared<store::memory_record_store>();
  on.open();
  REQUIRE(on.values.damaged > 0);
  for (int restarts = 0; restarts < 2; ++restarts, on.open())
    for (const auto& one : on.state().pinned)
      CHECK(one.is_complete == (one.root == at(1, 2)));
  REQUIRE(put(*on.now, files.at(at(1, 1))));
  REQUIRE(pin(*on.now, at(1, 1), 0, files.at(at(1, 1))));
  CHECK(on->end_pin(at(1, 1), 5).value());
}

/// What peers were told about a bin: the address of each number.
using numbered = std::map<std::pair<std::uint64_t, std::uint64_t>, digest>;

void tell(const machine& on, numbered& known) {
  for (std::uint64_t next = 1;;) {
    const auto one = on->list(1, next, 0, 1).value();
    if (one.addresses.empty())
      return;
    const auto [told, is_new] = known.try_emplace({on.epoch(), one.last}, one.addresses.front());
    REQUIRE(told->second == one.addresses.front());
    next = one.last + 1;
  }
}

TEST_CASE("chunk store: after death at any moment numbers are unique, and progress is true",
          "[unit][chunks]") {
  using test::death;
  const auto when = GENERATE(death::moment::before, death::moment::within, death::moment::after);
  const bool power_cut = GENERATE(false, true);
  for (std::size_t calls = 0; calls < 150; calls += 1 + calls / 15) {
    machine on;
    on.now.reset();
    on.values.store.reset();
    const auto end = std::make_shared<death>();
    on.values = store::value_store::open(std::make_shared<test::mortal_storage>(on.disk, end),
                                         std::make_shared<test::mortal_records>(on.records, end), on.how)
                  .value();
    on.now = chunk_store::open(on.values.store, self, true, 7).value();
    auto running = progress_of(on, {});
    end->comes_after(calls, when);
    random_stream rng{calls};
    numbered told;
    // Chunk i has the number i in the peer's stream.
    for (std::uint64_t i = 1; i <= 90 && !end->happened(); ++i) {
      running.done.add({i, i});
      if (put(*on.now, {at(1, i)}))
        static_cast<void>(on->save_progress(digest{1}, running));
      tell(on, told);
      if (rng.below(10) == 0)
        static_cast<void>(on->sync());
      if (rng.below(10) == 0)
        static_cast<void>(on->tidy(0));
    }
    on.now.reset();
    on.values.store.reset();
    if (power_cut)
      on.disk->lose_unsynced(rng.below(3'000));
    on.records->lose_unsynced();
    CAPTURE(calls, power_cut);
    on.open();
    const auto progress = on->find_progress(digest{1}, 5).value();
    for (std::uint64_t i = 1; i <= progress.done.complete_to(); ++i)
      REQUIRE(has(on, at(1, i)));
    REQUIRE(put(*on.now, several(1, 1'000, 5)));
    tell(on, told);
    CHECK(listed_in(on, 1).size() == on.state().chunks);
  }
}

} // namespace chunk_store_test
