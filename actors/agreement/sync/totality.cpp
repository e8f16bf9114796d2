// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/totality.hpp"

#include "actors/agreement/broadcast/certificate_check.hpp"

namespace troupe::brb {

void totality::schedule_heartbeat() {
  if (!beat_.running())
    beat_.start(heartbeat);
}

void totality::on_progress() {
  for (auto& [peer, state] : peers_)
    state.told = false;
  schedule_heartbeat();
}

void totality::on_connected(const peer_id& peer) {
  peers_[peer] = {}; // it may have lost its disk, and have less than before
  schedule_heartbeat();
}

void totality::tell_again(const peer_id& peer) {
  if (const auto known = peers_.find(peer); known != peers_.end()) {
    known->second.told = false;
    schedule_heartbeat();
  }
}

void totality::on_vector(const peer_id& from, const delivered_vector& vector) {
  const auto known = peers_.find(from);
  if (known == peers_.end())
    return;
  auto& state = known->second;
  state.told = state.told && state.delivered; // it may have refused ours before it had a group
  if (!state.delivered || state.delivered->size() > delivered_max)
    state.delivered = vector;
  for (const auto& [source, sequence] : vector)
    (*state.delivered)[source] = std::max(at(*state.delivered, source), sequence);
  if (state.sent && covers(*state.delivered, state.sent->slots)) {
    const auto took = out_.now() - std::exchange(state.sent, std::nullopt)->since;
    state.answer_time = state.answer_time == duration::zero() ? took : (3 * state.answer_time + took) / 4;
    state.next_try = out_.now();
    state.pause = std::max(help_again_first, state.pause / 2);
  }
  schedule_heartbeat();
}

void totality::retry() {
  for (auto& [peer, state] : peers_) {
    state.next_try = out_.now();
    state.lag = target{memory_.delivered(), out_.now() - help_again_max};
  }
  on_heartbeat();
}

void totality::on_heartbeat() {
  if (!view_.group || memory_.lost)
    return;
  // An entry for each member, as the receiver refuses a vector without its own.
  delivered_message ours{*view_.group, memory_.delivered()};
  for (const auto& member : view_.voters())
    ours.delivered.try_emplace(member, 0);
  for (auto& [peer, state] : peers_) {
    // Former members are told, too: they may have certificates that nobody else has.
    // A reader is told so that it fetches what it lacks. A node that `untrust` has removed is not told, as it
    // would take itself for a member with a quorum.
    if (!std::exchange(state.told, true) &&
        ((view_.is_member(self_) && view_.was_member(peer) && !view_.is_untrusted(peer)) ||
         options_.readers.contains(peer))) {
      auto told = ours;
      told.delivered.try_emplace(peer, 0);
      if (told.delivered.size() <= delivered_max)
        journal_.send_when_synced(peer, std::move(told));
    }
    if (!state.delivered || !view_.is_member(peer))
      continue;
    if (!state.lag || covers(*state.delivered, state.lag->slots))
      state.lag = target{ours.delivered, out_.now()};
    // Keep the timer running while we can help the peer, or if we have delivered more meanwhile.
    if (help(peer, state) || std::exchange(state.lag, std::nullopt)->slots != ours.delivered)
      schedule_heartbeat();
  }
}

/// Null if we do not have the certificate, or need not send it.
certificate_ptr totality::owed_to(const peer_id& peer, const peer_id& source, std::uint64_t sequence) const {
  const auto proof = memory_.of(source).certificate_of(sequence);
  const bool owed =
    proof && (!options_.manual_anti_entropy || (source == self_ && view_.is_member(peer, proof->gen)));
  return owed ? proof : nullptr;
}

/// How many helpers start before us. They go by id, from the laggard on. The source is last, as it has tried.
std::size_t totality::rank(const peer_id& laggard, const operation_header& slot) const {
  const auto place = [&](const peer_id& who) { return std::tuple{who == slot.source, who < laggard, who}; };
  return static_cast<std::size_t>(std::ranges::count_if(peers_, [&](const auto& other) {
    const auto& [who, state] = other;
    return !options_.manual_anti_entropy && view_.is_member(who) && state.delivered &&
           at(*state.delivered, slot.source) >= slot.sequence && place(who) < place(self_);
  }));
}

/// Sends the certificates that are due. Returns whether the peer lacks any that we could send.
bool totality::help(const peer_id& peer, peer_state& state) {
  const auto now = out_.now();
  const auto& wanted = state.lag->slots;
  const auto step = std::max(help_after, 2 * state.answer_time);
  bool lacks = false;
  std::size_t count = 0;
  delivered_vector sent;
  auto entry = wanted.upper_bound(state.last_source);
  for (std::size_t i = 0; i < wanted.size(); ++i, ++entry) {
    entry = entry == wanted.end() ? wanted.begin() : entry;
    const auto& [source, last] = *entry;
    // If the first one is forgotten, the peer needs a checkpoint, and anti-entropy brings that.
    for (auto has = at(*state.delivered, source); has < last; ++has) {
      const auto proof = owed_to(peer, source, has + 1);
      lacks = lacks || proof;
      if (!proof || count == help_certificates_max || now < state.next_try ||
          now < state.lag->since + help_after + step * static_cast<duration::rep>(rank(peer, proof->header)))
        break;
      // The first try leaves out the payload if the peer has echoed it. Later tries include it.
      const auto* members = view_.members_of(proof->gen);
      out_.send(peer,
                certificate_packet{proof, state.sent || !members || !is_signer(peer, *proof, *members)});
      ++count;
      sent[state.last_source = source] = has + 1;
    }
  }
  if (count > 0) {
    state.sent = target{std::move(sent), now};
    state.next_try = now + std::max(state.pause, 2 * state.answer_time);
    state.pause = std::min(2 * state.pause, help_again_max);
  }
  return lacks;
}

} // namespace troupe::brb
