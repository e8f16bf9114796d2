// SPDX-License-Identifier: BSD-3-Clause
// Certificates at one receiver: which signatures are checked, which certificates are refused or wait, and the
// order in which the others are delivered.
#include "actors/agreement/broadcast/deliveries.hpp"

#include "actors/agreement/group/quorum.hpp"
#include "actors/runtime/charged.hpp"
#include "tests/support/agreement_cluster.hpp"
#include "tests/support/replica_driver.hpp"

#include <catch2/catch.hpp>

namespace deliveries_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

const auto four = view_of(4);
const auto same_four = next_generation(four, {0, 1, 2, 3});
const auto first = request_of(four, 0, 1, 1);

certificate_ptr proof(std::uint64_t sequence, std::initializer_list<std::size_t> signers = {0, 2, 3}) {
  return certificate_of(four, request_of(four, 0, sequence, sequence), signers);
}
certificate_ptr of_next_generation(std::uint64_t sequence) {
  return certificate_of(same_four, request_of(same_four, 0, sequence, sequence), {0, 2, 3});
}
certificate_ptr of_far_generation(std::uint64_t sequence) {
  return edited(proof(sequence), [](auto& copy) { copy.gen = generation{9}; });
}
std::vector<certificate_ptr> proofs(std::uint64_t from, std::uint64_t to) {
  std::vector<certificate_ptr> all;
  for (auto sequence = from; sequence <= to; ++sequence)
    all.push_back(proof(sequence));
  return all;
}

signature echo_of(std::size_t member) {
  return stub_sign(actor_number(member), echo_digest(cluster_network, four.gen, first->header));
}
/// The certificate of the first slot, with these two signatures of its source.
certificate_ptr sealed(const signature& as_echo, const signature& on_header) {
  return edited(proof(1), [&](auto& copy) {
    copy.seals[0] = as_echo;
    copy.header_seal = on_header;
  });
}

/// The source is member 0.
struct receiver : replica_driver {
  explicit receiver(std::size_t self = 1) : replica_driver(self, four) {}

  std::uint64_t done() {
    settle();
    return memory->of(actor_number(0)).delivered();
  }
  /// Receives a certificate. Returns whose signatures are checked for it.
  std::vector<peer_id> checks_for(const certificate_ptr& what) {
    holds_jobs = true;
    receive(0, what);
    std::vector<peer_id> signers;
    for (const auto& one : jobs.at(jobs.size() - 1).checks)
      signers.push_back(one.signer);
    holds_jobs = false;
    return signers;
  }
  void receive_page(std::vector<certificate_ptr> certificates) {
    replica.catch_up(actor_number(2));
    receive(2, anti_entropy_page{*four.group, {}, std::move(certificates), false, {}});
  }
};

/// Crashes on every operation.
struct fragile_type final : data_type {
  std::unique_ptr<outlook> look_ahead(const peer_id&) const override { throw std::runtime_error{"crash"}; }
  void apply(const peer_id&, byte_view) override { throw std::runtime_error{"crash"}; }
  std::string read() const override { return {}; }
  bytes save() const override { return {}; }
  bool load(byte_view) override { return true; }
};

} // namespace

TEST_CASE("deliveries: certificates out of order wait and are delivered in order", "[unit][brb]") {
  receiver node;
  for (auto sequence = window_size; sequence > 1; --sequence)
    node.receive(0, proof(sequence));
  CHECK(node.done() == 0);
  node.receive(3, proof(1)); // any peer may pass it on
  const auto events = node.take<delivered>();
  REQUIRE(events.size() == window_size);
  CHECK(std::ranges::is_sorted(events, {}, [](const auto& one) { return one.what->header.sequence; }));
  CHECK(node.memory->counters.delivered == window_size);
  CHECK(node.refused().empty());
}

TEST_CASE("deliveries: a repeated certificate is neither checked nor delivered again", "[unit][brb]") {
  receiver node;
  node.receive(0, proof(1));
  node.receive(0, proof(3));
  node.holds_jobs = true;
  node.receive(0, proof(2));
  for (const auto& again : proofs(1, 3))
    node.receive(2, again);
  node.holds_jobs = false;
  CHECK(node.take<delivered>().size() == 3);
  CHECK(node.signatures_checked == 9);
  CHECK(node.memory->value->read() == "{1, 2, 3}");
}

