// SPDX-License-Identifier: BSD-3-Clause
// What a node remembers when it starts from its log and its checkpoint, and which damage stops it.
#include "actors/agreement/checkpoint/recovery.hpp"

#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace recovery_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using membership::change_kind;

namespace {

const auto group = view_of(4);
const auto source = actor_number(1);

promise forced(std::size_t who, change_kind kind = change_kind::join, std::uint64_t gen = 0) {
  return forced_promise{generation{gen}, {kind, actor_number(who)}};
}
promise lock(std::uint64_t sequence) {
  return lock_promise{*request_of(group, 1, sequence, sequence)};
}
promise delivery(std::uint64_t sequence) {
  return delivered_promise{certificate_of(group, request_of(group, 1, sequence, sequence), {0, 1, 2})};
}
promise covered(std::uint64_t slots) {
  return covered_promise{{{source, slots}}};
}
promise evidence() {
  const auto first = request_of(group, 2, 1, 1);
  const auto second = request_of(group, 2, 1, 2);
  return equivocation_promise{{first->header, first->seal, second->header, second->seal}};
}
stable_checkpoint after(std::uint64_t slots) {
  return checkpoint_of(group, 1, slots, {0, 1, 2});
}

/// The data directory of a node that has trusted the members 0 to 3.
struct disk {
  disk() { append({forced(0), forced(1), forced(2), forced(3)}); }

  void append(const std::vector<promise>& all) {
    for (const auto& one : all)
      log.records.push_back(encode(one));
  }
  void append_damaged(const promise& what) {
    append({what});
    log.records.back().back() ^= 1;
  }
  void save(std::uint64_t slots) { REQUIRE(records.write(records_of(after(slots)))); }
  void compact(std::uint64_t slots) {
    save(slots);
    append({covered(slots)});
    std::erase_if(log.records, std::not_fn(still_binding({{source, slots}})));
    log.compacted = true;
  }
  /// Record 0 is the proof, and record 1 the state.
  void overwrite(std::size_t record, std::optional<bytes> with) {
    REQUIRE(records.write({{records_of(after(1))[record].key, std::move(with)}}));
  }
  auto start(std::string_view type = default_data_type) {
    return recover(log, records, **find_data_type(type), cluster_network, remarks);
  }
  std::shared_ptr<replica_memory> started() {
    const auto memory = start();
    REQUIRE(memory);
    return *memory;
  }
  /// What the user is told if the node does not start.
  std::string error(std::string_view type = default_data_type) {
    const auto memory = start(type);
    REQUIRE_FALSE(memory);
    return memory.error().text;
  }

  store::opened_promises log;
  store::memory_record_store records;
  std::vector<std::string> remarks;
};

/// Promises of all kinds, several of which replace earlier ones.
std::vector<promise> long_history() {
  const crafted_votes by;
  const auto imported = [](std::uint64_t gen) {
    return imported_promise{{*group.group, source, generation{gen}, gen, {}, {}, {}}};
  };
  const auto answered = [](std::uint64_t gen) {
    return answered_promise{{*group.group, source, generation{gen}}};
  };
  return {forced(7),
          forced(7, change_kind::leave),
          lock(1),
          lock(2),
          forced(4),
          delivery(1),
          own_vote_promise{by.leave(0, 3)},
          own_vote_promise{by.majority(0, {by.leave(0, 3)})},
          decided_promise{by.majority(0, {by.majority(0, {by.leave(0, 3)})})},
          imported(1),
          answered(1),
          forced(4, change_kind::leave, 1),
          own_vote_promise{crafted_votes{4, 2}.leave(0, 2)},
          evidence(),
          delivery(2),
          lock(3),
          imported(2),
          answered(2)};
}

void check_long_history(const replica_memory& memory) {
  const auto wanted = next_generation(view_of(5), {0, 1, 2});
  CHECK(memory.members.view.group == group.group);
  CHECK(memory.members.view.gen == wanted.gen);
  CHECK(memory.members.view.members == wanted.members);
  CHECK(memory.own_vote->id == crafted_votes{4, 2}.leave(0, 2)->id);
  CHECK(memory.evidence.contains(actor_number(2)));
  const auto& known = memory.of(source);
  CHECK(known.delivered() == 2);
  CHECK((known.locks.size() == 1 && known.locks.contains(3)));
  CHECK((known.imported->gen == generation{2} && known.answered == generation{2}));
}

} // namespace

