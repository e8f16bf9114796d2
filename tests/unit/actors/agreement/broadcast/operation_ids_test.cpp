// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/operation_ids.hpp"

#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "tests/support/agreement_cluster.hpp"

#include <catch2/catch.hpp>

namespace operation_ids_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;
using outcomes = std::vector<std::string>;
using enum operation_status;

command add(std::uint64_t value, std::string id) {
  return {"add", {std::to_string(value)}, std::move(id)};
}

bool loses_all(const peer_id&, const peer_id&, const packet&) {
  return true;
}

struct group_of_four {
  std::uint64_t slots() { return cluster[1].memory().of(node.id).delivered(); }
  void settle() {
    cluster.lose = nullptr;
    for (int round = 0; round < 3; ++round) {
      cluster.expire_all();
      cluster.run();
    }
  }

  agreement_cluster cluster{4, 4};
  agreement_node& node = cluster[0];
};

TEST_CASE_METHOD(group_of_four, "ids: a repeat joins the first operation at each stage", "[unit][brb]") {
  cluster.lose = loses_all;
  node.execute(add(1, "a"), answer_when::delivered);
  node.execute(add(1, "a"), answer_when::delivered);
  CHECK(node.answers.empty());
  node.execute(add(1, "a"), answer_when::promised);
  node.execute(add(2, "a"));
  CHECK(node.answers == outcomes{"", "IdReused"});
  CHECK(node.status_of("a") == waiting);
  settle();
  node.execute(add(1, "a"), answer_when::delivered);
  CHECK(node.answers == outcomes{"", "IdReused", "", "", ""});
  CHECK(node.status_of("a") == delivered);
  CHECK(node.status_of("b") == unknown);

  cluster.restart(0); // Commands now wait in the queue.
  node.answers.clear();
  for (const auto& each : {add(1, "a"), add(3, "b"), add(3, "b"), add(4, "b")})
    node.execute(each);
  CHECK(node.answers == outcomes{"", "IdReused"});
  settle();
  CHECK(node.answers == outcomes{"", "IdReused", "", ""});
  CHECK(slots() == 2);
}

TEST_CASE_METHOD(group_of_four, "ids: a refused command leaves its id free", "[unit][brb]") {
  node.execute({"add", {"x"}, "a"});
  CHECK(node.status_of("a") == unknown);
  node.execute(add(1, "a"));
  CHECK(node.answers == outcomes{"BadArgument", ""});
}

TEST_CASE_METHOD(group_of_four, "ids: after a crash at any record, a repeat happens once", "[unit][brb]") {
  const auto fatal = node.driver().records.size() + GENERATE(0U, 1U, 2U);
  const int fate = GENERATE(1, 2);
  cluster.kill_at_record = [&](agreement_node& who, std::size_t n) {
    return &who == &node && n == fatal ? fate : 0;
  };
  node.execute(add(1, "a"));
  settle();
  REQUIRE_FALSE(node.alive);
  cluster.kill_at_record = nullptr;
  for (const auto& each : {add(2, ""), add(1, "a"), add(1, "a")}) {
    cluster.restart(0);
    node.execute(each);
    settle();
  }
  CHECK(cluster.all_read("{1, 2}"));
  CHECK(slots() == 2);
}

TEST_CASE_METHOD(group_of_four, "ids: are kept for their time from the delivery on", "[unit][brb]") {
  std::uint64_t wall_ms = 0;
  node.driver().options.wall_ms = [&] { return wall_ms; };
  node.driver().options.ids_max = 1;
  const auto pass = [&](std::chrono::hours span) {
    wall_ms += static_cast<std::uint64_t>(span / 1ms);
    node.driver().out.set_time(node.driver().out.now() + span);
  };
  node.execute(add(1, "a"));
  pass(48h);
  CHECK(node.status_of("a") == waiting);
  cluster.run();
  pass(23h);
  wall_ms *= 2; // Only the wall clock steps.
  node.execute(add(2, "b"));
  CHECK(node.answers == outcomes{"", "TooManyIds"});
  CHECK(node.status_of("a") == delivered);
  pass(2h);
  CHECK(node.status_of("a") == unknown);
  node.execute(add(2, "b"));
  CHECK(node.answers.back().empty());
}

TEST_CASE_METHOD(group_of_four, "ids: a removed member says that its operation is suspended", "[unit][brb]") {
  cluster.lose = all_of_kind<send_ptr>;
  node.execute(add(7, "a"));
  cluster[1].leave(0);
  cluster.run();
  REQUIRE(node.members().size() == 3);
  CHECK(node.status_of("a") == suspended);
  CHECK(std::ranges::count_if(node.driver().take<note>(), [](const note& line) {
          return line.text.find("only happen if it joins again") != std::string::npos;
        }) == 1);
}

/// The ids of the slots 1, 3, 5 and 7, with a log and a record store that a checkpoint treats as a node does.
struct stored_ids {
  stored_ids() {
    for (const std::uint64_t slot : {1U, 3U, 5U, 7U}) {
      const auto promised = ids.promise_for(slot, {name_of(add(slot, std::to_string(slot)))});
      ids.remember(promised);
      log.push_back(encode(promise{promised}));
      ids.on_delivered(slot, 1'000 * slot);
    }
  }
  void checkpoint() {
    const auto saved = ids.to_save();
    REQUIRE(records.write(saved.changes));
    std::erase_if(log, std::not_fn(still_binding({}, saved.up_to)));
    ids.on_saved(saved.up_to, saved.erased_up_to);
  }
  void restart() {
    ids = {};
    ids.load(records);
    for (const auto& record : log)
      ids.remember(std::get<named_promise>(decode_promise(record, {}).value()));
    ids.look_for_gaps();
    ids.on_delivered(7, 9'000);
  }
  auto stored() { return records.scan(as_bytes("i"), {}, SIZE_MAX).value(); }

  operation_ids ids;
  std::vector<bytes> log;
  store::memory_record_store records;
};

TEST_CASE_METHOD(stored_ids, "ids: move to the record store, and leave it when they expire", "[unit][brb]") {
  checkpoint();
  CHECK(log.size() == 1);
  CHECK(ids.to_save().changes.empty());
  restart();
  REQUIRE(ids.size() == 4);
  CHECK(ids.find(name_of(add(0, "3")).id)->sequence == 3);
  ids.expire(4'000);
  checkpoint();
  restart();
  CHECK(ids.size() == 2);
  CHECK_FALSE(ids.has_gap());
  ids.expire(8'000);
  checkpoint();
  restart();
  CHECK(ids.size() == 0);
  CHECK(stored().size() == 1);
}

TEST_CASE_METHOD(stored_ids, "ids: a loss in the record store shows until they have expired", "[unit][brb]") {
  checkpoint();
  REQUIRE(records.write({{stored().at(GENERATE(0U, 1U, 2U)).key, std::nullopt}}));
  restart();
  CHECK(ids.has_gap());
  checkpoint();
  restart();
  CHECK(ids.has_gap());
  ids.expire(8'000);
  CHECK_FALSE(ids.has_gap());
}

} // namespace operation_ids_test
