// SPDX-License-Identifier: BSD-3-Clause
// One broadcast at its source: whom it asks, which echoes it counts, and who gets the certificate.
#include "actors/agreement/broadcast/instance.hpp"

#include "tests/support/replica_driver.hpp"

#include <catch2/catch.hpp>

namespace instance_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

const auto four = view_of(4);

/// Actor 0 broadcasts a slot that it has issued in the view `issued`.
struct source : machine_driver {
  explicit source(const membership::view& issued = four, const std::optional<membership::view>& now = {},
                  coding_rules coding = {})
    : machine_driver(0, now.value_or(issued)), request(request_of(issued, 0, 1, 1)) {
    options.coding = coding;
    machine.emplace(options, out, start_instance{request, std::make_shared<const membership::view>(view)});
    settle();
  }

  echo_message echo_of(std::size_t member, std::uint64_t gen = 0) const {
    const auto message = echo_digest(cluster_network, generation{gen}, request->header);
    return {generation{gen}, request->header, stub_sign(actor_number(member), message)};
  }
  void receive(std::size_t from, const echo_message& what) {
    machine->handle(echo_received{actor_number(from), what});
    settle();
  }
  void echoes(std::initializer_list<std::size_t> members, std::uint64_t gen = 0) {
    for (const auto member : members)
      receive(member, echo_of(member, gen));
  }
  void change_view(membership::view to) {
    view = std::move(to);
    machine->handle(std::make_shared<const membership::view>(view));
  }
  /// Whether exactly this certificate was made since the last call.
  bool has_certified(std::initializer_list<std::size_t> signers, std::uint64_t gen = 0) {
    const auto made = take<certified>();
    const auto expected = certificate_of(view, asked_under(gen, request), signers);
    return made.size() == 1 && encode(delivered_promise{made[0].what}) == encode(delivered_promise{expected});
  }
  /// For each certificate that was sent, whether it has the payload.
  std::vector<bool> payloads() {
    std::vector<bool> all;
    for (const auto& one : sent<certificate_packet>())
      all.push_back(one.what.with_payload);
    return all;
  }

  send_ptr request;
  std::optional<instance> machine;
};

} // namespace

TEST_CASE("instance: it asks the other members and certifies with a quorum of echoes", "[unit][brb]") {
  source node;
  const auto requests = node.sent<send_ptr>();
  CHECK(receivers_of(requests) == actor_numbers({1, 2, 3}));
  CHECK(requests.at(0).what == node.request);
  node.echoes({3, 3}); // a repeated echo counts once
  CHECK(node.take<certified>().empty());
  CHECK(node.signatures_checked == 0);
  node.echoes({1});
  CHECK(node.has_certified({0, 1, 3}));
  CHECK(receivers_of(node.sent<certificate_packet>()) == actor_numbers({1, 2, 3}));
  CHECK(node.signatures_made == 0); // the header's signature is our echo
  CHECK(node.refused().empty());
}

TEST_CASE("instance: the only member certifies at once", "[unit][brb]") {
  source node{view_of(1)};
  CHECK(node.has_certified({0}));
  CHECK(node.take<send_packet>().empty());
}

TEST_CASE("instance: no more echoes are verified than a quorum needs", "[unit][brb]") {
  source node{view_of(7)};
  node.holds_jobs = true;
  node.echoes({1, 2, 3, 4, 4, 5});
  REQUIRE(node.jobs.size() == 1);
  node.answer_job();
  CHECK(node.signatures_checked == 4);
  CHECK(node.has_certified({0, 1, 2, 3, 4}));
  // A member that has echoed has the payload, even if its echo was not verified.
  CHECK(node.payloads() == std::vector{false, false, false, false, false, true});
}

TEST_CASE("instance: an echo with an invalid signature does not count", "[unit][brb]") {
  source node;
  node.receive(1, node.echo_of(3));
  node.receive(2, node.echo_of(3));
  CHECK(node.refused() == reasons(brb_errc::signature, brb_errc::signature));
  node.echoes({3});
  CHECK(node.take<certified>().empty());
  node.echoes({2}); // it may try again
  CHECK(node.has_certified({0, 2, 3}));
}

TEST_CASE("instance: a spare echo replaces an invalid one", "[unit][brb]") {
  source node;
  node.holds_jobs = true;
  node.receive(1, node.echo_of(3));
  node.echoes({2, 3});
  node.answer_job();
  CHECK(node.take<refusal>().at(0).from == actor_number(1));
  node.answer_job();
  CHECK(node.has_certified({0, 2, 3}));
}

TEST_CASE("instance: echoes of outsiders and for other headers or generations are refused", "[unit][brb]") {
  source node;
  node.echoes({4});
  CHECK(node.refused() == reasons(brb_errc::source_is_not_voting_member));
  auto other = node.echo_of(1);
  other.header.payload_digest[0] ^= 1;
  node.receive(1, other);
  node.echoes({2}, 1);
  const auto not_asked = brb_errc::signed_validated_for_packet_we_did_not_request;
  CHECK(node.refused() == reasons(not_asked, not_asked));
  node.echoes({3});
  CHECK(node.take<certified>().empty());
}

