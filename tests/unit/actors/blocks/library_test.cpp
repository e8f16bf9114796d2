// SPDX-License-Identifier: BSD-3-Clause
// Files in a value store, written at once or part by part from another node.
#include "actors/blocks/library.hpp"

#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/mortal_disk.hpp"

#include <catch2/catch.hpp>

namespace library_test {

using namespace troupe;
using namespace troupe::blocks;

using value_store_value = store::value_store::value;

struct place {
  std::shared_ptr<store::memory_storage> disk = std::make_shared<store::memory_storage>();
  std::shared_ptr<store::value_store> values;
  library files;

  explicit place(std::uint64_t quota = 1u << 30, std::function<store::disk_space()> free_space = nullptr)
    : values(store::value_store::open(disk, std::make_shared<store::memory_record_store>(),
                                      {.quota = quota, .free_space = std::move(free_space)})
               .value()
               .store),
      files(values) {}

  expected<content_id, blocks_errc> add(byte_view content, const std::string& name = "") {
    const auto upload = store::make_upload_ticket();
    auto added = files.begin_upload(upload);
    while (added && !content.empty()) {
      const auto part = content.first(std::min(part_size, content.size()));
      added = files.add_to_upload(upload, new_part{to_bytes(part)});
      content = content.subspan(part.size());
    }
    auto id = added.and_then([&] { return files.finish_upload(upload, name, ""); });
    files.settle();
    CHECK(files.broken_invariant().empty());
    return id;
  }
  /// Adds a part to a file that is known here.
  expected<void, blocks_errc> add_part(const manifest& of, std::uint64_t number, file_part what) {
    return check_part(of, number, std::move(what)).and_then([&](const checked_part& good) {
      return files.add_part(good);
    });
  }
  expected<bytes, blocks_errc> whole(const content_id& id) {
    const auto known = files.find(id);
    if (!known)
      return unexpected(known.error());
    bytes all;
    for (std::uint64_t number = 0; all.size() < known->about.size; ++number) {
      const auto part = files.read(id, number);
      if (!part)
        return unexpected(part.error());
      all.insert(all.end(), part->data.begin(), part->data.end());
    }
    return all;
  }
};

bytes content_of(std::size_t size, std::uint32_t seed = 1) {
  bytes made(size);
  for (auto& byte : made) {
    seed = seed * 1'103'515'245 + 12'345;
    byte = static_cast<std::uint8_t>(seed >> 16);
  }
  return made;
}

TEST_CASE("library: files of all sizes are read back, and have the address of their content",
          "[unit][blocks]") {
  place on;
  std::uint64_t used = 0;
  for (const std::size_t size : {1u, 65'535u, 65'536u, 65'537u, 1'048'576u, 1'048'577u, 3'000'000u}) {
    const auto content = content_of(size);
    const auto id = on.add(content).value();
    REQUIRE(on.whole(id).value() == content);
    REQUIRE(on.add(content).value() == id); // again
    CHECK(on.add(content, "other name").value() != id);
  }
  CHECK(on.files.list().value().files.size() == 14);
  used = on.values->used();
  const auto first = on.add(as_bytes("some file contents")).value();
  CHECK(first.text() == "zDvZRwzm1ePSzKSXt57D5YxHwcSDmsCyYN65wW4HT7fuX9HrzFXy");
  CHECK(on.values->used() == used + 18); // without padding, and nothing is left of the uploads
  REQUIRE(on.files.remove(first));
  CHECK(on.values->used() == used);
  CHECK(on.files.find(first).error() == blocks_errc::unknown_file);
}

TEST_CASE("library: blocks that differ only in their padding are not confused", "[unit][blocks]") {
  place on;
  auto padded = content_of(100);
  const auto small = on.add(padded).value();
  padded.resize(3 * block_size);
  const auto large = on.add(padded).value();
  CHECK(on.whole(small).value() == content_of(100));
  CHECK(on.whole(large).value() == padded);
}

TEST_CASE("library: an upload that fails or ends early leaves nothing behind", "[unit][blocks]") {
  place on{3'000'000};
  CHECK(on.add({}).error() == blocks_errc::wrong_size);
  CHECK(on.add(content_of(5'000'000)).error() == blocks_errc::quota_exceeded); // when it is finished
  CHECK(on.add(content_of(7'000'000)).error() == blocks_errc::quota_exceeded); // before that
  {
    auto upload = file_writer{on.values, digest{2}};
    CHECK(upload.add(new_part{content_of(part_size + 1)}).error() == blocks_errc::wrong_size);
    REQUIRE(upload.add(new_part{content_of(1'000'000)}));
    CHECK(upload.add(new_part{content_of(1'000'000)}).error() == blocks_errc::wrong_size); // not the last one
    CHECK(on.values->used() > 0);
  }
  CHECK(on.values->used() == 0);
  CHECK(on.values->collections().value().empty());
  CHECK(file_writer(on.values, digest{3}).finish(std::string(256, 'a'), "", 0).error() ==
        blocks_errc::wrong_size);
}

TEST_CASE("library: an upload is undone when its last ticket is gone", "[unit][blocks]") {
  place on;
  auto upload = store::make_upload_ticket();
  CHECK(on.files.add_to_upload(upload, new_part{content_of(100)}).error() == blocks_errc::restarted);
  REQUIRE(on.files.begin_upload(upload));
  REQUIRE(on.files.add_to_upload(upload, new_part{content_of(100)}));
  on.files.settle();
  CHECK(on.values->used() == 100);
  CHECK(on.files.list().value().files.empty());
  upload.reset();
  on.files.settle();
  CHECK(on.values->used() == 0);
}

TEST_CASE("library: what an upload of a killed node has left does not harm the next one", "[unit][blocks]") {
  place on;
  const auto old = content_of(1'500'000);
  const value_store_value left{hash_block(byte_view{old}.first(block_size)),
                               byte_view{old}.first(block_size)};
  REQUIRE(on.values->put(sha256(as_bytes("upload 1")), 0, {}, {&left, 1}));
  CHECK(on.add(content_of(1'500'000, 2)).error() == blocks_errc::store_failed); // and not a file without data
}

TEST_CASE("library: after death at any moment of an upload, the file is whole or nothing is left",
          "[unit][blocks]") {
  const new_part first{content_of(part_size)};
  const new_part last{content_of(100'000, 2)};
  bool has_died = true;
  for (std::size_t calls = 0; has_died; ++calls) {
    INFO("died after " << calls << " calls");
    const auto disk = std::make_shared<store::memory_storage>();
    const auto records = std::make_shared<store::memory_record_store>();
    const auto end = std::make_shared<test::death>();
    {
      library dying{store::value_store::open(std::make_shared<test::mortal_storage>(disk, end),
                                             std::make_shared<test::mortal_records>(records, end), {})
                      .value()
                      .store};
      end->comes_after(calls, test::death::moment::before);
      const auto upload = store::make_upload_ticket();
      if (dying.begin_upload(upload) && dying.add_to_upload(upload, first) &&
          dying.add_to_upload(upload, last))
        static_cast<void>(dying.finish_upload(upload, "film", ""));
      has_died = end->happened();
    }
    records->lose_unsynced();
    const auto values = store::value_store::open(disk, records, {}).value().store;
    REQUIRE(values->remove_undeclared());
    library files{values};
    const auto left = files.list().value().files;
    for (const auto& one : left)
      CHECK(one.parts == 2);
    CHECK(values->used() == (left.empty() ? 0 : part_size + 100'000));
  }
}

TEST_CASE("library: a file that a full disk does not take is not listed, and deleted when there is room",
          "[unit][blocks]") {
  using call = test::faulty_storage::call;
  const auto disk = std::make_shared<test::faulty_storage>(std::make_shared<store::memory_storage>());
  const auto values =
    store::value_store::open(disk, std::make_shared<store::memory_record_store>(), {}).value().store;
  library files{values};
  for (const auto which : {call::append, call::sync}) {
    {
      auto upload = file_writer{values, digest{1}};
      REQUIRE(upload.add(new_part{content_of(100'000)}));
      disk->fail(which, store::store_errc::no_space);
      const auto made = upload.finish("film", "", 0);
      REQUIRE_FALSE(made);
      CHECK(made.error() == blocks_errc::no_space);
    }
    CHECK(files.list().value().files.empty());
    disk->heal();
    REQUIRE(values->expire(0));
    CHECK(values->used() == 0);
  }
}

TEST_CASE("library: names that are no UTF-8 are mended", "[unit][blocks]") {
  place on;
  const auto id = on.add(as_bytes("x"), "caf\xe9").value();
  CHECK(on.files.find(id).value().about.name == "caf\xef\xbf\xbd");
}

TEST_CASE("library: another node gets a file part by part, in any order", "[unit][blocks]") {
  place from;
  place to;
  const auto content = content_of(3'500'000);
  const auto id = from.add(content).value();
  const auto about = from.files.find(id).value().about;
  REQUIRE(to.files.add_manifest(about, 0));
  for (const std::uint64_t number : {2u, 0u, 3u, 0u, 1u}) {
    CHECK((number != 1 || to.whole(id).error() == blocks_errc::missing_part));
    REQUIRE(to.add_part(about, number, from.files.read(id, number).value()));
  }
  CHECK(to.whole(id).value() == content);
  CHECK(to.files.holding(id.hash).value().parts == std::vector<std::uint32_t>{0, 1, 2, 3});
  // It can serve others.
  CHECK(to.files.read(id, 3)->path == from.files.read(id, 3)->path);
}

TEST_CASE("library: each kind of wrong part has its own error, and is not stored", "[unit][blocks]") {
  place from;
  place to;
  const auto id = from.add(content_of(3'500'000)).value();
  const auto other = from.add(content_of(3'500'000, 2)).value();
  const auto about = from.files.find(id)->about;
  const auto good = from.files.read(id, 1).value();
  CHECK(to.add_part(about, 1, good).error() == blocks_errc::unknown_file);
  REQUIRE(to.files.add_manifest(about, 0));
  const auto error = [&](std::uint64_t number, const file_part& what) {
    return to.add_part(about, number, what).error();
  };
  CHECK(error(4, good) == blocks_errc::beyond_end);
  CHECK(error(~std::uint64_t{0}, good) == blocks_errc::beyond_end);
  CHECK(error(0, good) == blocks_errc::wrong_tree);
  CHECK(error(3, good) == blocks_errc::wrong_size);
  CHECK(error(1, from.files.read(other, 1).value()) == blocks_errc::wrong_tree);
  auto wrong = good;
  wrong.path.pop_back();
  CHECK(error(1, wrong) == blocks_errc::wrong_path);
  wrong = good;
  wrong.path.push_back({});
  CHECK(error(1, wrong) == blocks_errc::wrong_path);
  wrong = good;
  wrong.data[12'345] ^= 1;
  CHECK(error(1, wrong) == blocks_errc::wrong_tree);
  CHECK(to.values->used() == 0);
  CHECK(to.files.holding(id.hash).value().parts.empty());
  CHECK(to.add_part(about, 1, good));
}

TEST_CASE("library: a block that the disk has changed is never handed out", "[unit][blocks]") {
  place on;
  const auto id = on.add(content_of(100'000)).value();
  on.disk->flip(on.disk->list().value().front(), 50'000, 3);
  CHECK(on.whole(id).error() == blocks_errc::damaged_block);
  CHECK(on.files.holding(id.hash).value().parts.empty()); // so it can come from a peer, or again from here
  REQUIRE(on.add(content_of(100'000)).value() == id);
  CHECK(on.whole(id).value() == content_of(100'000));
}

TEST_CASE("library: a file that is put again is whole, whatever the disk has changed", "[unit][blocks]") {
  place on;
  const auto content = content_of(100'000);
  const auto id = on.add(content).value();
  const auto segment = on.disk->list().value().front();
  const auto log = on.disk->read(segment).value();
  const auto record = std::ranges::search(log, id.hash); // of its only part
  REQUIRE_FALSE(record.empty());
  const auto in_record = static_cast<std::size_t>(record.end() - log.begin()) + 5;
  on.disk->flip(segment, GENERATE_COPY(std::size_t{50'000}, in_record), 3);
  REQUIRE(on.add(content).value() == id);
  CHECK(on.whole(id).value() == content);
  CHECK(on.files.remove(id));
}

TEST_CASE("library: a file that is put here while it is downloaded does not expire", "[unit][blocks]") {
  place on;
  const auto id = on.add(content_of(100)).value();
  REQUIRE(on.files.add_manifest(on.files.find(id).value().about, 5'000));
  CHECK(on.files.find(id).value().expires_ms == 0);
}

/// Adds a file of 1,000,000 bytes that is only cached.
content_id add_cached(place& to, std::uint32_t seed, std::uint64_t expires_ms = library::never) {
  const auto id = to.add(content_of(1'000'000, seed)).value();
  REQUIRE(to.files.unpin(id, expires_ms));
  return id;
}

TEST_CASE("library: only files that are not pinned are garbage, or expire", "[unit][blocks]") {
  place on;
  const auto own = on.add(content_of(1'000)).value();
  const auto pinned = add_cached(on, 2, 5'000);
  const auto expiring = add_cached(on, 3, 5'000);
  const auto cached = add_cached(on, 4);
  CHECK_FALSE(on.files.status(cached).value().is_pinned);
  CHECK(on.files.status(cached).value().expires_ms == 0);
  REQUIRE(on.files.pin(pinned));
  REQUIRE(on.files.tidy(6'000));
  CHECK_FALSE(on.files.find(expiring));
  CHECK(on.files.collect_garbage().value() == 1'000'000);
  CHECK(on.files.pin(cached).error() == blocks_errc::unknown_file);
  CHECK(on.whole(own));
  CHECK(on.whole(pinned));
}

TEST_CASE("library: cached files give way to an upload, but only if it then fits", "[unit][blocks]") {
  place on{3'500'000};
  const auto own = on.add(content_of(1'000'000)).value();
  const auto later = add_cached(on, 2, 9'000);
  const auto sooner = add_cached(on, 3, 5'000);
  CHECK(on.add(content_of(3'000'000, 4)).error() == blocks_errc::quota_exceeded);
  CHECK(on.files.list().value().files.size() == 3);
  CHECK(on.add(content_of(1'000'000, 5)));
  CHECK_FALSE(on.files.find(sooner));
  CHECK(on.whole(later));
  CHECK(on.whole(own));
}

TEST_CASE("library: a full disk only makes room for an upload that then fits", "[unit][blocks]") {
  place on{1u << 30, [] { return store::disk_space{50'000'000, 50'000'000}; }};
  const auto cached = add_cached(on, 1);
  const auto room = on.values->room(store::writer::owner);
  REQUIRE(on.files.begin_upload(store::make_upload_ticket(), room + 1'000'000));
  CHECK(on.files.find(cached));
  REQUIRE(on.files.begin_upload(store::make_upload_ticket(), room + 1));
  CHECK_FALSE(on.files.find(cached));
}

TEST_CASE("library: cached files give way to a pin, but only if it then fits", "[unit][blocks]") {
  const bool fits = GENERATE(true, false);
  place from;
  place to{2'000'000};
  const auto cached = add_cached(to, 2);
  const auto id = from.add(content_of(fits ? 1'500'000 : 2'500'000)).value();
  REQUIRE(to.files.add_manifest(from.files.find(id).value().about, 5'000));
  CHECK(to.files.pin(id).has_value() == fits);
  CHECK(to.files.status(id).value().is_pinned == fits);
  CHECK(to.files.find(cached).has_value() == !fits);
}

TEST_CASE("library: an upload cannot pass the quota by sharing blocks with another one", "[unit][blocks]") {
  place on{1'500'000};
  REQUIRE(on.add(content_of(1'000'000)));
  const auto first = store::make_upload_ticket();
  REQUIRE(on.files.begin_upload(first));
  REQUIRE(on.files.add_to_upload(first, new_part{content_of(1'000'000, 2)}));
  CHECK(on.add(content_of(1'000'000, 2)).error() == blocks_errc::quota_exceeded);
  CHECK(on.add(content_of(400'000, 3))); // the unfinished one does not count
}

TEST_CASE("library: a pin that waits for its parts takes its room back", "[unit][blocks]") {
  const bool is_pinned = GENERATE(true, false);
  place from;
  place to{2'000'000};
  const auto id = from.add(content_of(1'500'000)).value();
  REQUIRE(to.files.add_manifest(from.files.find(id).value().about, is_pinned ? 0 : 5'000));
  const auto cached = add_cached(to, 2);
  REQUIRE(to.files.make_room_for_pin(id));
  CHECK(to.files.find(cached).has_value() == !is_pinned);
  CHECK(to.files.status(id).value().is_pinned == is_pinned);
}

TEST_CASE("library: a check reads all parts, and drops those that are damaged", "[unit][blocks]") {
  place on;
  const auto check = [&on] {
    store::check_report report;
    for (int steps = 0; steps < 10 && !report.is_complete; ++steps)
      report = on.files.check_some(report).value();
    CHECK(report.is_complete);
    return std::array{report.checked, report.damaged, report.total};
  };
  using counts = std::array<std::uint64_t, 3>;
  CHECK(check() == counts{0, 0, 0});
  const auto id = on.add(content_of(part_size + 1)).value();
  REQUIRE(on.add(content_of(100, 2)));
  on.disk->flip(on.disk->list().value().front(), 50'000, 3);
  CHECK(check() == counts{3, 1, 3});
  CHECK(on.files.take_damaged() == std::vector<std::pair<digest, std::uint32_t>>{{id.hash, 0}});
  CHECK(check() == counts{2, 0, 2});
}

} // namespace library_test
