// SPDX-License-Identifier: BSD-3-Clause
// Which signatures of a certificate or checkpoint must be checked, and over what.
#include "actors/agreement/broadcast/certificate_check.hpp"

#include "tests/support/replica_driver.hpp"

#include <catch2/catch.hpp>

namespace certificate_check_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

const auto four = view_of(4);
const auto request = request_of(four, 0, 1, 1);

template <class Proof>
quorum_checks checks_of(const Proof& proof, const membership::view& in = four) {
  return seals_to_verify(cluster_network, proof, in.voters());
}

std::vector<peer_id> valid_signers(const quorum_checks& checks) {
  std::vector<peer_id> all;
  for (const auto& one : checks.value())
    if (stub_sign(one.signer, one.message) == one.seal)
      all.push_back(one.signer);
  return all;
}

} // namespace

TEST_CASE("certificate check: signers are bits in the order of the members", "[unit][brb]") {
  const auto ten = view_of(10);
  const auto proof = certificate_of(ten, request_of(ten, 0, 1, 1), {0, 2, 3, 4, 7, 8, 9, 12});
  CHECK(proof->signers == bytes{0b1001'1101, 0b11});
  CHECK(proof->seals.size() == 7); // without the outsider's
  CHECK(valid_signers(checks_of(*proof, ten)) == actor_numbers({0, 2, 3, 4, 7, 8, 9}));
  CHECK(is_signer(actor_number(9), *proof, ten.voters()));
  CHECK_FALSE(is_signer(actor_number(1), *proof, ten.voters()));
  CHECK_FALSE(is_signer(actor_number(12), *proof, ten.voters()));
}

TEST_CASE("certificate check: it stops at the quorum", "[unit][brb]") {
  const auto checks = checks_of(*certificate_of(four, request, {0, 1, 2, 3}));
  CHECK(checks->size() == 3);
  CHECK(valid_signers(checks) == actor_numbers({0, 1, 2}));
}

TEST_CASE("certificate check: it needs a quorum of names and of signatures", "[unit][brb]") {
  const auto too_few = brb_errc::not_enough_signatures_to_form_quorum;
  CHECK(checks_of(*certificate_of(four, request, {0, 2})).error() == too_few);
  auto one_name = *certificate_of(four, request, {0});
  one_name.seals.resize(3, one_name.seals[0]);
  CHECK(checks_of(one_name).error() == too_few);
  auto two_seals = *certificate_of(four, request, {0, 2, 3});
  two_seals.seals.pop_back();
  CHECK(checks_of(two_seals).error() == too_few);
  CHECK(checks_of(*certificate_of(four, request, {}), view_of(0)).error() == too_few);
}

TEST_CASE("certificate check: a bit beyond the members is refused", "[unit][brb]") {
  auto proof = *certificate_of(four, request, {0, 2, 3});
  proof.signers = GENERATE(bytes{0b1'0101}, bytes{0b0101, 0b1});
  CHECK(checks_of(proof).error() == brb_errc::proof_contains_signatures_from_non_members);
}

TEST_CASE("certificate check: the header's signature is an echo only of its source and generation",
          "[unit][brb]") {
  auto proof = *certificate_of(four, request, {0, 2, 3});
  CHECK(checks_of(proof)->front().message == header_digest(cluster_network, proof.header));
  SECTION("another generation") {
    proof.gen = generation{1};
  }
  SECTION("another signer") {
    proof.header_seal = proof.seals[1];
  }
  const auto checks = checks_of(proof);
  for (const auto& one : checks.value())
    CHECK(one.message == echo_digest(cluster_network, proof.gen, proof.header));
}

TEST_CASE("certificate check: the members of a checkpoint sign its statement", "[unit][brb]") {
  const auto proof = *checkpoint_of(four, 0, 6, {1, 2, 3}).proof;
  CHECK(valid_signers(checks_of(proof)) == actor_numbers({1, 2, 3}));
  CHECK(checks_of(proof, view_of(5)).error() == brb_errc::not_enough_signatures_to_form_quorum);
}

} // namespace certificate_check_test