TEST_CASE("instance: after its certificate it does nothing more", "[unit][brb]") {
  source node;
  node.echoes({1, 2});
  node.effects.clear();
  node.echoes({3, 1});
  node.machine->handle(resend{});
  node.change_view(next_generation(four, {0, 1, 2, 3, 4}));
  node.settle();
  CHECK(node.effects.empty());
  CHECK(node.signatures_checked == 2);
}

TEST_CASE("instance: it asks again only those who have not echoed", "[unit][brb]") {
  source node;
  node.echoes({2});
  node.effects.clear();
  node.machine->handle(resend{});
  CHECK(receivers_of(node.sent<send_ptr>()) == actor_numbers({1, 3}));
  for (const auto& peer : actor_numbers({2, 3, 4}))
    node.machine->handle(resend{peer});
  CHECK(receivers_of(node.sent<send_ptr>()) == actor_numbers({3}));
}

TEST_CASE("instance: a later generation is asked too and its echoes count apart", "[unit][brb]") {
  source node;
  node.effects.clear();
  node.change_view(next_generation(four, {0, 1, 2, 4}));
  const auto requests = node.sent<send_ptr>();
  CHECK(receivers_of(requests) == actor_numbers({1, 2, 4}));
  CHECK(requests.at(0).what->gen == generation{1});
  CHECK(requests.at(0).what->header == node.request->header);
  node.echoes({1}, 0);
  node.echoes({4}, 1);
  CHECK(node.take<certified>().empty());
  SECTION("the later one is first") {
    node.echoes({2}, 1);
    CHECK(node.has_certified({0, 2, 4}, 1));
    CHECK(node.payloads() == std::vector{false, false, false});
  }
  SECTION("the header's is first") {
    node.echoes({3}, 0);
    CHECK(node.has_certified({0, 1, 3}, 0));
  }
}

TEST_CASE("instance: a slot of an earlier generation also asks the present one unless we have left",
          "[unit][brb]") {
  source stayed{four, next_generation(four, {0, 1, 4})};
  CHECK(receivers_of(stayed.sent<send_ptr>()) == actor_numbers({1, 2, 3, 1, 4}));
  source left{four, next_generation(four, {1, 2, 3})};
  CHECK(receivers_of(left.sent<send_ptr>()) == actor_numbers({1, 2, 3}));
  left.echoes({1, 2});
  CHECK(left.has_certified({0, 1, 2}));
}

TEST_CASE("instance: echoes are counted again when members are untrusted", "[unit][brb]") {
  source node;
  node.echoes({1});
  auto fewer = four;
  fewer.members[fewer.gen] = {actor_number(0), actor_number(2)};
  node.change_view(fewer);
  CHECK(node.take<certified>().empty()); // the echo is of a former member
  CHECK(node.refused().empty());
  fewer.members[fewer.gen] = {actor_number(0), actor_number(1)};
  node.change_view(fewer);
  CHECK(node.has_certified({0, 1}));
}

TEST_CASE("instance: at most four generations are asked", "[unit][brb]") {
  source node;
  for (std::size_t i = 0; i <= generations_asked_max; ++i)
    node.change_view(next_generation(node.view, {0, 1, 2, 3}));
  node.sent<send_ptr>();
  node.machine->handle(resend{actor_number(1)});
  std::vector<std::uint64_t> asked;
  for (const auto& one : node.sent<send_ptr>())
    asked.push_back(one.what->gen.value());
  CHECK(asked == std::vector<std::uint64_t>{0, 3, 4, 5}); // the header's generation stays
}

TEST_CASE("instance: a large payload goes in fragments first and whole after that", "[unit][brb]") {
  source node{four, {}, {.payload_min = 1, .members_min = 4}};
  const auto fragments = node.sent<fragment_ptr>();
  REQUIRE(receivers_of(fragments) == actor_numbers({1, 2, 3}));
  for (std::uint32_t i = 0; i < 3; ++i)
    CHECK(fragments[i].what->index == i + 1);
  CHECK(node.sent<send_ptr>().empty());
  SECTION("the certificate has no payload") {
    node.echoes({1, 2});
    CHECK(node.payloads() == std::vector{false, false, false});
  }
  SECTION("the second try is whole") {
    node.machine->handle(resend{});
    CHECK(node.sent<send_ptr>().size() == 3);
  }
  SECTION("a later generation gets it whole") {
    node.change_view(next_generation(four, {0, 1, 2, 4}));
    CHECK(node.sent<send_ptr>().size() == 3);
    node.echoes({1, 2}, 1);
    CHECK(node.payloads() == std::vector{false, false, true});
  }
  CHECK(node.sent<fragment_ptr>().empty());
}

} // namespace instance_test