TEST_CASE("recovery: promises of all kinds are remembered", "[unit][brb]") {
  disk node;
  node.append(long_history());
  check_long_history(*node.started());
  node.compact(1);
  check_long_history(*node.started());
  CHECK(node.remarks.empty());
}

// After a crash of the replica or a failed write, the journal writes all unconfirmed records again.
TEST_CASE("recovery: records that are in the log twice do no harm", "[unit][brb]") {
  const auto all = long_history();
  for (std::ptrdiff_t end = 1; end <= std::ssize(all); ++end)
    for (std::ptrdiff_t first = 0; first < end; ++first) {
      INFO("records " << first << " to " << end);
      disk node;
      node.append({all.begin(), all.begin() + end});
      node.append({all.begin() + first, all.end()});
      check_long_history(*node.started());
    }
}

TEST_CASE("recovery: a record that cannot be read stops the node", "[unit][brb]") {
  disk node;
  std::string why = "promise 4 of the promise log is damaged";
  SECTION("a lock, which only this node knows") {
    node.append_damaged(lock(1));
  }
  SECTION("a record without a head") {
    node.log.records.push_back({7});
  }
  SECTION("a record of a newer version") {
    node.append({lock(1)});
    node.log.records.back()[0] = 3;
    why = "promise 4 of the promise log cannot be read";
  }
  CHECK_THAT(node.error(), Catch::Contains(why));
}

TEST_CASE("recovery: a lost delivery is skipped and later locks stay valid", "[unit][brb]") {
  disk node;
  node.append({lock(1), delivery(1), lock(2)});
  node.append_damaged(delivery(2));
  node.append({lock(3), delivery(3)});
  const auto known = node.started()->of(source);
  CHECK(node.remarks.size() == 1);
  CHECK(known.delivered() == 1);
  CHECK((known.locks.size() == 2 && known.locks.contains(2) && known.locks.contains(3)));
  node.append({delivery(2)}); // fetched again
  CHECK(node.started()->of(source).delivered() == 3);
}

TEST_CASE("recovery: a lost delivery with a window of deliveries after it is an error", "[unit][brb]") {
  disk node;
  const std::uint64_t before = GENERATE(0u, 1000u);
  if (before > 0)
    node.compact(before);
  node.append_damaged(delivery(before + 1));
  for (auto sequence = before + 2; sequence <= before + window_size; ++sequence)
    node.append({delivery(sequence), delivery(sequence)});
  CHECK(node.started()->of(source).delivered() == before);
  node.append({delivery(before + window_size + 1)});
  CHECK_THAT(node.error(), Catch::Contains("too many were delivered behind it"));
}

TEST_CASE("recovery: a node remembers the deliveries after its checkpoint, in any order", "[unit][brb]") {
  disk node;
  node.compact(2);
  node.append({lock(2), delivery(2), delivery(4), delivery(3)});
  const auto memory = node.started();
  CHECK(memory->checkpoint.proof->what == after(2).proof->what);
  CHECK(memory->since_checkpoint() == 2);
  CHECK(memory->of(source).certificate_of(3)->header.sequence == 3);
  CHECK(memory->of(source).certificate_of(4)->header.sequence == 4);
  CHECK(memory->of(source).locks.empty());
}

TEST_CASE("recovery: a damaged checkpoint does not matter while the log is complete", "[unit][brb]") {
  disk node;
  node.append({delivery(1), delivery(2)});
  node.save(2);
  node.overwrite(1, bytes{1});
  const auto memory = node.started();
  CHECK_FALSE(memory->lost);
  CHECK(memory->since_checkpoint() == 2);
  node.log.compacted = true;
  CHECK_FALSE(node.start());
}

