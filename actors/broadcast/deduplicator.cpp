// SPDX-License-Identifier: BSD-3-Clause
#include "actors/broadcast/deduplicator.hpp"

#include "messages/codec/signing.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

#include <array>
#include <utility>

namespace troupe::broadcast {
namespace {

constexpr timer_id cleaning_timer{1};
constexpr duration cleaning_every = std::chrono::seconds{5};

} // namespace

std::string_view name_of(route which) {
  constexpr std::array<std::string_view, 4> names{"gossip", "tree", "direct", "custom"};
  return names.at(static_cast<std::size_t>(which));
}

std::optional<deduplicator::drop_reason> deduplicator::fault_of(const arrived& copy) const {
  if (!copy.envelope)
    return drop_reason::malformed;
  const auto receiver = receiver_of(*copy.envelope);
  const bool may_be_private = copy.by == route::direct || copy.by == route::custom;
  if (receiver ? *receiver != is_.self || !may_be_private : copy.by == route::direct)
    return drop_reason::misdirected;
  const auto sent_ms = copy.envelope->header()->sent_ms();
  const auto distance_ms = sent_ms > copy.wall_ms ? sent_ms - copy.wall_ms : copy.wall_ms - sent_ms;
  if (distance_ms > static_cast<std::uint64_t>(is_.age_max / std::chrono::milliseconds{1}))
    return drop_reason::too_old;
  return std::nullopt;
}

void deduplicator::drop(const arrived& copy, drop_reason why, reception result) {
  effects_.push(dropped{why});
  if (copy.question)
    effects_.push(judged{*copy.question, result,
                         result == reception::known ? trace_of(*copy.envelope) : trace_context{}});
}

void deduplicator::handle(arrived copy, time_point now) {
  if (const auto fault = fault_of(copy)) // an old message is not the fault of the peer that forwards it
    return drop(copy, *fault, *fault == drop_reason::too_old ? reception::ignored : reception::invalid);
  const auto signed_digest = signed_part(is_.network, *copy.envelope);
  const auto signed_by = to_bytes(from_wire(*copy.envelope->signed_by()));
  auto sealed = signed_by;
  sealed.insert(sealed.end(), signed_digest.begin(), signed_digest.end());
  const auto copy_key = short_hash(sealed, kept_->hash_key);
  if (kept_->seen.contains(copy_key))
    return drop(copy, drop_reason::repeated, reception::known);
  if (const auto running = by_copy_key_.find(copy_key); running != by_copy_key_.end()) {
    if (copy.question)
      checks_.at(running->second).later_questions.push_back(*copy.question);
    return effects_.push(dropped{drop_reason::repeated});
  }
  if (checks_.size() >= is_.checks_max)
    return drop(copy, drop_reason::overloaded, reception::ignored);
  last_ticket_ = last_ticket_.next();
  effects_.push(verify{last_ticket_, origin_of(*copy.envelope), to_bytes(signed_digest), signed_by});
  by_copy_key_.emplace(copy_key, last_ticket_);
  checks_.emplace(last_ticket_, check{std::move(copy), short_hash(signed_digest, kept_->hash_key), copy_key,
                                      now + is_.check_within});
  if (!std::exchange(is_ticking_, true))
    effects_.push(arm{cleaning_timer, cleaning_every});
}

void deduplicator::handle(const verified& told, time_point now) {
  const auto entry = checks_.extract(told.id);
  if (!entry)
    return;
  const auto& ended = entry.mapped();
  if (!told.valid) {
    effects_.push(dropped{drop_reason::wrong_signature});
    return end(ended, reception::invalid);
  }
  kept_->seen.insert(ended.copy_key, now);
  // The origin can sign the same message in several ways, and own messages can come back.
  if (!kept_->seen.insert(ended.message_key, now) || origin_of(*ended.first.envelope) == is_.self) {
    effects_.push(dropped{drop_reason::repeated});
    return end(ended, reception::known);
  }
  // The routers hear of it first, so that slow handlers do not delay its way to other nodes.
  end(ended, receiver_of(*ended.first.envelope) ? reception::fresh_private : reception::fresh);
  effects_.push(deliver{ended.first.envelope, ended.first.from, ended.first.by});
}

void deduplicator::end(const check& ended, reception result) {
  by_copy_key_.erase(ended.copy_key);
  const bool is_fresh = result == reception::fresh || result == reception::fresh_private;
  const auto trace = is_fresh ? trace_of(*ended.first.envelope) : trace_context{};
  if (ended.first.question)
    effects_.push(judged{*ended.first.question, result, trace});
  for (const auto question : ended.later_questions)
    effects_.push(judged{question, is_fresh ? reception::known : result, trace});
}

/// Forgets the work of crypto workers that have failed. Tickets are in the order of their deadlines.
void deduplicator::expire(timer_id, time_point now) {
  for (; !checks_.empty() && checks_.begin()->second.due <= now; checks_.erase(checks_.begin())) {
    effects_.push(dropped{drop_reason::overloaded});
    end(checks_.begin()->second, reception::ignored);
  }
  is_ticking_ = !checks_.empty();
  if (is_ticking_)
    effects_.push(arm{cleaning_timer, cleaning_every});
}

} // namespace troupe::broadcast
