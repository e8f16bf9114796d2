// SPDX-License-Identifier: BSD-3-Clause
// The actor of the router machine. It supervises the actors of the topics.
#include "actors/pubsub/router_actor.hpp"

#include "actors/runtime/shell/shell.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/sha256.hpp"

#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <cctype>
#include <cmath>

namespace troupe::pubsub {
namespace {

constexpr std::uint32_t malformed_cost = 20;
constexpr std::uint32_t crash_cost = 25;
constexpr std::chrono::seconds status_limit{1};
constexpr std::chrono::seconds look_again_after{1};

struct topic_restarted {
  std::string name;
};
struct look_at_all_users {};
using outlet_watcher = handle<takes<outlet_opened>, takes<outlet_closed>, takes<outlet_drained>>;
using inside =
  with_timers<pubsub_handle>::extend_with<outlet_watcher, peer::stream_taker, peer::connection_watcher,
                                          topic_owner>::extend<takes<topic_restarted>,
                                                               takes<look_at_all_users>>;
using self_pointer = self_ptr<inside, struct state>;

/// Carries out the machine's effects.
struct wiring {
  self_pointer self;
  void operator()(const router::open_stream& order) const;
  void operator()(router::send_rpc order) const;
  void operator()(router::tell_topic order) const;
  void operator()(const router::refused& what) const;
  void operator()(router::dial order) const;
  void operator()(const mesh::observed& seen) const;
};

struct state {
  struct place {
    std::string key; ///< of the topic's actor
    std::size_t lives = 0;
    bool used = false; ///< a message was published since it was last idle
  };

  std::optional<router_setup> with;
  std::optional<shell<router, inside, wiring>> core;
  std::optional<supervisor> children;
  std::map<std::string, place, std::less<>> places;
  std::optional<outlets> out;
  std::vector<peer::stream> silent; ///< of peers, on which no complete RPC has come
  /// Streams of peers, and what came on them, before the news of their connection. That takes a longer way.
  /// The messages keep their credit, which limits them.
  std::multimap<peer_id, peer::stream_messages> early;
  // While a run of RPCs is handled, their parts are collected for each topic.
  const peer::stream_messages* run = nullptr;
  std::map<std::string, rpcs_came> parts;
  static inline const char* name = "pubsub";

