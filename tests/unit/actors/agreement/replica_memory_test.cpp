// SPDX-License-Identifier: BSD-3-Clause
// What a replica keeps of its promises, and what a checkpoint lets it forget.
#include "actors/agreement/replica_memory.hpp"

#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace replica_memory_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

const auto group = view_of(4);
const auto source = actor_number(1);

promise lock(std::uint64_t sequence, std::uint64_t value = 1) {
  return lock_promise{*request_of(group, 1, sequence, value)};
}
promise delivery(std::uint64_t sequence) {
  return delivered_promise{certificate_of(group, request_of(group, 1, sequence, 1), {})};
}
promise trust(std::size_t who) {
  return forced_promise{{}, {membership::change_kind::join, actor_number(who)}};
}

struct memory_after : replica_memory {
  explicit memory_after(const std::vector<promise>& all) : replica_memory(std::string{cluster_network}) {
    for (const auto& one : all)
      remember(one);
  }

  /// "d1 d2 l3": the deliveries and locks that are kept, with their slots.
  std::string slots() const {
    std::string all;
    for (const auto& one : of(source).certificates)
      all += " d" + std::to_string(one->header.sequence);
    for (const auto& [sequence, one] : of(source).locks)
      all += " l" + std::to_string(sequence);
    return all.erase(0, 1);
  }
};

} // namespace

TEST_CASE("replica memory: locks stay until they are delivered", "[unit][brb]") {
  const memory_after memory{{lock(2), lock(1), delivery(1), lock(3), delivery(2)}};
  CHECK(memory.slots() == "d1 d2 l3");
  CHECK(memory.delivered() == delivered_vector{{source, 2}});
  CHECK(memory.has_delivered({{source, 2}, {actor_number(2), 0}}));
  CHECK_FALSE(memory.has_delivered({{source, 3}}));
  CHECK(memory_after{{lock(1)}}.delivered().empty());
}

TEST_CASE("replica memory: a late lock and deliveries out of order change nothing", "[unit][brb]") {
  CHECK(memory_after{{delivery(1), lock(1), delivery(1), delivery(3)}}.slots() == "d1");
}

TEST_CASE("replica memory: of two locks of one slot the later counts", "[unit][brb]") {
  const memory_after memory{{lock(1, 7), lock(1, 8)}};
  CHECK(memory.of(source).locks.at(1)->header == request_of(group, 1, 1, 8)->header);
}

TEST_CASE("replica memory: the latest records about joining stay when covered slots are forgotten",
          "[unit][brb]") {
  memory_after memory{{}};
  for (const std::uint64_t gen : {1u, 4u, 1u}) {
    memory.remember(imported_promise{{{}, source, generation{gen}, 0, {}, {}, {}}});
    memory.remember(answered_promise{{{}, source, generation{gen}}});
  }
  memory.forget({{source, 9}});
  CHECK(memory.of(source).imported.value().gen == generation{4});
  CHECK(memory.of(source).answered == generation{4});
}

TEST_CASE("replica memory: 64 certificates are kept behind a checkpoint", "[unit][brb]") {
  memory_after memory{{}};
  for (std::uint64_t sequence = 1; sequence <= kept_certificates_max + 3; ++sequence)
    memory.remember(delivery(sequence));
  memory.value_is_current = true;
  memory.rebase(checkpoint_of(group, 1, kept_certificates_max + 1, {}));
  const auto& known = memory.of(source);
  CHECK_FALSE(known.certificate_of(1));
  CHECK(known.certificate_of(2)->header.sequence == 2);
  CHECK(known.delivered() == kept_certificates_max + 3);
  CHECK_FALSE(known.certificate_of(known.delivered() + 1));
  CHECK(memory.since_checkpoint() == 2);
  CHECK(memory.value_is_current);
}

TEST_CASE("replica memory: a checkpoint ahead of us replaces the slots that it covers", "[unit][brb]") {
  memory_after memory{{delivery(1), lock(2), lock(3), lock(4), lock(5)}};
  memory.value_is_current = true;
  memory.rebase(checkpoint_of(group, 1, 3, {}));
  CHECK(memory.slots() == "l4 l5");
  CHECK_FALSE(memory.value_is_current);
  memory.remember(delivery(4));
  CHECK(memory.slots() == "d4 l5");
}

TEST_CASE("replica memory: sources are members and those with promises", "[unit][brb]") {
  memory_after memory{{trust(0), lock(1)}};
  memory.forget({{actor_number(9), 0}}); // a faulty proposer can add such entries to a checkpoint
  CHECK(memory.all_sources() == std::set{actor_number(0), source});
  CHECK((memory.is_source(actor_number(0)) && memory.is_source(source)));
  CHECK_FALSE(memory.is_source(actor_number(9)));
}

TEST_CASE("replica memory: a lock, a delivery or a checkpoint fixes the group id", "[unit][brb]") {
  memory_after memory{{trust(0), trust(1)}};
  CHECK(memory.members.view.group == view_of(2).group);
  SECTION("a lock") {
    memory.remember(lock(1));
  }
  SECTION("a delivery") {
    memory.remember(delivery(1));
  }
  SECTION("a checkpoint") {
    memory.rebase(checkpoint_of(group, 1, 1, {}));
  }
  memory.remember(trust(7));
  CHECK(memory.members.view.group == group.group);
  CHECK(memory.members.view.is_member(actor_number(7)));
}

} // namespace replica_memory_test
