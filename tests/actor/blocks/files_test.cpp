// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders and the actor that owns the files, with the store of one node.
#include "actors/blocks/blocks_interface.hpp"

#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/stage.hpp"

#include <catch2/catch.hpp>

namespace blocks_files_actor_test {

using namespace troupe;
using namespace troupe::blocks;

namespace {

struct scene {
  test::stage on;
  std::shared_ptr<test::faulty_storage> disk =
    std::make_shared<test::faulty_storage>(std::make_shared<store::memory_storage>());
  std::shared_ptr<store::value_store> values =
    store::value_store::open(disk, std::make_shared<store::memory_record_store>(), {.segment_size = 1'000})
      .value()
      .store;
  library_handle shelf = spawn_library(on.system(), on.context("files"), values, false);

  ~scene() { on.stop(shelf); }
};

} // namespace

TEST_CASE("files: a type that would begin another header is refused", "[actor][blocks]") {
  scene now;
  const files users{service_links{},
                    {{}, now.shelf, nullptr, std::make_shared<std::atomic<std::uint64_t>>(1)}};
  const auto put = [&](const std::string& type) {
    std::optional<expected<content_id, file_problem>> got;
    users.put(whole_body("text"), "name", type, [&got](auto how) { got = std::move(how); });
    now.on.run();
    return got.value();
  };
  CHECK(put("text/plain").has_value());
  for (const auto* type : {"a/b\r\nX: y", "a/b\x7f"}) {
    const auto refused = put(type);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().status == 422);
  }
}

TEST_CASE("files: a full disk gets room again though expired files cannot be deleted yet",
          "[actor][blocks]") {
  scene now;
  const auto removed = sha256(as_bytes("removed"));
  for (std::uint32_t i = 0; i < 10; ++i) {
    const std::string text(600, static_cast<char>('a' + i));
    const store::value_store::value one{sha256(as_bytes(text)), as_bytes(text)};
    REQUIRE(now.values->put(removed, i, {}, {&one, 1}));
  }
  REQUIRE(now.values->remove(removed));
  REQUIRE(now.values->declare({sha256(as_bytes("expired")), 1, {}}));
  const auto before = now.disk->list().value().size();
  now.disk->fail(test::faulty_storage::call::append, store::store_errc::no_space);
  now.on.pass(std::chrono::minutes{2});
  CHECK(now.disk->list().value().size() < before);
}

} // namespace blocks_files_actor_test