  topic_handle find(std::string_view topic) const;
  topic_handle ensure(self_pointer self, const std::string& topic);
  void use(self_pointer self, const std::string& topic);
  void end_subscription(const std::string& topic);
  void publish(self_pointer self, publish_order& order);
  void forget(self_pointer self, const std::string& topic);
  void send_parts(self_pointer self, const std::string& topic);
  void take(self_pointer self, const peer::stream_messages& came);
  void take(const peer::stream_opened& up);
  void take(const peer::stream_closed& gone);
  void take(self_pointer self, const peer::connected& who);
  void hear(const peer::stream& on) {
    if (std::erase(silent, on) > 0)
      with->kept->silent = silent.size();
  }
  reply<topic_reports> report(self_pointer self);
};

// ---- streams

void wiring::operator()(const router::open_stream& order) const {
  send(self, self->state.with->links.peers, self->state.out->open(order.to));
}

void wiring::operator()(router::send_rpc order) const {
  if (const auto to = self->state.out->find(order.to))
    to->send(std::move(order.what));
}

void wiring::operator()(const router::refused& what) const {
  const auto& state = self->state;
  topic_counters::add(state.with->kept->refused[static_cast<std::size_t>(what.why)]);
  if (what.why != router::refused::reason::malformed)
    return;
  send(self, state.with->links.peers,
       peer::misbehaved{what.from, "malformed pubsub message", malformed_cost});
  state.run->on.reset();
}

void wiring::operator()(router::dial order) const {
  send(self, self->state.with->links.peers, peer::reach{order.peer, std::move(order.addresses)});
}

void wiring::operator()(const mesh::observed& seen) const {
  topic_counters::add(self->state.with->kept->topic_counts->seen[static_cast<std::size_t>(seen.what)]);
}

// ---- topics

topic_handle state::find(std::string_view topic) const {
  const auto known = places.find(topic);
  return known == places.end() ? topic_handle{}
                               : caf::actor_cast<topic_handle>(children->find(known->second.key));
}

/// A part of the actor's name, which appears in logs.
std::string key_of(const std::string& topic) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  if (topic.size() <= 64 && std::ranges::all_of(topic, is_plain))
    return topic;
  return to_hex(byte_view{sha256(as_bytes(topic))}.first(4));
}

/// The actor of the topic, which is started if necessary. Null: too many topics are in use.
topic_handle state::ensure(self_pointer self, const std::string& topic) {
  if (const auto known = places.find(topic); known != places.end())
    return find(topic);
  if (places.size() >= topics_max)
    return {};
  auto key = key_of(topic);
  while (children->find(key)) // the last one is still stopping
    key += "+";
  places[topic].key = key;
  const auto start = [this, self, topic](caf::actor_system& system, const node_context& context) {
    auto options = with->settings.options_of(topic);
    options.self = with->links.self;
    if (const auto own = with->kept->users->choice_for(topic)) {
      options.with_signatures = own->with_signatures;
      options.with = own->with;
    }
    const auto& keys = with->settings.keys;
    const auto made =
      spawn_topic(system, context,
                  {std::move(options), with->links.desk, topic_owner{self}, with->kept->topic_counts,
                   with->kept->users->of(topic), [news = with->links.news] { news("pubsub"); },
                   keys.contains(topic) ? std::optional{keys.at(topic)} : std::nullopt});
    send(self, made, users_changed{});
    if (places[topic].lives++ > 0)
      send(self, handle<takes<topic_restarted>>{self}, topic_restarted{topic});
    return made;
  };
  if (!children->add(make_child({.key = key}, start)))
    places.erase(topic);
  return find(topic);
}

/// Subscribes or unsubscribes, depending on who uses the topic now.
void state::use(self_pointer self, const std::string& topic) {
  const auto users = with->kept->users->of(topic);
  if (users->empty() && !places.contains(topic))
    return;
  with->links.news("pubsub");
  // Peers have to hear of a subscription before the topic's GRAFTs, and of its end after the PRUNEs.
  ensure(self, topic);
  if (!places.contains(topic))
    core->context().line(log_level::warn, "too many topics are in use: " + printable(topic) + " has to wait");
  else if (!users->subscribers.empty())
    core->feed(router::use{topic, router::usage::subscribed});
  else if (core->machine().usage_of(topic) == router::usage::none)
    core->feed(router::use{topic, router::usage::publish_only});
  send(self, find(topic), users_changed{});
}

void state::end_subscription(const std::string& topic) {
  if (core->machine().usage_of(topic) != router::usage::subscribed ||
      !with->kept->users->of(topic)->subscribers.empty())
    return;
  core->feed(router::use{topic, router::usage::publish_only});
  with->links.news("pubsub");
}

void state::publish(self_pointer self, publish_order& order) {
  auto known = places.find(order.topic);
  if (known == places.end()) {
    if (!core->machine().has_subscribers(order.topic)) // not worth an actor
      return order.who->end(unexpected(explained{nobody_listens}));
    ensure(self, order.topic);
    known = places.find(order.topic);
    if (known == places.end())
      return order.who->end(unexpected(explained{"too many topics are in use"}));
    core->feed(router::use{order.topic, router::usage::publish_only});
  }
  const auto to = caf::actor_cast<topic_handle>(children->find(known->second.key));
  if (!to)
    return order.who->end(unexpected(explained{"the topic is restarting: try again"}));
  known->second.used = true;
  send(self, to, std::move(order));
}

/// Nobody needs the topic any more, unless a message has just been sent to it.
void state::forget(self_pointer self, const std::string& topic) {
  const auto known = places.find(topic);
  if (known == places.end() || std::exchange(known->second.used, false) ||
      !with->kept->users->of(topic)->empty())
    return;
  core->feed(router::use{topic, router::usage::none});
  (void)children->remove(known->second.key);
  places.erase(known);
  for (const auto& other : with->kept->users->used())
    if (!places.contains(other)) // it has waited for room
      return use(self, other);
}

void wiring::operator()(router::tell_topic order) const {
  auto& state = self->state;
  if (auto* what = std::get_if<topic::received>(&order.what)) {
    auto& collected = state.parts[order.name];
    collected.from = std::move(what->from);
    collected.rpcs.push_back(std::move(what->rpc));
    if (!state.run) // a GRAFT that has waited for the stream
      state.send_parts(self, order.name);
    return;
  }
  state.send_parts(self, order.name); // they came before
  const auto to = state.find(order.name);
  if (const auto* gone = std::get_if<topic::peer_went>(&order.what))
    return send(self, to, *gone);
  const auto& who = std::get<topic::peer_came>(order.what).who;
  if (auto queue = state.out->find(who.peer))
    send(self, to, peer_came{who, std::move(queue)});
}

void state::send_parts(self_pointer self, const std::string& topic) {
  auto ready = parts.extract(topic);
  if (!ready)
    return;
  if (run)
    ready.mapped().credit = run->credit;
  send(self, find(topic), std::move(ready.mapped()));
}

void state::take(const peer::stream_opened& up) {
  silent.push_back(up.on);
  with->kept->silent = silent.size();
  if (!core->machine().is_connected(up.peer))
    early.emplace(up.peer, peer::stream_messages{up.on, up.peer, {}, nullptr});
  else if (out->peer_opened_stream(up.peer, up.on))
    core->feed(router::resubscribing{up.peer});
  core->feed(router::peer_opened_stream{up.peer});
}

void state::take(const peer::stream_closed& gone) {
  hear(gone.on);
  std::erase_if(early, [&](const auto& entry) { return entry.second.on == gone.on; });
  if (out->peer_closed_stream(gone.peer, gone.on))
    core->feed(router::resubscribing{gone.peer});
}

void state::take(self_pointer self, const peer::connected& who) {
  core->feed(router::connected{who.peer, who.dialled == peer::direction::outbound,
                               with->settings.direct_peers.contains(who.peer), who.remote_address});
  for (auto [next, end] = early.equal_range(who.peer); next != end; next = early.erase(next)) {
    core->feed(router::peer_opened_stream{who.peer});
    if (next->second.run)
      take(self, next->second);
    else
      out->peer_opened_stream(who.peer, next->second.on);
  }
}

void state::take(self_pointer self, const peer::stream_messages& came) {
  hear(came.on);
  if (!core->machine().is_connected(came.peer)) {
    early.emplace(came.peer, came);
    return;
  }
  run = &came;
  came.each([&](byte_view rpc) { core->feed_from(came.peer, router::received{came.peer, rpc}); });
  while (!parts.empty())
    send_parts(self, std::string{parts.begin()->first});
  run = nullptr;
}

// ---- status

/// What the topics tell. Answers when the last request for it is over.
struct gathered_reports {
  std::map<std::string, topic_report> all;
  caf::typed_response_promise<topic_reports> answer;

