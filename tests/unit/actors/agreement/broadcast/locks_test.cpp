// SPDX-License-Identifier: BSD-3-Clause
// Requests at one receiver: the lock for each, the echo in return, and requests that contradict a lock.
#include "actors/agreement/broadcast/locks.hpp"

#include "actors/agreement/broadcast/instance.hpp"
#include "tests/support/replica_driver.hpp"

#include <catch2/catch.hpp>

namespace locks_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

const auto four = view_of(4);
const auto five = next_generation(four, {0, 1, 2, 3, 4});

using slots = std::vector<std::uint64_t>;

send_ptr request(std::uint64_t sequence, std::uint64_t value = 1) {
  return request_of(four, 0, sequence, value);
}
send_ptr forged(const send_ptr& what) {
  return edited(what, [](auto& copy) { copy.seal[3] ^= 1; });
}

/// Member 1. The source is member 0.
struct receiver : replica_driver {
  template <class Start = membership::view>
  explicit receiver(Start from = four) : replica_driver(1, std::move(from)) {}

  /// The slots that were echoed since the last call.
  slots echoed() {
    slots all;
    for (const auto& [to, echo] : sent<echo_message>()) {
      CHECK(to == actor_number(0));
      CHECK(echo.seal == stub_sign(options.self, echo_digest(cluster_network, echo.gen, echo.header)));
      all.push_back(echo.header.sequence);
    }
    return all;
  }
  slots locked() const {
    slots all;
    for (const auto& [sequence, lock] : memory->of(actor_number(0)).locks)
      all.push_back(sequence);
    return all;
  }
  /// Member 4 joins in generation 1, and is told our locks.
  void answer_joiner() {
    change_view(five);
    receive(4, lock_query{*four.group, actor_number(0), five.gen});
    REQUIRE(sent<lock_answer_ptr>().size() == 1);
  }
};

} // namespace

TEST_CASE("locks: the echo leaves only after the header is verified and the lock is synced", "[unit][brb]") {
  receiver node;
  node.holds_jobs = node.holds_writes = true;
  node.receive(0, request(1));
  CHECK(node.locked().empty());
  node.answer_job();
  CHECK(node.locked() == slots{1});
  CHECK(node.echoed().empty());
  node.answer_write();
  CHECK(node.echoed() == slots{1});
  CHECK(node.records == std::vector<bytes>{encode(lock_promise{*request(1)})});
}

TEST_CASE("locks: a repeated request gets the same echo but not before the sync", "[unit][brb]") {
  receiver node;
  node.holds_writes = true;
  node.receive(0, request(1));
  node.receive(0, request(1));
  CHECK(node.echoed().empty());
  node.answer_write();
  CHECK_FALSE(node.echoed().empty());
  node.receive(0, request(1));
  CHECK(node.echoed() == slots{1});
  CHECK(node.records.size() == 1);
  CHECK(node.signatures_made == 1);
  CHECK(node.signatures_checked == 1);
}

TEST_CASE("locks: slots are locked in order whatever the order of requests and results", "[unit][brb]") {
  const std::uint64_t first = GENERATE(1u, 2u);
  receiver node;
  node.holds_jobs = true;
  node.receive(0, request(first));
  node.receive(0, request(3 - first));
  node.answer_job(GENERATE(0u, 1u));
  CHECK(node.locked() != slots{2});
  node.answer_job();
  CHECK(node.locked() == slots{1, 2});
  CHECK(node.echoed() == slots{1, 2});
}

TEST_CASE("locks: a slot behind a gap is locked when the gap is delivered", "[unit][brb]") {
  receiver node;
  node.receive(0, request(2));
  CHECK(node.echoed().empty());
  node.receive(2, certificate_of(four, request(1), {0, 2, 3}));
  CHECK(node.echoed() == slots{2});
  CHECK(node.locked() == slots{2});
}

TEST_CASE("locks: a slot that is delivered during its check gets no lock", "[unit][brb]") {
  receiver node;
  node.holds_jobs = true;
  node.receive(2, certificate_of(four, request(1), {0, 2, 3}));
  node.receive(0, request(1));
  node.holds_jobs = false;
  CHECK(node.echoed().empty());
  CHECK(node.locked().empty());
  CHECK(node.refused().empty());
}

TEST_CASE("locks: a lock that the log refuses binds and is echoed when it is stored", "[unit][brb]") {
  receiver node;
  node.store_fails = true;
  node.receive(0, request(1));
  node.receive(0, request(1));
  node.receive(0, request(2));
  node.receive(0, request(1, 2));
  CHECK(node.refused() == reasons(brb_errc::store_failed, brb_errc::source_already_has_pending_msg));
  node.pass(3 * write_retry);
  CHECK(node.echoed().empty());
  node.store_fails = false;
  node.pass(write_retry);
  CHECK_FALSE(node.echoed().empty());
  CHECK(node.locked() == slots{1});
  node.receive(0, request(2));
  CHECK(node.echoed() == slots{2});
}

