// SPDX-License-Identifier: BSD-3-Clause
// The ledger: it makes batches, validates them against the slots before them, and keeps the value.
#include "actors/agreement/types/ledger.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace ledger_test {

using namespace troupe;
using namespace troupe::test;

namespace {

std::vector<command> adds(std::size_t count) {
  std::vector<command> all;
  for (std::size_t i = 0; i < count; ++i)
    all.push_back({"add", {std::to_string(i)}});
  return all;
}

struct book {
  explicit book(std::size_t self) : node(self, view_of(2)) {}

  brb::ledger::batch prepare(std::uint64_t sequence, const std::vector<command>& commands,
                             const std::vector<brb::send_ptr>& before = {}) {
    std::vector<const command*> pointers;
    for (const auto& one : commands)
      pointers.push_back(&one);
    return ledger.prepare(sequence, pointers, before);
  }
  void lock(const brb::send_ptr& slot) { node.memory->remember(lock_promise{*slot}); }
  void deliver(const brb::send_ptr& slot) {
    const auto proof = certificate_of(node.view, slot, {0, 1});
    node.memory->remember(delivered_promise{proof});
    ledger.apply(*proof);
  }
  std::string read() const { return node.memory->value->read(); }

  machine_driver node;
  brb::ledger ledger{node.options, *node.memory};
};

/// A slot of actor 0.
brb::send_ptr slot_of(std::uint64_t sequence, const brb::ledger::batch& made) {
  const brb::operation_header header{*view_of(2).group,    actor_number(0), sequence, {},
                                     sha256(made.payload), made.operations};
  return std::make_shared<const brb::send_message>(brb::send_message{{}, header, {}, made.payload});
}

} // namespace

TEST_CASE("ledger: commands share a payload and each has its own error", "[unit][datatype]") {
  book source{0};
  book judge{1};
  auto commands = adds(3);
  commands[1] = {"invent", {}};
  const auto made = source.prepare(1, commands);
  REQUIRE(made.errors == std::vector<std::string>{"", "UnknownAction", ""});
  REQUIRE(made.operations == 2);
  REQUIRE_FALSE(judge.ledger.validate(*slot_of(1, made)));
  judge.deliver(slot_of(1, made));
  REQUIRE(judge.read() == "{0, 2}");
}

TEST_CASE("ledger: undelivered slots count for the next one, applied or not", "[unit][datatype]") {
  book source{0};
  book judge{1};
  const auto first = slot_of(1, source.prepare(1, adds(4)));
  const auto second = slot_of(2, source.prepare(2, adds(4), {first}));
  const auto third = slot_of(3, source.prepare(3, adds(4), {first, second}));
  for (const auto& slot : {first, second}) {
    REQUIRE_FALSE(judge.ledger.validate(*slot));
    judge.lock(slot);
  }
  judge.deliver(first);
  REQUIRE_FALSE(judge.ledger.validate(*third));
  // After a restart, both go on from the slots that are not delivered.
  REQUIRE_FALSE(brb::ledger{judge.node.options, *judge.node.memory}.validate(*third));
  REQUIRE(book{0}.prepare(3, adds(4), {first, second}).payload == third->payload);
}

TEST_CASE("ledger: a refused slot leaves nothing behind", "[unit][datatype]") {
  book source{0};
  book judge{1};
  const auto first = source.prepare(1, adds(2));
  const auto second = source.prepare(2, adds(2), {slot_of(1, first)});
  REQUIRE(judge.ledger.validate(*slot_of(1, second)) == "Orswot(DotRange)");
  REQUIRE_FALSE(judge.ledger.validate(*slot_of(1, first)));
  REQUIRE_FALSE(judge.ledger.validate(*slot_of(1, first))); // the same slot again
  REQUIRE(judge.ledger.validate(*slot_of(1, second)) == "Orswot(DotRange)");
}

TEST_CASE("ledger: preparing a slot again does not count the first time", "[unit][datatype]") {
  book source{0};
  book judge{1};
  const auto first = slot_of(1, source.prepare(1, adds(2)));
  REQUIRE(source.prepare(1, adds(2)).payload == first->payload);
  REQUIRE(source.prepare(2, {{"invent", {}}}, {first}).operations == 0);
  judge.lock(first);
  REQUIRE_FALSE(judge.ledger.validate(*slot_of(2, source.prepare(2, adds(1), {first}))));
}

TEST_CASE("ledger: a payload takes as many operations as fit", "[unit][datatype]") {
  const auto made = book{0}.prepare(1, adds(brb::batch_operations_max));
  REQUIRE(made.operations == made.errors.size());
  REQUIRE(made.operations < brb::batch_operations_max);
  REQUIRE(made.payload.size() <= brb::batch_bytes_max);
  REQUIRE(made.payload.size() > brb::batch_bytes_max - 200);
}

TEST_CASE("ledger: the value is rebuilt from the certificates if it is not current", "[unit][datatype]") {
  book judge{1};
  judge.deliver(request_of(judge.node.view, 0, 1, 7));
  judge.node.memory->value = judge.node.options.type.make();
  judge.ledger.refresh();
  REQUIRE(judge.read() == "{}");
  judge.node.memory->value_is_current = false;
  judge.ledger.refresh();
  REQUIRE(judge.read() == "{7}");
}

} // namespace ledger_test
