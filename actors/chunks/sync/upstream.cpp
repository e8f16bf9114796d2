// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/upstream.hpp"

#include <algorithm>
#include <utility>

namespace troupe::chunks {
namespace {

constexpr timer_id depth_timer{1};
constexpr timer_id grown_timer{2};

} // namespace

void upstream::handle(const surroundings& table, time_point now) {
  table_ = table;
  move(now);
}

void upstream::handle(const store_summary& summary, time_point now) {
  const auto before = std::exchange(store_, summary);
  if (!before) {
    depth_ = steady_depth{summary.depth};
    return move(now);
  }
  if (summary.duties.cheats != before->duties.cheats)
    move(now);
  const bool was_armed = grown_.any();
  bool has_new_bin = false;
  for (std::size_t bin = 0; bin < bin_count; ++bin)
    if (summary.newest[bin] > before->newest[bin]) {
      grown_.set(bin);
      has_new_bin = has_new_bin || before->newest[bin] == 0;
    }
  if (!was_armed && grown_.any())
    effects_.push(arm{grown_timer, growth_told_every});
  if (has_new_bin)
    for (auto& [peer, to] : peers_)
      invite(peer, to);
}

void upstream::expire(timer_id timer, time_point now) {
  timer == depth_timer ? move(now) : effects_.push(grown{std::exchange(grown_, {})});
}

void upstream::move(time_point now) {
  if (!table_ || !store_)
    return;
  depth_.update(table_->full.empty() ? std::nullopt : std::optional{table_->depth}, now);
  if (const auto settled = depth_.settles_at())
    effects_.push(arm{depth_timer, *settled - now});
  around_ = std::make_shared<const surroundings>(
    surroundings{table_->self, depth_.value(), table_->full, table_->is_light});
  effects_.push(moved{around_});
  bin_numbers peers_in{};
  for (const auto& neighbour : around_->full)
    if (!is_cheat(neighbour.who))
      ++peers_in[std::min(overlay::proximity(around_->self, neighbour.at), bin_count - 1)];
  for (std::size_t bin = 0; bin < bin_count; ++bin)
    lone_[bin] = peers_in[bin] == 1;
  for (auto& [peer, to] : peers_)
    invite(peer, to);
  tell_reachable();
}

void upstream::handle(const lane_changed& lane, time_point) {
  if (lane.is_open)
    invite(lane.peer, peers_[lane.peer]);
  else
    peers_.erase(lane.peer);
  if (table_ && store_)
    tell_reachable();
}

void upstream::handle(const forgot& by, time_point) {
  if (const auto known = peers_.find(by.peer); known != peers_.end()) {
    invite(by.peer, known->second = {});
    count_copies();
  }
}

/// The peer may not have passed the handshake of the overlay yet. Most bins are empty, and cost nothing.
void upstream::invite(const peer_id& peer, subscriber& to) {
  const auto* const place = around_->place_of(peer);
  const auto before = to.served;
  const auto proximity = place ? overlay::proximity(around_->self, *place) : 0;
  for (std::size_t bin = 0; bin < bin_count; ++bin)
    to.served[bin] = place && !is_cheat(peer) &&
                     (syncs(bin, proximity, around_->depth) || (lone_[bin] && proximity >= around_->depth));
  if (to.served != before)
    effects_.push(serve{peer, to.served});
  for (std::size_t bin = 0; bin < bin_count; ++bin) {
    const bool is_due = to.served[bin] && syncs_ && !around_->is_light && store_->newest[bin] > 0;
    if (is_due && !to.invited[bin])
      effects_.push(outlet{peer, invite_frame(stream_of_bin(bin), store_->epoch, store_->newest[bin])});
    to.invited[bin] = is_due;
    to.stored[bin] = is_due ? to.stored[bin] : 0;
  }
}

void upstream::tell_reachable() {
  auto open = *around_;
  std::erase_if(open.full, [&](const auto& neighbour) {
    return !peers_.contains(neighbour.who) || is_cheat(neighbour.who);
  });
  for (auto& neighbour : open.full)
    neighbour.is_in_memory = without_disk_.contains(neighbour.who);
  effects_.push(reachable{{std::make_shared<const surroundings>(std::move(open))}});
  count_copies();
}

void upstream::handle(const from_peer<wire::StreamStored>& stored, time_point) {
  const auto bin = bin_of(stream_in(*stored.message));
  const auto known = peers_.find(stored.peer);
  if (!bin || known == peers_.end() || !known->second.invited[*bin])
    return;
  known->second.stored[*bin] = std::min(stored.message->last(), store_->newest[*bin]);
  count_copies();
}

void upstream::handle(const from_peer<wire::ChunksSynced>& told, time_point) {
  constexpr std::size_t remembered_max = 4'096; // More than a node has connections.
  if (without_disk_.size() >= remembered_max)
    std::erase_if(without_disk_, [this](const peer_id& peer) { return !peers_.contains(peer); });
  const bool has_changed =
    told.message->in_memory() ? without_disk_.insert(told.peer).second : without_disk_.erase(told.peer) > 0;
  if (has_changed && table_ && store_)
    tell_reachable();
}

void upstream::count_copies() {
  static_assert(safe_copies == 2);
  copies now;
  const auto counts = [this](const peer_id& peer) { return is_in_memory_ || !without_disk_.contains(peer); };
  for (const auto& [peer, from] : peers_) {
    if (!counts(peer))
      continue;
    for (std::size_t bin = 0; bin < bin_count; ++bin) {
      now.safe[bin] = std::max(now.safe[bin], std::min(now.copied[bin], from.stored[bin]));
      now.copied[bin] = std::max(now.copied[bin], from.stored[bin]);
    }
  }
  if (std::cmp_less(std::ranges::count_if(around_->full, counts, &surroundings::neighbour::who), safe_copies))
    now.safe = now.copied;
  if (std::exchange(copies_, now) != now)
    effects_.push(now);
}

} // namespace troupe::chunks
