// SPDX-License-Identifier: BSD-3-Clause
// The machine of the overlay (docs/protocols/overlay.md). It greets each peer, keeps the Kademlia table,
// connects to the peers that the table suggests, and lets peers tell each other about others. Pure.
#pragma once

#include "actors/overlay/finder.hpp"
#include "actors/overlay/gossip.hpp"
#include "actors/overlay/handshakes.hpp"
#include "actors/overlay/kademlia.hpp"
#include "actors/runtime/machine.hpp"

#include <set>

namespace troupe::overlay {

class hive {
public:
  static constexpr duration tick_every = std::chrono::milliseconds{500};
  static constexpr duration dialled_within = std::chrono::seconds{10};
  static constexpr duration saved_every = std::chrono::seconds{30};
  static constexpr std::size_t dials_max = 8;            ///< at the same time
  static constexpr std::uint32_t dials_per_minute = 256; ///< so that false records cannot flood a victim
  static constexpr std::size_t saved_max = 256;
  /// How often the closest peers are asked for neighbours, as what they have told may have been lost.
  static constexpr duration refreshed_every = std::chrono::seconds{10};
  static constexpr std::size_t refreshed_from = 3; ///< peers
  static constexpr std::size_t told_closest = 8;   ///< nodes in the answer to a lookup
  /// A node also wants to hear of nodes in so many bins outside of its neighbourhood. Otherwise neighbours
  /// can split into groups that nobody tells about each other.
  static constexpr std::size_t told_bins = 2;
  /// From so many peers on, those that the table needs are protected, as others may be closed to make room.
  static constexpr std::size_t crowd = 32;
  /// A node that cannot be reached for so long is forgotten.
  static constexpr duration forgotten_after = std::chrono::minutes{10};
  /// Many nodes are never dialled, as their bins have enough connections. So nobody notices when they are
  /// gone, and others are not told about them for longer than this.
  static constexpr duration recommended_for = std::chrono::hours{1};

  struct options {
    address self;
    std::uint64_t network = 1; ///< nodes of other overlay networks are refused
    role as = role::full;
    table_options table = {};
    std::size_t peers_max = 64;       ///< dials no more than this many; others may still connect to this node
    std::vector<bytes> restored = {}; ///< records that were saved
    record_book::opener open = open_record;
    /// Without discovery, the node tells its peers about nobody, and ignores whom they tell about. It only
    /// dials for lookups.
    bool discovery = true;
    gossip_options telling = {};
    duration connects_every = tick_every; ///< how often it looks for nodes that may be dialled again
    /// Nodes for which this is false are not dialled. Null: all are.
    std::function<bool(const node_record&)> is_reachable = nullptr;
  };

  // ---- inputs
  struct joined {
    peer_id peer;
  };
  struct left {
    peer_id peer;
  };
  /// The peer's own record has come over its connection.
  struct identified {
    peer_id peer;
    bytes record;
  };
  struct unreachable {
    peer_id peer;
  };
  template <class Message>
  struct received {
    peer_id from;
    std::optional<Message> what; ///< nothing if it was malformed
  };
  struct find {
    request_id id; ///< chosen by the caller; comes back in finder::ended
    address target;
    bool exact = false; ///< see lookup
    bool fresh = false; ///< ask others even if the node is known: it may have moved
  };

  // ---- effects
  struct send {
    peer_id to;
    chunk_ptr what;
  };
  struct dial {
    peer_id who;
    std::vector<multiaddr> addresses;
  };
  /// These peers are needed, and no others.
  struct need {
    std::set<peer_id> who;
  };
  struct refuse {
    peer_id who;
    overlay_errc why;
  };
  struct save {
    std::vector<bytes> records;
  };
  /// The table has changed.
  struct changed {};
  using effect = std::variant<arm, send, dial, need, refuse, save, changed, finder::ended>;

  explicit hive(options with);

  void start(time_point now);
  void handle(const joined& who, time_point now);
  void handle(const left& who, time_point now);
  void handle(const identified& who, time_point now);
  void handle(const unreachable& who, time_point now);
  void handle(const received<hello_message>& came, time_point now);
  void handle(const received<peers_message>& came, time_point now);
  void handle(const received<depth_message>& came, time_point now);
  void handle(const received<find_message>& came, time_point now);
  void handle(const received<found_message>& came, time_point now);
  /// Returns false if too many lookups are open.
  bool handle(const find& what, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

  /// For readers in other threads.
  struct view {
    kademlia table;
    std::vector<member> members;           ///< connected, also light nodes and bootnodes
    std::map<address, record_ptr> records; ///< of the nodes in the table
    role as;
    std::uint64_t network;
  };
  std::shared_ptr<const view> snapshot() const;
  const kademlia& table() const { return table_; }
  /// Records of nodes to connect to after a restart, the most important first.
  std::vector<bytes> to_save() const;

private:
  void greet(const peer_id& who, bool is_answer);
  /// Also called again after a reconnect that only the peer has noticed.
  void meet(const member& who, time_point now);
  void part(const member& from, time_point now);
  /// The peer, if it has passed the handshake. Charges it if the message was malformed.
  template <class Message>
  const member* sender_of(const received<Message>& came, time_point now);
  void learn(const peer_id& from, byte_view envelope, time_point now);
  void tell_depth(const peer_id* to);
  /// The full nodes that are closest to `target`. `exact`: also that node itself if it is none.
  std::vector<finder::known_node> closest_to(const address& target, bool exact) const;
  /// All connected ones, too, and bootnodes.
  std::vector<finder::known_node> to_ask(const address& target, bool exact) const;
  void table_changed(time_point now);
  void connect_more(time_point now);
  bool is_reachable(const node_record& who) const { return !with_.is_reachable || with_.is_reachable(who); }
  void announce(const record_ptr& who);
  void start_dial(const record_ptr& who, time_point now);
  void give_up(const address& who, time_point now); ///< it cannot be reached
  std::set<peer_id> needed() const;
  void follow_lookups(time_point now);
  void refresh();
  void tidy(time_point now);
  /// Then it may be this node that cannot be reached, and not the others.
  bool is_alone() const { return table_.connected_count() == 0; }
  void set_timers();

  options with_;
  handshakes handshakes_;
  kademlia table_;
  record_book records_;
  gossip gossip_;
  finder finder_;
  std::map<address, time_point> dialling_;
  std::set<peer_id> dialled_; ///< members that this node has dialled
  peer::minute_bucket dials_;
  /// Requests for nodes that are being dialled.
  std::multimap<address, find_message> unsent_;
  std::set<peer_id> needed_;
  bool depth_is_new_ = false; // and the peers do not know it yet
  bool ticking_ = false;
  bool telling_ = false;
  bool holds_spares_ = false;
  bool looking_ = false;
  bool refreshing_ = false;
  std::set<peer_id> asked_; // for neighbours
  bool saving_ = false;     // the timer runs
  bool unsaved_ = false;    // there is something to save
  effect_queue<effect> effects_;
};

} // namespace troupe::overlay
