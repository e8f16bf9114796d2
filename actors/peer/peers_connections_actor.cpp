// SPDX-License-Identifier: BSD-3-Clause
// The peers actor: connections, dials, and watchers.
#include "actors/peer/connection_use.hpp"
#include "actors/peer/peers_shell_actor.hpp"

#include <algorithm>

namespace troupe::peer {
namespace {

using transport::transport_errc;

constexpr duration looked_every = std::chrono::seconds{10}; // often enough to find the peers idle the longest

/// Compares only what watchers of connections are told about.
bool same_identity(const transport::identity& one, const transport::identity& other) {
  return one.agent_version == other.agent_version && one.protocols == other.protocols &&
         one.listen_addresses == other.listen_addresses;
}

} // namespace

void peers_shell::take(link_came& came) {
  const auto who = came.link->remote();
  dial_owner owner;
  if (came.dialled)
    owner = desk_.reached(*came.dialled, who, now());
  if (memory_.book.is_banned(who, now()))
    return refuse(came, owner, transport_errc::misbehaved);
  const auto to = ensure(who);
  if (!to)
    return refuse(came, owner, transport_errc::too_many_connections);
  links_.emplace(came.link->id(), who);
  auto& known = peers_.at(who);
  if (known.links.empty())
    known.since = now(), known.used.reset();
  known.links.all[came.link->id()] = {came.link, came.port, now()};
  scope_.met(came.link->remote_address());
  if (memory_.connected.insert(who).second)
    tell_all(memory_.connection_watchers, connected{who, came.link->dialled(), came.link->remote_address()});
  count_connected();
  memory_.configured.reached(who, owner ? owner->addresses : std::vector<multiaddr>{});
  memory_.book.seen(who, now());
  if (came.link->dialled() == transport::direction::outbound)
    memory_.book.found_at(who, {came.link->remote_address()}, now());
  introductions_.linked(who);
  known.introduced = known.introduced || (owner && owner->what == dial_desk::kind::introduced);
  const bool ends_dial = owner && owner->what == dial_desk::kind::peer;
  send(self_, to, peer_order{take_link{came.link, came.port, ends_dial}});
  came.port->bind([to](link_event&& event) { post(to, std::move(event)); });
  if (owner && owner->what == dial_desk::kind::unknown) {
    memory_.kept_unknown = desk_.unknown();
    keep(who, owner->addresses);
    memory_.found_by_address[who] = owner->addresses;
  }
  for (auto& waiting : streams_.take(who))
    open_on({came.link, came.port}, std::move(waiting));
  if (links_.size() > options_.links_max)
    make_room(true);
}

void peers_shell::refuse(const link_came& came, const dial_owner& owner, transport_errc why) {
  came.link->close(why);
  dial_lost(owner);
  fail_streams(came.link->remote(), why);
}

void peers_shell::dial_lost(const dial_owner& owner, bool is_refusal) {
  if (owner && owner->what == dial_desk::kind::introduced)
    introductions_.ended(owner->who, false, now());
  if (!owner || owner->what != dial_desk::kind::peer)
    return;
  if (const auto to = child_of(owner->who))
    send(self_, to, peer_order{dial_missed_for_peer{is_refusal}});
}

void peers_shell::take(const link_gone& gone) {
  const auto record = links_.extract(gone.which);
  if (record.empty())
    return;
  const auto who = record.mapped();
  auto& known = peers_.at(who);
  const auto ended = known.links.all.extract(gone.which).mapped();
  if (ended.link->dialled() == transport::direction::outbound)
    memory_.book.link_ended(who, ended.link->remote_address(), gone.why, now() - ended.since, now());
  if (!known.links.empty())
    return;
  say_disconnected(who);
  known.since = now();
  memory_.book.seen(who, now());
  if (!known.was_joined && !is_redialled(who))
    forget(who, transport_errc::closed_locally); // there is nothing to keep for it
}

/// The user gave an address without a peer id, and now another peer answers there: it counts from now on.
void peers_shell::follow_address(const peer_id& former) {
  const auto addresses = memory_.found_by_address.extract(former);
  if (!addresses)
    return;
  memory_.kept.erase(former);
  desk_.keep_unknown(addresses.mapped(), now());
  memory_.kept_unknown = desk_.unknown();
  if (!is_redialled(former))
    forget(former, transport_errc::closed_locally);
}

void peers_shell::take(const dial_missed& missed) {
  ++options_.counters->dials_failed;
  context_.line(log_level::debug, "dial failed: " + missed.why.detail);
  const auto owner = desk_.missed(missed.which, missed.why.code, now(), missed.why.is_refusal);
  dial_lost(owner, missed.why.is_refusal);
  if (const auto known = owner ? peers_.find(owner->who) : peers_.end(); known != peers_.end())
    known->second.dial_error = missed.why.detail;
  if (owner && missed.why.code != transport_errc::self_dial && !memory_.connected.contains(owner->who))
    memory_.configured.missed(owner->who, owner->addresses, missed.why.detail, now());
  if (owner && owner->what == dial_desk::kind::peer && missed.why.code == transport_errc::wrong_peer)
    follow_address(owner->who);
  if (owner && (owner->what == dial_desk::kind::once ||
                // It may have moved. The result of the search is told instead.
                (owner->what == dial_desk::kind::peer && !search(owner->who))))
    tell_all(memory_.trouble_watchers, trouble{owner->who, missed.why.detail, {}});
  if (owner && owner->what == dial_desk::kind::unknown) {
    tell_all(memory_.trouble_watchers, trouble{std::nullopt, missed.why.detail, owner->addresses});
    if (missed.why.code == transport_errc::self_dial && !owner->addresses.empty()) {
      context_.line(log_level::warn,
                    "gave up " + owner->addresses.front().text() + ": it leads to ourselves");
      memory_.kept_unknown = desk_.unknown();
    }
  }
  if (owner && owner->what == dial_desk::kind::stream && streams_.has(owner->who)) {
    streams_.dialling(owner->who, false);
    dial_for_streams(owner->who, missed.why.code);
  }
}

// ---- the peers of the configuration

void peers_shell::take(const configure& order) {
  auto& configured = memory_.configured;
  for (const auto& gone : configured.keep_only(order.peers)) {
    desk_.forget_unknown(ways_to(gone.to));
    memory_.kept.erase(gone.who);
    memory_.found_by_address.erase(gone.who);
    let_go(gone.who);
  }
  memory_.kept_unknown = desk_.unknown();
  for (const auto& to : order.peers) {
    if (configured.contains(to))
      continue;
    configured.add(to, now());
    take(connect{{to}});
    if (const auto who = to.peer(); who && memory_.connected.contains(*who))
      configured.reached(*who, {});
  }
  drain();
}

// ---- the connection manager

void peers_shell::count_connected() {
  const auto count = memory_.connected.size();
  const auto low = options_.connections_low;
  introductions_.limit(low - std::min(low, count));
  // With fewer peers, there is nothing to close soon.
  if (count > std::min(low, options_.connections_high) && !std::exchange(managing_, true))
    timers_.arm(use_timer, now() + looked_every);
}

void peers_shell::manage_connections() {
  std::vector<connection_use> all;
  for (auto& [who, known] : peers_) {
    if (known.links.empty())
      continue;
    const bool used = known.links.take_use();
    const bool streams = known.links.has_streams();
    if (std::exchange(known.sent, false) || used || streams)
      known.used = now();
    all.push_back({who, known.since, known.used, streams || is_needed(who) || known.links.is_pinned()});
  }
  for (const auto& who : surplus(std::move(all), options_.connections_high, options_.grace, now())) {
    context_.line(log_level::debug, "closing " + short_name(who) + ": idle, and too many are connected");
    memory_.introduced.erase(who);
    peers_.at(who).introduced = false;
    send(self_, child_of(who), peer_order{drop_peer{session_errc::too_many_peers}});
  }
  managing_ = false;
  count_connected();
}

// ---- subscribers and watchers

template <class Watcher>
bool peers_shell::enlist(std::vector<Watcher>& among, const Watcher& who, const char* as) {
  if (std::find(among.begin(), among.end(), who) != among.end())
    return true;
  if (among.size() == subscribers_max) {
    context_.line(log_level::error, std::string{"refused a "} + as + ": there are 64");
    return false;
  }
  among.push_back(who);
  return true;
}

void peers_shell::take(const subscribe& order) {
  if (!enlist(memory_.subscribers, order.who, "subscriber"))
    return;
  for (const auto& [who, peer] : peers_)
    if (peer.joined)
      send(self_, order.who, joined{who, peer.remote, peer.features, is_trusted_local(who)});
}

void peers_shell::take(const watch_connections& order) {
  if (!enlist(memory_.connection_watchers, order.who, "watcher of connections"))
    return;
  for (const auto& [who, peer] : peers_) {
    if (!peer.links.empty()) {
      const auto& link = *peer.links.all.begin()->second.link;
      send(self_, order.who, connected{who, link.dialled(), link.remote_address()});
    }
    if (peer.identified)
      send(self_, order.who, identified{who, peer.identity});
  }
}

void peers_shell::take(const watch_trouble& order) {
  enlist(memory_.trouble_watchers, order.who, "watcher of trouble");
}

void peers_shell::say_left(const peer_id& who) {
  introductions_.left(who);
  peers_.at(who).joined = false;
  if (memory_.joined.erase(who) > 0)
    tell_all(memory_.subscribers, left{who});
}

void peers_shell::say_disconnected(const peer_id& who) {
  peers_.at(who).identified = false;
  if (memory_.connected.erase(who) > 0)
    tell_all(memory_.connection_watchers, disconnected{who});
  count_connected();
}

void peers_shell::hear(const peer_id& who, identity_came& came) {
  auto& known = peers_.at(who);
  const auto remote = known.links.empty() ? multiaddr{} : known.links.current().link->remote_address();
  memory_.book.told(who, scope_.within(came.told->listen_addresses, remote), now());
  const bool news = !known.identified || !same_identity(*known.identity, *came.told);
  known.identity = std::move(came.told);
  update_location(who);
  if (known.links.empty() || !news)
    return;
  known.identified = true;
  tell_all(memory_.connection_watchers, identified{who, known.identity});
}

} // namespace troupe::peer