TEST_CASE("deliveries: certificates are refused by name", "[unit][brb]") {
  receiver node;
  const auto refuses = [&](const certificate_ptr& what, brb_errc why) {
    node.receive(2, what);
    return node.refused() == reasons(why);
  };
  using enum brb_errc;
  CHECK(refuses(certificate_of(view_of(3), request_of(view_of(3), 0, 1, 1), {0, 1, 2}), foreign_group));
  CHECK(refuses(certificate_of(four, request_of(four, 7, 1, 1), {0, 2, 3}), source_is_not_voting_member));
  CHECK(refuses(proof(1, {0, 2}), not_enough_signatures_to_form_quorum));
  CHECK(refuses(certificate_of(view_of(6), first, {0, 2, 5}), proof_contains_signatures_from_non_members));
  CHECK(
    refuses(edited(proof(1), [](auto& copy) { copy.seals[1][0] ^= 1; }), proof_contains_invalid_signatures));
  CHECK(refuses(edited(proof(1), [](auto& copy) { copy.seals.assign(3, first->seal); }),
                proof_contains_invalid_signatures));
  CHECK(node.take<behind>().size() == 2); // a forged one may have hidden the real one
  CHECK(refuses(proof(window_size + 1), msg_dot_not_next_dot_to_be_delivered));
  CHECK(refuses(without_payload(proof(1)), payload_missing));
  CHECK(node.take<behind>().size() == 2);
  CHECK(node.done() == 0);
  CHECK(node.memory->unsynced.empty());
  CHECK(node.records.empty());
  node.receive(2, proof(1));
  CHECK(node.done() == 1);
}

TEST_CASE("deliveries: signatures beyond the quorum are not checked", "[unit][brb]") {
  receiver node;
  const auto spoiled = edited(proof(1, {0, 1, 2, 3}), [](auto& copy) { copy.seals[3][0] ^= 1; });
  CHECK(node.checks_for(spoiled) == actor_numbers({0, 1, 2}));
  CHECK(node.done() == 1);
}

TEST_CASE("deliveries: the header's signature and our own echo are not checked again", "[unit][brb]") {
  receiver node;
  node.receive(0, first);
  CHECK(node.checks_for(without_payload(proof(1, {0, 1, 2}))) == actor_numbers({2}));
  CHECK(node.take<delivered>().at(0).what->payload == first->payload);
}

TEST_CASE("deliveries: other signatures under the source's name or ours are checked", "[unit][brb]") {
  receiver node;
  node.receive(0, first);
  CHECK(node.checks_for(sealed({}, first->seal)) == actor_numbers({0, 2, 3}));
  CHECK(node.refused() == reasons(brb_errc::proof_contains_invalid_signatures));
  const auto not_ours = edited(proof(1, {0, 1, 2}), [](auto& copy) { copy.seals[1][0] ^= 1; });
  CHECK(node.checks_for(not_ours) == actor_numbers({1, 2}));
  CHECK(node.refused() == reasons(brb_errc::proof_contains_invalid_signatures));
  CHECK(node.done() == 0);
  // Version 1 of the protocol had a separate echo of the source.
  CHECK(node.checks_for(sealed(echo_of(0), first->seal)) == actor_numbers({0, 2, 3}));
  CHECK(node.done() == 1);
}

TEST_CASE("deliveries: the source's echo is checked while its header is being checked", "[unit][brb]") {
  receiver node;
  node.holds_jobs = true;
  node.receive(0, edited(first, [](auto& copy) { copy.seal = {9}; }));
  CHECK(node.checks_for(sealed({9}, {9})) == actor_numbers({0, 2, 3}));
  CHECK(node.refused() == reasons(brb_errc::signature, brb_errc::proof_contains_invalid_signatures));
  CHECK(node.done() == 0);
}

