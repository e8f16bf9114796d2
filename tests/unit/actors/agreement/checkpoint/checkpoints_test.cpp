// SPDX-License-Identifier: BSD-3-Clause
// Who proposes a checkpoint, who signs what, and when a checkpoint is stored.
#include "actors/agreement/checkpoint/checkpoints.hpp"

#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "actors/agreement/types/orswot.hpp"
#include "tests/support/agreement_cluster.hpp"

#include <catch2/catch.hpp>

namespace brb_checkpoints_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t every = 8;
constexpr std::size_t source = 1;

/// The checkpoint after the first slots of the source.
checkpoint_ptr proof_of(std::uint64_t slots, std::initializer_list<std::size_t> signers = {0, 1, 2}) {
  return checkpoint_of(view_of(4), source, slots, signers).proof;
}

checkpoint_vote vote_of(std::size_t who, const checkpoint_statement& what, bool proposes = false) {
  return {what, stub_sign(actor_number(who), checkpoint_digest(cluster_network, what)), proposes};
}

/// One of four. Before the first checkpoint, they take turns by their numbers.
struct member : machine_driver {
  template <class Start = membership::view>
  explicit member(std::size_t self, Start from = view_of(4)) : machine_driver(self, std::move(from)) {
    options.checkpoint_every = every;
    on_effect = [this](const effect& one) {
      if (const auto* slot = std::get_if<delivered>(&one))
        machine.on_delivered(*slot->what);
      if (std::holds_alternative<checkpointed>(one))
        machine.on_checkpointed();
    };
  }

  void hears(std::size_t from, const checkpoint_statement& what, bool proposes = false) {
    machine.on_vote(actor_number(from), vote_of(from, what, proposes));
    settle();
  }
  void gets(const checkpoint& proof) {
    machine.on_checkpoint(actor_number(2), std::make_shared<const checkpoint>(proof));
    settle();
  }
  /// A proposal goes to three members, and a signature to one.
  std::size_t votes_in(duration span = {}) {
    pass(span);
    return sent<checkpoint_vote>().size();
  }
  std::uint64_t covered() const { return at(memory->checkpoint.delivered(), actor_number(source)); }

  checkpoints machine{shared()};
};

/// Its saved state has this size.
template <std::size_t Size>
struct sized_type : data_type {
  std::unique_ptr<outlook> look_ahead(const peer_id&) const override { return nullptr; }
  void apply(const peer_id&, byte_view) override {}
  std::string read() const override { return {}; }
  bytes save() const override { return bytes(Size); }
  bool load(byte_view) override { return true; }
  static std::unique_ptr<data_type> make() { return std::make_unique<sized_type>(); }
};

} // namespace

TEST_CASE("checkpoints: a proposal that a quorum has signed is sent to all and stored", "[unit][brb]") {
  member one{0};
  const auto wanted = proof_of(every, {0, 1, 3});
  one.deliver_up_to(source, every);
  const auto proposals = one.sent<checkpoint_vote>();
  REQUIRE(proposals.size() == 3);
  CHECK(proposals[0].what.proposes);
  CHECK(proposals[0].what.what == wanted->what);
  one.hears(1, wanted->what);
  one.hears(1, wanted->what);
  one.hears(2, proof_of(1)->what);
  CHECK(one.signatures_checked == 1);
  CHECK(one.covered() == 0);
  one.hears(3, wanted->what);
  const auto proofs = one.sent<checkpoint_ptr>();
  REQUIRE(proofs.size() == 3);
  CHECK((proofs[0].what->signers == wanted->signers && proofs[0].what->seals == wanted->seals));
  CHECK(read_checkpoint(one.checkpoint_store).value().proof->what == wanted->what);
  CHECK(one.memory->since_checkpoint() == 0);
  CHECK_FALSE(one.take<checkpointed>().at(0).fetched);
  CHECK(one.refused().empty());
  CHECK(one.votes_in(10min) == 0); // nothing was delivered since
}

