// SPDX-License-Identifier: BSD-3-Clause
#include "tests/support/bank_cluster.hpp"

#include <catch2/catch.hpp>

namespace settlement_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

struct bank : bank_cluster {
  void replace(std::size_t old_key, std::size_t new_key, std::initializer_list<std::size_t> approvers) {
    for (const auto member : approvers)
      CHECK(cluster[member].replace(old_key, new_key).empty());
    settle();
  }
  bool is_member(std::size_t node) { return cluster[0].view().is_member(actor_number(node)); }

  /// What a dishonest node would send to member 0. Returns whether that member locks it.
  bool is_locked(std::size_t source, std::uint64_t sequence, const accounts::operation& what,
                 std::size_t from) {
    const auto& view = cluster[0].view();
    const auto id = actor_number(source);
    const auto payload = accounts::encode(what);
    const operation_header header{*view.group,     id, sequence, source == from ? view.gen : generation{},
                                  sha256(payload), 1};
    cluster[0].receive(actor_number(from),
                       std::make_shared<const send_message>(
                         view.gen, header, stub_sign(id, header_digest(cluster_network, header)), payload));
    return cluster[0].memory().of(id).locks.contains(sequence);
  }
  /// Key 4 replaces key 3, and sends nothing by itself.
  void replace_with_silent_key() {
    cluster.lose = [](const peer_id& from, const peer_id&, const packet&) { return from == actor_number(4); };
    cluster[3].alive = false;
    replace(3, 4, {0, 1, 2});
    REQUIRE(is_member(4));
  }
  const accounts::operation inheritance{accounts::action::inherit, actor_number(4), 1, actor_number(3), 0};
};

TEST_CASE_METHOD(bank, "new key: keeps the account, also for money that goes to the old key", "[unit][brb]") {
  CHECK(run(3, transfer(0, 30)).empty());
  replace(3, 4, {3, 0});
  CHECK_FALSE(is_member(3));
  CHECK(run(3, transfer(0, 1)) == "KeyReplaced");
  CHECK(run(4, {"open", {"100"}}) == "OwnerAlreadyHasAnAccount");
  CHECK(run(1, transfer(3, 5)).empty());
  replace(4, 5, {4, 1});
  cluster.restart(5);
  settle();
  CHECK(run(5, transfer(2, 76)) == "InsufficientFunds");
  CHECK(run(5, transfer(2, 74)).empty());
  CHECK(std::vector{balance(0), balance(1), balance(2), balance(3), balance(5)} ==
        std::vector<std::int64_t>{130, 95, 174, 1, 1});
  const auto copy = rules().first_value();
  REQUIRE(copy->load(cluster[0].data().save()));
  CHECK(copy->read() == cluster[5].read());
  CHECK(cluster[0].join(3) == "KeyReplaced");
  CHECK(cluster[0].trust(4) == "KeyReplaced");
}

TEST_CASE_METHOD(bank, "new key: without the old one, all other members must approve", "[unit][brb]") {
  replace(3, 4, {0, 1});
  CHECK_FALSE(is_member(4));
  replace(3, 4, {2});
  CHECK(is_member(4));
  CHECK(cluster[0].replace(3, 5) == "KeyReplaced");
  CHECK(cluster[0].replace(1, 2) == "JoinRequestForExistingMember");
}

TEST_CASE_METHOD(bank, "new key: the old one alone cannot bring it in", "[unit][brb]") {
  replace(3, 4, {3});
  CHECK_FALSE(is_member(4));
}

TEST_CASE_METHOD(bank, "new key: a former member gets its account back", "[unit][brb]") {
  cluster[3].leave(3);
  settle();
  CHECK(run(0, transfer(3, 5)) == "NobodyCanSpend");
  cluster[3].alive = false;
  replace(3, 4, {0, 1, 2});
  CHECK(run(4, transfer(0, 100)).empty());
  CHECK(balance(0) == 200);
}

