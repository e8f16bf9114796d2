// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/router.hpp"

#include "messages/codec/peer_record.hpp"

#include <algorithm>
#include <utility>

namespace troupe::pubsub {
namespace {

constexpr timer_id retry_timer{1};
constexpr timer_id router_heartbeat_timer{2};
constexpr timer_id announce_timer{3};
constexpr duration resubscribe_within = std::chrono::seconds{2};
constexpr backoff_options retry_wait{.min = std::chrono::seconds{1}, .max = std::chrono::minutes{1}};

} // namespace

router::router(options chosen, random_stream rng)
  : options_(std::move(chosen)), rng_(rng), scores_(options_.scores),
    announcer_(std::max<std::size_t>(options_.with.ihave_ids_max / options_.with.ihave_messages_max, 1),
               rng.split("announcer")) {}

// ---- peers and streams

void router::handle(const connected& who, time_point now) {
  const auto record = scores_.connect(who.peer, who.address, now);
  if (!peers_.contains(who.peer))
    record->unwanted.reset(rng_.split("unwanted"));
  peers_.try_emplace(who.peer,
                     peer_state{who, backoff{retry_wait, rng_.split(short_name(who.peer))}, record});
  if (!std::exchange(is_beating_, true))
    effects_.push(arm{router_heartbeat_timer, options_.with.heartbeat});
}

void router::handle(const identified& who, time_point now) {
  const auto known = peers_.find(who.peer);
  if (known == peers_.end())
    return;
  auto& peer = known->second;
  peer.speaks_gossipsub = who.speaks_gossipsub;
  peer.record->ids.of_agent = who.ids_of_agent;
  peer.signed_record = who.signed_record;
  for (const auto& name : peer.topics)
    tell_came(peer, name);
  open(peer, now);
}

void router::handle(const disconnected& who, time_point now) {
  if (const auto known = peers_.extract(who.peer)) {
    tell_went(known.mapped());
    known.mapped().record->unwanted.reset(
      rng_.split("unwanted")); // the scoreboard may keep the record for long
  }
  announcer_.forget(who.peer);
  scores_.disconnect(who.peer, now);
}

void router::open(peer_state& to, time_point now) {
  // Without topics there is nothing to say.
  const bool in_use = !topics_.empty() || !to.topics.empty();
  if (to.stream != stream_state::closed || to.retry_at || !(to.speaks_gossipsub || to.has_opened_stream) ||
      !in_use)
    return;
  to.stream = stream_state::opening;
  to.since = now;
  effects_.push(open_stream{to.is.peer});
}

void router::handle(const stream_opened& up, time_point now) {
  const auto known = peers_.find(up.to);
  if (known == peers_.end())
    return;
  auto& to = known->second;
  tell_went(to); // if the stream has moved, the peer may have restarted and left all meshes
  to.stream = stream_state::open;
  to.since = now;
  to.speaks = up.speaks;
  rpc_writer hello;
  for (const auto& [name, how] : topics_)
    if (how == usage::subscribed)
      hello.subscribe(name, true);
  if (!hello.empty())
    effects_.push(send_rpc{up.to, std::move(hello)});
  for (const auto& [name, how] : topics_)
    tell_came(to, name);
  for (const auto& name : std::exchange(to.early_grafts, {}))
    if (topics_.contains(name))
      effects_.push(tell_topic{name, topic::received{to.record, encode(topic_rpc{.graft = true})}});
}

void router::handle(const stream_closed& down, time_point now) {
  const auto known = peers_.find(down.to);
  if (known == peers_.end())
    return;
  auto& to = known->second;
  if (down.is_link_lost && to.stream == stream_state::open) {
    to.stream = stream_state::moving;
    return effects_.push(open_stream{down.to});
  }
  tell_went(to);
  announcer_.forget(down.to);
  to.stream = stream_state::closed;
  const auto wait = to.retries.failed_after(now - to.since);
  to.retry_at = now + wait;
  effects_.push(arm{retry_timer, duration::zero()}); // which finds out when the next one is due
}

void router::retry_streams(time_point now) {
  std::optional<time_point> next;
  for (auto& [peer, one] : peers_) {
    if (one.retry_at && *one.retry_at <= now) {
      one.retry_at.reset();
      open(one, now);
    }
    if (one.retry_at)
      next = std::min(next.value_or(*one.retry_at), *one.retry_at);
  }
  if (next)
    effects_.push(arm{retry_timer, *next - now});
}

// ---- timers

void router::expire(timer_id timer, time_point now) {
  if (timer == retry_timer)
    retry_streams(now);
  else if (timer == router_heartbeat_timer)
    heartbeat(now);
  else
    send_announcements();
}

void router::heartbeat(time_point now) {
  scores_.heartbeat(now);
  for (auto& line : scores_.take_changes([this](const peer_id& peer) { return peers_.at(peer).is.direct; }))
    effects_.push(std::move(line));
  suggestions_tried_ = 0;
  for (auto& [peer, one] : peers_) {
    one.used = {};
    if (now >= one.confirm_by)
      drop_unconfirmed(one, now);
    one.record->unwanted.shift();
    one.record->ids_requested.store(0, std::memory_order_relaxed);
    one.record->bytes_requested.store(0, std::memory_order_relaxed);
  }
  is_beating_ = !peers_.empty();
  if (is_beating_)
    effects_.push(arm{router_heartbeat_timer, options_.with.heartbeat});
}

void router::handle(announcement news, time_point) {
  std::erase_if(news.to, [&](const peer_id& peer) { return !peers_.contains(peer); });
  announcer_.add(std::move(news));
  if (!is_announcer_pausing_)
    send_announcements();
}

void router::send_announcements() {
  is_announcer_pausing_ = !announcer_.empty();
  for (auto& [peer, rpc] : announcer_.take_round())
    effects_.push(send_rpc{peer, std::move(rpc)});
  // Stay one RPC below the peer's limit for a heartbeat, as network delays can bunch RPCs together.
  const auto rounds = std::max<std::size_t>(options_.with.ihave_messages_max - 1, 1);
  if (is_announcer_pausing_)
    effects_.push(arm{announce_timer, options_.with.heartbeat / static_cast<duration::rep>(rounds)});
}

// ---- subscriptions

/// The subscriptions stay for a moment, or a stream that only moves to another link would lose messages.
void router::handle(const resubscribing& who, time_point now) {
  if (const auto known = peers_.find(who.peer); known != peers_.end()) {
    known->second.unconfirmed = known->second.topics;
    known->second.confirm_by = now + resubscribe_within;
  }
}

void router::drop_unconfirmed(peer_state& who, time_point now) {
  for (const auto& name : std::exchange(who.unconfirmed, {}))
    subscribed(who, {false, name}, now);
}

void router::handle(const peer_opened_stream& by, time_point now) {
  if (const auto known = peers_.find(by.from); known != peers_.end()) {
    known->second.has_opened_stream = true;
    open(known->second, now);
  }
}

void router::subscribed(peer_state& who, const subscription_change& told, time_point now) {
  const std::string name{told.topic};
  who.unconfirmed.erase(name);
  if (!told.on) {
    who.early_grafts.erase(name);
    if (who.topics.erase(name) > 0)
      tell_came(who, name);
    return;
  }
  if (name.empty() || who.topics.contains(name))
    return;
  if (name.size() > topic_size_max || who.topics.size() >= subscriptions_max)
    return effects_.push(refused{who.is.peer, refused::reason::too_many_subscriptions});
  who.topics.insert(name);
  tell_came(who, name);
  open(who, now); // so that a message can be published at any time
}

void router::tell_came(const peer_state& who, const std::string& name) {
  if (who.stream == stream_state::open && topics_.contains(name))
    effects_.push(tell_topic{name, topic::peer_came{{.peer = who.is.peer,
                                                     .subscribed = who.topics.contains(name),
                                                     .dialled = who.is.dialled,
                                                     .direct = who.is.direct,
                                                     .speaks = who.speaks,
                                                     .record = who.record,
                                                     .signed_record = who.signed_record}}});
}

void router::tell_went(const peer_state& who) {
  if (who.stream != stream_state::open && who.stream != stream_state::moving)
    return;
  for (const auto& [name, how] : topics_)
    effects_.push(tell_topic{name, topic::peer_went{who.is.peer}});
}

void router::handle(const use& how, time_point now) {
  const auto before = usage_of(how.topic);
  if (how.how == before)
    return;
  if (how.how == usage::none)
    topics_.erase(how.topic);
  else
    topics_.insert_or_assign(how.topic, how.how);
  const bool now_subscribed = how.how == usage::subscribed;
  for (auto& [peer, one] : peers_) {
    open(one, now);
    if (one.stream != stream_state::open)
      continue;
    if (now_subscribed != (before == usage::subscribed)) {
      rpc_writer news;
      news.subscribe(how.topic, now_subscribed);
      effects_.push(send_rpc{peer, std::move(news)});
    }
    if (before == usage::none)
      tell_came(one, how.topic);
  }
}

void router::handle(const topic_restarted& which, time_point) {
  for (const auto& [peer, one] : peers_)
    tell_came(one, which.name);
}

// ---- RPCs

void router::handle(const received& came, time_point now) {
  const auto known = peers_.find(came.from);
  if (known == peers_.end())
    return;
  auto& from = known->second;
  auto what = decode_rpc(came.rpc);
  if (!what)
    return effects_.push(refused{came.from, refused::reason::malformed});
  for (const auto& each : what->subscriptions)
    subscribed(from, each, now);
  if (!what->subscriptions.empty()) // A new stream begins with all of them.
    drop_unconfirmed(from, now);
  if (!from.is.direct && from.record->score() < options_.scores.with.graylist_threshold)
    return effects_.push(refused{came.from, refused::reason::graylisted});
  apply_budgets(from, *what);
  const auto& own_ids = what->ihave.empty() ? what->idontwant : what->ihave.front().ids; // an IWANT has ours
  if (const auto form = received_id{own_ids.empty() ? byte_view{} : own_ids.front()}.form;
      form != message_ids::automatic)
    from.record->ids.used = form;
  split_by_topic(from, *what, now);
  if (!what->idontwant.empty())
    from.record->unwanted.add(what->idontwant);
}

/// Removes the control messages for which the peer has no budget left in this heartbeat.
void router::apply_budgets(peer_state& from, rpc& what) {
  const auto limit = [&](auto& entries, std::size_t& used, std::size_t budget) {
    if (entries.size() > budget - used) {
      entries.resize(budget - used);
      effects_.push(mesh::observed{from.is.peer, conduct::excess});
    }
    used += entries.size();
  };
  const auto& with = options_.with;
  limit(what.iwant, from.used.iwant_ids, 2 * with.ihave_ids_max); // two of its heartbeats may fall into one
  limit(what.idontwant, from.used.idontwant_ids, with.idontwant_messages_max * with.idontwant_ids_max);
  if (!what.ihave.empty() && ++from.used.ihave_rpcs > with.ihave_messages_max) {
    what.ihave.clear();
    effects_.push(mesh::observed{from.is.peer, conduct::excess});
  }
}

void router::split_by_topic(peer_state& from, rpc& what, time_point now) {
  std::map<std::string_view, topic_rpc> parts;
  const auto part_of = [&](std::string_view name) -> topic_rpc* {
    if (topics_.contains(name))
      return &parts[name];
    effects_.push(refused{from.is.peer, refused::reason::foreign_topic});
    return nullptr;
  };
  for (const auto& each : what.messages)
    if (auto* part = part_of(each.topic))
      part->messages.push_back(each.encoded);
  for (const auto& each : what.ihave)
    if (auto* part = part_of(each.topic))
      part->ihave.insert(part->ihave.end(), each.ids.begin(), each.ids.end());
  for (auto& each : what.prune)
    if (auto* part = part_of(each.topic)) {
      from.early_grafts.erase(std::string{each.topic});
      try_suggested(from, std::exchange(each.peers, {}));
      part->prune = each;
    }
  for (const auto name : what.graft)
    if (auto* part = part_of(name)) {
      subscribed(from, {true, name}, now); // it follows from the GRAFT, if the peer has not said so
      part->graft = from.stream == stream_state::open;
      if (!part->graft && from.topics.contains(name))
        from.early_grafts.emplace(name);
    }
  const auto tell = [&](std::string_view name, const flat<wire::TopicRpc>& part) {
    effects_.push(tell_topic{std::string{name}, topic::received{from.record, part}});
  };
  for (const auto& [name, part] : parts)
    tell(name, encode(part));
  if (!what.iwant.empty())
    for (const auto part = encode(topic_rpc{.iwant = std::move(what.iwant)});
         const auto& [name, how] : topics_)
      tell(name, part);
}

/// Only addresses that the suggested peer has signed itself are dialled.
void router::try_suggested(const peer_state& from, std::vector<suggested_peer> peers) {
  if (peers.empty() || from.record->score() < options_.scores.with.exchange_threshold)
    return;
  const auto most = std::min(suggestions_max, suggestions_tried_ + options_.with.exchanged_peers);
  for (; !peers.empty() && suggestions_tried_ < most; peers.pop_back()) {
    std::swap(peers.back(), peers[rng_.below(peers.size())]);
    const auto peer = peer_id::from_multihash(peers.back().id);
    if (!peer || *peer == options_.self || peers_.contains(*peer))
      continue;
    ++suggestions_tried_;
    if (auto record = verify_signed_peer_record(peers.back().signed_record); record && record->peer == *peer)
      effects_.push(dial{*peer, std::move(record->addresses)});
  }
}

router::usage router::usage_of(std::string_view topic) const {
  const auto known = topics_.find(topic);
  return known == topics_.end() ? usage::none : known->second;
}

bool router::has_subscribers(std::string_view topic) const {
  return std::ranges::any_of(peers_, [&](const auto& one) {
    return one.second.stream == stream_state::open && one.second.topics.contains(topic);
  });
}

std::map<std::string, std::size_t> router::snapshot() const {
  std::map<std::string, std::size_t> made;
  for (const auto& [peer, one] : peers_)
    if (one.stream == stream_state::open)
      for (const auto& name : one.topics)
        ++made[name];
  return made;
}

} // namespace troupe::pubsub
