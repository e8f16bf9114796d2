// SPDX-License-Identifier: BSD-3-Clause
// The store of files and chunks on a real disk, with its index in LMDB.
#include "actors/store/posix_file.hpp"
#include "actors/store/segments/open_values.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/machine_driver.hpp"
#include "tests/support/scratch_folder.hpp"
#include "tests/unit/actors/store/segments/numbered_values.hpp"

#include <fstream>
#include <future>
#include <numeric>

namespace file_stores_test {

using namespace troupe;
using namespace troupe::test::numbered_values;
namespace fs = std::filesystem;

constexpr std::uint64_t value_count = 200;

struct filled_store {
  filled_store() {
    const auto made = open().store;
    for (std::uint32_t part = 0; part < value_count / 5 + 4; ++part) {
      std::vector<std::uint64_t> values(5);
      std::iota(values.begin(), values.end(), std::uint64_t{5} * part);
      REQUIRE(put(*made, part < value_count / 5 ? 1 : 2, part, values));
      REQUIRE(made->sync()); // so that the index has free pages
    }
    REQUIRE(made->declare({id(1), 0, bytes(10'000, 7)})); // too large for a page
    REQUIRE(made->remove(id(2)));
    REQUIRE(made->sync());
  }

  value_store::opened open() const {
    return store::values_in(&directory, nullptr, "values", test::actor_number(1), {})().value();
  }
  static void flip(const fs::path& file, std::uint64_t bit) {
    std::fstream stream{file, std::ios::in | std::ios::out | std::ios::binary};
    const auto at = static_cast<std::streamoff>(bit / 8);
    const auto byte = static_cast<unsigned>(stream.seekg(at).get());
    stream.seekp(at).put(static_cast<char>(byte ^ (1U << (bit % 8))));
  }

  test::scratch_folder scratch;
  store::data_directory directory = store::data_directory::open(scratch.path() / "data").value();
  fs::path folder = directory.path() / "values";
  fs::path index = folder / "index/data.mdb";
};

std::uint64_t count_lost(value_store& in) {
  std::uint64_t lost = 0;
  for (std::uint64_t number = 0; number < value_count; ++number) {
    const auto key = id(number);
    const auto read = in.read_all({&key, 1}, 2'000);
    lost += read ? 0U : 1U;
    if (read ? as_text(*read) != text_of(number) : read.error() != store::store_errc::record_damaged)
      FAIL("value " << number << " is wrong, or its damage is not reported");
  }
  return lost;
}

TEST_CASE("file stores: a flipped bit costs at most the value that it hits", "[system][files]") {
  const filled_store now;
  REQUIRE_FALSE(now.open().was_index_damaged);
  fs::remove(now.folder / "log/.ballast");
  const auto saved = now.scratch.path() / "saved";
  fs::copy(now.folder, saved, fs::copy_options::recursive);
  const auto segment = now.folder / "log/values-00000001.seg";
  random_stream rng{1};
  std::uint64_t new_indexes = 0;
  for (int round = 0; round < 1'000; ++round) {
    const auto& file = round % 2 == 0 ? now.index : segment;
    // Half of the bits of the index are among the first bytes of a page, which have its structure.
    const auto bit = round % 4 == 0 ? 8 * 4'096 * rng.below(fs::file_size(file) / 4'096) + rng.below(8 * 160)
                                    : rng.below(8 * fs::file_size(file));
    INFO(file << ", bit " << bit);
    filled_store::flip(file, bit);
    if (round % 4 == 1)
      fs::remove_all(now.folder / "index");
    {
      const auto opened = now.open();
      new_indexes += opened.was_index_damaged ? 1U : 0U;
      REQUIRE(put(*opened.store, 3, 0, {1'000, 1'001}));
      REQUIRE(opened.store->sync());
      REQUIRE(count_lost(*opened.store) <= (file == segment ? 1 : 0));
      REQUIRE((opened.store->find(id(1)).value().value().content == bytes(10'000, 7)));
      REQUIRE_FALSE(opened.store->has(id(value_count)).value());
      REQUIRE(opened.store->broken_invariant().empty());
    }
    fs::remove_all(now.folder);
    fs::copy(saved, now.folder, fs::copy_options::recursive);
  }
  CHECK(new_indexes > 50);
}

TEST_CASE("file stores: a key that is damaged in an open index does not read as missing", "[system][files]") {
  const auto bit = GENERATE(7U, 200U);
  const filled_store now;
  {
    const auto values = now.open().store;
    const auto content = store::read_file(now.index, SIZE_MAX).value();
    const auto key = id(7);
    for (auto at = as_text(content).find(as_text(key)); at != std::string::npos;
         at = as_text(content).find(as_text(key), at + 1))
      filled_store::flip(now.index, 8 * at + bit);
    CHECK_FALSE(values->has(key));
    CHECK_THROWS(values->require_intact_index());
  }
  const auto opened = now.open();
  CHECK(opened.was_index_damaged);
  CHECK(count_lost(*opened.store) == 0);
}

TEST_CASE("file stores: a view reads while the owner writes, compacts and starts again", "[system][files]") {
  const filled_store now;
  const auto view = std::make_shared<store::value_view>();
  const auto open = store::values_in(&now.directory, nullptr, "values", test::actor_number(1),
                                     {.segment_size = 20'000}, view);
  const auto read = [&](std::uint64_t number) {
    std::optional<std::string> found;
    view->read([&, key = id(number)](store::value_reader& from) {
      if (const auto value = from.read_all({&key, 1}, 2'000))
        found = as_text(*value);
    });
    return found;
  };
  auto writer = std::async(std::launch::async, [&] {
    bool has_worked = true;
    for (std::uint32_t round = 0; round < 100; round += 10) {
      const auto owner = open().value().store;
      for (auto part = round; part < round + 10; ++part) {
        const std::vector<std::uint64_t> values{1'000 + part, 2'000 + part};
        has_worked &= put(*owner, 3, part, values) && read(values[0]) == text_of(values[0]) &&
                      owner->sync() && owner->remove(id(3)) && !read(values[0]) && owner->compact(true);
      }
    }
    return has_worked;
  });
  std::uint64_t found = 0;
  for (std::uint64_t number = 0; writer.wait_for(std::chrono::seconds{0}) != std::future_status::ready;
       ++number)
    if (const auto value = read(number % value_count);
        value && ++found > 0 && value != text_of(number % value_count))
      FAIL("value " << number % value_count << " is wrong");
  CHECK(writer.get());
  CHECK(found > 0);
  CHECK_FALSE(read(0)); // The store is closed.
}

} // namespace file_stores_test
