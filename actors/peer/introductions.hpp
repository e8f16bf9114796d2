// SPDX-License-Identifier: BSD-3-Clause
// Tells peers about each other, and decides which of the introduced peers to dial. Each peer in session is
// told once about every other one whose address is known. So a node that connects to one member of a network
// can find all others. Introductions are not trusted: addresses are checked, signed records are verified, and
// dials are limited for each introducer and for the node. While enough peers are connected, further dials
// wait. Pure; owned by the peers actor. See docs/protocols/introductions.md.
#pragma once

#include "actors/runtime/machine.hpp"
#include "messages/codec/introduction_codec.hpp"

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <variant>
#include <vector>

namespace troupe::peer {

inline const std::string introductions_protocol = "/troupe/introductions/1";

/// Of the addresses that a stranger has told, returns those that may be dialled: TCP or QUIC on an IP address
/// that is no wildcard or multicast address, or a relay at such an address. DNS names are left out, as they
/// could lead anywhere. Loopback addresses are included only if `loopback` is true. One host gets at most
/// introduction_addresses_max.
std::vector<multiaddr> diallable(const std::vector<multiaddr>& addresses, bool loopback);
/// Returns at most introduction_addresses_max diallable addresses, in their order. The first TCP address and
/// the first relayed address are always among them.
std::vector<multiaddr> introducible(const std::vector<multiaddr>& addresses, bool loopback);
bool is_loopback(const multiaddr& address);

/// A token bucket that refills evenly within a minute.
class minute_bucket {
public:
  minute_bucket(std::uint32_t per_minute, time_point now) : full_(per_minute), left_(per_minute), at_(now) {}
  std::uint32_t left(time_point now);
  void take(std::uint32_t n) { left_ -= n; }
  bool is_full(time_point now) const;

private:
  std::uint32_t back_since(time_point now) const;

  std::uint32_t full_;
  std::uint32_t left_;
  time_point at_;
};

class introductions {
public:
  static constexpr std::size_t told_max = 256;            ///< peers that one peer is told about at once
  static constexpr std::size_t waiting_per_peer_max = 64; ///< waiting dials per introducer
  /// Waiting dials in total. At either limit, the introducer with the most loses its oldest one.
  static constexpr std::size_t waiting_max = 1024;
  static constexpr std::uint32_t dials_per_peer = 64; ///< addresses per minute, for one introducer
  static constexpr std::uint32_t dials_of_node = 256; ///< addresses per minute, in total
  static constexpr std::uint32_t attempts_max = 3;    ///< dials of one peer for one introducer
  /// Introducers whose budget is stored. Full budgets need not be stored, and each other one has used a token
  /// of the node's budget. So this limit is enough.
  static constexpr std::size_t introducers_max = dials_of_node;
  /// Up to this many sessions, all are told of a new peer at once. Above it, new peers are collected for
  /// news_delay, as each would cost a message to all others. New peers still hear of the others at once.
  static constexpr std::size_t told_at_once_max = 24;
  /// So often in a session, a peer becomes news again because it has a new address at a relay.
  static constexpr std::size_t relay_news_max = 8;
  static constexpr duration news_delay = std::chrono::seconds{5};
  static constexpr timer_id news_timer{~std::uint64_t{0} - 3};
  static constexpr duration tick = std::chrono::seconds{1};
  static constexpr timer_id tick_timer{~std::uint64_t{0}};

  // Effects besides timers.
  /// Has at most introduction_peers_max peers.
  struct tell {
    peer_id to;
    std::vector<known_peer> peers;
  };
  struct dial {
    peer_id who;
    std::vector<multiaddr> addresses;
  };
  /// `from` sent a record that was not signed by the peer it is about.
  struct forged {
    peer_id from;
  };
  using effect = std::variant<arm, cancel, tell, dial, forged>;
  using address_filter = std::function<std::vector<multiaddr>(const std::vector<multiaddr>&)>;

  /// `needed` tells which peers are dialled even if enough are connected. `within_reach` filters the
  /// addresses of a peer.
  explicit introductions(std::function<bool(const peer_id&)> needed = nullptr,
                         address_filter within_reach = std::identity{})
    : needed_(std::move(needed)), within_reach_(std::move(within_reach)) {}

  /// Sets how many dials may run at once. If there is more room, waiting dials start within a tick.
  void limit(std::size_t dials) { dials_max_ = dials; }

  /// A session is up. `loopback`: the peer is on this machine.
  void joined(const peer_id& who, bool loopback);
  void left(const peer_id& who);
  /// Tells where a joined peer can be reached. Called again whenever that changes.
  void located(known_peer where);

  /// A peer in session introduced others. The caller has removed those that need no dial.
  void heard(const peer_id& from, std::vector<known_peer> peers, time_point now);
  /// A dial has failed. It is tried again later, unless `final`.
  void ended(const peer_id& who, bool final, time_point now);
  /// The peer is connected and needs no dial any more.
  void linked(const peer_id& who);

  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

  struct counts {
    std::uint64_t told = 0;     ///< peers that others were told about
    std::uint64_t heard = 0;    ///< peers that others told about
    std::uint64_t dialled = 0;  ///< peers
    std::uint64_t unusable = 0; ///< peers without an address that may be dialled
    std::uint64_t crowded = 0;  ///< peers dropped because too many were waiting
    std::uint64_t forged = 0;
    std::size_t waiting = 0; ///< current number of waiting dials
    std::size_t budgets = 0; ///< current number of stored budgets
  };
  counts snapshot() const;

private:
  struct member {
    bool loopback = false;
    std::optional<known_peer> where;
    /// The numbers of the news that made it known to peers on this machine, and to the others. 0: none yet.
    std::uint64_t local_news = 0;
    std::uint64_t public_news = 0;
    std::uint64_t told_up_to = 0; ///< the last news that it has got
    std::set<multiaddr> told_relays = {}; ///< the peer's relayed addresses that others were told of
  };
  struct candidate {
    peer_id from;
    bool loopback;
    known_peer what;
    std::uint32_t attempts = 0;
    bool dialling = false;
    time_point not_before;
    std::uint32_t attempts_max = introductions::attempts_max; ///< more if its addresses need more turns
  };

  bool make_room(const peer_id& from);
  void introduce(const peer_id& to, member& listener);
  void tell_news();
  minute_bucket* bucket_of(const peer_id& from, time_point now);
  bool settle(candidate& next);
  void pump(time_point now);

  std::function<bool(const peer_id&)> needed_;
  address_filter within_reach_;
  std::size_t dials_max_ = ~std::size_t{0};
  std::map<peer_id, member> members_;
  std::uint64_t last_news_ = 0;
  std::size_t untold_ = 0; // peers that wait for news_timer
  std::deque<candidate> waiting_;
  std::set<peer_id> dialling_;
  std::map<peer_id, minute_bucket> buckets_;
  std::optional<minute_bucket> node_bucket_;
  bool ticking_ = false;
  counts counts_;
  effect_queue<effect> effects_;
};

} // namespace troupe::peer
