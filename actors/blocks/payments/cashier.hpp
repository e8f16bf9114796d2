// SPDX-License-Identifier: BSD-3-Clause
// The machine for all payments of a node (docs/protocols/payments.md). It passes inputs to `sales` and
// `purchases`, and decides when their book is written. Without trade, it has no effects. Pure.
#pragma once

#include "actors/blocks/payments/purchases.hpp"
#include "actors/blocks/payments/sales.hpp"

#include <memory>

namespace troupe::blocks {

class cashier {
public:
  /// For changes that nobody waits for, and after a failure.
  static constexpr duration written_within = std::chrono::milliseconds{500};

  // ---- inputs, besides those of the two halves

  struct lane_changed {
    peer_id peer;
    bool is_open;
  };
  struct written {
    bool is_stored;
  };
  /// A total in this node's replica. One of the two is this node.
  struct settled {
    peer_id payer;
    peer_id payee;
    std::uint64_t total;
  };
  using effect = till::effect;

  cashier(trade_terms terms, const peer_accounts& stored);

  void start(time_point now);
  void handle(const auto& input, time_point now) {
    if constexpr (requires { take(input, now); })
      take(input, now);
    else if constexpr (requires { sales_.take(input, now); })
      sales_.take(input, now);
    else
      purchases_.take(input, now);
    advance(now);
  }
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return till_->effects.poll(); }
  /// The stored totals, with all that is known to be settled.
  peer_accounts snapshot() const;
  const account_book& book() const { return till_->book; }

private:
  void take(const lane_changed& lane, time_point now);
  void take(const written& result, time_point now);
  void take(const settled& payment, time_point now);
  void take(const verified& result, time_point now);
  void take(const sales::reserve& request, time_point now);
  void plan_forgiving();
  void advance(time_point now);

  std::unique_ptr<till> till_; // the halves point to it, also after a move
  sales sales_;
  purchases purchases_;
  bool is_ticking_ = false;
  bool is_forgiving_ = false;
};

} // namespace troupe::blocks
