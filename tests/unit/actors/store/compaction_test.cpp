// SPDX-License-Identifier: BSD-3-Clause
// Compactions of the promise log: needed records stay in order whatever happens during the compaction, and no
// promise from before or after is lost.
#include "actors/store/memory_storage.hpp"
#include "actors/store/promise_log.hpp"
#include "actors/store/segment.hpp"

#include "messages/crypto/keys.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/mortal_disk.hpp"

#include <catch2/catch.hpp>

namespace compaction_test {

using namespace troupe;
using namespace troupe::store;
using Catch::Contains;
using test::death;
using test::faulty_storage;
using test::mortal_storage;
using fault = faulty_storage::call;
using record_list = std::vector<bytes>;

namespace {

constexpr std::size_t small_segment = 200; // in bytes; holds four records of these tests
const peer_id me = key_pair::from_seed({}).id();

bytes numbered(std::size_t i) {
  return bytes(20, static_cast<std::uint8_t>(i));
}

bool even(byte_view record) {
  return record[0] % 2 == 0;
}

record_list records_in(const std::shared_ptr<storage>& disk) {
  return promise_log::open(disk, me, small_segment).value().records;
}

std::size_t segments_on(storage& disk) {
  return disk.list().value().size();
}

} // namespace

TEST_CASE("compaction: keeps needed records in order and continues after them", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  auto log = promise_log::create(disk, me, small_segment).value().log;
  record_list alive;
  std::size_t next = 0;
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < 9; ++i, ++next) {
      REQUIRE(log->append({numbered(next)}));
      if (next % 2 == 0)
        alive.push_back(numbered(next));
    }
    REQUIRE(log->compact(even));
    REQUIRE(segments_on(*disk) == 1);
    disk->lose_unsynced();
    const auto opened = promise_log::open(disk, me, small_segment).value();
    REQUIRE(opened.records == alive);
    REQUIRE(opened.compacted);
    REQUIRE(opened.log->records() == log->records());
    if (round % 2 == 0)
      log = opened.log;
  }
}

TEST_CASE("compaction: an incomplete one is refused wherever it ends", "[unit][store]") {
  const auto whole = std::make_shared<memory_storage>();
  const auto log = promise_log::create(whole, me, small_segment).value().log;
  REQUIRE(log->append({numbered(0), numbered(2), numbered(4)}));
  REQUIRE(log->compact(even));
  const auto began_with = whole->read(segment_name(2)).value().size();
  REQUIRE(log->append({numbered(6)}));
  const auto content = whole->read(segment_name(2)).value();
  for (auto size = segment_header_size; size < content.size(); ++size) {
    const auto cut = std::make_shared<memory_storage>();
    REQUIRE(cut->create(segment_name(2), byte_view{content}.first(size)));
    const auto opened = promise_log::open(cut, me, small_segment);
    INFO(size << " of " << content.size() << " bytes");
    REQUIRE(opened.has_value() == (size >= began_with));
    if (!opened) {
      REQUIRE_THAT(opened.error().text, Contains("was cut"));
      REQUIRE(cut->read(segment_name(2)).value().size() == size); // left unchanged
    }
  }
}

TEST_CASE("compaction: one that ends in zeros is refused and not changed", "[unit][store]") {
  const auto whole = std::make_shared<memory_storage>();
  const auto log = promise_log::create(whole, me, small_segment).value().log;
  REQUIRE(log->append({numbered(0), numbered(2), numbered(4)}));
  REQUIRE(log->compact(even));
  auto content = whole->read(segment_name(2)).value();
  const auto records = read_records(content, *decode_segment_header(content)).records.size();
  REQUIRE(records == 3);
  std::fill(content.end() - 32, content.end(), std::uint8_t{0}); // the last record with its header
  const auto cut = std::make_shared<memory_storage>();
  REQUIRE(cut->create(segment_name(2), content));
  REQUIRE_THAT(promise_log::open(cut, me, small_segment).error().text, Contains("was cut"));
  REQUIRE(cut->read(segment_name(2)).value() == content);
}

TEST_CASE("compaction: a log without needed records can be opened", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  const auto log = promise_log::create(disk, me, small_segment).value().log;
  REQUIRE(log->append({numbered(1), numbered(2)}));
  for (int i = 0; i < 3; ++i)
    REQUIRE(log->compact([](byte_view) { return false; }));
  REQUIRE(records_in(disk).empty());
  REQUIRE(log->append({numbered(3)}));
  REQUIRE(records_in(disk) == record_list{numbered(3)});
}

TEST_CASE("compaction: asks about each existing record once", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  const auto log = promise_log::create(disk, me, small_segment).value().log;
  for (std::size_t i = 0; i < 10; ++i)
    REQUIRE(log->append({numbered(i)}));
  record_list asked;
  const auto ask = [&](byte_view record) {
    asked.push_back(to_bytes(record));
    return even(record);
  };
  REQUIRE(log->compact(ask));
  REQUIRE(asked.size() == 10);
  asked.clear();
  REQUIRE(log->append({numbered(10)}));
  REQUIRE(log->compact(ask));
  REQUIRE(asked ==
          record_list{numbered(0), numbered(2), numbered(4), numbered(6), numbered(8), numbered(10)});
}

