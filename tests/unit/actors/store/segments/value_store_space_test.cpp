// SPDX-License-Identifier: BSD-3-Clause
// The value store when space is short: quotas, the reserve, the ballast, and what it counts.
#include "actors/store/folder_storage.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "actors/store/segments/value_store.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/scratch_folder.hpp"
#include "tests/unit/actors/store/segments/numbered_values.hpp"

#include <catch2/catch.hpp>
#include <sys/stat.h>

namespace value_store_space_test {

using namespace troupe;
using namespace troupe::store;
using namespace troupe::test::numbered_values;

constexpr std::uint64_t disk_size = 384'000;
constexpr std::uint64_t reserve = disk_size / 6 + disk_size / 16;
constexpr std::uint64_t part_max = 2'000; // bytes of a part with one value

class shared_disk final : public memory_storage {
public:
  std::uint64_t others = 0; ///< bytes of other programs
  std::size_t reads = 0;

  std::uint64_t free() {
    auto used = others;
    const auto names = list().value();
    for (const auto& one : names)
      used += size(one).value();
    return disk_size - used;
  }
  void fill() { others += free(); }

  using memory_storage::read;
  expected<bytes, store_errc> read(const std::string& name, std::uint64_t offset, std::size_t size) override {
    ++reads;
    return memory_storage::read(name, offset, size);
  }
  expected<void, store_errc> append(const std::string& name, byte_view data) override {
    return data.size() > free() ? unexpected(store_errc::no_space) : memory_storage::append(name, data);
  }
  expected<void, store_errc> truncate(const std::string& name, std::size_t to) override {
    const bool fits = to <= size(name).value() + free();
    return fits ? memory_storage::truncate(name, to) : unexpected(store_errc::no_space);
  }
};

/// Needs some free space for a sync, and counts what is read.
class shared_index final : public memory_record_store {
public:
  std::shared_ptr<shared_disk> disk;
  std::size_t reads = 0;

  expected<std::optional<bytes>, store_errc> read(byte_view key) override {
    ++reads;
    return memory_record_store::read(key);
  }
  expected<std::vector<record>, store_errc> scan(byte_view from, byte_view until, std::size_t most) override {
    auto found = memory_record_store::scan(from, until, most);
    reads += found.value().size();
    return found;
  }
  expected<void, store_errc> sync() override {
    fail_syncs(disk->free() < 8'192 ? std::optional{store_errc::no_space} : std::nullopt);
    return memory_record_store::sync();
  }
};

struct machine {
  explicit machine(std::uint64_t quota = 1'000'000) {
    how.quota = quota;
    how.free_space = [on = disk] { return disk_space{on->free(), disk_size}; };
    lose_index();
  }

  void open() { store = value_store::open(disk, index, how).value().store; }
  void lose_index() {
    index = std::make_shared<shared_index>();
    index->disk = disk;
    open();
  }
  /// Puts parts with one new value each until that fails. Returns the error.
  store_errc fill(std::uint64_t collection, writer by) {
    for (;; ++next)
      if (const auto done = put(*store, collection, next, {next}, by); !done)
        return done.error();
  }
  void add(std::uint64_t collection, std::size_t parts) {
    for (; parts > 0; --parts, ++next)
      REQUIRE(put(*store, collection, next, {next}, writer::owner));
  }
  /// Returns how many segments were freed.
  std::size_t compact_all() const {
    std::size_t times = 0;
    while (store->compact(true).value())
      REQUIRE(++times < 200);
    return times;
  }
  std::uint64_t ballast() const { return disk->size(".ballast").value(); }
  std::string last_segment() const { return disk->list().value().back(); }

