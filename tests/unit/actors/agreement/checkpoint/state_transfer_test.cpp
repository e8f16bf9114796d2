// SPDX-License-Identifier: BSD-3-Clause
// The state of a checkpoint is served and fetched in parts, and used only if a quorum has signed it.
#include "actors/agreement/checkpoint/state_transfer.hpp"

#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "tests/support/agreement_cluster.hpp"

#include <catch2/catch.hpp>

namespace state_transfer_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

const auto server = actor_number(0);
const auto source = actor_number(1);

stable_checkpoint after(std::uint64_t slots, std::initializer_list<std::size_t> signers = {0, 1, 3}) {
  return checkpoint_of(view_of(4), 1, slots, signers);
}

digest id_of(const stable_checkpoint& what) {
  return checkpoint_digest(cluster_network, what.proof->what);
}

struct member : machine_driver {
  explicit member(std::size_t self = 2) : machine_driver(self, view_of(4)) {}

  /// Returns whether the state is requested.
  bool offered(const stable_checkpoint& what) {
    machine.on_offer(server, what.proof);
    return requests() == 1;
  }
  void gets(const stable_checkpoint& of, std::uint64_t offset, byte_view part, const peer_id& from = server) {
    machine.on_part(from, {id_of(of), offset, to_bytes(part)});
    settle();
  }
  std::size_t parts_for(std::size_t who, const state_request& what) {
    machine.on_request(actor_number(who), what);
    pass(parts_apart);
    return sent<state_page>().size();
  }
  std::size_t requests() { return sent<state_request>().size(); }
  bool has(const stable_checkpoint& what) const { return memory->checkpoint.proof == what.proof; }

  state_transfer machine{shared()};
};

} // namespace

