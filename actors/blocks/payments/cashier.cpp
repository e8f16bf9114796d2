// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/payments/cashier.hpp"

namespace troupe::blocks {
namespace {

constexpr timer_id cashier_tick{1};
constexpr timer_id forgiving_timer{2};

} // namespace

cashier::cashier(trade_terms terms, const peer_accounts& stored)
  : till_(std::make_unique<till>(till{std::move(terms), account_book{stored}})), sales_(*till_),
    purchases_(*till_) {}

void cashier::start(time_point) {
  if (!book().all().empty())
    plan_forgiving();
}

void cashier::take(const lane_changed& lane, time_point) {
  if (lane.is_open) {
    sales_.open(lane.peer);
    purchases_.open(lane.peer);
  } else {
    sales_.close(lane.peer);
    purchases_.close(lane.peer);
  }
}

void cashier::take(const written& result, time_point) {
  till_->book.end_write(result.is_stored);
  if (!result.is_stored)
    purchases_.fail_flushes();
}

void cashier::take(const settled& payment, time_point) {
  const bool is_ours = payment.payer == till_->terms.self;
  const auto& peer = is_ours ? payment.payee : payment.payer;
  const auto field = is_ours ? &peer_account::settled_out : &peer_account::settled_in;
  if (const auto total = std::min(payment.total, total_max);
      total > book().of(peer).*field && book().has_room(peer))
    till_->book.change(peer).*field = total;
}

void cashier::take(const verified& result, time_point now) {
  const auto open = till_->checks.extract(result.id);
  if (result.valid) {
    sales_.take(result, now);
    purchases_.take(result, now);
  } else if (open) {
    till_->effects.push(till::punish{open.mapped().first, "sent a payment with a false signature"});
  }
}

void cashier::take(const sales::reserve& request, time_point now) {
  plan_forgiving();
  sales_.take(request, now);
}

peer_accounts cashier::snapshot() const {
  auto accounts = book().all();
  for (auto& [peer, account] : accounts) {
    account.received = book().stored(peer).received;
    account.bought = book().stored(peer).bought;
  }
  return accounts;
}

void cashier::plan_forgiving() {
  if (!std::exchange(is_forgiving_, true))
    till_->effects.push(arm{forgiving_timer, sales::forgiven_every});
}

void cashier::expire(timer_id timer, time_point now) {
  (timer == cashier_tick ? is_ticking_ : is_forgiving_) = false;
  if (timer == forgiving_timer && sales_.forgive())
    plan_forgiving();
  advance(now);
}

void cashier::advance(time_point now) {
  const bool is_selling = sales_.advance(now);
  const bool is_buying = purchases_.advance(now);
  if (book().can_write()) {
    till_->write_by(now + written_within);
    if (now >= till_->write_at) {
      till_->write_at = time_point::max();
      till_->effects.push(till::write{till_->book.begin_write()});
    }
  }
  if ((is_selling || is_buying || book().can_write()) && !std::exchange(is_ticking_, true))
    till_->effects.push(arm{cashier_tick, purchases::batch_time});
}

} // namespace troupe::blocks