TEST_CASE("deliveries: a certificate keeps the header signature that is its source's echo", "[unit][brb]") {
  receiver before;
  // A source can make two valid signatures of one header. A lock stands for a valid one.
  before.journal.write(lock_promise{*edited(first, [](auto& copy) { copy.seal = {9}; })});
  replica_driver node{1, before.memory};
  node.receive(0, proof(1));
  CHECK(node.take<delivered>().at(0).what->header_seal == first->seal);
}

TEST_CASE("deliveries: others accept what we deliver even if it came with a wrong header signature",
          "[unit][brb]") {
  receiver node;
  SECTION("the request came and was checked") {
    node.receive(0, first);
    node.receive(0, GENERATE(sealed(first->seal, echo_of(2)), sealed(first->seal, {}),
                             sealed(first->seal, echo_of(0)), sealed(echo_of(0), first->seal),
                             sealed(echo_of(0), {})));
  }
  SECTION("the request has the source's echo for a signature and is being checked") {
    node.holds_jobs = true;
    node.receive(0, edited(first, [](auto& copy) { copy.seal = echo_of(0); }));
    node.receive(0, sealed(echo_of(0), first->seal));
    node.holds_jobs = false;
  }
  SECTION("the request did not come") {
    node.receive(0, sealed(echo_of(0), first->seal));
  }
  REQUIRE(node.done() == 1);
  const auto kept = node.take<delivered>().at(0).what;
  CHECK(kept->header_seal == first->seal);
  receiver other{2};
  other.receive(1, kept);
  CHECK(other.done() == 1);
}

TEST_CASE("deliveries: a certificate counts against our lock and is evidence", "[unit][brb]") {
  receiver node;
  node.receive(0, request_of(four, 0, 1, 2));
  node.receive(2, without_payload(proof(1)));
  CHECK(node.refused() == reasons(brb_errc::payload_missing));
  node.receive(2, proof(1));
  CHECK(node.memory->value->read() == "{1}");
  CHECK(node.memory->evidence.contains(actor_number(0)));
}

TEST_CASE("deliveries: a certificate of our own instance is not checked again", "[unit][brb]") {
  receiver node{0};
  node.out.push(certified{proof(1)});
  node.out.push(certified{proof(1)});
  CHECK(node.take<delivered>().size() == 1);
  CHECK(node.signatures_checked == 0);
}

TEST_CASE("deliveries: a certificate for our own locked slot needs no payload", "[unit][brb]") {
  receiver node{0};
  node.replica.execute(request_id{1}, {{"add", {"1"}}}, answer_when::delivered);
  node.settle();
  node.receive(2, without_payload(proof(1))); // `totality` sends it like this to those who have signed it
  CHECK(node.refused().empty());
  CHECK(node.memory->value->read() == "{1}");
  CHECK(node.take<answer>().size() == 1);
}

TEST_CASE("deliveries: they go on while records are synced and only synced ones are told", "[unit][brb]") {
  receiver node;
  node.replica.on_connected(actor_number(0));
  node.pass(1s);
  node.effects.clear();
  node.holds_writes = true;
  node.receive(0, proof(1));
  node.pass(1s);
  node.receive(0, proof(2));
  node.pass(1s);
  CHECK(node.done() == 2);
  CHECK(node.sent<delivered_message>().empty());
  node.answer_write();
  const auto told = node.sent<delivered_message>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].what.delivered.at(actor_number(0)) == 1);
}

TEST_CASE("deliveries: they stop while the log refuses a record", "[unit][brb]") {
  receiver node;
  node.store_fails = true;
  node.receive(0, proof(1));
  node.pass(delivery_linger);
  node.receive(0, proof(2));
  node.receive(3, certificate_of(four, request_of(four, 3, 1, 7), {0, 2, 3}));
  node.pass(2 * write_retry);
  CHECK(node.memory->value->read() == "{1}");
  node.store_fails = false;
  node.pass(write_retry);
  CHECK(node.memory->value->read() == "{1, 2, 7}");
}

TEST_CASE("deliveries: they are at most 256 records ahead of the log", "[unit][brb]") {
  receiver node;
  node.holds_writes = true;
  for (const auto& one : proofs(1, unsynced_max + 2))
    node.receive(0, one);
  CHECK(node.done() == unsynced_max);
  node.holds_writes = false;
  CHECK(node.done() == unsynced_max + 2);
}

