// SPDX-License-Identifier: BSD-3-Clause
// The fixed test cases of brb_dt_at2 on whole nodes, with the same steps: one founder, the others join one
// after another, all nodes ask all others, and each opens its account. As in the original, packets to oneself
// are not counted. Heartbeats and consents are not counted either, and anti-entropy is manual:
//   an operation with n members: SEND, ECHO and CERTIFICATE, n - 1 each               3(n - 1)
//   a join with m members, all of which are needed: a round of proposals, one of
//     super-majority ballots, and one of decisions                                    3m(m - 1)
//   k nodes ask all others: the same number of requests and pages                     2k(k - 1)
// Packets about locks, which the original does not have, are counted separately. A joiner asks each of the
// n - 1 earlier members for its locks of each of them as a source, and each answers: 2(n - 1)(n - 1).
#include "actors/agreement/types/accounts.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "tests/support/agreement_cluster.hpp"

#include <catch2/catch.hpp>

namespace at2_packets_test {

using namespace troupe;
using namespace troupe::test;

namespace {

constexpr std::size_t operation(std::size_t members) {
  return 3 * (members - 1);
}
constexpr std::size_t join(std::size_t members) {
  return 3 * members * (members - 1);
}
constexpr std::size_t all_ask_all(std::size_t nodes) {
  return 2 * nodes * (nodes - 1);
}
constexpr std::size_t bootstrap(std::size_t nodes) {
  std::size_t packets = operation(1);
  for (std::size_t members = 1; members < nodes; ++members)
    packets += join(members) + all_ask_all(members + 1) + operation(members + 1);
  return packets;
}
constexpr std::size_t imports(std::size_t nodes) {
  std::size_t packets = 0;
  for (std::size_t members = 2; members <= nodes; ++members)
    packets += 2 * (members - 1) * (members - 1);
  return packets;
}
static_assert(bootstrap(2) == 0 + 4 + 3);
static_assert(bootstrap(3) == 7 + (6 + 12 + 6));
static_assert(bootstrap(4) == 31 + (18 + 24 + 9));

command transfer(std::size_t to, std::uint64_t amount) {
  return {"transfer", {to_base58(actor_number(to)), std::to_string(amount)}};
}

struct bank_net {
  explicit bank_net(const std::vector<std::uint64_t>& balances) : cluster(balances.size(), 0, 1, "at2") {
    cluster.configure([](auto& options) { options.manual_anti_entropy = true; });
    cluster.lose = [this](const auto&, const auto&, const brb::packet& what) {
      const bool joining =
        std::holds_alternative<brb::lock_query>(what) || std::holds_alternative<brb::lock_answer_ptr>(what);
      ++(joining ? imported : sent);
      return false;
    };
    for (std::size_t i = 0; i < balances.size(); ++i) {
      REQUIRE(cluster[i].trust(0).empty());
      if (i > 0)
        take_in(i);
      cluster[i].execute({"open", {std::to_string(balances[i])}});
      cluster.run();
      REQUIRE(cluster[i].answers.back().empty());
    }
    require_agreement();
    for (std::size_t i = 0; i < balances.size(); ++i)
      REQUIRE(money(i) == balances[i]);
    REQUIRE(sent == bootstrap(balances.size()));
    REQUIRE(imported == imports(balances.size()));
  }

  void take_in(std::size_t i) {
    REQUIRE(cluster[0].join(i).empty());
    cluster.run();
    for (auto from = i + 1; from-- > 0;) { // the joiner first, as it answers only members that it knows
      for (std::size_t to = 0; to <= i; ++to)
        if (from != to)
          cluster[from].ask(to);
      cluster.run();
    }
  }
  std::string pay(std::size_t from, std::size_t to, std::uint64_t amount) {
    cluster[from].execute(transfer(to, amount));
    cluster.run();
    return cluster[from].answers.back();
  }
  void require_agreement() {
    for (const auto& node : cluster.nodes) {
      REQUIRE(node->members().size() == cluster.size());
      REQUIRE(node->data().save() == cluster[0].data().save());
    }
  }
  std::uint64_t money(std::size_t of) {
    return static_cast<std::uint64_t>(
      *dynamic_cast<const accounts::replica&>(cluster[0].data()).balance(actor_number(of)));
  }