TEST_CASE("checkpoints: each member waits a quarter longer than the one before it", "[unit][brb]") {
  const auto place = GENERATE(0u, 1u, 2u, 3u);
  member one{place};
  SECTION("for deliveries") {
    one.deliver_up_to(source, every + place * every / 4 - 1);
    CHECK(one.votes_in() == 0);
    one.deliver_up_to(source, every + place * every / 4);
    CHECK(one.votes_in() == 3);
  }
  SECTION("for time") {
    one.pass(1min);
    one.deliver_up_to(source, 3);
    CHECK(one.votes_in(10s + place * 2500ms - 1ms) == 0);
    CHECK(one.votes_in(1ms) == 3);
  }
}

TEST_CASE("checkpoints: a large state waits for as many bytes of deliveries, or for the interval",
          "[unit][brb]") {
  orswot::replica large;
  for (std::uint64_t value = 1; value <= 20'000; ++value)
    large.apply(actor_number(2), orswot::encode({orswot::action::add, actor_number(2), value, {value}, {}}));
  member first{0};
  const auto state = first.memory->checkpoint.state = std::make_shared<const bytes>(large.save());
  REQUIRE(state->size() > small_state_max);
  first.deliver_up_to(source, 10 * every);
  CHECK(first.votes_in() == 0);
  SECTION("bytes") {
    first.deliver_up_to(source, state->size() / slot_overhead);
    CHECK(first.votes_in() == 3);
  }
  SECTION("time") {
    CHECK(first.votes_in(10s) == 3);
  }
}

TEST_CASE("checkpoints: outsiders and nodes that have turned them off take no part", "[unit][brb]") {
  const bool is_off = GENERATE(true, false);
  member one{is_off ? 0u : 9u};
  one.options.checkpoint_every = is_off ? 0 : every;
  one.deliver_up_to(source, 2 * every);
  one.hears(2, proof_of(1)->what, true);
  CHECK(one.votes_in(1min) == 0);
  one.gets(*proof_of(1));
  CHECK(one.covered() == (is_off ? 0 : 1));
}

TEST_CASE("checkpoints: a proposal without a quorum is made again", "[unit][brb]") {
  member one{0};
  one.deliver_up_to(source, every);
  auto forged = vote_of(1, proof_of(every)->what);
  forged.seal[0] ^= 1;
  one.machine.on_vote(actor_number(1), forged);
  one.hears(2, forged.what);
  CHECK(one.refused() == reasons(brb_errc::signature));
  CHECK(one.covered() == 0);
  one.deliver_up_to(source, every + 1);
  CHECK(one.votes_in(proposal_timeout - 1ms) == 3);
  CHECK(one.votes_in(1ms) == 3);
  for (const std::size_t who : {1u, 2u})
    one.hears(who, proof_of(every + 1)->what);
  CHECK(one.covered() == every + 1);
}

TEST_CASE("checkpoints: a member that is behind signs once it has delivered everything", "[unit][brb]") {
  member one{0};
  const auto what = proof_of(every)->what;
  one.hears(2, what, true);
  one.deliver_up_to(source, every - 1);
  CHECK(one.votes_in() == 0);
  one.deliver_up_to(source, 2 * every);
  const auto votes = one.sent<checkpoint_vote>();
  REQUIRE(votes.size() == 1); // it makes no proposal of its own meanwhile
  CHECK(votes[0].to == actor_number(2));
  CHECK(votes[0].what.what == what);
  CHECK(votes[0].what.seal == vote_of(0, what).seal);
  CHECK_FALSE(votes[0].what.proposes);
  CHECK(one.votes_in(proposal_timeout) == 3);
}

TEST_CASE("checkpoints: a member that is behind stores the newest proof once it has reached it",
          "[unit][brb]") {
  member one{3};
  one.gets(*proof_of(5));
  one.gets(*proof_of(4));
  one.deliver_up_to(source, 4);
  CHECK(one.covered() == 0);
  one.deliver_up_to(source, 5);
  CHECK(one.covered() == 5);
}

TEST_CASE("checkpoints: a state that differs from ours is neither signed nor stored", "[unit][brb]") {
  member one{3};
  one.journal.write(delivered_promise{certificate_of(one.view, request_of(one.view, source, 1, 99), {})});
  one.hears(0, proof_of(1)->what, true);
  CHECK(one.votes_in() == 0);
  CHECK(one.memory->counters.diverged == 1);
  one.gets(*proof_of(1));
  CHECK(one.covered() == 0);
  CHECK(one.memory->counters.diverged == 2);
}

TEST_CASE("checkpoints: proposals of outsiders, other groups and other generations are not signed",
          "[unit][brb]") {
  member one{3};
  one.deliver_up_to(source, 1);
  one.view = next_generation(one.view, {0, 1, 2, 3});
  for (const auto& in : {view_of(4), next_generation(one.view, {0, 1, 2, 3}), view_of(5)})
    one.hears(0, checkpoint_of(in, source, 1, {}).proof->what, true);
  one.hears(9, checkpoint_of(one.view, source, 1, {}).proof->what, true);
  CHECK(one.votes_in() == 0);
  CHECK(one.refused() == reasons(brb_errc::foreign_group, brb_errc::source_is_not_voting_member));
}

TEST_CASE("checkpoints: what our checkpoint covers is neither signed nor verified", "[unit][brb]") {
  member one{3};
  one.deliver_up_to(source, 3);
  one.gets(*proof_of(2));
  for (const std::uint64_t slots : {1u, 2u}) {
    one.hears(0, proof_of(slots)->what, true);
    one.gets(*proof_of(slots));
  }
  CHECK(one.votes_in(2s) == 0);
  CHECK(one.signatures_checked == 3);
  CHECK(one.covered() == 2);
}

TEST_CASE("checkpoints: a proof without a quorum or with a forged signature is refused", "[unit][brb]") {
  member one{3};
  one.deliver_up_to(source, every);
  one.gets(*proof_of(every, {0, 1}));
  auto forged = *proof_of(every);
  forged.seals[1][0] ^= 1;
  one.gets(forged);
  one.gets(*checkpoint_of(view_of(5), source, every, {0, 1, 2, 3}).proof);
  one.gets(*checkpoint_of(next_generation(one.view, {0}), source, every, {0}).proof); // cannot be judged
  CHECK(one.refused() == reasons(brb_errc::not_enough_signatures_to_form_quorum,
                                 brb_errc::proof_contains_invalid_signatures, brb_errc::foreign_group));
  CHECK(one.covered() == 0);
  one.gets(*proof_of(every));
  CHECK(one.covered() == every);
}

TEST_CASE("checkpoints: the number of proofs checked at once is limited", "[unit][brb]") {
  member one{3};
  for (std::size_t i = 0; i <= checkpoint_checks_max; ++i)
    one.machine.on_checkpoint(actor_number(0), proof_of(1));
  one.settle();
  CHECK(one.signatures_checked == 3 * checkpoint_checks_max);
  one.gets(*proof_of(2));
  CHECK(one.signatures_checked == 3 * (checkpoint_checks_max + 1));
}

TEST_CASE("checkpoints: a proof that comes while another one is being stored is stored next", "[unit][brb]") {
  member one{3};
  one.deliver_up_to(source, 2);
  one.pass(delivery_linger);
  one.holds_writes = true;
  one.gets(*proof_of(1));
  one.gets(*proof_of(2));
  CHECK(one.writes.size() == 1);
  one.answer_write();
  one.answer_write();
  CHECK(one.covered() == 2);
}

TEST_CASE("checkpoints: if storing fails, nothing is forgotten and it is tried again later", "[unit][brb]") {
  member one{0};
  one.deliver_up_to(source, every);
  one.pass(delivery_linger);
  const auto agree = [&] {
    for (const std::size_t who : {1u, 2u})
      one.hears(who, proof_of(every)->what);
  };
  one.store_fails = true;
  CHECK(one.votes_in() == 3);
  for (int attempt = 0; attempt < 3; ++attempt) {
    agree();
    CHECK(one.memory->since_checkpoint() == every);
    CHECK(one.votes_in(save_again_after - 1ms) == 0);
    CHECK(one.votes_in(1ms) == 3);
  }
  one.store_fails = false;
  agree();
  CHECK(one.covered() == every);
}

TEST_CASE("checkpoints: many proposals by one member cause one signature a second", "[unit][brb]") {
  member one{2};
  one.deliver_up_to(source, every - 1);
  for (std::uint64_t slots = 1; slots < every; ++slots)
    one.hears(3, proof_of(slots)->what, true);
  CHECK(one.votes_in(checkpoint_votes_apart - 1ms) == 1);
  one.pass(1ms);
  const auto later = one.sent<checkpoint_vote>();
  REQUIRE(later.size() == 1);
  CHECK(later[0].what.what == proof_of(every - 1)->what);
}

TEST_CASE("checkpoints: a restarted machine continues from its checkpoint, which turns the order",
          "[unit][brb]") {
  std::uint64_t slots = 1;
  while (proof_of(slots)->what.state[0] % 4 != 1) // makes member 3 the first
    ++slots;
  member before{3};
  before.deliver_up_to(source, slots);
  before.gets(*proof_of(slots));
  member again{3, before.memory};
  again.deliver_up_to(source, slots + every);
  CHECK(again.sent<checkpoint_vote>().at(0).what.what == proof_of(slots + every)->what);
}

TEST_CASE("checkpoints: a state of more than 48 MiB is not proposed", "[unit][brb]") {
  member one{0};
  const bool fits = GENERATE(true, false);
  one.options.type.make = fits ? sized_type<state_size_max>::make : sized_type<state_size_max + 1>::make;
  one.deliver_up_to(source, 2 * every);
  CHECK(one.votes_in() == (fits ? 3 : 0));
  CHECK(one.take<note>().size() == (fits ? 0 : 1)); // not one for each delivery
}

TEST_CASE("checkpoints: all members store the same one, also if the first proposer is silent",
          "[unit][brb]") {
  agreement_cluster cluster{4, 4};
  cluster.configure([](agreement_options& options) { options.checkpoint_every = every; });
  cluster[0].alive = GENERATE(true, false);
  const auto slots = cluster[0].alive ? every : every + every / 4;
  for (std::uint64_t value = 1; value <= slots; ++value) {
    CHECK_FALSE(cluster[source].memory().checkpoint.proof);
    cluster[source].execute("add", value);
    cluster.run();
  }
  for (std::size_t i = cluster[0].alive ? 0 : 1; i < cluster.size(); ++i) {
    const auto& [proof, state] = cluster[i].memory().checkpoint;
    REQUIRE(proof);
    CHECK(proof->what == proof_of(slots)->what);
    CHECK(sha256(*state) == proof->what.state);
    CHECK(cluster[i].refused().empty());
  }
}

TEST_CASE("trailing state: can be moved to any vector after the checkpoint, in both directions",
          "[unit][brb]") {
  machine_driver node{0, view_of(4)};
  node.deliver_up_to(0, 5);
  node.deliver_up_to(source, 5);
  trailing_state state;
  const auto id_at = [&](std::uint64_t first, std::uint64_t second) {
    const delivered_vector wanted{{actor_number(0), first}, {actor_number(source), second}};
    const auto id = state.at(wanted, node.options.type, *node.memory).id;
    CHECK(id == trailing_state{}.at(wanted, node.options.type, *node.memory).id);
    return id;
  };
  const auto near = id_at(2, 1);
  const auto far = id_at(5, 5);
  CHECK(std::set{near, far, id_at(1, 4)}.size() == 3);
  CHECK(id_at(2, 1) == near);
  node.memory->rebase(checkpoint_of(node.view, source, 3, {}));
  CHECK(id_at(5, 5) == far);
  node.memory->rebase(checkpoint_of(node.view, source, 100, {})); // the slots in between are unknown
  CHECK(id_at(5, 100) != far);
}

TEST_CASE("checkpoints: a member that keeps proposing cannot hold up our own proposal", "[unit][brb]") {
  member one{0};
  one.deliver_up_to(source, 1);
  for (int second = 0; second < 11; ++second) {
    one.hears(2, proof_of(1)->what, true);
    one.pass(1s);
  }
  CHECK(std::ranges::count_if(one.sent<checkpoint_vote>(), [](auto& vote) { return vote.what.proposes; }) ==
        3);
}

} // namespace brb_checkpoints_test
