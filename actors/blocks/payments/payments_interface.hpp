// SPDX-License-Identifier: BSD-3-Clause
// The actor `cashier`, as the other parts of the block exchange use it.
#pragma once

#include "actors/agreement/agreement_interface.hpp"
#include "actors/blocks/exchange_interface.hpp"
#include "actors/blocks/payments/cashier.hpp"

#include <mutex>

namespace troupe::blocks {

struct cashier_input {
  std::variant<cashier::lane_changed, cashier::settled, sales::release, sales::standing,
               purchases::price_seen, purchases::part_checked, from_peer<wire::BlocksPayment>,
               from_peer<wire::BlocksAccount>>
    input;
  peer::received how = {}; ///< slows down a peer that sends too many
};
/// See sales::reserve.
struct reserve_part {
  peer_id peer;
  reply_promise<expected<bool, file_problem>> done;
};
/// See purchases::flush.
struct flush_payments {
  reply_promise<expected<bool, file_problem>> done;
};
/// See cashier::snapshot.
struct get_accounts {
  reply_promise<expected<peer_accounts, file_problem>> done;
};
using cashier_handle =
  handle<takes<cashier_input>, takes<reserve_part>, takes<flush_payments>, takes<get_accounts>>;

/// What outlives restarts of the cashier. For any thread.
struct payment_desk {
  trade_terms terms;
  std::optional<agreement::group> group; ///< if its type is at2
  cashier_handle address;
  std::atomic<std::uint64_t> signatures{0}, refusals{0}, settlements{0}; ///< for the metrics
  std::atomic<std::uint64_t> spent{0}; ///< The price of all parts that this node has bought since its start.

  peer_accounts stored() const {
    const std::scoped_lock lock{guard_};
    return stored_;
  }
  void note_stored(const peer_accounts& changed) {
    const std::scoped_lock lock{guard_};
    for (const auto& [peer, account] : changed)
      stored_[peer] = account;
  }

private:
  mutable std::mutex guard_;
  peer_accounts stored_;
};

/// Reads the accounts, adds the actor to `parts`, and sets running::payments.
expected<void, explained> add_cashier(const std::shared_ptr<running>& service, const section_values& with,
                                      stored_state& state, service_parts& parts);
std::vector<metric> payment_metrics(const payment_desk& desk);

inline void tell_cashier(const running& service, cashier_input news) {
  if (!service.payments)
    return;
  // Counted here and not by the cashier, so that the sum is complete when a download has ended.
  if (const auto* part = std::get_if<purchases::part_checked>(&news.input);
      part != nullptr && part->has_passed)
    service.payments->spent += part->price * part->bytes;
  post(service.payments->address, std::move(news));
}
/// Calls `done` on the node's caller when all parts so far are paid for.
void await_payments(const service_pointer& service, const outcome_taker& done);
/// See files::debts and files::settle.
void find_debts(const service_pointer& service, const files::answer<std::vector<debt>>& done);
void settle_with(const service_pointer& service, const peer_id& peer, const files::answer<settlement>& done);
/// Tells the cashier what this node's replica has seen settled. `done` gets the replica's error, or "".
void read_settled(const service_pointer& service, const std::function<void(const std::string&)>& done);

} // namespace troupe::blocks
