// SPDX-License-Identifier: BSD-3-Clause
// The implementation of the peers actor, which never waits for a peer. It has four source files:
// peers_actor.cpp handles messages from the node, peers_connections_actor.cpp connections and watchers,
// peers_children_actor.cpp the peer actors, and peers_introductions_actor.cpp introductions.
#pragma once

#include "actors/peer/address_scope.hpp"
#include "actors/peer/dial_desk.hpp"
#include "actors/peer/introductions.hpp"
#include "actors/peer/open_links.hpp"
#include "actors/peer/peer_actor.hpp"
#include "actors/peer/peers_actor.hpp"
#include "actors/peer/waiting_streams.hpp"
#include "actors/runtime/shell/supervisor.hpp"

#include <optional>

namespace troupe::peer {

/// Peers that a peer in session introduced, with the flow-control credit.
struct introduction_came {
  received how;
  std::vector<known_peer> peers;
};

using introduction_taker = handle<takes<introduction_came>>;
using peers_inside = peers_handle::extend<takes<network_event>, takes<peer_news>, takes<introduction_came>,
                                          takes<cut_order>, takes<timer_fired>>;

class peers_shell {
public:
  using self_base = peers_inside::base;

  peers_shell(self_base* self, node_context context, peers_options options);
  ~peers_shell();
  void start();

  // ---- from the node
  void take(send_frames& sent);
  void take(lane_spec& spec);
  void take(mount_protocol& order);
  void take(const unmount& order);
  void take(const subscribe& order);
  void take(const watch_connections& order);
  void take(const watch_trouble& order);
  void take(const connect& order);
  void take(const configure& order);
  void take(const use_locator& order);
  void take(const located& found);
  void take(const reach& order);
  void take(const disconnect& order);
  void take(protect& order);
  void take(const misbehaved& report);
  void take(open_stream& order);
  void take(const cut_order& order);
  peer_list list(const list_peers& which) const;

  // ---- from the network and the peers
  void take(network_event& event);
  void take(peer_news& news);
  void take(introduction_came& came);
  void take(const timer_fired& fired);

private:
  static constexpr timer_id use_timer{~std::uint64_t{0} - 2}; // differs from the timers of its parts

  peer_entry entry_of(const peer_id& who) const;

  /// What is known about a peer that has an actor.
  struct tracked {
    std::string key;
    incarnation life; ///< of its actor
    incarnation remote;
    open_links links;
    std::string dial_error = {};      ///< of the last dial; told if a search finds no other address
    time_point since{};               ///< when its first link came up or its last one went
    std::optional<time_point> used;   ///< when it was last seen in use
    bool sent = false;                ///< a service has sent to it since the last check
    bool joined = false;
    bool was_joined = false; ///< its unacknowledged data is kept for a while
    bool introduced = false; ///< dialled after an introduction; redialled only if it joined
    bool identified = false; ///< identify is done on the current connection, and watchers know
    transport::identity_ptr identity;
    std::uint64_t features = 0; ///< of its session
  };
  using dial_owner = std::optional<dial_desk::owner>;

  time_point now() const { return context_.clock->now(); }

  // Links and dials.
  void take(link_came& came);
  void take(const link_gone& gone);
  void take(const dial_missed& missed);
  void refuse(const link_came& came, const dial_owner& owner, transport::transport_errc why);
  void dial_lost(const dial_owner& owner, bool is_refusal = false);
  void follow_address(const peer_id& former);
  /// The number of connected peers has changed.
  void count_connected();
  /// Checks which peers are in use, and closes surplus connections.
  void manage_connections();

  // Streams of public protocols.
  void open_on(const open_links::entry& on, open_stream order);
  void dial_for_streams(const peer_id& who, transport::transport_errc why);
  /// Asks where the peer is now, if anybody can tell. Its address comes as `located`.
  bool search(const peer_id& who);
  /// Those of addresses from strangers that may be dialled.
  std::vector<multiaddr> usable(const std::vector<multiaddr>& addresses) const;
  std::vector<multiaddr> ways_to(const multiaddr& unknown) const;
  void fail_streams(const peer_id& who, transport::transport_errc why);
  void fail(const open_stream& order, transport::transport_errc why);