  ~gathered_reports() {
    topic_reports made;
    for (auto& [name, one] : all)
      made.push_back(std::move(one));
    answer.deliver(std::move(made));
  }
};

reply<topic_reports> state::report(self_pointer self) {
  const auto so_far = std::make_shared<gathered_reports>();
  so_far->answer = self->make_response_promise<topic_reports>();
  auto answer = so_far->answer;
  for (const auto& [topic, subscribers] : core->snapshot())
    so_far->all[topic] = {topic, false, subscribers};
  for (const auto& [topic, actor] : places) {
    auto& one = so_far->all[topic];
    one.name = topic;
    if (const auto from = find(topic))
      request(self, from, status_limit, get_status{})
        .then(
          [so_far, &one](topic::status& told) {
            one.subscribed = told.joined;
            one.peers = std::move(told.peers);
          },
          [so_far](const caf::error&) {});
  }
  return answer;
}

supervisor_hooks hooks_of(self_pointer self) {
  return {[self](const peer_id& who, const std::string& why) {
            send(self, self->state.with->links.peers, peer::misbehaved{who, why, crash_cost, true});
          },
          {}};
}

/// Subscribes to connections, and serves the streams of other peers.
void listen(self_pointer self, const router_setup& setup) {
  send(self, setup.links.peers, peer::watch_connections{setup.address});
  auto served = peer::serve_streams(protocols(), peer::stream_taker{self}, {.message_max = rpc_size_max});
  served.what.limits.inbound_per_peer = 2; // an old one may still be open
  served.is_background = true;
  send(self, setup.links.peers, std::move(served));
  for (const auto& [who, address] : setup.settings.direct_peers)
    send(self, setup.links.peers, peer::connect{{address}});
}

router make_router(const node_context& context, const router_setup& setup) {
  const auto rate = [context, users = setup.kept->users](const peer_id& peer) {
    double sum = 0;
    for (const auto all = users->ratings.now(); const auto& [id, rating] : *all)
      try {
        sum += rating(peer);
      } catch (const std::exception& why) {
        context.line(log_level::error, std::string{"a rating of peers has failed: "} + why.what());
      }
    return std::isfinite(sum) ? sum : 0;
  };
  const auto& all_topics = setup.settings.all_topics;
  return {{setup.links.self, all_topics.with, {all_topics.scoring, rate, setup.settings.shared_addresses}},
          context.rng.split("router")};
}

router::identified identity_of(const peer::identified& who) {
  const auto& record = who.told->signed_record;
  return {who.peer, std::ranges::find_first_of(protocols(), who.told->protocols) != protocols().end(),
          record.empty() ? nullptr : std::shared_ptr<const bytes>{who.told, &record},
          ids_of_agent(who.told->agent_version)};
}

inside::behavior_type router_actor(self_pointer self, node_context context, const router_setup& setup) {
  auto& state = self->state;
  state.with = setup;
  const auto tell = [me = outlet_watcher{self}](outlet_news news) {
    std::visit([&](auto& one) { post(me, std::move(one)); }, news);
  };
  const auto post_order = [peers = setup.links.peers](peer::open_stream order) {
    post(peers, std::move(order));
  };
  state.out.emplace(tell, post_order, context.clock, setup.kept->queued);
  auto& core = state.core.emplace(self, context, ticket_desk{}, make_router(context, setup), wiring{self});
  state.children.emplace(self, context, supervision_options{}, std::vector<child>{}, hooks_of(self));
  state.children->start();
  for (const auto& name : setup.kept->users->used())
    state.use(self, name);
  // Some may have come while this actor started, when its address did not work yet.
  send_after(self, handle<takes<look_at_all_users>>{self}, look_again_after, look_at_all_users{});
  listen(self, setup);
  return {[&state, self](publish_order& order) { state.publish(self, order); },
          [&state, self](const look_at_users& of) { state.use(self, of.topic); },
          [&state, self](get_topics) { return state.report(self); },
          [&core](get_scores) { return core.machine().scores(); },
          [&core](announcement& news) { core.feed(std::move(news)); },
          [&state](const topic_left& which) { state.end_subscription(which.name); },
          [&state, &core](timer_fired fired) {
            core.wake(fired);
            state.children->wake(fired);
          },
          [&state, &core](outlet_opened& up) {
            if (state.out->take(up))
              core.feed(router::stream_opened{up.to, up.speaks});
          },
          [&state, &core](const outlet_closed& down) {
            if (state.out->take(down))
              core.feed(router::stream_closed{down.to, down.is_link_lost});
          },
          [&state, self](outlet_drained ready) {
            for (const auto& [name, place] : state.places)
              send(self, state.find(name), ready);
          },
          [&state](const peer::stream_opened& up) { state.take(up); },
          [&state, self](const peer::stream_messages& came) { state.take(self, came); },
          [](const peer::stream_drained&) {},
          [](const peer::stream_finished& by) { by.on.close(); },
          [&state](const peer::stream_closed& gone) { state.take(gone); },
          [&state, self](const peer::connected& who) { state.take(self, who); },
          [&state, &core](const peer::identified& who) {
            core.feed(identity_of(who));
            if (core.machine().is_connected(who.peer))
              state.out->identified(who.peer, who.told->agent_version);
          },
          [&state, &core](const peer::disconnected& who) {
            core.feed(router::disconnected{who.peer});
            state.out->forget(who.peer);
          },
          [&state, self](const topic_idle& which) { state.forget(self, which.name); },
          [&core](const topic_restarted& which) { core.feed(router::topic_restarted{which.name}); },
          [&state, self](look_at_all_users) {
            for (const auto& name : state.with->kept->users->used())
              state.use(self, name);
          }};
}

} // namespace

pubsub_handle spawn_router(caf::actor_system& system, const node_context& context, router_setup setup) {
  return spawn(system, context, router_actor, std::move(setup));
}

} // namespace troupe::pubsub
