// SPDX-License-Identifier: BSD-3-Clause
// Founders that keep accounts of 100 in a group with approval, and further nodes that may become new
// keys.
#pragma once

#include "actors/agreement/types/accounts.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "tests/support/agreement_cluster.hpp"

namespace troupe::test {

struct bank_cluster {
  static known_data_type rules() {
    auto type = **find_data_type("at2");
    type.opening_balance = 100;
    type.needs_approval = true;
    return type;
  }

  explicit bank_cluster(std::size_t nodes = 6, std::uint64_t seed = 1, std::size_t founders = 4)
    : cluster(nodes, founders, seed, rules()) {
    for (std::size_t founder = 0; founder < founders; ++founder)
      cluster[founder].execute("open", 100);
    cluster.run();
  }

  void settle() {
    for (int round = 0; round < 3; ++round) {
      cluster.run();
      cluster.expire_all();
      cluster.anti_entropy_round();
    }
  }
  /// Returns the answer, or "no answer".
  std::string run(std::size_t on, command what) {
    cluster[on].answers.clear();
    cluster[on].execute(std::move(what), brb::answer_when::delivered);
    cluster.run();
    return cluster[on].answers.empty() ? "no answer" : cluster[on].answers.back();
  }
  static command transfer(std::size_t to, std::uint64_t amount, std::string id = {}) {
    return {"transfer", {to_base58(actor_number(to)), std::to_string(amount)}, std::move(id)};
  }
  /// -1 without an account.
  std::int64_t balance(std::size_t of, std::size_t on = 0) {
    return static_cast<std::int64_t>(
      dynamic_cast<const accounts::replica&>(cluster[on].data()).balance(actor_number(of)).value_or(-1));
  }

  agreement_cluster cluster;
};

} // namespace troupe::test