TEST_CASE("compaction: a crash at any step loses no promise", "[unit][store]") {
  // Appends and compacts in turn on a disk that dies at each of its calls, in every way. Confirmed records
  // must be found again if they are even or were appended after the last compaction began.
  for (const auto when : {death::moment::before, death::moment::within, death::moment::after})
    for (std::size_t last = 0;; ++last) {
      const auto platter = std::make_shared<memory_storage>();
      REQUIRE(promise_log::create(platter, me, small_segment));
      const auto end = std::make_shared<death>();
      end->comes_after(last, when);
      const auto disk = std::make_shared<mortal_storage>(platter, end);
      const auto log = promise_log::open(disk, me, small_segment).value().log;
      record_list promised;      // records that must exist
      record_list since;         // odd ones among these, which only a compaction may remove
      std::optional<bytes> open; // may exist or not
      bool compacting = false;
      for (std::size_t i = 0; i < 30 && !end->happened(); ++i) {
        open = numbered(i);
        if (log->append({*open})) {
          promised.push_back(*open);
          open.reset();
        }
        if (i % 11 != 10 || end->happened())
          continue;
        compacting = true;
        if (log->compact(even)) {
          std::erase_if(promised, [](const auto& record) { return !even(record); });
          compacting = end->happened();
        }
      }
      platter->lose_unsynced();
      INFO("call " << last << ", way " << static_cast<int>(when));
      auto found = records_in(platter);
      if (open && !found.empty() && found.back() == *open)
        found.pop_back();
      record_list fewer = promised;
      std::erase_if(fewer, [](const auto& record) { return !even(record); });
      REQUIRE((found == promised || (compacting && found == fewer)));
      REQUIRE(promise_log::open(platter, me, small_segment).value().log->append({numbered(99)}));
      REQUIRE(records_in(platter).back() == numbered(99));
      if (!end->happened())
        break;
    }
}

TEST_CASE("compaction: a failed one is ignored after more was promised", "[unit][store]") {
  // The folder could not be synced, so the compaction was undone, but the crash brings it back.
  const auto disk = std::make_shared<memory_storage>();
  const auto log = promise_log::create(disk, me, small_segment).value().log;
  record_list records;
  for (std::size_t i = 0; i < 6; ++i)
    REQUIRE(log->append({records.emplace_back(numbered(i))}));
  auto ghost = encode_segment_header({3, 6, me, true});
  append_record(ghost, 6, numbered(0));
  SECTION("nothing was") {
    REQUIRE(disk->create(segment_name(3), ghost));
    REQUIRE(records_in(disk) == record_list{numbered(0)});
    REQUIRE(segments_on(*disk) == 1);
  }
  SECTION("one record was") {
    REQUIRE(log->append({records.emplace_back(numbered(6))}));
    REQUIRE(disk->create(segment_name(3), ghost));
    REQUIRE(records_in(disk) == records);
    REQUIRE(segments_on(*disk) == 2);
  }
  SECTION("the segment before it is damaged so that nobody knows") {
    REQUIRE(disk->create(segment_name(3), ghost));
    disk->flip(segment_name(2), segment_header_size + 20, 1);
    REQUIRE_THAT(promise_log::open(disk, me).error().text, Contains("is damaged behind byte"));
  }
  SECTION("the segment before it lost a record") {
    REQUIRE(disk->create(segment_name(3), ghost));
    REQUIRE(disk->truncate(segment_name(2), segment_header_size));
    REQUIRE_THAT(promise_log::open(disk, me).error().text, Contains("is damaged behind byte"));
  }
}

TEST_CASE("compaction: a log may start with a later segment only after a compaction", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  auto segment = encode_segment_header({4, 9, me, false});
  append_record(segment, 9, numbered(1));
  REQUIRE(disk->create(segment_name(4), segment));
  REQUIRE_THAT(promise_log::open(disk, me).error().text, Contains("promises-00000001.log is missing"));
}

TEST_CASE("compaction: segments that cannot be deleted are deleted later", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  const auto faulty = std::make_shared<faulty_storage>(disk);
  const auto log = promise_log::create(faulty, me, small_segment).value().log;
  for (std::size_t i = 0; i < 10; ++i)
    REQUIRE(log->append({numbered(i)}));
  faulty->fail(fault::remove, store_errc::io_failed);
  REQUIRE(log->compact(even));
  REQUIRE(segments_on(*disk) == 4);
  REQUIRE(log->append({numbered(10)}));
  const record_list alive{numbered(0), numbered(2), numbered(4), numbered(6), numbered(8), numbered(10)};
  SECTION("by the next compaction") {
    faulty->heal();
    REQUIRE(log->compact(even));
    REQUIRE(segments_on(*disk) == 1);
    REQUIRE(records_in(disk) == alive);
  }
  SECTION("by the next start") {
    REQUIRE(records_in(disk) == alive);
    REQUIRE(segments_on(*disk) == 2); // the compaction and the segment after it
  }
}

