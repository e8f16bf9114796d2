// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/downstream.hpp"

#include "actors/chunks/sync/file_stream.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/types/overloaded.hpp"

#include <fmt/format.h>

namespace troupe::chunks {
namespace {

constexpr timer_id synced_timer{1};
constexpr timer_id flush_timer{2};
constexpr timer_id absent_timer{3};
constexpr timer_id echo_timer{4};
constexpr std::chrono::seconds synced_told_after{1};

} // namespace

void downstream::start(time_point now) {
  // So peers do not mistake a subscription for one of an earlier run.
  next_id_ = static_cast<std::uint32_t>(now.time_since_epoch() / std::chrono::milliseconds{2}) * 2;
}

// ---- which streams run

void downstream::handle(const moved& to, time_point now) {
  around_ = to.now;
  std::erase_if(peers_, [&](const auto& entry) {
    return !entry.second.is_open && !around_->place_of(entry.first) &&
           entry.second.heard_at <= now - invites_kept;
  });
  for (auto& [peer, from] : peers_)
    start_syncers(peer, from);
  count();
}

/// After a loss, peers must not count on what they were told, and the streams begin again.
void downstream::handle(const store_summary& summary, time_point) {
  if (std::exchange(store_, summary).losses < summary.losses)
    take_back_confirmations();
}

void downstream::take_back_confirmations() {
  for (auto& [peer, from] : peers_) {
    for (auto& [name, one] : from.streams)
      if (bin_of(name) && !one.key.empty()) {
        effects_.push(outlet{peer, stored_frame(name, 0)});
        stop(peer, from, one);
      }
    start_syncers(peer, from);
  }
  count();
}

void downstream::handle(const lane_changed& lane, time_point now) {
  auto& from = peers_[lane.peer];
  from.is_open = lane.is_open;
  from.heard_at = now;
  if (!lane.is_open && !from.streams.empty()) // an unfinished file takes space until its peer is forgotten
    effects_.push(arm{absent_timer, invites_kept});
  for (auto& [name, one] : from.streams)
    stop(lane.peer, from, one); // what they have sent may be lost
  if (lane.is_open) {
    const bool forgot = !std::exchange(from.was_open, true) && is_restart_;
    effects_.push(
      outlet{lane.peer, make_frame(wire::CreateChunksSynced, told_synced_, forgot, is_in_memory_)});
    for (const auto id : std::exchange(from.left, {}))
      effects_.push(outlet{lane.peer, unsubscribe_frame(id)});
    for (const auto& refusal : std::exchange(from.refusals, {}))
      effects_.push(outlet{lane.peer, refusal});
  }
  stop_waiting_for(lane.peer); // no echo is needed: confirmations end with the lane
  start_syncers(lane.peer, from);
  count();
}

/// A file may take half of the space.
std::optional<quit_reason> downstream::objection(const publisher& from, const stream_name& name,
                                                 std::uint64_t last) const {
  if (!file_of(name))
    return bin_of(name) && syncs_ ? std::nullopt : std::optional{quit_reason::unknown_stream};
  if (around_->is_light || !syncs_)
    return quit_reason::unknown_stream;
  if (store_.quota > 0 && last > store_.quota / 2 / chunk_size)
    return quit_reason::no_room;
  const auto is_other = [&](const auto& entry) { return file_of(entry.first) && entry.first != name; };
  const bool has_room = std::ranges::count_if(from.streams, is_other) < std::ptrdiff_t{files_from_peer_max};
  return has_room ? std::nullopt : std::optional{quit_reason::too_many};
}

void downstream::handle(const from_peer<wire::StreamInvite>& invite, time_point now) {
  auto& from = peers_[invite.peer];
  const auto name = stream_in(*invite.message);
  from.heard_at = now;
  if (const auto why = objection(from, name, invite.message->last())) {
    if (from.is_open)
      effects_.push(outlet{invite.peer, refused_frame(name, *why)});
    else if (from.refusals.size() < files_from_peer_max)
      from.refusals.push_back(refused_frame(name, *why));
    return;
  }
  auto& invited = from.streams[name];
  stop(invite.peer, from, invited); // the peer does not know its subscriptions any more
  invited.epoch = invite.message->epoch();
  invited.last = invite.message->last();
  invited.claim = claim_in(*invite.message);
  if (file_of(name) && !invited.upload)
    invited.upload = store::make_upload_ticket();
  start_syncers(invite.peer, from);
  count();
}

/// The peer may not have passed the handshake of the overlay yet. Bins need its place there, but light nodes
/// have files, too.
void downstream::start_syncers(const peer_id& peer, publisher& from) {
  const auto* const place = around_->place_of(peer);
  for (auto& [name, one] : from.streams) {
    const auto bin = bin_of(name);
    if (!one.key.empty() || !from.is_open || around_->is_light || !syncs_ || (bin && !place))
      continue;
    one.from = place ? *place : overlay::address{};
    one.key = fmt::format("{}-{}-{}", short_name(peer), bin ? std::to_string(*bin) : "file", ++started_);
    effects_.push(start_syncer{one.key, {peer, name}});
  }
}

// ---- syncers

/// An even number, and never 0.
std::uint32_t downstream::take_id() {
  return next_id_ += next_id_ == ~std::uint32_t{1} ? 4 : 2;
}

downstream::plan downstream::handle(const starting& syncer, time_point) {
  auto& one = peers_.at(syncer.peer).streams.at(syncer.stream);
  one.first_id = take_id();
  const auto bin = bin_of(syncer.stream);
  syncer::options options{.stream = syncer.stream,
                          .last = one.last,
                          .first_id = one.first_id,
                          .live = bin.has_value(),
                          .keeps = !bin,
                          .claim = one.claim};
  if (bin)
    options.fits = [from = one.from, bin](const digest& chunk) {
      return std::min(overlay::proximity(from, chunk), bin_count - 1) == bin;
    };
  return {syncer.peer, one.epoch, std::move(options), one.upload, bin_counted_on(syncer.stream, one)};
}

/// Otherwise the peer would keep the subscriptions, and it has room for only so many.
void downstream::end_run(const peer_id& peer, publisher& from, stream& ended) {
  const auto first_id = std::exchange(ended.first_id, 0);
  if (first_id == 0)
    return;
  ended.last = std::max(ended.last, ended.now.newest); // what has come since is not offered again
  ended.now.is_synced = false;
  for (const auto id : {first_id, first_id + 1}) {
    from.is_open ? effects_.push(outlet{peer, unsubscribe_frame(id)}) : from.left.push_back(id);
    release({peer, id});
  }
}

void downstream::stop(const peer_id& peer, publisher& from, stream& ended) {
  end_run(peer, from, ended);
  if (!ended.key.empty())
    effects_.push(stop_syncer{std::exchange(ended.key, {})});
}

void downstream::handle(const paused& syncer, time_point) {
  for (auto& [peer, from] : peers_)
    for (auto& [name, one] : from.streams)
      if (one.key == syncer.key)
        end_run(peer, from, one);
  count();
}

void downstream::handle(const delivering& from, time_point now) {
  const auto known = peers_.find(from.peer);
  if (known == peers_.end() || now - known->second.reassured_at < syncer::chunk_within / 4)
    return;
  known->second.reassured_at = now;
  for (const auto& [name, one] : known->second.streams)
    if (one.first_id != 0)
      effects_.push(reassure{one.key});
}

std::string downstream::syncer_of(const peer_id& peer, std::uint32_t id) const {
  if (const auto from = peers_.find(peer); from != peers_.end())
    for (const auto& [name, one] : from->second.streams)
      if (one.first_id != 0 && one.first_id == (id & ~1u))
        return one.key;
  return {};
}

void downstream::handle(const report& told, time_point) {
  if (syncer_of(told.peer, told.first_id).empty())
    return;
  auto& from = peers_.at(told.peer);
  const auto entry =
    std::ranges::find(from.streams, told.first_id, [](const auto& one) { return one.second.first_id; });
  const auto name = entry->first;
  auto& one = entry->second;
  const auto see = [&](const syncer::view& view) {
    one.now = view;
    if (bin_of(name))
      unflushed_[{told.peer, told.first_id}] = {name, view.complete_to};
    flush_soon();
    count();
  };
  const auto end = [&](const over& how) {
    const bool cannot_store = how.why == quit_reason::no_room || how.why == quit_reason::failed;
    if (how.why != quit_reason::complete && (file_of(name) || cannot_store))
      effects_.push(outlet{told.peer, refused_frame(name, how.why)}); // so the peer looks for another node
    if (how.again)
      return;
    stop(told.peer, from, one);
    from.streams.erase(entry);
    count();
  };
  std::visit(overloaded{see, end,
                        [&](const syncer::send& order) { effects_.push(outlet{told.peer, order.what}); },
                        [&](const syncer::release& batch) { release({told.peer, batch.id}); },
                        [&](const syncer::check& batch) {
                          if (requested_.add({{told.peer, batch.id}, batch.hashes}))
                            effects_.push(permit{one.key, batch});
                        }},
             told.news);
}

void downstream::release(const claims::owner& subscription) {
  for (auto& [who, chunks] : requested_.release(subscription))
    effects_.push(permit{syncer_of(who.first, who.second), {who.second, std::move(chunks)}});
}

// ---- what the peers are told

/// Peers answer the end of an unknown subscription with StreamQuit. That echo comes after all that they have
/// said before. So of two nodes that withdraw at the same time, at least one hears of it before it deletes.
void downstream::handle(const withdraw& order, time_point) {
  withdrawal_ = order.lasts;
  take_back_confirmations();
  echo_id_ = take_id();
  without_echo_.clear();
  for (const auto& [peer, from] : peers_)
    if (from.is_open && around_->place_of(peer)) {
      without_echo_.insert(peer);
      effects_.push(outlet{peer, unsubscribe_frame(echo_id_)});
    }
  without_echo_.empty() ? effects_.push(withdrawn{}) : effects_.push(arm{echo_timer, echo_within});
}

void downstream::handle(const from_peer<wire::StreamQuit>& quit, time_point) {
  if (quit.message->id() == echo_id_)
    stop_waiting_for(quit.peer);
}

void downstream::stop_waiting_for(const peer_id& peer) {
  if (without_echo_.erase(peer) > 0 && without_echo_.empty())
    effects_.push(withdrawn{});
}

void downstream::flush_soon() {
  if (unflushed_.empty() || std::exchange(is_flushing_, true))
    return;
  if (!withdrawal_.expired())
    return effects_.push(arm{flush_timer, flushed_every});
  flushing_ = std::exchange(unflushed_, {});
  effects_.push(flush{});
}

/// A peer only hears that its chunks are stored when a power cut cannot take them.
void downstream::handle(const flushed& answer, time_point) {
  for (const auto& [run, stored] : std::exchange(flushing_, {}))
    if (syncer_of(run.first, run.second).empty()) {
      continue;
    } else if (answer.is_durable) {
      effects_.push(outlet{run.first, stored_frame(stored.first, stored.second)});
    } else { // so a `put` on the peer looks for another node
      effects_.push(outlet{run.first, refused_frame(stored.first, quit_reason::failed)});
      unflushed_.emplace(run, stored);
    }
  effects_.push(arm{flush_timer, answer.is_durable ? flushed_every : flushed_again_after});
}

void downstream::expire(timer_id timer, time_point now) {
  if (timer == absent_timer) {
    handle(moved{around_}, now);
  } else if (timer == echo_timer) {
    if (const auto silent = std::exchange(without_echo_, {}); !silent.empty())
      effects_.push(withdrawn{{silent.begin(), silent.end()}});
  } else if (timer == flush_timer) {
    is_flushing_ = false;
    flush_soon();
  } else if (std::exchange(told_synced_, is_synced_) != is_synced_) {
    for (const auto& [peer, from] : peers_)
      effects_.push(outlet{peer, make_frame(wire::CreateChunksSynced, is_synced_, false, is_in_memory_)});
  }
}

/// A peer that sends another bin than the one that this node is in takes it for a neighbour. It may delete
/// its own copies when this node has confirmed them, whatever the depth is here.
/// Returns the bin of those chunks here, or bin_count.
std::size_t downstream::bin_counted_on(const stream_name& name, const stream& one) const {
  const auto bin = bin_of(name);
  const auto proximity = overlay::proximity(around_->self, one.from);
  return bin && !one.key.empty() && *bin != proximity ? std::min(*bin, proximity) : bin_count;
}

void downstream::count() {
  auto first = bin_count;
  for (const auto& [peer, from] : peers_)
    for (const auto& [name, one] : from.streams)
      first = std::min(first, bin_counted_on(name, one));
  if (std::exchange(counted_on_, first) != first)
    effects_.push(counted_on{first});
  const auto state = snapshot();
  effects_.push(changed{state.lag});
  if (std::exchange(is_synced_, state.is_synced) != state.is_synced)
    effects_.push(arm{synced_timer, synced_told_after});
}

sync_state downstream::snapshot() const {
  sync_state state{{}, {}, !around_->full.empty(), around_->is_light};
  for (const auto& [peer, from] : peers_) {
    if (from.is_open)
      state.peers.emplace(peer, from.is_synced);
    for (const auto& [name, one] : from.streams)
      if (const auto bin = bin_of(name); bin && !one.key.empty()) {
        state.streams.push_back({peer, *bin, one.now});
        state.lag += one.now.lag;
        state.is_synced = state.is_synced && one.now.is_synced;
      }
  }
  return state;
}

} // namespace troupe::chunks
