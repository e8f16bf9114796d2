// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/payments/purchases.hpp"

#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>

namespace troupe::blocks {

void purchases::open(const peer_id& peer) {
  close(peer);
  // A payment may have been lost. Nodes of all releases answer this, and sellers name their price.
  if (till_->book.of(peer).we_owe() > 0 || sellers_.contains(peer))
    till_->effects.push(till::send{peer, want_frame({})});
}

void purchases::close(const peer_id& peer) {
  const auto found = sellers_.find(peer);
  if (found == sellers_.end())
    return;
  found->second.is_open = false;
  found->second.confirmed.reset();
  found->second.repeat_at = {};
  if (!till_->book.all().contains(peer))
    sellers_.erase(found);
}

void purchases::take(const price_seen& news, time_point) {
  if (news.peer.ed25519_key())
    sellers_[news.peer].is_open = true;
}

// ---- what is owed

void purchases::take(const part_checked& part, time_point now) {
  if (!part.has_passed)
    return;
  if (!till_->book.has_room(part.seller))
    return till_->effects.push(
      note{note::level::error,
           fmt::format("{} is not paid: this node has too many accounts", short_name(part.seller))});
  auto& state = sellers_[part.seller];
  state.spent += part.price * part.bytes;
  state.spent_at = now;
  add(part.seller, state, part.price * part.bytes, now);
  batched_bytes_ += part.bytes;
  if (batched_bytes_ >= (till_->book.stored(part.seller).bought == 0 ? first_batch_bytes : batch_bytes)) {
    batched_bytes_ = 0;
    till_->write_by(now);
  }
}

void purchases::add(const peer_id& peer, seller& state, std::uint64_t amount, time_point now) {
  auto& account = till_->book.change(peer);
  auto& total = state.has_greeted ? account.bought : state.held;
  if (amount > total_max - total)
    return till_->effects.push(
      note{note::level::error, fmt::format("{} is not paid: the total would overflow", short_name(peer))});
  total += amount;
  till_->write_by(now + batch_time);
}

void purchases::take(const from_peer<wire::BlocksAccount>& came, time_point now) {
  const auto found = sellers_.find(came.peer);
  if (found == sellers_.end() || !found->second.is_open)
    return;
  auto& state = found->second;
  state.credit = came.message->credit();
  const auto payment = payment_in(*came.message);
  if (payment.total <= till_->book.of(came.peer).bought)
    return confirm(came.peer, state, payment.total, now);
  if (const auto id = till_->check(till_->terms.self, came.peer, payment, now)) {
    state.claimed = payment.total;
    state.checking = *id;
  }
}

void purchases::take(const verified& result, time_point now) {
  const auto found =
    std::ranges::find(sellers_, result.id, [](const auto& entry) { return entry.second.checking; });
  if (found == sellers_.end())
    return;
  auto& [peer, state] = *found;
  if (state.claimed > total_max)
    return till_->effects.push(till::punish{peer, "claimed a payment beyond the limit"});
  if (!till_->book.has_room(peer))
    return;
  auto& total = till_->book.change(peer).bought;
  total = std::max(total, state.claimed);
  till_->write_by(now);
  confirm(peer, state, state.claimed, now);
}

void purchases::confirm(const peer_id& peer, seller& state, std::uint64_t total, time_point now) {
  // What the peer has settled no longer offsets this node's debt, which may then be due.
  if (till_->terms.can_settle && till_->book.of(peer).owed_to_us() > 0 && total > state.compared) {
    state.compared = total;
    till_->effects.push(till::read_group{});
  }
  state.confirmed = total;
  state.has_greeted = true;
  if (state.held > 0)
    add(peer, state, std::exchange(state.held, 0), now);
}

// ---- paying

/// Returns whether the seller has yet to answer.
bool purchases::pay(const peer_id& peer, seller& state, time_point now) {
  const auto total = till_->book.stored(peer).bought;
  if (state.confirmed && *state.confirmed >= total)
    return false;
  if (total == state.sent && now < state.repeat_at)
    return true;
  state.sent = total;
  state.repeat_at = now + repeated_every;
  const auto& terms = till_->terms;
  if (total == 0) {
    till_->effects.push(till::send{peer, payment_frame(terms.self, peer, {}, true)});
  } else {
    state.signing = ticket{++till_->tickets};
    till_->effects.push(sign{state.signing, payment_statement(terms.network, terms.self, peer, total)});
  }
  return true;
}

void purchases::take(const signed_off& result, time_point) {
  const auto found =
    std::ranges::find(sellers_, result.id, [](const auto& entry) { return entry.second.signing; });
  if (found == sellers_.end() || !found->second.is_open || result.signed_by.size() != sizeof(signature))
    return;
  const auto& [peer, state] = *found;
  signed_total payment{state.sent};
  std::ranges::copy(result.signed_by, payment.seal.begin());
  till_->effects.push(till::send{
    peer, payment_frame(till_->terms.self, peer, payment, !flushes_.empty() || !state.has_greeted)});
}

/// Returns whether the debt is due.
bool purchases::settle(const peer_id& peer, seller& state, time_point now) {
  auto account = till_->book.of(peer);
  account.bought = till_->book.stored(peer).bought;
  const auto debt = -account.balance();
  if (!till_->terms.can_settle || !state.confirmed || debt <= 0 ||
      static_cast<std::uint64_t>(debt) < state.credit / 2)
    return false;
  if (now >= state.settle_at) {
    state.settle_at = time_point::max();
    till_->effects.push(till::settle{peer});
  }
  return true;
}

void purchases::take(const settling_ended& result, time_point now) {
  auto& state = sellers_.at(result.peer);
  state.settle_at = result.error.empty() ? now : now + settle_pause;
  if (std::exchange(state.settle_error, result.error) != result.error && !result.error.empty())
    till_->effects.push(note{note::level::warn, fmt::format("the debt to {} is not settled: {}",
                                                            short_name(result.peer), result.error)});
}

// ---- waiting for payments

void purchases::take(const flush& request, time_point now) {
  if (flushes_.size() >= flushes_max)
    return till_->effects.push(till::answer{request.order, false});
  open_flush waiting{request.order, now + patience, {}};
  for (auto& [peer, state] : sellers_) {
    const auto total = till_->book.of(peer).bought;
    const bool is_stored = till_->book.stored(peer).bought == total;
    if (is_stored && (state.spent == 0 || now >= state.spent_at + patience || state.confirmed == total))
      continue;
    waiting.spent[peer] = state.spent;
    if (is_stored)
      state.repeat_at = now; // tells the seller to hurry
    else
      till_->write_by(now);
  }
  flushes_.push_back(std::move(waiting));
}

bool purchases::is_done(const open_flush& request, time_point now) const {
  return std::ranges::all_of(request.spent, [&](const auto& entry) {
    const auto& state = sellers_.at(entry.first);
    const auto spent_since = state.spent - entry.second;
    const auto total = till_->book.of(entry.first).bought;
    return total - till_->book.stored(entry.first).bought <= spent_since &&
           (!state.is_open || now >= request.until ||
            (state.confirmed && total - *state.confirmed <= spent_since));
  });
}

void purchases::fail_flushes() {
  for (const auto& request : std::exchange(flushes_, {}))
    till_->effects.push(till::answer{request.order, false});
}

bool purchases::advance(time_point now) {
  bool is_waiting = false;
  for (auto& [peer, state] : sellers_)
    if (state.is_open) {
      is_waiting = pay(peer, state, now) || is_waiting;
      is_waiting = settle(peer, state, now) || is_waiting;
    }
  std::erase_if(flushes_, [&](const open_flush& request) {
    const bool has_ended = is_done(request, now);
    if (has_ended)
      till_->effects.push(till::answer{request.order, true});
    return has_ended;
  });
  return is_waiting || !flushes_.empty();
}

} // namespace troupe::blocks