TEST_CASE("state transfer: a state of many parts arrives completely and is adopted once stored",
          "[unit][brb]") {
  const auto wanted = after(20'000);
  REQUIRE(wanted.state->size() > state_part_max);
  member serving{0};
  serving.memory->rebase(wanted);
  member lacking;
  lacking.holds_writes = true;
  lacking.machine.on_offer(server, wanted.proof);
  for (std::size_t offset = 0; offset < wanted.state->size(); offset += state_part_max) {
    const auto request = lacking.sent<state_request>().at(0);
    CHECK((request.to == server && request.what.offset == offset));
    serving.machine.on_request(actor_number(2), request.what);
    serving.pass(parts_apart);
    lacking.machine.on_part(server, serving.sent<state_page>().at(0).what);
  }
  CHECK_FALSE(lacking.offered(after(1)));
  CHECK_FALSE(lacking.has(wanted));
  lacking.answer_write();
  CHECK(lacking.has(wanted));
  CHECK((*read_checkpoint(lacking.checkpoint_store).value().state == *wanted.state));
  CHECK(lacking.take<checkpointed>().at(0).fetched);
  CHECK(lacking.memory->delivered() == wanted.delivered());
  lacking.pass(1min);
  CHECK(lacking.requests() == 0);
  CHECK(lacking.offered(after(20'001)));
}

TEST_CASE("state transfer: a state without signatures of a quorum is not fetched", "[unit][brb]") {
  member lacking;
  auto forged = *after(3).proof;
  forged.seals[2][5] ^= 1;
  CHECK_FALSE(lacking.offered({std::make_shared<const checkpoint>(forged), nullptr}));
  CHECK_FALSE(lacking.offered(after(3, {0, 1})));
  CHECK_FALSE(lacking.offered(checkpoint_of(view_of(3), 1, 3, {0, 1, 2})));
  CHECK_FALSE(lacking.offered(checkpoint_of(next_generation(lacking.view, {0}), 1, 3, {0}))); // unknown
  CHECK(lacking.refused() == reasons(brb_errc::proof_contains_invalid_signatures,
                                     brb_errc::not_enough_signatures_to_form_quorum,
                                     brb_errc::foreign_group));
  CHECK(lacking.offered(after(3)));
}

TEST_CASE("state transfer: a state that differs from the signed one is not adopted", "[unit][brb]") {
  const auto wanted = after(3);
  auto changed = *wanted.state;
  changed.back() ^= 1;
  auto longer = *wanted.state;
  longer.push_back(0);
  member lacking;
  for (const auto& wrong : {changed, longer}) {
    CHECK(lacking.offered(wanted));
    lacking.gets(wanted, 0, wrong);
    CHECK(lacking.refused() == reasons(brb_errc::malformed));
    CHECK_FALSE(lacking.has(wanted));
  }
}

TEST_CASE("state transfer: a state that our data type cannot read is not adopted", "[unit][brb]") {
  const auto wanted = after(3);
  member lacking;
  lacking.options.type = **find_data_type("at2");
  CHECK(lacking.offered(wanted));
  lacking.gets(wanted, 0, *wanted.state);
  CHECK_FALSE(lacking.has(wanted));
  CHECK(lacking.refused().empty());
}

TEST_CASE("state transfer: parts that are unrequested, repeated or out of order change nothing",
          "[unit][brb]") {
  const auto wanted = after(3);
  const byte_view state{*wanted.state};
  member lacking;
  lacking.gets(wanted, 0, state);
  CHECK(lacking.offered(wanted));
  CHECK_FALSE(lacking.offered(after(4))); // one at a time
  lacking.gets(wanted, 0, state, source);
  lacking.gets(after(4), 0, state);
  lacking.gets(wanted, 1, state.subspan(1));
  lacking.gets(wanted, 0, state.first(4));
  lacking.gets(wanted, 0, state.first(4));
  CHECK_FALSE(lacking.has(wanted));
  lacking.gets(wanted, 4, state.subspan(4));
  CHECK(lacking.has(wanted));
}

TEST_CASE("state transfer: a silent server is asked three times for each part, then others", "[unit][brb]") {
  const auto wanted = after(3);
  member lacking;
  CHECK(lacking.offered(wanted));
  lacking.pass(part_timeout);
  CHECK(lacking.requests() == 1);
  lacking.gets(wanted, 0, byte_view{*wanted.state}.first(4));
  lacking.pass(part_tries_max * part_timeout);
  CHECK(lacking.requests() == part_tries_max);
  CHECK(lacking.take<behind>().size() == 1);
  CHECK(lacking.offered(wanted));
}

TEST_CASE("state transfer: a download goes on when a newer checkpoint comes, unless it pauses",
          "[unit][brb]") {
  const auto older = after(3);
  member serving{0};
  serving.memory->rebase(older);
  CHECK(serving.parts_for(1, {id_of(older), 0}) == 1);
  serving.memory->rebase(after(4));
  CHECK(serving.parts_for(2, {id_of(after(4)), 0}) == 1);
  CHECK(serving.parts_for(3, {id_of(older), 0}) == 0);
  serving.pass(part_timeout);
  CHECK(serving.parts_for(1, {id_of(older), 4}) == 1);
  serving.pass(part_tries_max * part_timeout);
  CHECK(serving.parts_for(1, {id_of(older), 8}) == 0);
}

TEST_CASE("state transfer: a former member gets parts, but only of the current checkpoint", "[unit][brb]") {
  const auto older = after(3);
  member serving{0};
  serving.memory->rebase(older);
  serving.view = next_generation(serving.view, {0, 2, 3});
  CHECK(serving.parts_for(1, {id_of(older), 0}) == 1);
  serving.memory->rebase(after(4));
  CHECK(serving.parts_for(1, {id_of(older), 4}) == 0);
}

TEST_CASE("state transfer: strangers get no parts, and nobody gets those that do not exist", "[unit][brb]") {
  const auto ours = after(3);
  member serving{0};
  CHECK(serving.parts_for(1, {id_of(ours), 0}) == 0);
  serving.memory->rebase(ours);
  CHECK(serving.parts_for(9, {id_of(ours), 0}) == 0);
  CHECK(serving.parts_for(1, {id_of(after(2)), 0}) == 0);
  CHECK(serving.parts_for(1, {id_of(ours), ours.state->size()}) == 0);
  CHECK(serving.parts_for(1, {id_of(ours), ours.state->size() - 1}) == 1);
  CHECK(serving.refused() == reasons(brb_errc::not_invited));
}

TEST_CASE("state transfer: a checkpoint without new operations is ignored", "[unit][brb]") {
  member lacking;
  CHECK(lacking.offered(after(3)));
  lacking.deliver_up_to(1, 3); // the certificates were faster
  lacking.pass(part_timeout);
  CHECK(lacking.requests() == 0);
  CHECK_FALSE(lacking.offered(after(3)));
  CHECK(lacking.offered(after(4)));
}

TEST_CASE("state transfer: a checkpoint that does not cover ours is ignored", "[unit][brb]") {
  member lacking;
  lacking.memory->rebase(checkpoint_of(lacking.view, 3, 1, {}));
  CHECK_FALSE(lacking.offered(after(3)));
}

TEST_CASE("state transfer: a state that cannot be stored is not adopted", "[unit][brb]") {
  const auto wanted = after(3);
  member lacking;
  for (const bool fails : {true, false}) {
    lacking.store_fails = fails;
    CHECK(lacking.offered(wanted));
    lacking.gets(wanted, 0, *wanted.state);
    CHECK(lacking.has(wanted) == !fails);
  }
}

TEST_CASE("state transfer: a lost checkpoint is only replaced by one that covers as much", "[unit][brb]") {
  const auto wanted = after(3);
  member lacking;
  lacking.memory->lost = {"it is damaged", wanted.delivered()};
  lacking.memory->forget(wanted.delivered());
  CHECK_FALSE(lacking.offered(after(2)));
  CHECK(lacking.refused().empty()); // a peer that is behind is not at fault
  CHECK(lacking.offered(wanted));
  lacking.gets(wanted, 0, *wanted.state);
  CHECK(lacking.has(wanted));
  CHECK_FALSE(lacking.memory->lost);
  CHECK(lacking.take<checkpointed>().at(0).fetched);
}

TEST_CASE("state transfer: a lost checkpoint is reported at the start and every minute", "[unit][brb]") {
  CHECK(member{}.take<note>().empty());
  machine_driver node{2, view_of(4)};
  node.memory->lost = {"it is damaged", {{source, 3}}};
  const state_transfer machine{node.shared()};
  CHECK(node.take<note>().at(0).severity == note::level::warn);
  node.pass(2 * lost_warnings_apart);
  CHECK(node.take<note>().size() == 2);
  node.memory->rebase(after(3));
  node.pass(2 * lost_warnings_apart);
  CHECK(node.take<note>().empty());
}

TEST_CASE("state transfer: a member that was away for long takes over a checkpoint and goes on",
          "[unit][brb]") {
  agreement_cluster cluster{4, 4};
  cluster.configure([](agreement_options& options) { options.checkpoint_every = kept_certificates_max + 1; });
  auto& away = cluster[3];
  away.execute("add", 1000); // under way all the time
  away.alive = false;
  for (std::uint64_t value = 1; value <= kept_certificates_max + 5; ++value) {
    cluster[1].execute("add", value);
    cluster.run();
  }
  away.alive = true;
  away.ask(0);
  cluster.run();
  cluster.pass(parts_apart);
  cluster.run();
  CHECK(away.memory().checkpoint.delivered() == delivered_vector{{source, kept_certificates_max + 1}});
  CHECK(away.read() == cluster[0].read());
  cluster[2].alive = false; // now each quorum needs it
  cluster[1].execute("add", 1001);
  away.execute("add", 1002);
  away.retry();
  cluster.run();
  CHECK(away.memory().delivered() == delivered_vector{{source, kept_certificates_max + 6}, {away.id, 2}});
  CHECK(away.read() == cluster[0].read());
  cluster.pass(delivery_linger);
  cluster.restart(3);
  CHECK(away.read() == cluster[0].read());
}

TEST_CASE("state transfer: of many requests of a member at once, the last one is answered", "[unit][brb]") {
  const auto ours = after(3);
  member serving{0};
  serving.memory->rebase(ours);
  for (std::uint64_t offset = 0; offset <= 9; ++offset)
    serving.machine.on_request(actor_number(1), {id_of(ours), offset});
  serving.pass(1s);
  const auto parts = serving.sent<state_page>();
  REQUIRE(parts.size() == 1);
  CHECK(parts[0].what.offset == 9);
}

} // namespace state_transfer_test
