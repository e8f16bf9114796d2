// SPDX-License-Identifier: BSD-3-Clause
// The peers actor: start, and messages from the node.
#include "actors/peer/peers_actor.hpp"

#include "actors/peer/guarded_handler.hpp"
#include "actors/peer/lane_handlers.hpp"
#include "actors/peer/peers_shell_actor.hpp"
#include "transport/address/either_transport.hpp"

#include <algorithm>

namespace troupe::peer {
namespace {

using transport::transport_errc;

constexpr std::uint32_t minor_cost = 2;
constexpr std::uint8_t lost_max = 3; // connections that may end before a stream is open
constexpr duration answer_within = std::chrono::seconds{5}; // for a peer to answer before a stream is opened

supervision_options rules_of(const peers_options& options) {
  supervision_options rules;
  rules.intensity = 100; // only this node's own faults count; peers are charged for theirs
  rules.children_max = 2 * options.peers_max; // replaced peers take a moment to stop
  return rules;
}

} // namespace

peers_shell::peers_shell(self_base* self, node_context context, peers_options options)
  : self_(self), context_(std::move(context)), options_(std::move(options)), memory_(*options_.memory),
    children_(self, context_, rules_of(options_), {}, hooks()),
    desk_(context_.rng.split("dials"), options_.dials_max),
    introductions_([this](const peer_id& who) { return is_needed(who); },
                   [this](const std::vector<multiaddr>& told) { return scope_.within(told); }) {}

peers_shell::~peers_shell() {
  while (const auto who = streams_.first()) // handlers must be called on the network thread
    fail_streams(*who, transport_errc::stopped);
  options_.bridge->detach();
}

void peers_shell::start() {
  children_.start();
  memory_.book.release_all(); // the previous run of this actor held them
  options_.bridge->attach(
    [to = handle<takes<network_event>>{self_}](network_event&& event) { post(to, std::move(event)); });
  for (const auto& gone : std::exchange(memory_.joined, {}))
    tell_all(memory_.subscribers, left{gone});
  for (const auto& gone : std::exchange(memory_.connected, {}))
    tell_all(memory_.connection_watchers, disconnected{gone});
  count_connected();
  for (const auto& spec : memory_.lanes)
    mount_frames(spec->protocol, {spec->frame_max, true}, spec->window_max);
  if (options_.introduce) {
    auto told = introduction_lane();
    take(told);
  }
  mount_frames(session_protocol, {session_frame_max, false}, transport::protocol_limits{}.window_max);
  for (const auto* wanted : {&memory_.kept, &memory_.introduced})
    for (const auto& who : *wanted)
      ensure(who);
  for (const auto& who : memory_.marked.all())
    look_after(who);
  for (const auto& addresses : memory_.kept_unknown)
    desk_.keep_unknown(addresses, now());
  memory_.remembered.start(now());
  drain();
}

void peers_shell::take(send_frames& sent) {
  const auto to = child_of(sent.to);
  if (!to) {
    if (sent.receipt)
      sent.receipt(admission::never_met);
    return drop_unmet(sent.to);
  }
  peers_.at(sent.to).sent = true;
  send(self_, to, std::move(sent));
}

void peers_shell::take(const cut_order& order) {
  for (const auto& peer : order.cut->peers)
    if (const auto child = child_of(peer))
      send(self_, child, peer_order{order});
    else if (order.step == cut_step::begin)
      order.cut->done(peer, unexpected(explained{short_name(peer) + " has left"}));
}

void peers_shell::drop_unmet(const peer_id& who) {
  options_.counters->dropped(admission::never_met);
  context_.line(log_level::debug, "dropped frames for " + short_name(who) + ": never met");
}

void peers_shell::take(lane_spec& spec) {
  auto shared = std::make_shared<const lane_spec>(std::move(spec));
  auto& lanes = memory_.lanes;
  std::erase_if(lanes, [&](const auto& known) { return known->protocol == shared->protocol; });
  if (lanes.size() == session_lanes_max || shared->protocol.empty() ||
      shared->protocol.size() > session_name_max) {
    context_.line(log_level::error,
                  "cannot mount '" + shared->protocol + "': 32 lanes are mounted, or its name is no name");
    return;
  }
  lanes.push_back(shared);
  mount_frames(shared->protocol, {shared->frame_max, true}, shared->window_max);
  for (const auto& [who, known] : peers_)
    send(self_, child_of(who), peer_order{mount_lane{shared}});
}

void peers_shell::take(const unmount& order) {
  options_.network->unmount(order.protocol);
  if (std::erase_if(memory_.lanes, [&](const auto& known) { return known->protocol == order.protocol; }) > 0)
    for (const auto& [who, known] : peers_)
      send(self_, child_of(who), peer_order{order});
}

void peers_shell::take(const connect& order) {
  std::map<peer_id, std::vector<multiaddr>> by_peer;
  std::vector<multiaddr> unknown;
  for (const auto& address : order.addresses)
    if (const auto who = address.peer()) {
      auto& at = by_peer[*who]; // may stay empty: the peer is searched then
      if (const auto where = address.without_peer(); !where.empty())
        at.push_back(where);
    } else
      std::ranges::copy(ways_to(address), std::back_inserter(unknown));
  for (const auto& [who, addresses] : by_peer)
    keep(who, addresses);
  if (!unknown.empty()) {
    desk_.keep_unknown(unknown, now());
    memory_.kept_unknown = desk_.unknown();
  }
  drain();
}

std::vector<multiaddr> peers_shell::ways_to(const multiaddr& unknown) const {
  return options_.tries_quic ? transport::with_quic(unknown) : std::vector{unknown};
}

void peers_shell::take(const reach& order) {
  const auto known = peers_.find(order.peer);
  if (known != peers_.end() && !known->second.links.empty())
    return;
  if (needs_no_dial(order.peer) ||
      !desk_.dial(dial_desk::kind::once, order.peer, usable(order.addresses), true))
    tell_all(memory_.trouble_watchers, trouble{order.peer, "it has no address that may be dialled", {}});
  drain();
}

/// Strangers must not make this node dial services on its own machine.
std::vector<multiaddr> peers_shell::usable(const std::vector<multiaddr>& addresses) const {
  return diallable(scope_.within(addresses),
                   std::ranges::any_of(memory_.connected, [&](const auto& who) { return on_loopback(who); }));
}

void peers_shell::take(const use_locator& order) {
  memory_.finder = order.who;
  for (const auto& who : streams_.searched()) // it may have restarted, and forgotten them
    search(who);
}

bool peers_shell::search(const peer_id& who) {
  if (memory_.finder)
    send(self_, memory_.finder, peer::locate{who});
  return static_cast<bool>(memory_.finder);
}

void peers_shell::take(const located& found) {
  const auto& who = found.peer;
  const auto addresses = usable(found.addresses);
  const auto before = memory_.book.addresses(who);
  const bool is_news = std::ranges::any_of(
    addresses, [&](const auto& one) { return std::ranges::find(before, one) == before.end(); });
  if (is_news)
    memory_.book.told(who, addresses, now());
  if (streams_.has(who) && !streams_.is_dialling(who))
    dial_for_streams(who, transport_errc::dial_failed);
  if (is_news && is_redialled(who) && peers_.contains(who) && peers_.at(who).links.empty())
    send(self_, child_of(who), peer_order{keep_peer{}});
  else if (!is_news && memory_.kept.contains(who) && !memory_.connected.contains(who)) {
    const auto known = peers_.find(who);
    const bool has_error = known != peers_.end() && !known->second.dial_error.empty();
    const auto error = has_error ? known->second.dial_error : "it does not answer";
    const std::string why = before.empty() ? "no node of the network knows where it is"
                                           : error + ", and no node knows another address of it";
    memory_.configured.missed(who, {}, why, now());
    tell_all(memory_.trouble_watchers, trouble{who, why, {}});
  }
  drain();
}

void peers_shell::take(const disconnect& order) {
  memory_.kept.erase(order.peer);
  memory_.found_by_address.erase(order.peer);
  memory_.book.shun(order.peer, true, now());
  if (options_.remember)
    memory_.remembered.forget(order.peer, now());
  drop(order.peer);
  drain();
}

void peers_shell::take(protect& order) {
  if (order.who.size() > protected_peers::peers_max)
    context_.line(log_level::error, "of the peers marked '" + order.mark + "' only 1024 are protected");
  const auto before = memory_.marked.all();
  if (!memory_.marked.set(order.mark, std::move(order.who))) {
    context_.line(log_level::error, "protects no peers marked '" + order.mark + "': there are 16 marks");
    return;
  }
  const auto now = memory_.marked.all();
  for (const auto& who : now)
    if (!before.contains(who))
      look_after(who);
  for (const auto& who : before)
    if (!now.contains(who))
      let_go(who);
  drain();
}

void peers_shell::take(const misbehaved& report) {
  // Do not warn about a few points: honest peers can lose them when they are early.
  context_.line(report.cost > minor_cost ? log_level::warn : log_level::debug,
                short_name(report.peer) + " misbehaved: " + report.what);
  charge(report.peer, report.cost);
  if (report.close)
    close_links(report.peer, transport_errc::misbehaved);
}

void peers_shell::take(open_stream& order) {
  if (order.lost == 0) // from now on, it is told if this actor stops first
    *order.handler = std::make_unique<guarded_handler>(std::move(*order.handler), context_);
  const auto known = peers_.find(order.peer);
  if (known != peers_.end() && !known->second.links.empty())
    return open_on(known->second.links.current(), std::move(order));
  const auto who = order.peer;
  const bool dialled = streams_.has(who);
  if (!order.may_dial || !streams_.add(order))
    return fail(order, transport_errc::dial_failed);
  if (!dialled)
    dial_for_streams(who, transport_errc::dial_failed);
  drain();
}

void peers_shell::open_on(const open_links::entry& on, open_stream order) {
  on.link->probe(answer_within); // on a dead connection, the stream would wait for long
  auto inner = std::move(*order.handler);
  order.handler.reset();
  auto again = [order, to = handle<takes<open_stream>>{self_}](transport::lane_handler_ptr unopened) {
    auto once_more = order;
    once_more.handler = std::make_shared<transport::lane_handler_ptr>(std::move(unopened));
    ++once_more.lost;
    post(to, std::move(once_more));
  };
  on.link->open(order.protocols,
                std::make_unique<guarded_handler>(
                  std::move(inner), context_, on.port, order.is_background,
                  order.lost < lost_max ? guarded_handler::retry{std::move(again)} : nullptr));
}

void peers_shell::dial_for_streams(const peer_id& who, transport_errc why) {
  const bool dials =
    desk_.dial(dial_desk::kind::stream, who, streams_.next(who, memory_.book.addresses(who)), false);
  streams_.dialling(who, dials);
  if (!dials && !(streams_.search_once(who) && search(who)))
    fail_streams(who, why);
}

peer_entry peers_shell::entry_of(const peer_id& who) const {
  peer_entry line{who, {}, false, false, {}, memory_.marked.marks_of(who), memory_.configured.has_peer(who)};
  auto where = memory_.book.addresses(who);
  if (const auto known = peers_.find(who); known != peers_.end()) {
    line.connected = !known->second.links.empty();
    line.connections = known->second.links.listed();
    line.in_session = known->second.joined;
    line.identity = known->second.identity;
    if (const auto reached = known->second.links.reached_at())
      where = {*reached};
    else if (line.connected && line.identity && !line.identity->listen_addresses.empty())
      where = line.identity->listen_addresses;
  }
  if (!where.empty())
    line.address = where.front();
  return line;
}

peer_list peers_shell::list(const list_peers& which) const {
  if (which.only)
    return memory_.book.knows(*which.only) || memory_.marked.contains(*which.only)
             ? peer_list{entry_of(*which.only)}
             : peer_list{};
  auto known = memory_.marked.all();
  for (const auto& who : memory_.book.peers())
    known.insert(who);
  peer_list all;
  for (const auto& who : known)
    all.push_back(entry_of(who));
  return all;
}

void peers_shell::take(network_event& event) {
  std::visit([this](auto& what) { take(what); }, event.what);
  drain();
}

void peers_shell::take(const timer_fired& fired) {
  children_.wake(fired);
  timers_.fired(fired.at);
  while (const auto timer = timers_.due(now())) {
    desk_.expire(*timer, now());
    introductions_.expire(*timer, now());
    memory_.remembered.expire(*timer, now());
    if (*timer == use_timer)
      manage_connections();
  }
  drain();
}

void peers_shell::fail_streams(const peer_id& who, transport_errc why) {
  for (const auto& waiting : streams_.take(who))
    fail(waiting, why);
}

void peers_shell::fail(const open_stream& order, transport_errc why) {
  options_.network->post([handler = order.handler, why] { (*handler)->closed(why); });
}

void peers_shell::drain() {
  while (drain_one(introductions_) || drain_one(desk_) || drain_one(memory_.remembered) ||
         drain_one(memory_.configured))
    continue;
  count();
  if (const auto at = timers_.wake())
    send_after(self_, handle<takes<timer_fired>>{self_}, *at - now(), timer_fired{*at});
}

void peers_shell::mount_frames(const std::string& id, frame_rules rules, std::size_t window_max) {
  transport::protocol made;
  made.ids = {id};
  made.limits.inbound_per_peer = 4;
  made.limits.window_max = window_max;
  made.accept = [bridge = options_.bridge,
                 rules](const transport::inbound_lane& lane) -> transport::lane_handler_ptr {
    auto port = bridge->port_of(lane.from->id());
    return port ? std::make_unique<frame_lane_in>(lane.from->id(), std::move(port), rules) : nullptr;
  };
  options_.network->mount(std::move(made));
}

void peers_shell::take(mount_protocol& order) {
  options_.network->mount(guarded(std::move(order), context_, options_.bridge));
}

namespace {

struct peers_state {
  std::optional<peers_shell> shell;
  static inline const char* name = "peers";
};

peers_inside::behavior_type peers_actor(self_ptr<peers_inside, peers_state> self, node_context context,
                                        peers_options options) {
  auto& shell = self->state.shell.emplace(self, std::move(context), std::move(options));
  shell.start();
  return {[&shell](send_frames& sent) { shell.take(sent); },
          [&shell](lane_spec& spec) { shell.take(spec); },
          [&shell](mount_protocol& order) { shell.take(order); },
          [&shell](const unmount& order) { shell.take(order); },
          [&shell](const subscribe& order) { shell.take(order); },
          [&shell](const watch_connections& order) { shell.take(order); },
          [&shell](const watch_trouble& order) { shell.take(order); },
          [&shell](const use_locator& order) { shell.take(order); },
          [&shell](const located& found) { shell.take(found); },
          [&shell](const connect& order) { shell.take(order); },
          [&shell](const configure& order) { shell.take(order); },
          [&shell](const reach& order) { shell.take(order); },
          [&shell](const disconnect& order) { shell.take(order); },
          [&shell](protect& order) { shell.take(order); },
          [&shell](const misbehaved& report) { shell.take(report); },
          [&shell](open_stream& order) { shell.take(order); },
          [&shell](const list_peers& which) { return shell.list(which); },
          [&shell](network_event& event) { shell.take(event); },
          [&shell](introduction_came& came) { shell.take(came); },
          [&shell](peer_news& news) { shell.take(news); },
          [&shell](const cut_order& order) { shell.take(order); },
          [&shell](const timer_fired& fired) { shell.take(fired); }};
}

} // namespace

peers_handle spawn_peers(caf::actor_system& system, node_context context, peers_options options) {
  return spawn(system, std::move(context), peers_actor, std::move(options));
}

} // namespace troupe::peer
