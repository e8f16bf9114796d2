// SPDX-License-Identifier: BSD-3-Clause
// The files of a node in a snapshot.
#include "actors/blocks/file_census.hpp"

#include "actors/runtime/state_list.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"

#include <catch2/catch.hpp>

namespace file_census_test {

using namespace troupe;
using namespace troupe::blocks;

TEST_CASE("file census: many files are cut, and counted once a minute", "[unit][blocks][snapshot]") {
  const auto values = store::value_store::open(std::make_shared<store::memory_storage>(),
                                               std::make_shared<store::memory_record_store>(), {})
                        .value()
                        .store;
  library files{values};
  file_census census{values};
  manifest file{};
  file.name = "secret plan";
  const auto counted_after = [&](std::size_t added, time_point now) {
    for (std::size_t i = 0; i < added; ++i) {
      ++file.size;
      REQUIRE(files.add_manifest(file, 0));
    }
    const auto state = census.take(files, now).value();
    CHECK(boost::json::serialize(state.at("files")).size() <= state_list_max + 1);
    CHECK_THAT(boost::json::serialize(state), !Catch::Contains("secret") && !Catch::Contains("zDv"));
    const auto count = state.at("files").as_array().size() +
                       (state.contains("files_cut") ? state.at("files_cut").as_uint64() : 0);
    CHECK(state.contains("counted_ms_ago") == (count != file.size));
    return count;
  };
  const time_point start{};
  CHECK(counted_after(2, start) == 2);
  CHECK(counted_after(58, start) == 60);
  CHECK(counted_after(940, start) == file_census::always_counted_max);
  CHECK(counted_after(1, start) == 1'001);
  CHECK(counted_after(1, start) == 1'001);
  CHECK(counted_after(0, start + file_census::count_lasts) == 1'002);
}

} // namespace file_census_test