TEST_CASE_METHOD(bank, "new key: finishes the slots that only one member holds", "[unit][brb]") {
  cluster.lose = [](const peer_id&, const peer_id& to, const packet&) { return to != actor_number(1); };
  CHECK(run(3, transfer(0, 60)) == "no answer");
  CHECK(run(3, transfer(0, 10)) == "no answer");
  cluster[3].alive = false;
  cluster.lose = nullptr;
  cluster[4].execute(transfer(0, 1));
  replace(3, 4, {0, 1, 2});
  CHECK(balance(0) == 170);
  CHECK(run(4, transfer(2, 31)) == "InsufficientFunds");
  CHECK(run(4, transfer(2, 30)).empty());
}

TEST_CASE("new key: does without a withheld slot only if that slot can have no certificate", "[unit][brb]") {
  bank_cluster bank{8, 1, 7};
  auto& cluster = bank.cluster;
  const bool has_quorum = GENERATE(false, true);
  const auto is_holder = [&](const peer_id& who) {
    return has_quorum ? who != actor_number(5) && who != actor_number(6) : who == actor_number(1);
  };
  cluster.lose = [&](const peer_id& from, const peer_id& to, const packet&) {
    return from != actor_number(3) || !is_holder(to);
  };
  CHECK(bank.run(3, bank_cluster::transfer(0, 60)) == "no answer");
  cluster[3].alive = false;

  // No holder gives the payload to the new key, and each import has the answer of member 1.
  bool is_importing = true;
  // Member 6 does not answer member 4, which has to rely on the others' imports.
  cluster.lose = [&](const peer_id& from, const peer_id& to, const packet& what) {
    const auto* const answer = std::get_if<lock_answer_ptr>(&what);
    if (answer && is_first_hand((*answer)->gen) && from == actor_number(6) && to == actor_number(4))
      return true;
    return (to == actor_number(7) && std::holds_alternative<send_ptr>(what)) ||
           (is_importing && from == actor_number(5) && std::holds_alternative<lock_answer_ptr>(what));
  };
  for (const auto member : {0U, 1U, 2U, 4U, 5U, 6U})
    CHECK(cluster[member].replace(3, 7).empty());
  bank.settle();
  REQUIRE(cluster[7].memory().of(actor_number(3)).imported->locks.size() == 1);
  CHECK_FALSE(cluster[7].memory().has_settled);
  is_importing = false;
  bank.settle();
  bank.settle();
  for (const auto member : {4U, 5U})
    CHECK(cluster[member].memory().of(actor_number(3)).imported->locks.empty() == !has_quorum);
  CHECK(cluster[7].memory().has_settled == !has_quorum);

  cluster.lose = nullptr;
  bank.settle();
  CHECK(bank.run(7, bank_cluster::transfer(2, 100)) == (has_quorum ? "InsufficientFunds" : ""));
}

TEST_CASE_METHOD(bank, "new key: gets no echo while the old one has an open slot", "[unit][brb]") {
  cluster.lose = all_of_kind<echo_message>;
  CHECK(run(3, transfer(0, 100)) == "no answer");
  replace_with_silent_key();
  CHECK_FALSE(is_locked(4, 1, inheritance, 4));
}

TEST_CASE_METHOD(bank, "new key: gets no second opening balance", "[unit][brb]") {
  replace_with_silent_key();
  CHECK_FALSE(is_locked(4, 1, {accounts::action::open, actor_number(4), 0, {}, 100}, 4));
  CHECK(is_locked(4, 1, inheritance, 4));
}

TEST_CASE_METHOD(bank, "new key: once it has begun, the old one gets no echo", "[unit][brb]") {
  replace_with_silent_key();
  const bool has_begun = GENERATE(true, false);
  if (has_begun)
    REQUIRE(is_locked(4, 1, inheritance, 4));
  const accounts::operation payment{accounts::action::transfer, actor_number(3), 1, actor_number(0), 100};
  CHECK_FALSE(is_locked(3, 2, payment, 1));
  CHECK(is_locked(3, 2, payment, 4) == !has_begun);
}