TEST_CASE("locks: another header for a slot is refused and becomes evidence", "[unit][brb]") {
  receiver node;
  SECTION("the slot is being verified") {
    node.holds_jobs = true;
    node.receive(0, request(1));
  }
  SECTION("the slot is locked") {
    node.receive(0, request(1));
  }
  SECTION("the slot is delivered") {
    node.receive(2, certificate_of(four, request(1), {0, 2, 3}));
  }
  node.receive(0, request(1, 2));
  node.holds_jobs = false;
  CHECK(node.refused() == reasons(brb_errc::source_already_has_pending_msg));
  for (const auto& echo : node.sent<echo_message>())
    CHECK(echo.what.header == request(1)->header);
  const auto& proof = node.memory->evidence.at(actor_number(0));
  CHECK(proof.first == request(1)->header);
  CHECK(proof.second == request(1, 2)->header);
}

TEST_CASE("locks: a second header with an invalid signature is no evidence", "[unit][brb]") {
  receiver node;
  node.receive(0, request(1));
  node.receive(0, forged(request(1, 2)));
  CHECK(node.refused() == reasons(brb_errc::source_already_has_pending_msg, brb_errc::signature));
  CHECK(node.echoed() == slots{1});
  CHECK(node.memory->evidence.empty());
}

TEST_CASE("locks: a header with an invalid signature gets neither lock nor echo", "[unit][brb]") {
  receiver node;
  node.receive(0, forged(request(1)));
  CHECK(node.refused() == reasons(brb_errc::signature));
  CHECK(node.echoed().empty());
  CHECK(node.records.empty());
  node.receive(0, request(1, 2)); // the slot is still free
  CHECK(node.echoed() == slots{1});
}

TEST_CASE("locks: an operation that the data type refuses gets neither lock nor echo", "[unit][brb]") {
  receiver node;
  node.receive(0, edited(request(1), [](auto& copy) {
                 copy.payload = request_of(four, 2, 1, 1)->payload;
                 copy.header.payload_digest = sha256(copy.payload);
                 copy.seal = stub_sign(actor_number(0), header_digest(cluster_network, copy.header));
               }));
  const auto refusals = node.take<refusal>();
  REQUIRE(refusals.size() == 1);
  CHECK(refusals[0].why == refusal::reason{brb_errc::data_type_failed_validation});
  CHECK(refusals[0].detail == "SourceDoesNotMatchOp");
  node.receive(0, request(2));
  CHECK(node.echoed().empty());
  CHECK(node.records.empty());
  node.receive(0, request(1));
  CHECK(node.echoed() == slots{1, 2});
}

TEST_CASE("locks: only the source may ask and only in our group", "[unit][brb]") {
  receiver node;
  node.receive(2, request(1));
  node.receive(0, request_of(view_of(3), 0, 1, 1));
  CHECK(node.refused() == reasons(brb_errc::packet_source_is_not_dot, brb_errc::foreign_group));
  receiver alone{view_of(0)};
  alone.receive(0, request(1));
  CHECK(alone.refused() == reasons(brb_errc::no_group));
  CHECK(node.signatures_made + alone.signatures_made == 0);
}

TEST_CASE("locks: the source and we must be members of a generation that we know", "[unit][brb]") {
  receiver node;
  node.receive(0, asked_under(3, request(1)));
  CHECK(node.refused() == reasons(brb_errc::message_from_different_generation));
  CHECK(node.take<behind>().at(0).peer == actor_number(0));
  node.change_view(next_generation(next_generation(four, {1, 2}), {0, 1}));
  node.receive(0, asked_under(1, request(1)));
  node.receive(7, request_of(four, 7, 1, 1));
  CHECK(node.refused() ==
        reasons(brb_errc::source_is_not_voting_member, brb_errc::source_is_not_voting_member));
  receiver outsider{view_of(1)};
  outsider.receive(0, request_of(view_of(1), 0, 1, 1));
  CHECK(outsider.refused() == reasons(brb_errc::we_are_not_voting_member));
  CHECK(node.signatures_made + outsider.signatures_made == 0);
}

TEST_CASE("locks: a member that has left echoes nothing", "[unit][brb]") {
  receiver node;
  node.receive(0, request(1));
  CHECK(node.echoed() == slots{1});
  node.holds_jobs = true;
  node.receive(0, request(2));
  node.change_view(next_generation(four, {0, 2, 3}));
  node.holds_jobs = false;
  node.receive(0, request(1));
  node.receive(0, request(3));
  const auto left = brb_errc::we_are_not_voting_member;
  CHECK(node.refused() == reasons(left, left, left));
  CHECK(node.echoed().empty());
  CHECK(node.locked() == slots{1});
}