TEST_CASE("compaction: if it is not possible the log stays unchanged", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  const auto faulty = std::make_shared<faulty_storage>(disk);
  const auto log = promise_log::create(faulty, me, small_segment).value().log;
  record_list records;
  for (std::size_t i = 0; i < 10; ++i)
    REQUIRE(log->append({records.emplace_back(numbered(i))}));
  SECTION("as the disk is full") {
    faulty->fail(fault::create, store_errc::no_space);
    REQUIRE(log->compact(even).error() == store_errc::no_space);
  }
  SECTION("as a segment cannot be read") {
    faulty->fail(fault::read, store_errc::io_failed);
    REQUIRE(log->compact(even).error() == store_errc::io_failed);
  }
  SECTION("as a record was damaged meanwhile") {
    disk->flip(segment_name(1), segment_header_size + 15, 3);
    REQUIRE(log->compact(even).error() == store_errc::record_damaged);
    disk->flip(segment_name(1), segment_header_size + 15, 3);
  }
  faulty->heal();
  REQUIRE_FALSE(log->failed());
  REQUIRE(records_in(disk) == records);
  REQUIRE(log->append({records.emplace_back(numbered(10))}));
  REQUIRE(records_in(disk) == records);
}

TEST_CASE("compaction: a log that failed is not compacted", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  const auto faulty = std::make_shared<faulty_storage>(disk);
  const auto log = promise_log::create(faulty, me, small_segment).value().log;
  faulty->fail(fault::sync, store_errc::io_failed);
  REQUIRE(log->append({numbered(0)}).error() == store_errc::log_failed);
  faulty->heal();
  REQUIRE(log->compact(even).error() == store_errc::log_failed);
}

TEST_CASE("compaction: a log of format 1 can be opened and continues in the current one", "[unit][store]") {
  // The format of version 1, with its older header and the same records.
  const auto disk = std::make_shared<memory_storage>();
  auto segment = encode_segment_header({1, 0, me, false}, plain_format_version);
  append_record(segment, 0, numbered(0));
  append_record(segment, 1, numbered(1));
  REQUIRE(segment[8] == 1);
  REQUIRE(disk->create(segment_name(1), segment));
  const auto opened = promise_log::open(disk, me, small_segment).value();
  REQUIRE(opened.records == record_list{numbered(0), numbered(1)});
  REQUIRE_FALSE(opened.compacted);
  REQUIRE(opened.log->append({numbered(2)}));
  REQUIRE(opened.log->compact(even));
  REQUIRE(records_in(disk) == record_list{numbered(0), numbered(2)});
  REQUIRE(disk->read(segment_name(2)).value()[8] == promise_format_version);
}

TEST_CASE("compaction: records of any size are found across the pieces that it reads", "[unit][store]") {
  const auto disk = std::make_shared<memory_storage>();
  const auto log = promise_log::create(disk, me).value().log;
  record_list records;
  for (std::uint8_t i = 0; i < 12; ++i)
    records.emplace_back(i == 8 ? record_size_max : 100'000, i);
  REQUIRE(log->append(records));
  REQUIRE(log->compact(even));
  std::erase_if(records, std::not_fn(even));
  REQUIRE((records_in(disk) == records));
}

TEST_CASE("compaction: what is appended meanwhile survives it, and a crash at any step", "[unit][store]") {
  const auto when = GENERATE(death::moment::before, death::moment::within, death::moment::after);
  for (std::size_t last = 0;; ++last) {
    const auto platter = std::make_shared<memory_storage>();
    record_list all{numbered(0), numbered(1), numbered(2), numbered(3), numbered(4), numbered(5)};
    record_list needed{numbered(0), numbered(2), numbered(4)};
    REQUIRE(promise_log::create(platter, me, small_segment).value().log->append(all));
    const auto end = std::make_shared<death>();
    end->comes_after(last, when);
    const auto log =
      promise_log::open(std::make_shared<mortal_storage>(platter, end), me, small_segment).value().log;
    const auto compacted = log->compact([&](byte_view record) {
      if (const auto next = numbered(all.size()); log->append({next}))
        needed.push_back(all.emplace_back(next));
      return even(record);
    });
    platter->lose_unsynced();
    auto found = records_in(platter);
    std::erase(found, numbered(all.size())); // It was not confirmed.
    CAPTURE(last, when);
    REQUIRE((found == needed || (!compacted && found == all)));
    if (!end->happened()) {
      REQUIRE(found.size() == 9);
      break;
    }
  }
}

} // namespace compaction_test
