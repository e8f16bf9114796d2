// SPDX-License-Identifier: BSD-3-Clause
// What a node knows about other peers: their addresses, when they were last seen, and a score. Misbehaviour
// adds points, which decay over time. At 100 points the peer is banned for a while. Pure; owned by the peers
// actor.
#pragma once

#include "messages/types/multiaddr.hpp"
#include "messages/types/peer_id.hpp"
#include "messages/types/time.hpp"
#include "transport/network.hpp"

#include <map>
#include <optional>
#include <vector>

namespace troupe::peer {

constexpr std::uint32_t score_limit = 100; ///< at this score, a peer is disconnected and banned
/// Addresses per peer: so many where it was found, and as many that it announced. The newest are kept.
constexpr std::size_t addresses_max = 32;

/// Merges both lists, `first` in front, without duplicates and unknown protocols; at most addresses_max.
std::vector<multiaddr> merged_addresses(const std::vector<multiaddr>& first,
                                        const std::vector<multiaddr>& then);

struct peer_book_options {
  /// At the limit, the peer not seen for the longest time is dropped. Held peers stay, banned ones go last.
  std::size_t peers_max = 4096;
  duration point_decays_in = std::chrono::seconds{6};
  duration banned_for = std::chrono::minutes{5};
  duration link_proven_after =
    std::chrono::minutes{2}; ///< a link that lasts so long shows that its path works
  duration deaths_kept_for = std::chrono::minutes{10};
};

class peer_book {
public:
  explicit peer_book(peer_book_options options = {}) : options_(options) {}

  /// The peer was seen. Returns false if it is new and the book is full of held peers.
  bool seen(const peer_id& who, time_point now);
  /// Adds addresses where the peer was reached, or that the user gave.
  bool found_at(const peer_id& who, const std::vector<multiaddr>& addresses, time_point now);
  /// Replaces the addresses that the peer announced.
  bool told(const peer_id& who, const std::vector<multiaddr>& addresses, time_point now);
  /// Held peers are not dropped: those that are connected, or should be.
  void hold(const peer_id& who, bool held);
  void release_all() {
    for (auto& [who, known] : entries_)
      known.held = false;
  }

  /// A shunned peer was disconnected by the user. It is not dialled when others introduce it.
  void shun(const peer_id& who, bool shunned, time_point now);
  bool is_shunned(const peer_id& who) const;

  enum class verdict : std::uint8_t { tolerated, banned };
  verdict charge(const peer_id& who, std::uint32_t cost, time_point now);
  bool is_banned(const peer_id& who, time_point now) const;
  std::optional<time_point> banned_until(const peer_id& who) const;
  std::uint32_t score(const peer_id& who, time_point now) const;

  /// The most likely first: where it was last found, then what it announces, then where it was found earlier.
  std::vector<multiaddr> addresses(const peer_id& who) const;
  /// A link that this node had dialled has ended. If two in a row die early, their address counts as dying: a
  /// firewall may let each handshake pass, and cut the connection later.
  void link_ended(const peer_id& who, const multiaddr& at, transport::transport_errc why, duration lasted,
                  time_point now);
  /// Moves the dying addresses of a dial to the back, and makes them last resorts.
  transport::dial_request ranked(transport::dial_request dial, time_point now) const;
  /// The addresses that are better than a relay: neither relayed nor dying.
  std::vector<multiaddr> direct_addresses(const peer_id& who, time_point now) const;
  bool knows(const peer_id& who) const { return entries_.contains(who); }
  /// Sorted by id.
  std::vector<peer_id> peers() const;
  std::size_t size() const { return entries_.size(); }

private:
  struct death {
    multiaddr at;
    time_point when;
  };
  struct entry {
    std::vector<multiaddr> found; ///< newest first
    std::vector<multiaddr> told;
    std::vector<death> deaths; ///< oldest first, at most addresses_max
    time_point last_seen{};
    bool held = false;
    bool shunned = false;
    std::uint32_t points = 0;
    time_point points_at{};
    std::optional<time_point> banned_until;
  };
  entry* find_or_add(const peer_id& who, time_point now);
  std::size_t deaths_at(const peer_id& who, const multiaddr& at, time_point now) const;
  std::uint32_t points_now(const entry& e, time_point now) const;

  peer_book_options options_;
  std::map<peer_id, entry> entries_;
};

} // namespace troupe::peer