TEST_CASE("locks: at most 32 slots of a source are open", "[unit][brb]") {
  receiver node;
  for (auto sequence = window_size + 1; sequence > 0; --sequence)
    node.receive(0, request(sequence));
  CHECK(node.refused() == reasons(brb_errc::msg_dot_not_the_next_dot));
  CHECK(node.echoed().size() == window_size);
  node.receive(0, certificate_of(four, request(1), {0, 2, 3}));
  node.receive(0, request(window_size + 1));
  CHECK(node.echoed() == slots{window_size + 1});
}

TEST_CASE("locks: a request for a delivered slot gets the certificate while we have it", "[unit][brb]") {
  receiver node;
  node.receive(2, certificate_of(four, request(1), {0, 2, 3}));
  node.receive(0, request(1));
  const auto answers = node.sent<certificate_packet>();
  REQUIRE(receivers_of(answers) == actor_numbers({0}));
  CHECK_FALSE(answers[0].what.with_payload); // or a small request would get a large answer
  node.memory->forget({{actor_number(0), 2}});
  node.receive(0, request(1));
  CHECK(node.refused() == reasons(brb_errc::msg_dot_not_the_next_dot));
  CHECK(node.echoed().empty());
}

TEST_CASE("locks: after a restart the same header is echoed and another one refused", "[unit][brb]") {
  receiver before;
  before.receive(0, request(1));
  receiver node{before.memory_from_log(four)};
  node.receive(0, request(1, 2));
  CHECK(node.refused() == reasons(brb_errc::source_already_has_pending_msg));
  CHECK(node.echoed().empty());
  node.receive(0, request(1));
  CHECK(node.sent<echo_message>().at(0).what.seal == before.sent<echo_message>().at(0).what.seal);
}

TEST_CASE("locks: a lock that a crash left unconfirmed binds and is stored again before its echo",
          "[unit][brb]") {
  receiver crashed;
  crashed.holds_writes = true;
  crashed.receive(0, request(1));
  machine_driver node{1, crashed.memory};
  ledger values{node.options, *node.memory};
  const lock_import imports{node.shared()};
  locks machine{node.shared(), values, imports};
  node.store_fails = true;
  machine.on_request(actor_number(0), request(1));
  machine.on_request(actor_number(0), request(1, 2));
  CHECK(node.refused() == reasons(brb_errc::source_already_has_pending_msg));
  CHECK(node.take<suspected>().size() == 1);
  CHECK(node.sent<echo_message>().empty());
  node.store_fails = false;
  node.pass(write_retry);
  CHECK(node.records == std::vector<bytes>{encode(lock_promise{*request(1)})});
  CHECK(node.sent<echo_message>().size() == 1);
}

TEST_CASE("locks: a slot keeps the echoes of four generations", "[unit][brb]") {
  receiver node;
  node.receive(0, request(1));
  for (std::uint64_t gen = 1; gen <= generations_asked_max; ++gen) {
    node.change_view(next_generation(node.view, {0, 1, 2, 3}));
    node.receive(0, asked_under(gen, request(1)));
    CHECK(node.sent<echo_message>().back().what.gen == generation{gen});
  }
  // The source never gives up the header's generation, as it may be the only one with a quorum.
  for (std::uint64_t gen = 0; gen <= generations_asked_max; ++gen) {
    node.receive(0, asked_under(gen, request(1)));
    CHECK(node.echoed().size() == (gen == 1 ? 0 : 1));
  }
  CHECK(node.signatures_made == generations_asked_max + 1);
  CHECK(node.records.size() == 1);
}

TEST_CASE("locks: a slot that was locked after a joiner's query is not echoed under an older generation",
          "[unit][brb]") {
  receiver before;
  before.receive(0, request(1));
  SECTION("the request came after the query") {
    before.answer_joiner();
    before.receive(0, asked_under(1, request(2)));
  }
  SECTION("requests under both generations were being verified during the query") {
    before.holds_jobs = true;
    before.receive(0, request(2));
    before.answer_joiner();
    before.receive(0, asked_under(1, request(2)));
    before.receive(0, request(2));
    before.holds_jobs = false;
    CHECK(before.refused() == reasons(brb_errc::message_from_different_generation));
  }
  const auto echoes = before.sent<echo_message>();
  REQUIRE(echoes.size() == 2);
  CHECK(echoes[1].what.gen == five.gen);
  receiver restarted{before.memory_from_log(five)};
  for (auto* node : {&before, &restarted}) {
    node->receive(0, request(2));
    CHECK(node->refused() == reasons(brb_errc::message_from_different_generation));
    CHECK(node->echoed().empty());
    node->receive(0, request(1)); // the joiner knows this lock
    node->receive(0, asked_under(1, request(2)));
    CHECK(node->echoed() == slots{1, 2});
  }
}

} // namespace locks_test
