// SPDX-License-Identifier: BSD-3-Clause
#include "actors/broadcast/broadcaster.hpp"

#include <algorithm>
#include <utility>

namespace troupe::broadcast {
namespace {

constexpr timer_id deadline_timer{1};
constexpr duration deadlines_every = std::chrono::seconds{1};

std::size_t cost_of(const broadcaster::send_to& order) {
  return order.envelope->size() + message_overhead;
}

} // namespace

// ---- signatures

void broadcaster::handle(submit order, time_point now) {
  envelope message{.origin = is_.self,
                   .to = order.to,
                   .sent_ms = order.wall_ms,
                   .content = std::move(order.content),
                   .trace = order.trace,
                   .type = std::move(order.type)};
  message.content_hash = sha256(message.content);
  while (message.nonce == 0)
    message.nonce = rng_.next();
  effects_.push(sign{last_ticket_ = last_ticket_.next(), to_bytes(signed_part(is_.network, message))});
  unsigned_.emplace(last_ticket_, unsigned_message{std::move(message), order.request, order.needs_session,
                                                   now + is_.sign_within});
  keep_time();
}

void broadcaster::handle(const signed_off& told, time_point now) {
  if (told.signed_by.size() != sizeof(signature))
    return;
  auto waiting = unsigned_.extract(told.id);
  if (!waiting)
    return;
  auto& [message, request, needs_session, due] = waiting.mapped();
  std::ranges::copy(told.signed_by, message.signed_by.begin());
  const auto encoded = std::make_shared<const bytes>(encode(message));
  if (!message.to)
    effects_.push(send_to_all{request, encoded});
  else if (!needs_session || sessions_.contains(*message.to))
    effects_.push(send_to{request, *message.to, encoded});
  else
    wait_for_session({request, *message.to, encoded}, now);
}

// ---- sessions

void broadcaster::wait_for_session(send_to order, time_point now) {
  if (waiting_bytes_ + cost_of(order) > is_.waiting_bytes_max)
    return effects_.push(failed{
      order.request, "too many messages are waiting for nodes that are not connected: try again later"});
  waiting_bytes_ += cost_of(order);
  const auto [entry, is_new] = waiting_.try_emplace(order.to);
  if (is_new) {
    entry->second.due = now + is_.dial_within;
    undialled_.push_back(order.to);
  }
  entry->second.messages.push_back(std::move(order));
  start_dials();
}

void broadcaster::start_dials() {
  while (!undialled_.empty() && waiting_.size() - undialled_.size() < is_.dials_max) {
    effects_.push(dial{undialled_.front()});
    undialled_.erase(undialled_.begin());
  }
}

std::vector<broadcaster::send_to> broadcaster::end_wait(const peer_id& peer) {
  auto entry = waiting_.extract(peer);
  if (!entry)
    return {};
  for (const auto& order : entry.mapped().messages)
    waiting_bytes_ -= cost_of(order);
  std::erase(undialled_, peer);
  return std::move(entry.mapped().messages);
}

void broadcaster::give_up(const peer_id& peer, const std::string& why) {
  for (const auto& order : end_wait(peer))
    effects_.push(failed{order.request, why});
}

void broadcaster::handle(const joined& who, time_point) {
  sessions_.insert(who.peer);
  for (auto& order : end_wait(who.peer))
    effects_.push(std::move(order));
  start_dials();
}

void broadcaster::handle(const dialled& result, time_point now) {
  const auto entry = waiting_.find(result.peer);
  if (entry == waiting_.end())
    return;
  if (result.failure) {
    give_up(result.peer, "that node cannot be found or reached: " + *result.failure);
    return start_dials();
  }
  entry->second.is_connected = true;
  entry->second.due = now + is_.session_within;
}

// ---- deadlines

void broadcaster::keep_time() {
  if (!std::exchange(is_ticking_, true))
    effects_.push(arm{deadline_timer, deadlines_every});
}

void broadcaster::expire(timer_id, time_point now) {
  // The crypto worker has failed. Tickets are in the order of their deadlines.
  for (; !unsigned_.empty() && unsigned_.begin()->second.due <= now; unsigned_.erase(unsigned_.begin()))
    effects_.push(
      failed{unsigned_.begin()->second.request, "the message could not be signed: send it again"});
  std::vector<std::pair<peer_id, bool>> late;
  for (const auto& [peer, waits] : waiting_)
    if (waits.due <= now)
      late.emplace_back(peer, waits.is_connected);
  for (const auto& [peer, is_connected] : late)
    give_up(peer,
            is_connected
              ? "there is no session with that node: it belongs to another network, or is no node of troupe"
              : "that node cannot be found or reached in time");
  start_dials();
  is_ticking_ = false;
  if (!unsigned_.empty() || !waiting_.empty())
    keep_time();
}

} // namespace troupe::broadcast