TEST_CASE("deliveries: a page longer than the window is delivered whole", "[unit][brb]") {
  receiver node;
  node.out.verbose = false;
  node.holds_jobs = true;
  node.receive_page(proofs(1, page_certificates_max));
  std::size_t checks = 0;
  for (const auto& job : node.jobs)
    checks += job.checks.size();
  CHECK(checks == 3 * window_size);
  node.holds_jobs = false;
  CHECK(node.done() == page_certificates_max);
  CHECK(node.refused().empty());
}

TEST_CASE("deliveries: a page that lies behind a gap is dropped", "[unit][brb]") {
  receiver node;
  node.receive_page(proofs(window_size + 1, window_size + 3));
  for (const auto& one : proofs(1, window_size))
    node.receive(0, one);
  CHECK(node.done() == window_size);
  CHECK(node.refused().empty());
}

TEST_CASE("deliveries: certificates that waited behind a fetched checkpoint are delivered", "[unit][brb]") {
  receiver node;
  node.receive(0, proof(2));
  node.receive(0, proof(4));
  node.journal.save(checkpoint_of(four, 0, 3, {0, 2, 3}), [](bool) {});
  CHECK(node.done() == 4);
  CHECK(node.memory->value->read() == "{1, 2, 3, 4}");
}

TEST_CASE("deliveries: eight certificates of unknown generations wait and the next is refused",
          "[unit][brb]") {
  receiver node;
  for (std::uint64_t sequence = 1; sequence <= parked_max; ++sequence)
    node.receive(0, of_next_generation(sequence));
  CHECK(node.take<behind>().size() == parked_max);
  node.receive(0, of_next_generation(1)); // a repeated slot needs no more room
  CHECK(node.refused().empty());
  node.receive(0, of_next_generation(parked_max + 1));
  CHECK(node.refused() == reasons(brb_errc::invalid_generation));
  CHECK(node.done() == 0);
  node.change_view(same_four);
  CHECK(node.done() == parked_max);
}

TEST_CASE("deliveries: the peer with most places for unknown generations makes room for others",
          "[unit][brb]") {
  receiver node;
  for (std::uint64_t sequence = 1; sequence <= parked_max; ++sequence)
    node.receive(0, of_far_generation(sequence));
  for (std::uint64_t sequence = 1; sequence <= parked_max / 2 + 1; ++sequence)
    node.receive(2, of_next_generation(sequence));
  CHECK(node.refused() == reasons(brb_errc::invalid_generation));
  node.change_view(same_four);
  CHECK(node.done() == parked_max / 2);
}

TEST_CASE("deliveries: a crash of the data type is not charged to who passed the certificate on",
          "[unit][brb]") {
  receiver node;
  node.memory->value = std::make_unique<fragile_type>();
  const auto charged_for = [&](std::size_t from, const packet& what) -> std::optional<peer_id> {
    try {
      node.receive(from, what);
    } catch (const charged_crash& crash) {
      return crash.peer();
    }
    return std::nullopt;
  };
  SECTION("a request is charged to its source") {
    CHECK(charged_for(0, first) == actor_number(0));
  }
  SECTION("a quorum has accepted the certificate, and the next replica applies it") {
    CHECK(charged_for(2, certificate_packet{proof(1)}) == peer_id{});
    const replica_driver restarted{1, node.memory};
    CHECK(restarted.memory->value->read() == "{1}");
  }
}

TEST_CASE("deliveries: a broadcast needs one signature per member and a quorum is checked once",
          "[unit][brb]") {
  const std::size_t n = GENERATE(4u, 7u, 16u);
  agreement_cluster cluster(n, n);
  cluster[0].execute("add", 1);
  cluster.run();
  REQUIRE(cluster.all_read("{1}"));
  std::size_t made = 0;
  std::size_t checked = 0;
  for (const auto& node : cluster.nodes) {
    made += node->driver().signatures_made;
    checked += node->driver().signatures_checked;
  }
  const auto q = quorum(n);
  CHECK(made == n);
  CHECK(checked == (q - 1) + (q - 1) * (q - 1) + (n - q) * q);
}

} // namespace deliveries_test