  void mount_frames(const std::string& id, frame_rules rules, std::size_t window_max);
  void drain();
  void count() const;
  void drop_unmet(const peer_id& who);
  void serve(transport::dial_request& order) {
    ++options_.counters->dials;
    options_.network->dial(memory_.book.ranked(std::move(order), now()));
  }
  template <class Machine>
  bool drain_one(Machine& machine) {
    auto effect = machine.poll();
    if (effect)
      std::visit([this](auto& one) { this->serve(one); }, *effect);
    return effect.has_value();
  }
  void serve(const arm& timer) { timers_.arm(timer.timer, now() + timer.after); }
  void serve(const cancel& timer) { timers_.cancel(timer.timer); }
  void serve(const note& line) { context_.line(static_cast<log_level>(line.severity), line.text); }

  // Introductions.
  lane_spec introduction_lane() const;
  bool on_loopback(const peer_id& who) const { return peers_.at(who).links.has_loopback(); }
  bool is_trusted_local(const peer_id& who) const {
    return options_.trusted_users == local_users::all
             ? on_loopback(who)
             : options_.trusted_users == local_users::own && peers_.at(who).links.has_own_user();
  }
  bool needs_no_dial(const peer_id& who) const;
  void update_location(const peer_id& who);
  void serve(introductions::tell& order);
  void serve(introductions::dial& order);
  void serve(const introductions::forged& found);
  void serve(const remembered_peers::write& order) { options_.remember(order.peers); }

  // Children.
  supervisor_hooks hooks();
  peer_handle child_of(const peer_id& who) const;
  /// Returns the peer's actor, and starts it if necessary. Null if there is no room.
  peer_handle ensure(const peer_id& who);
  /// Forgets the least useful peer. Peers in session, protected peers and those that the user wants always
  /// stay. `linked`: it must have a connection.
  bool make_room(bool linked);
  void forget(const peer_id& who, transport::transport_errc why);
  peer_setup setup_for(const peer_id& who);
  void child_ended(const child_down& down);
  void close_links(const peer_id& who, transport::transport_errc why);
  /// The user wants to stay connected to the peer.
  void keep(const peer_id& who, const std::vector<multiaddr>& addresses);
  /// Closes the connection, and does not redial.
  void drop(const peer_id& who);
  /// True if the user or a service needs the peer. It is then never closed to make room, and dialled even if
  /// enough peers are connected.
  bool is_needed(const peer_id& who) const {
    return memory_.kept.contains(who) || memory_.marked.contains(who);
  }
  /// True if the peer is dialled again after its last connection is lost.
  bool is_redialled(const peer_id& who) const {
    return memory_.introduced.contains(who) || (is_needed(who) && !memory_.book.is_shunned(who));
  }
  /// Starts to dial a protected peer, if an address is known.
  void look_after(const peer_id& who);
  /// No service needs the peer any more.
  void let_go(const peer_id& who);
  void charge(const peer_id& who, std::uint32_t cost);

  // Events from the peers, and to the watchers.
  /// Adds a watcher. Returns false if there are too many. One that is in the list already stays.
  template <class Watcher>
  bool enlist(std::vector<Watcher>& among, const Watcher& who, const char* as);
  template <class Watcher, class Event>
  void tell_all(const std::vector<Watcher>& watchers, const Event& event) {
    for (const auto& who : watchers)
      send(self_, who, event);
  }
  void say_left(const peer_id& who);
  void say_disconnected(const peer_id& who);
  void hear(const peer_id& who, const session::established& up);
  void hear(const peer_id& who, const session::ended&) { say_left(who); }
  void hear(const peer_id& who, identity_came& came);
  void hear(const peer_id& who, const want_dial& want);
  void hear(const peer_id& who, const want_direct&) {
    desk_.dial(dial_desk::kind::direct, who, memory_.book.direct_addresses(who, now()), true);
  }
  void hear(const peer_id& who, const kept_link& news) { peers_.at(who).links.kept = news.which; }
  void hear(const peer_id& who, const complaint& about);
  void hear(const peer_id& who, const idle&);

  self_base* self_;
  node_context context_;
  peers_options options_;
  peers_memory& memory_;
  std::map<peer_id, tracked> peers_;
  std::map<std::string, peer_id> keys_;
  std::map<link_id, peer_id> links_;
  waiting_streams streams_;
  timer_table timers_;
  std::shared_ptr<std::atomic<std::size_t>> held_bytes_ = std::make_shared<std::atomic<std::size_t>>();
  supervisor children_;
  dial_desk desk_;
  address_scope scope_{options_.local_networks, [this] { return options_.network->interfaces(); }};
  introductions introductions_;
  bool managing_ = false; // the timer for manage_connections is running
};

} // namespace troupe::peer
