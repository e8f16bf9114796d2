// SPDX-License-Identifier: BSD-3-Clause
// The value store on disks that fail, lose power, or lose the index.
#include "actors/store/segments/value_store.hpp"

#include "messages/types/random_stream.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/mortal_disk.hpp"
#include "tests/unit/actors/store/segments/numbered_values.hpp"

#include <catch2/catch.hpp>

namespace value_store_test {

using namespace troupe;
using namespace troupe::store;
using namespace troupe::test::numbered_values;

const value_store::options small{.quota = 1'000'000, .segment_size = 20'000};

struct machine {
  std::shared_ptr<memory_storage> disk = std::make_shared<memory_storage>();
  std::shared_ptr<memory_record_store> records = std::make_shared<memory_record_store>();
  value_store::opened now = value_store::open(disk, records, small).value();

  value_store& store() { return *now.store; }
  /// Changes a bit in each of these bytes. A single one would be corrected in the description of a record.
  void spoil(const std::string& file, std::size_t first, std::size_t count) const {
    for (auto at = first; at < first + count; ++at)
      disk->flip(file, at, 3);
  }
  void open_without_index() {
    records = std::make_shared<memory_record_store>();
    open();
  }
  void open() {
    now.store.reset();
    now = value_store::open(disk, records, small).value();
  }
};

TEST_CASE("value store: values are read back, as a whole or in part", "[unit][store]") {
  machine on;
  REQUIRE(put(on.store(), 1, 7, {1, 2, 3}));
  REQUIRE(put(on.store(), 1, 7, {4})); // the part exists
  CHECK_FALSE(on.store().read(id(4), 0, 1).value());
  CHECK(as_text(*on.store().read(id(2), 0, 10'000).value()) == text_of(2));
  CHECK(as_text(*on.store().read(id(2), 500, 3).value()) == text_of(2).substr(500, 3));
  CHECK(on.store().read(id(2), 10'000, 3).value()->empty());
  CHECK(on.store().parts_of(id(1)).value() == std::vector<std::uint32_t>{7});
  REQUIRE(on.store().declare({id(1), 5'000, to_bytes(as_bytes("content"))}));
  on.open();
  CHECK_FALSE(on.now.rebuilt);
  CHECK(check_all(on.store()) == 1);
  CHECK(as_text(on.store().find(id(1)).value()->content) == "content");
}

TEST_CASE("value store: a value is stored once, and survives until the last part is deleted",
          "[unit][store]") {
  machine on;
  REQUIRE(put(on.store(), 1, 0, {1, 2, 1, 1}));
  const auto used = on.store().used();
  CHECK(used == text_of(1).size() + text_of(2).size());
  REQUIRE(put(on.store(), 2, 0, {1}));
  CHECK(on.store().used() == used);
  REQUIRE(on.store().remove(id(1)));
  REQUIRE(on.store().remove(id(1)));
  CHECK(on.store().used() == text_of(1).size());
  CHECK(check_all(on.store()) == 1);
  REQUIRE(on.store().remove(id(2)));
  CHECK(on.store().used() == 0);
  REQUIRE(put(on.store(), 1, 0, {1, 2})); // again after its removal
  on.open();
  CHECK(check_all(on.store()) == 1);
}

/// Stores the collections 0, 1, .., each with one of these values.
expected<void, store_errc> put_small(value_store& to, const std::vector<std::uint64_t>& values) {
  std::vector<std::string> texts;
  std::ranges::transform(values, std::back_inserter(texts), text_of);
  std::vector<value_store::small_collection> all;
  for (std::size_t i = 0; i < values.size(); ++i)
    all.push_back({{id(i), 5'000 + i, {}}, {id(values[i]), as_bytes(texts[i])}});
  return to.put_small(all);
}

TEST_CASE("value store: small collections share one write, and their equal values", "[unit][store]") {
  machine on;
  const auto counted = std::make_shared<test::faulty_storage>(on.disk);
  on.now = value_store::open(counted, on.records, small).value();
  const auto before = counted->changes;
  const std::vector<std::uint64_t> values{1, 2, 1, 3};
  REQUIRE(put_small(on.store(), values));
  CHECK(counted->changes == before + 1);
  if (GENERATE(false, true))
    on.open_without_index();
  CHECK(on.store().used() == text_of(1).size() + text_of(2).size() + text_of(3).size());
  for (std::size_t i = 0; i < values.size(); ++i) {
    CHECK(on.store().find(id(i)).value().value().expires_ms == 5'000 + i);
    CHECK(on.store().part(id(i), 0).value().value().entries.at(0).key == id(values[i]));
    CHECK(as_text(on.store().read_all(std::vector{id(values[i])}, 10'000).value()) == text_of(values[i]));
    REQUIRE(on.store().remove(id(i)));
    CHECK(on.store().broken_invariant().empty());
  }
  CHECK(on.store().used() == 0);
}

TEST_CASE("value store: small collections that cannot all be stored leave nothing", "[unit][store]") {
  machine on;
  const auto faulty = std::make_shared<test::faulty_storage>(on.disk);
  const bool is_disk_full = GENERATE(false, true);
  on.now = value_store::open(faulty, on.records, {.quota = is_disk_full ? small.quota : 1'200}).value();
  faulty->written_anyway = 1'000; // That is more than the records of the first collection.
  if (is_disk_full)
    faulty->fail(test::faulty_storage::call::append, store_errc::no_space);
  const auto stored = put_small(on.store(), {1, 2, 3});
  REQUIRE_FALSE(stored);
  CHECK(stored.error() == (is_disk_full ? store_errc::no_space : store_errc::quota_exceeded));
  if (GENERATE(false, true))
    on.open_without_index();
  CHECK(on.store().collections().value().empty());
  CHECK(on.store().used() == 0);
  faulty->heal();
  CHECK(put_small(on.store(), {1, 2}));
  CHECK(on.store().broken_invariant().empty());
}

TEST_CASE("value store: a crash in a write of small collections leaves none without its value",
          "[unit][store]") {
  const auto segment = value_log::file_of(1);
  std::set<std::size_t> counts;
  for (std::size_t size = value_log::empty_size; !counts.contains(3); size += 7) {
    CAPTURE(size);
    machine on;
    REQUIRE(put_small(on.store(), {1, 2, 1}));
    REQUIRE(on.disk->truncate(segment, std::min<std::size_t>(size, on.disk->size(segment).value())));
    on.open_without_index();
    REQUIRE(on.store().remove_undeclared());
    const auto declared = on.store().collections().value();
    counts.insert(declared.size());
    for (const auto& each : declared)
      REQUIRE(on.store().has_all_of(on.store().part(each.id, 0).value().value()));
    REQUIRE(on.store().size() == std::min<std::size_t>(declared.size(), 2));
    REQUIRE(on.store().broken_invariant().empty());
  }
  CHECK(counts == std::set<std::size_t>{0, 1, 2, 3});
}

TEST_CASE("value store: the quota, a full disk and expiry", "[unit][store]") {
  machine on;
  std::uint32_t number = 0;
  while (put(on.store(), 1, number, {number}))
    ++number;
  CHECK(put(on.store(), 1, number, {number}).error() == store_errc::quota_exceeded);
  CHECK(on.store().used() <= small.quota);
  CHECK(on.store().used() > small.quota - 2'000);
  REQUIRE(on.store().declare({id(1), 5'000, {}}));
  REQUIRE(on.store().declare({id(2), 0, {}}));
  CHECK(on.store().expire(4'999).value() == 0);
  CHECK(on.store().expire(5'000).value() == 1);
  CHECK(on.store().used() == 0);
  CHECK(on.store().collections().value().size() == 1);
  CHECK(put(on.store(), 1, 0, {1}));
}

TEST_CASE("value store: compaction frees the space of deleted values", "[unit][store]") {
  machine on;
  for (std::uint32_t i = 0; i < 200; ++i)
    REQUIRE(put(on.store(), i % 10, i, {i, i / 2}));
  const auto files = on.disk->list().value().size();
  for (std::uint64_t collection = 0; collection < 9; ++collection)
    REQUIRE(on.store().remove(id(collection)));
  while (on.store().compact().value())
    CHECK(check_all(on.store()) == 20);
  CHECK(on.disk->list().value().size() <= files / 3);
  on.open();
  CHECK(check_all(on.store()) == 20);
  on.records = std::make_shared<memory_record_store>(); // the index is lost
  on.open();
  CHECK(on.now.rebuilt);
  CHECK(on.now.damaged == 0);
  CHECK(check_all(on.store()) == 20);
}

TEST_CASE("value store: the newest segment is compacted, too", "[unit][store]") {
  machine on;
  REQUIRE(put(on.store(), 1, 0, {1, 2, 3, 4}));
  REQUIRE(put(on.store(), 2, 0, {5}));
  REQUIRE(on.store().remove(id(1)));
  const auto before = on.disk->list().value();
  REQUIRE(before.size() == 1);
  CHECK(on.store().compact().value());
  CHECK(on.disk->list().value() != before);
  CHECK(check_all(on.store()) == 1);
  CHECK_FALSE(on.store().compact().value());
  on.open();
  CHECK(check_all(on.store()) == 1);
}

TEST_CASE("value store: compaction ends, also if there are only parts without values of their own",
          "[unit][store]") {
  machine on;
  const auto parts = GENERATE(60u, 600u); // in one segment, or in several
  for (std::uint32_t i = 0; i < parts; ++i)
    REQUIRE(put(on.store(), 1, i, {1}));
  std::size_t times = 0;
  while (on.store().compact().value())
    REQUIRE(++times < 10);
  CHECK(check_all(on.store()) == parts);
}

TEST_CASE("value store: earlier states of a collection take no space", "[unit][store]") {
  machine on;
  for (std::uint64_t i = 0; i < 2'000; ++i)
    REQUIRE(on.store().declare({id(1), i, {}}));
  REQUIRE(on.disk->list().value().size() > 5);
  for (int times = 0; times < 10; ++times)
    REQUIRE(on.store().compact());
  CHECK(on.disk->list().value().size() == 1);
  CHECK(on.store().find(id(1)).value()->expires_ms == 1'999);
}

TEST_CASE("value store: deleted values do not fill the disk, even if nobody calls compact()",
          "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  const auto on = value_store::open(disk, std::make_shared<memory_record_store>(),
                                    {.quota = 200'000, .segment_size = 5'000})
                    .value()
                    .store;
  for (std::uint32_t i = 0; i < 1'000; ++i) {
    if (i % 20 == 0)
      REQUIRE(on->remove(id(i / 20 % 10)));
    REQUIRE(put(*on, i % 10, i, {i % 400}));
    REQUIRE(disk->list().value().size() * 5'000 <= 320'000); // half more than the quota, and some segments
  }
  CHECK(check_all(*on) == 110);
}

TEST_CASE("value store: compaction does not remove what came after a removal", "[unit][store]") {
  machine on;
  std::uint32_t number = 0;
  const auto fill = [&](std::uint64_t collection, std::size_t segments) {
    while (on.disk->list().value().size() < segments) {
      ++number;
      REQUIRE(put(on.store(), collection, number, {number}));
    }
  };
  fill(1, 2); // stays
  REQUIRE(put(on.store(), 2, 0, {1'000}));
  REQUIRE(on.store().remove(id(2)));
  fill(3, 3);
  REQUIRE(on.store().remove(id(3)));
  REQUIRE(put(on.store(), 2, 0, {1'000}));
  while (on.store().compact().value())
    continue;
  CHECK(on.store().parts_of(id(2)).value().size() == 1);
}

TEST_CASE("value store: a full disk gets room from segments that need no copy", "[unit][store]") {
  const auto disk = std::make_shared<test::faulty_storage>(std::make_shared<memory_storage>());
  const auto on = value_store::open(disk, std::make_shared<memory_record_store>(), small).value().store;
  std::uint32_t number = 0;
  const auto fill = [&](std::size_t segments, const std::vector<std::uint64_t>& collections) {
    for (; disk->list().value().size() < segments; ++number)
      REQUIRE(put(*on, collections[number % collections.size()], number, {number}));
  };
  fill(2, {1, 2, 2, 2}); // a quarter of the first segment stays
  fill(5, {2});
  REQUIRE(on->remove(id(2))); // the fifth has to keep this record
  fill(8, {3});
  REQUIRE(on->remove(id(3)));
  disk->fail(test::faulty_storage::call::append, store_errc::no_space);
  for (int times = 0; times < 10; ++times)
    static_cast<void>(on->compact());
  CHECK(disk->list().value().size() <= 4); // perhaps the second one, too, and the last
  CHECK(on->compact().error() == store_errc::no_space);
  disk->heal();
  while (on->compact().value())
    continue;
  CHECK(disk->list().value().size() == 1);
  CHECK(check_all(*on) > 0);
}

/// Counts how often values are looked up.
class counted_records final : public memory_record_store {
public:
  std::size_t look_ups = 0;
  expected<std::optional<bytes>, store_errc> read(byte_view key) override {
    look_ups += key[0] == 'v' ? 1u : 0u;
    return memory_record_store::read(key);
  }
};

TEST_CASE("value store: many small values need one call, and one look-up each", "[unit][store]") {
  const auto disk = std::make_shared<test::faulty_storage>(std::make_shared<memory_storage>());
  const auto records = std::make_shared<counted_records>();
  const auto on = value_store::open(disk, records, small).value().store;
  const std::vector<std::uint64_t> values{1, 2, 3, 4, 5};
  for (const auto one : values)
    CHECK_FALSE(on->has(id(one)).value());
  CHECK(records->look_ups == values.size());
  disk->changes = 0;
  REQUIRE(put(*on, 1, 0, values));
  CHECK(records->look_ups == values.size());
  CHECK(disk->changes == 1);
  CHECK(on->has(id(1)).value());
  REQUIRE(on->remove(id(1)));
  CHECK_FALSE(on->has(id(1)).value());
  REQUIRE(put(*on, 2, 0, values));
  CHECK(check_all(*on) == 1);
}

TEST_CASE("value store: parts without a collection can be removed", "[unit][store]") {
  machine on;
  REQUIRE(on.store().declare({id(1), 0, {}}));
  REQUIRE(put(on.store(), 1, 0, {1, 2}));
  REQUIRE(put(on.store(), 2, 0, {2, 3}));
  REQUIRE(on.store().remove_undeclared());
  CHECK(on.store().parts_of(id(1)).value().size() == 1);
  CHECK(on.store().parts_of(id(2)).value().empty());
  CHECK(check_all(on.store()) == 1);
}

TEST_CASE("value store: a damaged value costs its part only", "[unit][store]") {
  machine on;
  for (std::uint32_t i = 0; i < 30; ++i)
    REQUIRE(put(on.store(), 1, i, {i}));
  on.disk->flip(on.disk->list().value().front(), 3'000, 1);
  on.records = std::make_shared<memory_record_store>();
  on.open();
  CHECK(on.now.damaged == 1);
  CHECK(check_all(on.store()) == 29);
}

TEST_CASE("value store: a value whose data has changed can be put again", "[unit][store]") {
  machine on;
  REQUIRE(put(on.store(), 1, 0, {1, 2}));
  CHECK(on.store().has(id(1)).value());
  CHECK_FALSE(on.store().has(id(3)).value());
  CHECK(on.store().size() == 2);
  REQUIRE(on.store().forget(id(1)));
  REQUIRE(on.store().forget(id(3)));
  CHECK_FALSE(on.store().has(id(1)).value());
  CHECK(on.store().size() == 1);
  REQUIRE(put(on.store(), 2, 0, {1}));
  CHECK(on.store().size() == 2);
  on.open();
  CHECK(on.now.damaged == 0);
  CHECK(check_all(on.store()) == 2);

  REQUIRE(on.store().forget(id(1)));
  on.open(); // without putting it again
  CHECK(on.now.damaged == 1);
  CHECK(on.store().size() == 1);
  CHECK(on.store().parts_of(id(1)).value().empty());
  REQUIRE(put(on.store(), 1, 0, {1, 2}));
  CHECK(check_all(on.store()) == 2);
}

TEST_CASE("value store: a put replaces data that has changed without anybody noticing", "[unit][store]") {
  machine on;
  REQUIRE(put(on.store(), 1, 0, {1, 2}));
  on.disk->flip(on.disk->list().value().front(), 300, 3); // in the first value
  REQUIRE(put(on.store(), 2, 0, {1}));
  CHECK(check_all(on.store()) == 2);
}

TEST_CASE("value store: a part whose record is damaged can be put again, and deleted", "[unit][store]") {
  machine on;
  REQUIRE(put(on.store(), 1, 0, {1, 2}));
  REQUIRE(put(on.store(), 1, 1, {3}));
  on.spoil(on.disk->list().value().front(), 30, 2); // in the id of its collection
  SECTION("put again") {
    REQUIRE(put(on.store(), 1, 0, {1, 2}));
    CHECK(check_all(on.store()) == 2);
  }
  SECTION("deleted") {
    REQUIRE(on.store().remove(id(1)));
    on.open();
    CHECK(on.store().parts_of(id(1)).value().empty());
    CHECK_THAT(on.store().broken_invariant(), Catch::Equals(""));
  }
}

TEST_CASE("value store: parts of a segment that somebody has deleted can be put again", "[unit][store]") {
  machine on;
  std::uint32_t parts = 0;
  for (; on.disk->list().value().size() < 3; ++parts)
    REQUIRE(put(on.store(), 1, parts, {parts}));
  const auto segment = GENERATE(0u, 2u);
  REQUIRE(on.disk->remove(on.disk->list().value()[segment]));
  on.open();
  for (std::uint32_t i = 0; i < parts; ++i)
    REQUIRE(put(on.store(), 1, i, {i}));
  CHECK(check_all(on.store()) == parts);
}

TEST_CASE("value store: a missing or shortened segment is noticed at the start", "[unit][store]") {
  machine on;
  std::uint32_t parts = 0;
  for (; on.disk->list().value().size() < 3; ++parts)
    REQUIRE(put(on.store(), 1, parts, {parts}));
  REQUIRE(on.store().sync());
  const auto segment = GENERATE(0u, 2u);
  const bool is_missing = GENERATE(false, true);
  const auto file = on.disk->list().value()[segment];
  REQUIRE((is_missing ? on.disk->remove(file) : on.disk->truncate(file, on.disk->size(file).value() - 1)));
  on.open();
  CHECK(on.now.damaged > 0);
  CHECK(check_all(on.store()) == parts - on.now.damaged);
  on.open();
  CHECK(on.now.damaged == 0);
}

class small_disk final : public memory_storage {
public:
  std::uint64_t capacity = 50'000; ///< bytes

  expected<void, store_errc> append(const std::string& name, byte_view data) override {
    auto used = data.size();
    const auto names = list().value();
    for (const auto& one : names)
      used += size(one).value();
    return used > capacity ? unexpected(store_errc::no_space) : memory_storage::append(name, data);
  }
};

TEST_CASE("value store: a put on a full disk takes the room of deleted values", "[unit][store]") {
  const auto disk = std::make_shared<small_disk>();
  const auto on = value_store::open(disk, std::make_shared<memory_record_store>(), small).value().store;
  std::uint32_t parts = 0;
  while (put(*on, 1, parts, {parts}))
    ++parts;
  disk->capacity += 100; // for the record of the removal
  REQUIRE(on->remove(id(1)));
  for (std::uint32_t i = 0; i < parts / 2; ++i)
    REQUIRE(put(*on, 2, i, {i}));
  CHECK(check_all(*on) == parts / 2);
}

/// A failed sync loses data, but the next one says that all is well, as on many systems.
class forgetful_disk : public memory_storage {
public:
  bool fails = false;   ///< the next sync
  bool is_full = false; ///< nothing can be appended

  expected<void, store_errc> append(const std::string& name, byte_view data) override {
    return is_full ? unexpected(store_errc::no_space) : memory_storage::append(name, data);
  }
  /// Syncs, too.
  expected<void, store_errc> truncate(const std::string& name, std::size_t size) override {
    return memory_storage::truncate(name, size).and_then([&] { return sync(name); });
  }
  expected<void, store_errc> sync(const std::string& name) override {
    const auto end = size(name).value();
    if (std::exchange(fails, false)) {
      lost_.push_back({name, synced_[name], end});
      return unexpected(store_errc::io_failed);
    }
    synced_[name] = end;
    return memory_storage::sync(name);
  }
  /// Until then, the data can still be read.
  void cut_power() {
    for (const auto& [name, first, end] : lost_)
      for (auto byte = first; byte < end && size(name); ++byte)
        flip(name, byte, 0);
  }

private:
  struct range {
    std::string name;
    std::uint64_t first;
    std::uint64_t end;
  };
  std::map<std::string, std::uint64_t> synced_;
  std::vector<range> lost_;
};

TEST_CASE("value store: nothing depends on data that a failed sync may have lost", "[unit][store]") {
  const auto disk = std::make_shared<forgetful_disk>();
  const auto on = value_store::open(disk, std::make_shared<memory_record_store>(), small).value().store;
  REQUIRE(put(*on, 1, 0, {1, 2, 3, 4, 5}));
  REQUIRE(put(*on, 2, 0, {6, 7}));
  SECTION("new values") {
    disk->fails = true;
    CHECK_FALSE(on->sync());
    REQUIRE(on->sync());
    disk->cut_power();
    CHECK(check_all(*on) == 2);
  }
  SECTION("values before one that did not fit") {
    disk->is_full = disk->fails = true;
    CHECK_FALSE(put(*on, 3, 0, {8}));
    disk->is_full = false;
    REQUIRE(on->sync());
    disk->cut_power();
    CHECK(check_all(*on) == 2);
  }
  SECTION("copies of compaction") {
    REQUIRE(on->remove(id(1)));
    REQUIRE(on->sync());
    disk->fails = true;
    CHECK_FALSE(on->compact());
    REQUIRE(on->compact().value());
    disk->cut_power();
    CHECK(check_all(*on) == 1);
  }
}

TEST_CASE("value store: what a failed sync has lost is told once, and can be stored again", "[unit][store]") {
  const auto disk = std::make_shared<forgetful_disk>();
  const auto on = value_store::open(disk, std::make_shared<memory_record_store>(), small).value().store;
  REQUIRE(put(*on, 1, 0, {11, 12}));
  REQUIRE(put(*on, 2, 0, {13, 14}));
  disk->fails = true;
  CHECK_FALSE(on->sync());
  const auto file = disk->list().value().back();
  const auto damage = [&](byte_view part) {
    const auto log = disk->read(file).value();
    const auto place = std::ranges::search(log, part);
    REQUIRE_FALSE(place.empty());
    disk->flip(file, static_cast<std::size_t>(place.begin() - log.begin()), 3);
  };
  SECTION("a value") {
    damage(as_bytes(text_of(13)));
    CHECK(on->sync().error() == store_errc::record_damaged);
    CHECK_FALSE(on->has(id(13)).value());
    REQUIRE(put(*on, 3, 0, {13}));
  }
  SECTION("a record before others") {
    damage(id(11));
    damage(id(12));
    CHECK(on->sync().error() == store_errc::record_damaged);
  }
  REQUIRE(on->sync());
  for (const std::uint64_t one : {13u, 14u})
    CHECK(as_text(*on->read(id(one), 0, 10'000).value()) == text_of(one));
}

TEST_CASE("value store: parts behind a damaged record survive compaction", "[unit][store]") {
  machine on;
  std::uint32_t number = 0;
  const auto fill = [&](std::size_t segments) {
    while (on.disk->list().value().size() < segments) {
      ++number;
      REQUIRE(put(on.store(), 3, number, {number}));
    }
  };
  REQUIRE(put(on.store(), 1, 0, {1'000}));
  fill(2);
  REQUIRE(put(on.store(), 2, 0, {1'000})); // its value is in the first segment
  fill(3);
  REQUIRE(on.store().remove(id(3)));
  on.spoil(on.disk->list().value()[1], 30, 2); // in the first record
  for (int times = 0; times < 10; ++times)
    static_cast<void>(on.store().compact());
  const auto left = on.store().part(id(2), 0);
  REQUIRE(left);
  CHECK(left->has_value());
}

TEST_CASE("value store: any one bit in the head or the description of a record is corrected",
          "[unit][store]") {
  const part_record part{id(1), 7, bytes(3, 1), {{id(2), 500, 123}, {id(3)}}};
  const auto head = encode_head(part, 500);
  for (std::size_t bit = 0; bit < 8 * head.size(); ++bit) {
    auto stored = head;
    stored.resize(head.size() + 500, 9);
    stored[bit / 8] ^= static_cast<std::uint8_t>(1U << (bit % 8));
    REQUIRE(mend_record(stored) == head);
    stored[(bit / 8 + 1) % head.size()] ^= 1U;
    REQUIRE_FALSE(mend_record(stored));
  }
}

TEST_CASE("value store: reading goes on behind a damaged record, whose bytes are kept", "[unit][store]") {
  machine on;
  // Its data has the record of a removal, as the backup of a store would.
  const auto removal = encode_head(removal_record{id(1)}, 0);
  const std::vector<value_store::value> backup{{id(900), removal}, {id(901), as_bytes("the end")}};
  REQUIRE(put(on.store(), 1, 0, {1}));
  const auto segment = on.disk->list().value().front();
  const auto first = on.disk->size(segment).value();
  REQUIRE(on.store().put(id(2), 0, {}, backup));
  const auto size = on.disk->size(segment).value() - first;
  REQUIRE(put(on.store(), 1, 1, {2}));
  on.spoil(segment, first + GENERATE(0U, 20U), 16); // with its sizes, or without
  const auto damaged = on.disk->read(segment, first, size).value();
  on.open_without_index();
  CHECK(on.now.lost == size);
  REQUIRE(on.store().remove_undeclared()); // the record may have been a declaration
  CHECK(check_all(on.store()) == 2);

  REQUIRE(put(on.store(), 3, 0, {3, 4, 5, 6}));
  REQUIRE(on.store().remove(id(3)));
  REQUIRE(on.store().compact(true).value());
  CHECK_FALSE(on.disk->size(segment));
  on.open();
  CHECK(check_all(on.store()) == 2);
  CHECK(on.store().count_damaged_stretches().value() == 1);
  CHECK(on.disk->read(on.disk->list().value().front()).value() == damaged);
}

TEST_CASE("value store: compaction declares a collection again whose record is damaged", "[unit][store]") {
  machine on;
  REQUIRE(on.store().declare({id(1), 5, {}}));
  REQUIRE(put(on.store(), 3, 0, {3, 4, 5, 6}));
  REQUIRE(on.store().remove(id(3)));
  on.spoil(on.disk->list().value().front(), 30, 2);
  REQUIRE(on.store().compact(true).value());
  on.open_without_index();
  CHECK(on.store().find(id(1)).value().value().expires_ms == 5);
}

TEST_CASE("value store: a segment is durable before the next one begins", "[unit][store]") {
  machine on;
  std::uint32_t parts = 0;
  while (on.disk->list().value().size() < 2) {
    REQUIRE(put(on.store(), 1, parts, {parts}));
    ++parts;
  }
  on.now.store.reset();
  on.disk->lose_unsynced();
  on.records->lose_unsynced();
  on.open();
  CHECK(check_all(on.store()) == parts - 1);
}

TEST_CASE("value store: after death at any moment all complete parts are whole", "[unit][store]") {
  using test::death;
  const auto when = GENERATE(death::moment::before, death::moment::within, death::moment::after);
  const bool power_cut = GENERATE(false, true);
  for (std::size_t calls = 0; calls < 120; calls += 1 + calls / 20) {
    machine on;
    on.now.store.reset();
    const auto end = std::make_shared<death>();
    auto dying = value_store::open(std::make_shared<test::mortal_storage>(on.disk, end),
                                   std::make_shared<test::mortal_records>(on.records, end), small)
                   .value()
                   .store;
    end->comes_after(calls, when);
    random_stream rng{calls};
    std::size_t synced = 0; // parts of collection 0, which is never removed
    std::uint32_t stored = 0;
    for (std::uint32_t i = 0; i < 60 && !end->happened(); ++i) {
      const auto collection = rng.below(4);
      if (put(*dying, collection, i, {rng.below(40), rng.below(40), i}) && collection == 0)
        ++stored;
      if (rng.below(8) == 0)
        static_cast<void>(dying->remove(id(1 + rng.below(3))));
      if (rng.below(8) == 0)
        static_cast<void>(dying->compact(i % 2 == 0));
      if (rng.below(5) == 0 && dying->sync())
        synced = stored;
    }
    dying.reset();
    if (power_cut)
      on.disk->lose_unsynced(rng.below(700));
    on.records->lose_unsynced();
    if (rng.below(4) == 0)
      on.records = std::make_shared<memory_record_store>();
    CAPTURE(calls, power_cut, synced, stored);
    on.open();
    check_all(on.store());
    CHECK(on.store().parts_of(id(0)).value().size() >= (power_cut ? synced : stored));
    REQUIRE(put(on.store(), 5, 1'000, {1, 2, 3}));
    on.open();
    check_all(on.store());
  }
}

} // namespace value_store_test