TEST_CASE("recovery: a lost checkpoint can be replaced if the log says what it covered", "[unit][brb]") {
  disk node;
  node.compact(2);
  node.append({delivery(3)});
  SECTION("its state is damaged") {
    node.overwrite(1, bytes{1});
  }
  SECTION("its proof is damaged") {
    node.overwrite(0, bytes{1});
  }
  SECTION("it is missing") {
    node.overwrite(0, std::nullopt);
  }
  SECTION("it is an older one") {
    node.save(1);
    node.log.records.insert(node.log.records.begin(), encode(covered(1)));
  }
  const auto memory = node.started();
  REQUIRE(memory->lost);
  CHECK(memory->lost->covered == after(2).delivered());
  CHECK_THAT(memory->lost->why, Catch::Contains("the checkpoint in the record store cannot be used"));
  CHECK_FALSE(memory->checkpoint.proof);
  machine_driver running{0, memory};
  for (const std::uint64_t slots : {1u, 2u}) {
    running.journal.save(after(slots), [](bool) {});
    running.settle();
    CHECK(memory->lost.has_value() == (slots == 1));
  }
  CHECK(memory->since_checkpoint() == 1); // later records of the log were kept meanwhile
}

TEST_CASE("recovery: a lost checkpoint is refused if its vector is unknown", "[unit][brb]") {
  disk node;
  node.append({delivery(3)});
  node.log.compacted = true;
  CHECK_THAT(node.error(), Catch::Contains("it is missing") && Catch::Contains("new key"));
}

TEST_CASE("recovery: an intact state of another type is refused", "[unit][brb]") {
  disk node;
  node.compact(2);
  node.log.compacted = GENERATE(true, false);
  CHECK_THAT(node.error("at2"), Catch::Contains("its state is not one of at2"));
}

TEST_CASE("recovery: an older checkpoint never replaces a newer one on disk", "[unit][brb]") {
  disk node;
  node.compact(2);
  machine_driver running{0, node.started()};
  running.holds_writes = true;
  std::vector<bool> answers;
  for (const auto& one : {after(1), after(5), after(4), checkpoint_of(group, 2, 9, {}), after(6)})
    running.journal.save(one, [&](bool stored) { answers.push_back(stored); });
  running.answer_write();
  running.answer_write();
  CHECK(answers == std::vector{false, false, false, true, true});
  CHECK(running.memory->checkpoint.delivered() == after(6).delivered());
  CHECK(read_proof(running.checkpoint_store).value()->what == after(6).proof->what);
}

TEST_CASE("recovery: the group id survives a later trust when the locks are compacted away", "[unit][brb]") {
  disk node;
  node.append({lock(1), delivery(1), lock(2), delivery(2), forced(4)});
  SECTION("before the compaction") {}
  SECTION("with the checkpoint") {
    node.compact(2);
  }
  SECTION("with a checkpoint whose state is damaged") {
    node.compact(2);
    node.overwrite(1, bytes{1});
  }
  SECTION("with an older checkpoint") {
    node.compact(2);
    node.save(1);
  }
  SECTION("with a later lock instead of the checkpoint") {
    node.compact(2);
    node.overwrite(0, std::nullopt);
    node.append({lock(3)});
  }
  const auto memory = node.started();
  CHECK(memory->members.view.voters() == view_of(5).voters());
  CHECK(memory->members.view.group == group.group);
  memory->remember(forced(5));
  CHECK(memory->members.view.group == group.group);
}

TEST_CASE("recovery: a trust does not change the group id while the checkpoint is missing", "[unit][brb]") {
  disk node;
  node.compact(2);
  node.overwrite(0, std::nullopt);
  const auto memory = node.started();
  memory->remember(forced(4));
  CHECK(memory->members.view.group == group.group);
}

TEST_CASE("recovery: the name that signatures cover is found in the first 64 promises", "[unit][brb]") {
  const auto key = key_pair::from_seed({1});
  auto request = *request_of(group, 1, 1, 1);
  request.header.source = key.id();
  request.seal = key.sign(header_digest("second", request.header));
  const std::vector<std::string> names{"first", "second"};
  std::vector<bytes> records(promises_tried_max - 1, encode(forced(0)));
  records.push_back(encode(promise{lock_promise{request}}));
  CHECK(signed_network(records, names) == "second");
  CHECK_FALSE(signed_network(records, std::span{names}.first(1)));
  records.insert(records.begin(), encode(forced(0)));
  CHECK_FALSE(signed_network(records, names));
}

} // namespace recovery_test
