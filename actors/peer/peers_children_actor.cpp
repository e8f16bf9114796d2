// SPDX-License-Identifier: BSD-3-Clause
// The peers actor: supervision of the peer actors, and what they report.
#include "actors/peer/peers_shell_actor.hpp"
#include "messages/codec/hex.hpp"

#include <algorithm>

namespace troupe::peer {

using transport::transport_errc;

supervisor_hooks peers_shell::hooks() {
  return {[this](const peer_id& who, const std::string& why) {
            context_.line(log_level::warn, short_name(who) + ": " + why);
            charge(who, crash_cost);
          },
          [this](const child_down& down) { child_ended(down); }};
}

peer_handle peers_shell::child_of(const peer_id& who) const {
  const auto known = peers_.find(who);
  return known == peers_.end() ? peer_handle{}
                               : caf::actor_cast<peer_handle>(children_.find(known->second.key));
}

peer_handle peers_shell::ensure(const peer_id& who) {
  if (peers_.contains(who))
    return child_of(who);
  if (peers_.size() >= options_.peers_max && !make_room(false)) {
    context_.line(log_level::warn,
                  "no room for " + short_name(who) + ": all others are in session or wanted");
    return {};
  }
  auto key = short_name(who);
  if (keys_.contains(key) ||
      children_.find(key)) // used by another peer, or by an actor that is still stopping
    key += "-" + std::to_string(memory_.lives + 1);
  auto& made = peers_[who];
  made.key = key;
  made.since = now();
  const auto started =
    children_.add(make_child({.key = key, .kind = restart::transient},
                             [this, who](caf::actor_system& system, const node_context& context) {
                               return spawn_peer(system, options_.unit, context, setup_for(who));
                             }));
  if (!started) {
    context_.line(log_level::warn,
                  "no room for " + short_name(who) + ": " + std::string{name_of(started.error())});
    peers_.erase(who);
    return {};
  }
  keys_.emplace(key, who);
  memory_.book.seen(who, now());
  memory_.book.hold(who, true);
  return child_of(who);
}

bool peers_shell::make_room(bool linked) {
  // Introduced peers may be dropped. Otherwise those that never return would fill the table.
  const auto stays = [&](const auto& one) {
    return one.second.joined || (linked && one.second.links.empty()) || is_needed(one.first) ||
           one.second.links.is_pinned();
  };
  const auto use = [this](const auto& one) {
    return std::tuple{memory_.introduced.contains(one.first), !one.second.links.empty(), one.second.since};
  };
  auto least = peers_.end();
  for (auto at = peers_.begin(); at != peers_.end(); ++at)
    if (!stays(*at) && (least == peers_.end() || use(*at) < use(*least)))
      least = at;
  if (least == peers_.end())
    return false;
  const auto who = least->first;
  context_.line(log_level::debug, short_name(who) + " makes room for another peer");
  memory_.introduced.erase(who);
  forget(who, transport_errc::too_many_connections);
  return true;
}

void peers_shell::forget(const peer_id& who, transport_errc why) {
  close_links(who, why);
  say_left(who);
  say_disconnected(who);
  desk_.forget_peer(who);
  const auto known = peers_.extract(who);
  for (const auto& [which, link] : known.mapped().links.all)
    links_.erase(which);
  keys_.erase(known.mapped().key);
  memory_.book.hold(who, false);
  static_cast<void>(children_.remove(known.mapped().key));
}

peer_setup peers_shell::setup_for(const peer_id& who) {
  peer_setup setup;
  setup.self = options_.network->self();
  setup.session.remote = who;
  setup.session.network_id = options_.network_id;
  setup.session.version_max = options_.version_max;
  setup.session.features = options_.features;
  // Unique over restarts of the actor (by the count) and of the process (by the random seed). Wall time is
  // not enough, as a clock may be set back. It helps when a run is repeated with the same seed.
  const auto life = (context_.clock->wall_ms() << 20) | (++memory_.lives & 0xfffff);
  setup.session.boot = incarnation{life ^ context_.rng.split("incarnation").next()};
  setup.lanes = memory_.lanes;
  peers_.at(who).life = setup.session.boot;
  setup.kept = is_redialled(who);
  setup.banned_until = memory_.book.banned_until(who);
  setup.news = news_taker{self_};
  setup.retained = options_.retained;
  setup.address_of = options_.address_of;
  setup.counters = options_.counters;
  setup.held_bytes = held_bytes_;
  return setup;
}

void peers_shell::child_ended(const child_down& down) {
  const auto known = keys_.find(down.key);
  if (known == keys_.end())
    return;
  const auto who = known->second;
  if (!down.comes_back)
    return forget(who, transport_errc::closed_locally);
  // The restarted actor has no links, so close the old ones.
  close_links(who, transport_errc::closed_locally);
  say_left(who);
  desk_.forget_peer(who);
  ++options_.counters->restarts;
}

void peers_shell::close_links(const peer_id& who, transport_errc why) {
  if (const auto known = peers_.find(who); known != peers_.end())
    for (const auto& [which, on] : known->second.links.all)
      on.link->close(why);
}

void peers_shell::keep(const peer_id& who, const std::vector<multiaddr>& addresses) {
  if (who == options_.network->self()) {
    context_.line(log_level::warn, "refused to connect to ourselves");
    return;
  }
  const bool is_new = !peers_.contains(who);
  memory_.kept.insert(who);
  memory_.introduced.erase(who);
  memory_.book.shun(who, false, now());
  const auto to = ensure(who);
  if (!to) {
    memory_.kept.erase(who);
    return;
  }
  peers_.at(who).introduced = false;
  memory_.book.found_at(who, addresses, now());
  if (!is_new)
    send(self_, to, peer_order{keep_peer{}});
}

void peers_shell::drop(const peer_id& who) {
  memory_.introduced.erase(who);
  const auto known = peers_.find(who);
  if (known == peers_.end())
    return;
  known->second.introduced = false;
  if (known->second.links.empty())
    forget(who, transport_errc::closed_locally);
  else
    send(self_, child_of(who), peer_order{drop_peer{}});
}

void peers_shell::look_after(const peer_id& who) {
  if (who == options_.network->self() || !is_redialled(who))
    return;
  if (peers_.contains(who))
    send(self_, child_of(who), peer_order{keep_peer{}});
  else if (!memory_.book.addresses(who).empty())
    ensure(who);
}

void peers_shell::let_go(const peer_id& who) {
  const auto known = peers_.find(who);
  if (known == peers_.end() || is_redialled(who))
    return;
  if (known->second.links.empty() && !known->second.was_joined)
    forget(who, transport_errc::closed_locally);
  else
    send(self_, child_of(who), peer_order{release_peer{}});
}

void peers_shell::charge(const peer_id& who, std::uint32_t cost) {
  if (memory_.book.charge(who, cost, now()) == peer_book::verdict::tolerated)
    return;
  ++options_.counters->bans;
  context_.line(log_level::warn, short_name(who) + " is banned");
  if (const auto to = child_of(who))
    send(self_, to, peer_order{ban_peer{memory_.book.banned_until(who).value_or(now())}});
  close_links(who, transport_errc::misbehaved);
}

void peers_shell::take(peer_news& news) {
  if (const auto known = peers_.find(news.who); known != peers_.end() && known->second.life == news.life)
    std::visit([&](auto& what) { hear(news.who, what); }, news.what);
  drain();
}

void peers_shell::hear(const peer_id& who, const session::established& up) {
  auto& known = peers_.at(who);
  known.joined = known.was_joined = true;
  known.remote = up.remote;
  known.features = up.features;
  memory_.joined.insert(who);
  tell_all(memory_.subscribers, joined{who, up.remote, up.features, is_trusted_local(who)});
  if (known.introduced && memory_.introduced.insert(who).second)
    send(self_, child_of(who), peer_order{keep_peer{}});
  introductions_.joined(who, on_loopback(who));
  update_location(who);
}

void peers_shell::hear(const peer_id& who, const want_dial& want) {
  const bool room = is_needed(who) || memory_.connected.size() < options_.connections_low;
  const auto addresses = memory_.book.addresses(who);
  if (room && addresses.empty() && !search(who))
    memory_.configured.missed(who, {}, "no address of it is known", now());
  if (!room || !desk_.dial(dial_desk::kind::peer, who, addresses, want.again))
    send(self_, child_of(who), peer_order{dial_missed_for_peer{}});
}

void peers_shell::hear(const peer_id& who, const complaint& about) {
  charge(who, cost_of(about.what));
  if (is_mismatch(about.what))
    tell_all(memory_.trouble_watchers, trouble{who, about.meaning, {}});
}

void peers_shell::hear(const peer_id& who, const idle&) {
  if (peers_.at(who).links.empty() && !is_redialled(who))
    forget(who, transport_errc::closed_locally);
}

} // namespace troupe::peer