  std::size_t sent = 0;
  std::size_t imported = 0; ///< packets about locks
  agreement_cluster cluster;
};

} // namespace

TEST_CASE("at2 packets: initial_balances_qc1 takes 7", "[unit][datatype]") {
  bank_net net({0, 0});
  REQUIRE(net.sent == 7); // 16 in the original
}

TEST_CASE("at2 packets: transfer_is_actually_moving_money_qc1 takes 10", "[unit][datatype]") {
  bank_net net({0, 9});
  REQUIRE(net.pay(1, 0, 9).empty());
  net.require_agreement();
  REQUIRE(net.money(0) == 9);
  REQUIRE(net.money(1) == 0);
  REQUIRE(net.sent == 7 + 3); // 22 in the original
}

TEST_CASE("at2 packets: causal_dependancy takes 109", "[unit][datatype]") {
  bank_net net({1000, 1000, 1000, 1000});
  REQUIRE(net.pay(0, 1, 500).empty());
  REQUIRE(net.pay(0, 2, 500).empty());
  REQUIRE(net.pay(1, 3, 1500).empty()); // only with what came in
  net.require_agreement();
  REQUIRE(net.money(0) == 0);
  REQUIRE(net.money(1) == 0);
  REQUIRE(net.money(2) == 1500);
  REQUIRE(net.money(3) == 2500);
  REQUIRE(net.sent == 82 + 3 * 9); // 129 in the original
}

TEST_CASE("at2 packets: double_spend_qc2 takes 43 of nothing and 37 of something", "[unit][datatype]") {
  SECTION("of nothing both go through, one after the other in the window; 56 in the original") {
    bank_net net({0, 0, 0});
    net.cluster[0].execute(transfer(1, 0));
    REQUIRE(net.pay(0, 2, 0).empty());
    net.require_agreement();
    REQUIRE(net.sent == 31 + 2 * 6);
  }
  SECTION("of something the second does not even leave") {
    bank_net net({5, 0, 0});
    net.cluster[0].execute(transfer(1, 5));
    REQUIRE(net.pay(0, 2, 5) == "InsufficientFunds");
    net.require_agreement();
    REQUIRE(net.money(0) == 0);
    REQUIRE(net.money(1) == 5);
    REQUIRE(net.sent == 31 + 6);
  }
}

TEST_CASE("at2 packets: double_spend_even_procs_qc3 takes 91 and pays nobody", "[unit][datatype]") {
  bank_net net({1, 2, 3, 4});
  auto& cluster = net.cluster;
  const auto a = actor_number(0);
  // The joiners learn now that a has no locked slots.
  REQUIRE(net.pay(0, 1, 0).empty());
  const auto before = net.sent;
  REQUIRE(before == 82 + operation(4));
  // The judges also pass on their evidence and vote to expel a. That is left out here.
  cluster.lose = [&](const auto&, const auto&, const brb::packet& what) {
    const bool accuses = brb::is_voting(what) || std::holds_alternative<brb::equivocation>(what);
    net.sent += !accuses;
    return accuses;
  };
  cluster[0].execute(transfer(1, 1)); // asks b, c and d
  const auto truth = std::get<brb::send_ptr>(cluster.links[{a, actor_number(1)}].front().what);
  // The same slot again, for c: c and d get it first, b last, so each content has echoes of two of four.
  auto second = *truth;
  second.payload = accounts::encode({accounts::action::transfer, a, 2, actor_number(2), 1});
  second.header.payload_digest = sha256(second.payload);
  second.seal = stub_sign(a, brb::header_digest(cluster_network, second.header));
  const brb::packet forged{std::make_shared<const brb::send_message>(second)};
  for (const std::size_t to : {2U, 3U}) {
    ++net.sent;
    cluster[to].receive(a, forged);
  }
  cluster.run();
  ++net.sent;
  cluster[1].receive(a, forged);
  cluster.run();
  // Three requests each, and an echo of each of three members.
  REQUIRE(82 + net.sent - before == 91); // 105 in the original
  net.require_agreement();
  for (std::size_t i = 0; i < 4; ++i)
    REQUIRE(net.money(i) == i + 1);
  for (const std::size_t judge : {1U, 2U, 3U}) {
    REQUIRE(cluster[judge].refused() == reasons(brb::brb_errc::source_already_has_pending_msg));
    REQUIRE(cluster[judge].memory().evidence.contains(a));
  }
  constexpr auto unasked = brb::brb_errc::signed_validated_for_packet_we_did_not_request;
  REQUIRE(cluster[0].refused() == reasons(unasked, unasked));
}

} // namespace at2_packets_test
