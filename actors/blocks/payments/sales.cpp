// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/payments/sales.hpp"

#include "actors/blocks/library.hpp"

namespace troupe::blocks {

void sales::refresh_standing(const peer_id& peer, buyer& state, time_point now) {
  if (state.standing_asked_at && now - *state.standing_asked_at < standing_lasts)
    return;
  state.standing_asked_at = now;
  till_->effects.push(till::ask_standing{peer});
}

void sales::take(const standing& news, time_point) {
  const auto found = buyers_.find(news.peer);
  if (found == buyers_.end())
    return;
  found->second.has_standing = true;
  if (till_->book.of(news.peer).is_known != news.is_known && till_->book.has_room(news.peer))
    till_->book.change(news.peer).is_known = news.is_known;
}

// ---- parts

void sales::take(const reserve& request, time_point now) {
  const auto found = buyers_.find(request.peer);
  if (found == buyers_.end() || waiting_.size() >= waiting_max)
    return till_->effects.push(till::answer{request.order, false});
  refresh_standing(request.peer, found->second, now);
  waiting_.push_back({request, now + patience});
}

void sales::take(const release& unsent, time_point) {
  auto& used = till_->book.change(allowance_of(unsent.peer)).unsigned_bytes;
  used -= std::min(used, unsent.bytes);
  if (const auto found = buyers_.find(unsent.peer); found != buyers_.end())
    found->second.shared_bytes -= std::min(found->second.shared_bytes, unsent.bytes);
}

bool sales::takes_strangers() const {
  const auto is_stranger = [](const auto& each) {
    return each.second.is_customer() && !each.second.is_known;
  };
  return std::cmp_less(std::ranges::count_if(till_->book.all(), is_stranger), till_->terms.strangers);
}

/// Nothing: the part goes on waiting.
std::optional<bool> sales::decide(const waiting_part& part, time_point now) {
  constexpr std::chrono::milliseconds group_read_every{50};
  auto& book = till_->book;
  const auto& peer = part.request.peer;
  const auto found = buyers_.find(peer);
  if (found == buyers_.end() || now >= part.until)
    return false;
  if (!found->second.has_standing || book.of(allowance_of(peer)).unsigned_bytes + part_size > unsigned_max)
    return std::nullopt;
  const bool is_newcomer = !book.of(peer).is_customer();
  if (!book.has_room(peer, account_book::strangers_max) || (is_newcomer && !takes_strangers()) ||
      (till_->terms.strangers == 0 && !book.of(peer).is_known))
    return false;
  if (is_newcomer && found->second.shared_bytes + part_size > newcomer_max)
    return std::nullopt;
  if (book.of(peer).balance() < static_cast<std::int64_t>(till_->terms.credit)) {
    found->second.shared_bytes += is_newcomer ? part_size : 0;
    book.change(allowance_of(peer)).unsigned_bytes += part_size;
    return true;
  }
  if (!book.of(peer).is_known || !till_->terms.can_settle)
    return false;
  if (now >= group_due_at_) {
    group_due_at_ = now + group_read_every;
    till_->effects.push(till::read_group{});
  }
  return std::nullopt;
}

bool sales::forgive() {
  bool has_more = false;
  for (const auto& [peer, account] : till_->book.all()) {
    if (account.unsigned_bytes > 0)
      till_->book.change(peer).unsigned_bytes -= std::min(account.unsigned_bytes, forgiven_bytes);
    has_more = has_more || account.unsigned_bytes > 0;
  }
  for (auto& [peer, state] : buyers_) {
    state.shared_bytes -= std::min(state.shared_bytes, forgiven_bytes);
    has_more = has_more || state.shared_bytes > 0;
  }
  return has_more;
}

// ---- payments

void sales::take(const from_peer<wire::BlocksPayment>& came, time_point now) {
  const auto found = buyers_.find(came.peer);
  if (found == buyers_.end() || till_->terms.price == 0)
    return;
  const auto payment = payment_in(*came.message);
  if (actor_of(*came.message->payer()) != came.peer ||
      actor_of(*came.message->payee()) != till_->terms.self || payment.total > total_max)
    return till_->effects.push(till::punish{came.peer, "sent a payment of others, or beyond the limit"});
  auto& state = found->second;
  refresh_standing(came.peer, state, now);
  state.is_awaited = came.message->is_awaited();
  if (payment.total <= till_->book.of(came.peer).received.total)
    return acknowledge(came.peer, state, now);
  if (const auto id = till_->check(came.peer, till_->terms.self, payment, now)) {
    state.claimed = payment;
    state.checking = *id;
  }
}

void sales::take(const verified& result, time_point now) {
  const auto found =
    std::ranges::find(buyers_, result.id, [](const auto& entry) { return entry.second.checking; });
  if (found == buyers_.end())
    return;
  auto& [peer, state] = *found;

  // Without the second condition, a stranger could get a credit by paying before it has asked for any part.
  if (!till_->book.has_room(peer, account_book::strangers_max) ||
      (!till_->book.of(peer).is_customer() && state.shared_bytes == 0 && !takes_strangers()))
    return; // it gets no more parts, either
  auto& account = till_->book.change(peer);
  const auto paid_bytes = (state.claimed.total - account.received.total) / till_->terms.price;
  if (!account
         .is_customer()) { // Its first payment moves what it has got from the shared allowance to its own.
    auto& shared = till_->book.change(till_->terms.self).unsigned_bytes;
    const auto moved = std::min(shared, std::max(std::exchange(state.shared_bytes, 0), paid_bytes));
    shared -= moved;
    account.unsigned_bytes += moved;
  }
  account.unsigned_bytes -= std::min(account.unsigned_bytes, paid_bytes);
  account.received = state.claimed;
  acknowledge(peer, state, now);
}

void sales::acknowledge(const peer_id& peer, buyer& state, time_point now) {
  const auto latest = till_->book.of(peer).received.total;
  state.answer_from = state.answer_from.value_or(latest);
  if (state.is_awaited && till_->book.stored(peer).received.total < latest)
    till_->write_by(now);
}

bool sales::advance(time_point now) {
  for (auto& [peer, state] : buyers_)
    if (state.answer_from && till_->book.stored(peer).received.total >= *state.answer_from) {
      const auto latest = till_->book.of(peer).received.total;
      state.answer_from =
        latest > till_->book.stored(peer).received.total ? std::optional{latest} : std::nullopt;
      till_->effects.push(till::send{
        peer, account_frame(till_->terms.price, till_->terms.credit, till_->book.stored(peer).received)});
    }
  std::erase_if(waiting_, [&](const waiting_part& part) {
    const auto is_granted = decide(part, now);
    if (is_granted)
      till_->effects.push(till::answer{part.request.order, *is_granted});
    return is_granted.has_value();
  });
  return !waiting_.empty();
}

} // namespace troupe::blocks
