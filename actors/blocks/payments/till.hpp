// SPDX-License-Identifier: BSD-3-Clause
// What the two halves of the cashier share: its terms, its book, and its effects. Pure.
#pragma once

#include "actors/blocks/payments/account_book.hpp"
#include "actors/runtime/machine.hpp"

#include <algorithm>
#include <utility>

#include <variant>

namespace troupe::blocks {

struct trade_terms {
  peer_id self;
  std::string network;
  std::uint64_t price = 0;   ///< the price of one byte
  std::uint64_t credit = 0;  ///< the debt at which a peer gets no more parts
  bool can_settle = false;   ///< the node runs the data type at2
  std::size_t strangers = 0; ///< At most this many strangers get credit.
};

struct till {
  static constexpr std::uint32_t forgery_cost = 100; ///< points: the peer is banned
  static constexpr std::size_t checks_max = 16;      ///< of signatures of one peer, at the same time
  static constexpr duration checked_within =
    std::chrono::seconds{10}; ///< a crypto worker that restarts loses its jobs

  struct send {
    peer_id to;
    chunk_ptr frame;
  };
  struct punish {
    peer_id peer;
    std::string why;
  };
  /// Store and sync these. Answered with cashier::written.
  struct write {
    peer_accounts accounts;
  };
  /// Ends a sales::reserve or a purchases::flush.
  struct answer {
    std::uint64_t order;
    bool has_worked;
  };
  /// Answered with sales::standing.
  struct ask_standing {
    peer_id peer;
  };
  /// Answered with a cashier::settled for each total in this node's replica.
  struct read_group {};
  /// Pay in the group. Answered with purchases::settling_ended.
  struct settle {
    peer_id peer;
  };
  using effect =
    std::variant<arm, note, sign, verify, send, punish, write, answer, ask_standing, read_group, settle>;

  trade_terms terms;
  account_book book;
  effect_queue<effect> effects = {};
  time_point write_at = time_point::max(); ///< somebody needs the changes on the disk then
  std::uint64_t tickets = 0;
  std::map<ticket, std::pair<peer_id, time_point>> checks = {}; ///< whose message it is, and since when

  void write_by(time_point latest) { write_at = std::min(write_at, latest); }
  /// Nothing if the peer has too many open checks. It repeats what is not answered.
  std::optional<ticket> check(const peer_id& payer, const peer_id& payee, const signed_total& payment,
                              time_point now) {
    const auto& peer = payer == terms.self ? payee : payer;
    std::erase_if(checks, [&](const auto& open) { return now - open.second.second >= checked_within; });
    if (std::cmp_greater_equal(
          std::ranges::count_if(checks, [&](const auto& open) { return open.second.first == peer; }),
          checks_max))
      return std::nullopt;
    const ticket id{++tickets};
    checks[id] = {peer, now};
    effects.push(verify{id, payer, payment_statement(terms.network, payer, payee, payment.total),
                        to_bytes(payment.seal)});
    return id;
  }
};

} // namespace troupe::blocks
