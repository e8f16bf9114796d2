// SPDX-License-Identifier: BSD-3-Clause
// A checkpoint in the record store is read completely or not at all. Also covers which promises the log may
// drop.
#include "actors/agreement/checkpoint/checkpoint_records.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace checkpoint_records_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

stable_checkpoint of_size(std::size_t size) {
  bytes state(size, 1);
  state.back() = 2;
  auto proof = *checkpoint_of(view_of(1), 0, 1, {0}).proof;
  proof.what.state = sha256(state);
  proof.what.state_size = size;
  return {std::make_shared<const checkpoint>(proof), std::make_shared<const bytes>(std::move(state))};
}

} // namespace

TEST_CASE("checkpoint records: a checkpoint is read back and can be replaced by a shorter one",
          "[unit][brb]") {
  store::memory_record_store records;
  CHECK_FALSE(read_checkpoint(records).value().proof);
  for (const auto size : {state_size_max, std::uint64_t{3}}) { // the first one needs all records
    const auto written = of_size(size);
    REQUIRE(records.write(records_of(written)));
    REQUIRE(records.sync());
    const auto read = read_checkpoint(records);
    REQUIRE(read);
    CHECK(read->proof->what == written.proof->what);
    CHECK((*read->state == *written.state));
  }
  CHECK(records.durable_keys().size() == 2);
}

TEST_CASE("checkpoint records: a damaged checkpoint is not used", "[unit][brb]") {
  auto changes = records_of(of_size(3));
  const auto harmed = GENERATE(0u, 1u); // the proof, the state
  store::memory_record_store records;
  SECTION("other bytes were written") {
    changes[harmed].value = bytes{1, 1, 1};
    REQUIRE(records.write(changes));
  }
  SECTION("the disk has changed a bit") {
    REQUIRE((records.write(changes) && records.sync() && records.flip(changes[harmed].key, 1, 1)));
  }
  CHECK_FALSE(read_checkpoint(records));
  CHECK(read_proof(records).has_value() == (harmed == 1));
}

TEST_CASE("checkpoint records: only covered locks and deliveries can be dropped", "[unit][brb]") {
  const auto view = view_of(4);
  const auto binds = still_binding({{actor_number(1), 2}});
  for (const std::size_t source : {0u, 1u})
    for (const std::uint64_t sequence : {1u, 2u, 3u}) {
      const auto request = request_of(view, source, sequence, 1);
      const bool is_covered = source == 1 && sequence <= 2;
      CHECK(binds(encode(promise{lock_promise{*request}})) == !is_covered);
      CHECK(binds(encode(promise{delivered_promise{certificate_of(view, request, {0})}})) == !is_covered);
    }
  CHECK(binds(encode(promise{forced_promise{{}, {membership::change_kind::join, actor_number(1)}}})));
  CHECK(binds(bytes{1, 2, 3})); // unreadable records are kept
}

TEST_CASE("checkpoint records: the log keeps the latest record of what checkpoints cover", "[unit][brb]") {
  const auto binds = still_binding({{actor_number(1), 2}});
  CHECK(binds(encode(promise{covered_promise{{{actor_number(1), 2}}}})));
  CHECK_FALSE(binds(encode(promise{covered_promise{{{actor_number(1), 1}}}})));
}

} // namespace checkpoint_records_test
