// SPDX-License-Identifier: BSD-3-Clause
// The joiner's consent: requested, given, refused, missing and forged.
#include "actors/agreement/group/consents.hpp"

#include "tests/support/agreement_cluster.hpp"
#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace consents_test {

using namespace troupe;
using namespace troupe::test;
using namespace troupe::membership;
using namespace std::chrono_literals;

namespace {

const auto group = *view_of(3).group;
constexpr auto no_consent = membership_errc::join_without_consent;
using outcomes = std::vector<std::optional<membership_errc>>;

struct sponsor {
  void ask(std::size_t joiner) {
    machine.ask(actor_number(joiner), [this](auto wrong) { results.push_back(wrong); });
  }
  void answer(std::size_t joiner, const std::optional<join_consent>& consent) {
    machine.on_answer(actor_number(joiner), {group, consent});
    node.settle();
  }
  void agree(std::size_t joiner) { answer(joiner, consent_by(actor_number(joiner), group)); }
  bool holds(std::size_t joiner) const { return machine.held(actor_number(joiner)).has_value(); }

  machine_driver node{0, view_of(3)};
  consents machine{node.shared()};
  outcomes results;
};

/// Whether the joiner agrees to generations 1 to `last` of the group of three.
bool agrees(machine_driver& joiner, std::uint64_t last = consent_window_max) {
  consents machine{joiner.shared()};
  machine.on_request(actor_number(0), {group, generation{1}, generation{last}});
  joiner.pass(trust_patience);
  const auto answer = joiner.sent<consent_answer>().at(0);
  CHECK(answer.to == actor_number(0));
  if (answer.what.consent)
    CHECK(answer.what.consent->seal == consent_by(joiner.options.self, group, generation{1}, last).seal);
  return answer.what.consent.has_value();
}

} // namespace

TEST_CASE("consent: is held for its generations or until it is used", "[unit][membership]") {
  sponsor at;
  at.ask(4);
  const auto request = at.node.sent<consent_request>().at(0);
  CHECK(request.to == actor_number(4));
  CHECK(request.what.first == generation{1});
  CHECK(request.what.last == generation{consent_window});
  at.agree(4);
  CHECK(at.results == outcomes{std::nullopt});
  at.node.view.gen = generation{consent_window};
  CHECK_FALSE(at.holds(4));
  at.node.view.gen = generation{consent_window - 1};
  CHECK(at.holds(4));
  at.machine.forget(actor_number(4));
  CHECK_FALSE(at.holds(4));
}

TEST_CASE("consent: a joiner only agrees if it trusts this group, and is willing", "[unit][membership]") {
  machine_driver trusts_nobody{4, view_of(0)};
  CHECK_FALSE(agrees(trusts_nobody));
  machine_driver trusts_the_same{4, view_of(3)};
  CHECK(agrees(trusts_the_same));
  machine_driver trusts_others{4, view_of(2)};
  CHECK_FALSE(agrees(trusts_others));
  machine_driver unwilling{4, view_of(3)};
  unwilling.options.consents = false;
  CHECK_FALSE(agrees(unwilling));
}

TEST_CASE("consent: a request may come just before the joiner trusts the founders", "[unit][membership]") {
  agreement_cluster cluster{2};
  cluster[0].trust(0);
  cluster[0].join(1);
  cluster.pass(trust_patience / 2);
  cluster[1].trust(0);
  drain(cluster);
  CHECK(cluster[1].members().size() == 2);
}

TEST_CASE("consent: a joiner refuses a request for too many generations or for none", "[unit][membership]") {
  for (const auto last : {consent_window_max + 1, std::uint64_t{0}}) {
    machine_driver joiner{4, view_of(3)};
    CHECK_FALSE(agrees(joiner, last));
  }
}

TEST_CASE("consent: a joiner that does not answer counts as refusing", "[unit][membership]") {
  sponsor at;
  at.ask(4);
  at.node.pass(1s);
  at.ask(5);
  at.node.pass(consent_timeout - 1s - 1ms);
  CHECK(at.results.empty());
  at.node.pass(1ms);
  CHECK(at.results == outcomes{no_consent});
  at.node.pass(1s);
  at.agree(5); // too late
  CHECK(at.results == outcomes{no_consent, no_consent});
  CHECK_FALSE(at.holds(5));
}

TEST_CASE("consent: an unrequested or repeated answer is not even verified", "[unit][membership]") {
  sponsor at;
  at.agree(4);
  at.ask(4);
  at.machine.on_answer(actor_number(4), {*view_of(2).group, std::nullopt});
  CHECK(at.results.empty());
  at.node.holds_jobs = true;
  at.agree(4);
  at.agree(4);
  at.node.holds_jobs = false;
  at.node.settle();
  CHECK(at.node.signatures_checked == 1);
  CHECK(at.results == outcomes{std::nullopt});
}

TEST_CASE("consent: a refusal or an invalid consent fails the join", "[unit][membership]") {
  sponsor at;
  for (const auto& consent :
       {std::optional<join_consent>{}, std::optional{consent_by(actor_number(5), group)},
        std::optional{consent_by(actor_number(4), group, generation{2})}}) {
    at.ask(4);
    at.answer(4, consent);
  }
  CHECK(at.results == outcomes(3, no_consent));
  CHECK_FALSE(at.holds(4));
}

TEST_CASE("consent: at most 4 commands wait for one joiner", "[unit][membership]") {
  sponsor at;
  for (std::size_t i = 0; i <= joins_per_joiner_max; ++i)
    at.ask(4);
  CHECK(std::exchange(at.results, {}) == outcomes{membership_errc::overloaded});
  at.agree(4);
  CHECK(at.results == outcomes(joins_per_joiner_max));
}

TEST_CASE("consent: at most 16 joiners are asked at once and 16 consents held", "[unit][membership]") {
  sponsor at;
  for (std::size_t i = 0; i <= consents_max; ++i)
    at.ask(10 + i);
  CHECK(at.results == outcomes{membership_errc::overloaded});
  for (std::size_t i = 0; i < consents_max; ++i)
    at.agree(10 + i);
  CHECK(at.holds(10));
  at.ask(99);
  at.agree(99);
  CHECK_FALSE(at.holds(10));
  CHECK(at.holds(11));
  CHECK(at.holds(99));
}

TEST_CASE("consent: at most 16 sponsors are answered at once", "[unit][membership]") {
  machine_driver joiner{50, view_of(3)};
  consents machine{joiner.shared()};
  for (std::size_t i = 0; i <= consents_max; ++i)
    machine.on_request(actor_number(i), {group, generation{1}, generation{2}});
  CHECK(std::ranges::count_if(joiner.sent<consent_answer>(), [](auto& one) { return !one.what.consent; }) ==
        1);
  CHECK(joiner.signatures_made == consents_max);
}

} // namespace consents_test
