// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/giver.hpp"

#include "actors/chunks/custody/judge.hpp"

#include <algorithm>

namespace troupe::chunks::custody {

giver::giver(const peer_id& self, const insurer_list& insurers)
  : insurers_(insurers.hash()), bins_(insurers.has(self) ? handed_bins : 0) {
  auto members = insurers.members;
  std::ranges::rotate(members, std::ranges::find(members, self)); // so that not all choose the same takers
  for (const auto& member : members)
    if (const auto bin = bin_at(self, member); bin < bins_.size())
      bins_[bin].takers.push_back(member);
}

void giver::handle(const custody_state& stored, time_point) {
  for (std::size_t bin = 0; bin < bins_.size(); ++bin) {
    auto& state = bins_[bin];
    std::erase_if(state.takers, [&](const peer_id& peer) { return stored.cheats.contains(peer); });
    if (stored.cheats.contains(state.taker))
      state.taker = {};
    state.has_grown = stored.used.held > 0;
    if (state.at == phase::idle && state.has_grown)
      read(bin);
  }
}

void giver::handle(const lane_changed& lane, time_point) {
  if (!lane.is_open) {
    connected_.erase(lane.peer);
    if (const auto bin = bin_awaiting(lane.peer))
      fail(*bin, "has left");
    return;
  }
  connected_.insert(lane.peer);
  for (std::size_t bin = 0; bin < bins_.size(); ++bin) {
    auto& state = bins_[bin];
    if (std::ranges::count(state.takers, lane.peer) == 0)
      continue;
    state.failed.erase(lane.peer);
    if (state.at == phase::paused || (state.at == phase::offered && !connected_.contains(state.taker)))
      read(bin);
  }
}

std::optional<std::size_t> giver::bin_awaiting(const peer_id& peer) const {
  for (std::size_t bin = 0; bin < bins_.size(); ++bin)
    if (bins_[bin].at == phase::offered && bins_[bin].taker == peer)
      return bin;
  return std::nullopt;
}

void giver::read(std::size_t bin) {
  auto& state = bins_[bin];
  const bool rewinds = state.at == phase::idle && std::exchange(state.rewinds, false);
  state.at = state.takers.empty() ? phase::idle : phase::in_store;
  state.has_grown = false;
  if (state.takers.empty())
    return;
  const bool skips = state.is_unwelcome && state.failed.size() >= state.takers.size();
  if (skips) {
    state.is_unwelcome = false;
    state.pause = pause_min;
    if (!std::exchange(state.has_skipped, true))
      effects_.push(arm{timer_id{handed_bins + bin + 1}, skipped_for});
  }
  effects_.push(offer_request{insurers_, bin, std::exchange(state.wanted, {}), skips, rewinds});
}

void giver::choose_taker(bin_state& state) const {
  if (state.failed.size() >= state.takers.size())
    state.failed.clear();
  state.taker = std::ranges::min(state.takers, {}, [&](const peer_id& peer) {
    return std::pair{state.failed.contains(peer), !connected_.contains(peer)};
  });
}

void giver::handle(const was_read& answer, time_point) {
  auto& state = bins_.at(answer.bin);
  if (!answer.next) {
    state.taker = {};
    return fail(answer.bin, store::describe(answer.next.error()));
  }
  const auto& next = *answer.next;
  if (!next || state.takers.empty()) {
    state.at = phase::idle;
    return state.has_grown || state.rewinds ? read(answer.bin) : void();
  }
  if (!connected_.contains(state.taker))
    choose_taker(state);
  if (std::exchange(state.offered, next->handover).after != next->handover.after) {
    state.is_unwelcome = false;
    state.deliveries = 0;
  }
  effects_.push(send_to{state.taker, *next});
  wait(answer.bin, phase::offered, answer_within);
}

void giver::handle(const sent_by<takeover>& receipt, time_point) {
  const auto bin = bin_awaiting(receipt.peer);
  if (!bin)
    return;
  auto& state = bins_[*bin];
  if (receipt.message.log != state.offered.log || receipt.message.state.size < state.offered.after.size)
    return; // a late answer to an earlier offer
  if (receipt.message.taker != receipt.peer || !is_signed_by(receipt.peer, receipt.message))
    return fail(*bin, "has sent a false receipt");
  state.at = phase::in_store;
  effects_.push(receipt.message);
}

void giver::handle(const sent_by<refusal>& answer, time_point) {
  const auto bin = bin_awaiting(answer.peer);
  if (!bin)
    return;
  auto& state = bins_[*bin];
  const auto& [why, wanted] = answer.message;
  if (why == objection::too_long || why == objection::no_room)
    state.is_unwelcome = true;
  if (wanted.empty() || ++state.deliveries > deliveries_max)
    return fail(*bin, describe(why));
  state.wanted = wanted;
  why == objection::busy ? wait(*bin, phase::paused, busy_pause) : read(*bin);
}

void giver::handle(const was_saved& answer, time_point) {
  auto& state = bins_.at(answer.bin);
  if (!answer.is_accepted) {
    state.taker = {};
    return fail(answer.bin, store::describe(answer.is_accepted.error()));
  }
  if (!*answer.is_accepted) {
    state.is_unwelcome = true;
    return fail(answer.bin, "has sent a receipt for other chunks");
  }
  state.pause = pause_min;
  state.failed.clear();
  read(answer.bin);
}

void giver::wait(std::size_t bin, phase in, duration time) {
  bins_[bin].at = in;
  effects_.push(arm{timer_id{bin + 1}, time});
}

/// `why` is about the taker, if there is one.
void giver::fail(std::size_t bin, const std::string& why) {
  auto& state = bins_[bin];
  const auto peer = std::exchange(state.taker, {});
  if (!peer.empty())
    state.failed.insert(peer);
  effects_.push(note{note::level::warn, "insured chunks stay here for now: " +
                                          (peer.empty() ? "" : short_name(peer) + " ") + why});
  state.deliveries = 0;
  wait(bin, phase::paused, std::exchange(state.pause, std::min(2 * state.pause, pause_max)));
}

void giver::expire(timer_id timer, time_point) {
  const std::size_t bin = (timer.value() - 1) % handed_bins;
  auto& state = bins_.at(bin);
  if (timer.value() > handed_bins) { // the second timer of the bin
    state.rewinds = std::exchange(state.has_skipped, false);
    if (state.at == phase::idle)
      read(bin);
  } else if (state.at == phase::offered && !state.taker.empty()) {
    fail(bin, "does not answer");
  } else if (state.at == phase::offered || state.at == phase::paused) {
    read(bin);
  }
}

} // namespace troupe::chunks::custody