  std::shared_ptr<shared_disk> disk = std::make_shared<shared_disk>();
  std::shared_ptr<shared_index> index;
  value_store::options how;
  std::shared_ptr<value_store> store;
  std::uint32_t next = 0;
};

TEST_CASE("value store: peers stop at the quota, and the owner at twice the quota", "[unit][store]") {
  machine on{20'000};
  CHECK(on.fill(1, writer::peer) == store_errc::quota_exceeded);
  CHECK(on.store->used() <= 20'000);
  CHECK(on.store->used() > 20'000 - part_max);
  CHECK(on.fill(2, writer::owner) == store_errc::quota_exceeded);
  CHECK(on.store->used() <= 40'000);
  CHECK(on.store->used() > 40'000 - part_max);
  CHECK(put(*on.store, 3, 0, {0, 1}, writer::peer)); // it adds no data
  check_all(*on.store);
}

TEST_CASE("value store: the owner leaves the reserve free, and peers twice as much", "[unit][store]") {
  machine on;
  CHECK(on.store->room(writer::owner) == on.disk->free() - reserve);
  CHECK(on.store->room(writer::peer) == on.disk->free() - 2 * reserve);
  for (const auto& [by, left] : {std::pair{writer::peer, 2 * reserve}, std::pair{writer::owner, reserve}}) {
    CHECK(on.fill(1, by) == store_errc::no_space);
    CHECK(on.store->room(by) < part_max);
    CHECK(on.disk->free() > left - 200); // the record of the last part
    CHECK(on.disk->free() < left + part_max);
  }
  CHECK(put(*on.store, 2, 0, {0, 1}, writer::peer)); // it adds no data
  check_all(*on.store);
}

TEST_CASE("disk reserve: it fits small and large disks", "[unit][store]") {
  constexpr std::uint64_t kib = 1'024, mib = kib * kib;
  const auto [size, segment, kept] =
    GENERATE_COPY(table<std::uint64_t, std::uint64_t, std::uint64_t>({{24 * mib, 384 * kib, 5'632 * kib},
                                                                      {kib * mib, 16 * mib, 68 * mib},
                                                                      {8 * mib * mib, 64 * mib, 260 * mib}}));
  const disk_space empty{size, size};
  const disk_reserve of{std::make_shared<memory_storage>(), [&] { return empty; }, 64 * mib};
  CHECK(of.segment_size() == segment);
  CHECK(of.room(writer::owner) == size - kept - kept / 2); // the ballast is still to come
  CHECK(of.room(writer::peer) == size - 2 * kept - kept / 2);
}

TEST_CASE("disk reserve: a disk without a limit has no ballast", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  disk_reserve of{disk, nullptr, 1'000};
  of.fit_ballast(1'000'000);
  CHECK(disk->list().value().empty());
  CHECK(of.room(writer::peer) == std::numeric_limits<std::uint64_t>::max());
}

TEST_CASE("disk reserve: the ballast follows the log, and takes real space", "[unit][store]") {
  const test::scratch_folder folder;
  const auto real = free_space_of(folder.path())();
  CHECK(real.free > 0);
  CHECK(real.free <= real.size);
  const auto disk = std::make_shared<folder_storage>(folder.path());
  disk_reserve of{disk, [] { return disk_space{24u << 20, 24u << 20}; }, 64u << 20};
  for (const auto& [log_kib, ballast_kib] :
       {std::pair{8u, 256u}, {600u, 1'024u}, {9'000u, 2'816u}, {8u, 256u}}) {
    of.fit_ballast(log_kib << 10);
    struct stat facts{};
    REQUIRE(::stat((folder.path() / ".ballast").c_str(), &facts) == 0);
    CHECK(facts.st_size == ballast_kib << 10);
    CHECK(facts.st_blocks * 512 >= facts.st_size);
  }
}

TEST_CASE("value store: the space of a failed upload can be used again", "[unit][store]") {
  machine on;
  on.add(1, 25);
  const auto room = on.store->room(writer::owner);
  CHECK(on.fill(2, writer::owner) == store_errc::no_space);
  const auto used = on.store->used();
  REQUIRE(on.store->remove(id(2)));
  if (GENERATE(false, true))
    on.open();
  CHECK(on.store->room(writer::owner) > room * 3 / 4); // all but the records
  CHECK(on.fill(3, writer::owner) == store_errc::no_space);
  CHECK(on.store->used() > used - 2 * part_max);
  check_all(*on.store);
}

TEST_CASE("value store: a put frees small remains of many segments before it fails", "[unit][store]") {
  machine on;
  while (put(*on.store, on.next % 5 == 0 ? 2 : 1, on.next, {on.next}, writer::owner))
    ++on.next;
  const auto used = on.store->used();
  REQUIRE(on.store->remove(id(2)));
  CHECK_FALSE(on.store->compact().value());
  CHECK(on.fill(3, writer::owner) == store_errc::no_space);
  CHECK(on.store->used() > used - 2 * part_max);
  check_all(*on.store);
}

TEST_CASE("value store: it opens on a full disk, and a removal gives space back", "[unit][store]") {
  machine on;
  for (int i = 0; i < 20; ++i) { // so that all segments have to be copied
    on.add(1, 3);
    on.add(2, 1);
  }
  SECTION("after a stop") {
    REQUIRE(on.store->sync());
  }
  SECTION("after a kill") {
    on.index->lose_unsynced();
  }
  SECTION("after a kill during a write") {
    on.index->lose_unsynced();
    REQUIRE(on.disk->append(on.last_segment(), bytes(20, 1)));
  }
  on.disk->fill();
  on.open();
  CHECK(check_all(*on.store) == 80);
  CHECK(on.store->room(writer::owner) == 0);
  CHECK(put(*on.store, 3, 0, {1'000}, writer::owner).error() == store_errc::no_space);
  const auto used = on.store->used();
  on.disk->fill();
  REQUIRE(on.store->remove(id(2)));
  on.disk->fill();
  REQUIRE(on.store->sync());
  on.disk->fill();
  on.compact_all();
  CHECK(on.disk->free() + on.ballast() >= reserve / 2 + used - on.store->used());
  CHECK(check_all(*on.store) == 60);
  on.disk->others = 0;
  on.add(3, 1);
  CHECK(on.ballast() == reserve / 2);
}

TEST_CASE("value store: it opens on a full disk without a ballast", "[unit][store]") {
  machine on;
  on.add(1, 30);
  on.index->lose_unsynced();
  REQUIRE(on.disk->append(on.last_segment(), bytes(20, 1)));
  REQUIRE(on.disk->remove(".ballast"));
  on.disk->fill();
  on.open();
  CHECK(check_all(*on.store) == 30);
  CHECK(on.store->remove(id(1)).error() == store_errc::no_space);
  on.disk->others = 0;
  on.add(1, 1);
  CHECK(on.ballast() == reserve / 2);
  on.lose_index();
  CHECK(check_all(*on.store) == 31);
}

TEST_CASE("value store: a store of an earlier release frees space on a full disk", "[unit][store]") {
  machine on;
  const auto measure = std::exchange(on.how.free_space, nullptr); // no ballast, and one large segment
  REQUIRE(on.disk->remove(".ballast"));
  on.open();
  REQUIRE(put(*on.store, 1, 0, {1'000, 1'001, 1'001, 1'002, 1'003}));
  on.add(1, 30);
  REQUIRE(put(*on.store, 2, 0, {1'002, 1'004}));
  const auto used = on.store->used();
  std::uint64_t freed = 0;
  on.how.free_space = measure;
  on.how.punch_hole = [&](const std::string& file, std::uint64_t offset, std::uint64_t size) {
    for (auto at = offset; at < offset + size; ++at)
      on.disk->flip(file, at, 0);
    on.disk->others -= size;
    freed += size;
  };
  on.disk->fill();
  on.open();
  REQUIRE(on.store->remove(id(1)));
  REQUIRE(on.store->sync());
  CHECK(freed == used - on.store->used());
  CHECK(check_all(*on.store) == 1);
  on.lose_index();
  CHECK(check_all(*on.store) == 1);
}

TEST_CASE("disk reserve: a hole gives its space back, and leaves the rest of the file", "[unit][store]") {
  const test::scratch_folder folder;
  folder_storage disk{folder.path()};
  constexpr std::size_t size = 1u << 20;
  bytes content(size, 1);
  REQUIRE(disk.create("file", content));
  holes_in(folder.path())("file", 10, size - 20);
  std::fill(content.begin() + 10, content.end() - 10, 0);
  CHECK((disk.read("file").value() == content));
  struct stat facts{};
  REQUIRE(::stat((folder.path() / "file").c_str(), &facts) == 0);
  CHECK(facts.st_blocks * 512 < facts.st_size / 2);
}

TEST_CASE("value store: a copy that cannot fit is not begun", "[unit][store]") {
  machine on;
  const auto measure = std::exchange(on.how.free_space, nullptr); // so that there is one large segment
  on.open();
  on.add(1, 100);
  on.add(2, 1);
  REQUIRE(on.store->remove(id(2)));
  on.how.free_space = measure;
  on.open();
  on.disk->fill();
  CHECK(on.store->compact(true).error() == store_errc::no_space);
  CHECK(on.ballast() == reserve / 2);
}

TEST_CASE("value store: thorough compaction frees a single value, and copies nothing else", "[unit][store]") {
  machine on;
  on.add(1, GENERATE(3u, 40u));
  on.add(2, 1);
  on.add(1, GENERATE(0u, 40u));
  const auto free = on.disk->free();
  REQUIRE(on.store->remove(id(2)));
  const auto times = on.compact_all();
  CHECK(times >= 1);
  CHECK(times <= 2); // perhaps also the one with the record of the removal
  CHECK(on.disk->free() > free + 400);
  CHECK(on.compact_all() == 0);
  check_all(*on.store);
}

TEST_CASE("value store: thorough compaction ends with a damaged record, too", "[unit][store]") {
  machine on;
  on.add(1, 1);
  on.add(2, 1);
  on.add(3, 30);
  REQUIRE(on.store->remove(id(2)));
  on.disk->flip("values-00000001.seg", 30, 0);
  on.disk->flip("values-00000001.seg", 31, 0); // One wrong bit would be corrected.
  for (int times = 0; on.store->compact(true).value_or(true); ++times)
    REQUIRE(times < 5);
  CHECK_THAT(on.store->broken_invariant(), Catch::Equals(""));
}

TEST_CASE("value store: a new index finds values whose part was moved behind a removal", "[unit][store]") {
  machine on;
  REQUIRE(put(*on.store, 1, 0, {1'000}));
  on.add(0, 15);
  REQUIRE(put(*on.store, 2, 0, {1'000})); // without the data, in another segment
  on.add(3, 1);
  on.add(0, 15);
  REQUIRE(on.store->remove(id(1)));
  REQUIRE(on.store->remove(id(3)));
  on.compact_all();
  on.lose_index();
  CHECK(check_all(*on.store) == 31);
}

TEST_CASE("value store: it counts the collections that have to go", "[unit][store]") {
  machine on;
  REQUIRE(put(*on.store, 1, 0, {1, 2, 2}));
  REQUIRE(put(*on.store, 2, 0, {2, 3}));
  REQUIRE(put(*on.store, 2, 1, {3, 4}));
  REQUIRE(put(*on.store, 3, 0, {4}));
  const std::vector order{id(1), id(1), id(9), id(2)};
  const auto first = text_of(1).size();
  const auto all = first + text_of(2).size() + text_of(3).size();
  CHECK(on.store->audit().count_to_free(order, 0).value() == 0);
  CHECK(on.store->audit().count_to_free(order, first).value() == 1);
  CHECK(on.store->audit().count_to_free(order, first + 1).value() == 4);
  CHECK(on.store->audit().count_to_free(order, all).value() == 4);
  CHECK(on.store->audit().count_to_free(order, all + 1).error() == store_errc::quota_exceeded);
  CHECK(check_all(*on.store) == 4);
}

TEST_CASE("value store: a put and a count read as much in a large store as in a small one", "[unit][store]") {
  const auto reads_with = [](std::uint64_t collections) {
    machine on{70'000}; // the large one is above it
    for (std::uint64_t i = 0; i < collections; ++i) {
      REQUIRE(on.store->declare({id(i), 0, {}}));
      on.add(i, 1);
    }
    on.index->reads = on.disk->reads = 0;
    const auto commits = on.index->commits();
    on.add(1'000, 1);
    REQUIRE(on.store->sync(sync_scope::log));
    CHECK(on.index->commits() == commits);
    CHECK(on.store->audit().count_to_free(std::vector{id(0), id(1), id(2)}, 600).value() == 2);
    return on.index->reads + on.disk->reads;
  };
  CHECK(reads_with(3) == reads_with(150));
}

TEST_CASE("value store: an index that contradicts the rest is a broken invariant", "[unit][store]") {
  machine on;
  REQUIRE(put(*on.store, 1, 0, {1, 2}));
  REQUIRE(put(*on.store, 1, 1, {2}));
  value_index index{on.index};
  auto value = *index.find_value(id(2)).value();
  std::string told = "references";
  SECTION("too many references") {
    ++value.references;
  }
  SECTION("too few references") {
    --value.references;
  }
  SECTION("another size") {
    --value.size;
    told = "are counted";
  }
  SECTION("a missing segment") {
    ++value.at.segment;
    told = "outside";
  }
  SECTION("the record of another part") {
    index.set_part(id(1), 1, index.find_part(id(1), 0).value());
    told = "another one";
  }
  SECTION("an end beyond the log") {
    index.set_end({9, 0});
    told = "the end";
  }
  index.set_value(id(2), value);
  REQUIRE(index.commit());
  CHECK_THAT(on.store->broken_invariant(), Catch::Contains(told));
}

TEST_CASE("value store: whatever has happened to the disk, all can be removed", "[unit][store]") {
  const auto seed = GENERATE(range(0u, 8u));
  CAPTURE(seed);
  random_stream rng{seed};
  machine on;
  for (std::uint32_t i = 0; i < 400; ++i) {
    const auto by = rng.below(4) == 0 ? writer::peer : writer::owner;
    const auto done = put(*on.store, rng.below(10), i, {rng.below(40), i}, by);
    REQUIRE((done || done.error() == store_errc::no_space));
    if (rng.below(30) == 0)
      REQUIRE(on.store->remove(id(rng.below(10))));
    if (rng.below(50) == 0)
      on.compact_all();
    if (rng.below(60) == 0)
      on.disk->fill();
    if (rng.below(15) == 0)
      on.disk->others = 0;
    if (rng.below(40) == 0) {
      on.index->lose_unsynced();
      on.open();
      REQUIRE_THAT(on.store->broken_invariant(), Catch::Equals(""));
    }
  }
  check_all(*on.store);
  on.disk->fill();
  for (std::uint64_t collection = 0; collection < 10; ++collection)
    REQUIRE(on.store->remove(id(collection)));
  on.compact_all();
  CHECK(check_all(*on.store) == 0);
  CHECK(disk_size - on.disk->free() - on.disk->others - on.ballast() < part_max);
}

} // namespace value_store_space_test