TEST_CASE("new key: a member that has missed two replacements imports from today's members", "[unit][brb]") {
  bank_cluster bank{7};
  auto& cluster = bank.cluster;
  const auto replace = [&](std::size_t old_key, std::size_t new_key,
                           std::initializer_list<std::size_t> approvers) {
    for (const auto member : approvers)
      cluster[member].replace(old_key, new_key);
    bank.settle();
    cluster[old_key].alive = false;
  };
  cluster[3].alive = false;
  replace(0, 4, {0, 1});
  replace(1, 5, {1, 2});
  cluster.restart(3);
  bank.settle();
  cluster[2].alive = false;
  replace(2, 6, {3, 4, 5});
  CHECK(bank.run(6, bank_cluster::transfer(3, 100)).empty());
}

TEST_CASE("new key: untrust keeps the id of a group that a file has founded", "[unit][brb]") {
  agreement_cluster cluster{4, 3};
  const auto group = cluster[3].view().group;
  cluster[3].driver().options.founders = cluster[3].members();
  cluster[3].untrust(0);
  cluster.restart(3);
  CHECK(cluster[3].view().group == group);
  CHECK(cluster[3].members().size() == 2);
}

TEST_CASE_METHOD(bank, "new key: the old one learns what has become of its open operation", "[unit][brb]") {
  const bool is_heard = GENERATE(false, true);
  cluster.lose = [&](const peer_id& from, const peer_id& to, const packet& what) {
    return is_heard ? to == actor_number(3) && std::holds_alternative<echo_message>(what)
                    : from == actor_number(3) && std::holds_alternative<send_ptr>(what);
  };
  CHECK(run(3, transfer(0, 30, "rent")) == "no answer");
  replace(3, 4, {0, 1, 2});
  CHECK(balance(4) == (is_heard ? 70 : 100));
  CHECK(cluster[3].status_of("rent") == (is_heard ? operation_status::delivered : operation_status::unknown));
  CHECK(run(3, transfer(0, 30, "rent")) == (is_heard ? "" : "KeyReplaced"));
}

TEST_CASE_METHOD(bank, "new key: an old one that starts from a backup denies no operation", "[unit][brb]") {
  const auto backup = cluster[3].driver().records;
  CHECK(run(3, transfer(0, 30, "rent")).empty());
  cluster[3].driver().records = backup;
  cluster.restart(3);
  for (std::size_t node = 0; node < 4; ++node)
    cluster[node].untrust(3);
  CHECK(cluster[3].status_of("rent") == operation_status::suspended);
  CHECK(run(3, transfer(0, 30, "rent")) != "SourceIsNotVotingMember");
}

TEST_CASE("new key: one member of two cannot take the other's account", "[unit][brb]") {
  agreement_cluster cluster{3, 2, 1, bank_cluster::rules()};
  CHECK(cluster[0].replace(1, 2).empty());
  drain(cluster);
  CHECK(cluster[0].view().is_member(cluster[1].id));
  CHECK(cluster[1].replace(1, 2).empty());
  drain(cluster);
  CHECK_FALSE(cluster[0].view().is_member(cluster[1].id));
}

TEST_CASE_METHOD(bank, "new key: a next group gives a former member's account back, but only once",
                 "[unit][brb]") {
  replace(3, 5, {3, 0});
  auto type = rules();
  type.begins_with = std::make_shared<const first_state>(cluster[0].data().save());
  agreement_cluster next{7, 2, 1, type};
  for (const auto& [old_key, new_key] : {std::pair{2U, 4U}, {3U, 6U}}) {
    for (const auto member : {0U, 1U, 4U})
      next[member].replace(old_key, new_key);
    for (int round = 0; round < 3; ++round) {
      drain(next);
      next.expire_all();
    }
    CHECK(next[0].view().is_member(actor_number(new_key)));
  }
  const auto& value = dynamic_cast<const accounts::replica&>(next[0].data());
  CHECK(value.balance(actor_number(4)) == 100);
  CHECK_FALSE(value.balance(actor_number(6)));
}

TEST_CASE("new key: an open group has none", "[unit][brb]") {
  agreement_cluster cluster{5, 4};
  CHECK(cluster[0].replace(3, 4) == "OpenGroup");
}

} // namespace settlement_test
