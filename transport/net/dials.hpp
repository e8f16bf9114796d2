// SPDX-License-Identifier: BSD-3-Clause
// The state of all dials: the addresses of each request, the current attempts, and when the next one starts.
//
// TCP and QUIC addresses race separately, so that a network that blocks one of them does not hold up the
// other. Within a kind, addresses are tried in order, as in Happy Eyeballs (RFC 8305): the next one starts
// when the last has failed or has been silent for a moment. The kind that is not first in the list starts one
// such moment later. Relayed addresses and other last resorts wait until the rest has had its chance. Pure.
// Owned by the dialler.
#pragma once

#include "messages/types/time.hpp"
#include "transport/address/endpoint.hpp"
#include "transport/network.hpp"

#include <array>
#include <map>

namespace troupe::transport {

struct dial_candidate {
  ip_endpoint at;
  std::optional<peer_id> named; ///< the peer in the address's /p2p
  bool tried = false;
  std::optional<multiaddr> relay = {}; ///< if it is set, `at` is where that relay listens
  bool is_last_resort = false;
};

struct dial_attempt {
  link_id connection;
  transport_kind kind;
  time_point due;
  time_point due_if_answered = due;
};

struct dial_in_progress {
  /// Limits the addresses per dial. Otherwise a peer could announce names that make us
  /// connect to thousands of hosts.
  static constexpr std::size_t addresses_max = 128;
  /// Time without an answer until the next address is tried, as in RFC 8305.
  static constexpr duration silence = std::chrono::milliseconds{250};
  /// The same after a step of the handshake: the peer is alive, perhaps busy.
  static constexpr duration patience = std::chrono::seconds{2};
  /// Time without an answer at the last ordinary address until a last resort is tried.
  static constexpr duration last_resort_after = std::chrono::milliseconds{500};

  /// Time for a first answer over QUIC, after TCP has failed at the same host and port. Many networks drop
  /// UDP, and the dial must end before TCP is tried again.
  static constexpr duration quic_after_tcp = std::chrono::milliseconds{700};

  dial_request request;
  std::vector<dial_candidate> addresses; ///< in the order of preference
  std::vector<dial_attempt> trying;      ///< unfinished attempts
  std::size_t resolving = 0;             ///< names that are still being resolved
  bool queued = false;                   ///< waits because too many handshakes are under way
  transport_error last{transport_errc::address_unusable, "no address can be dialled from here"};

  /// Adds new addresses that this transport can dial. Leaves out those of a peer other than the wanted one.
  void add(const std::vector<multiaddr>& resolved);
  /// The address to try now, or null.
  dial_candidate* next(time_point now);
  /// Call when an attempt for the result of next() begins.
  void began(dial_candidate& address, link_id connection, time_point now, duration limit);
  void progressed(link_id connection, time_point now);
  void missed(link_id connection, const transport_error& why);
  /// Keeps the most useful error.
  void failed(const transport_error& why);
  /// True if all addresses have failed, and no more will come.
  bool is_hopeless() const;

private:
  time_point& next_at(transport_kind kind) { return next_at_[static_cast<std::size_t>(kind)]; }

  /// For each kind, when to try its next address even if attempts are unfinished.
  std::array<time_point, 2> next_at_{};
  time_point last_resort_at_{};
};

class dials {
public:
  explicit dials(std::size_t max) : max_(max) {}

  /// Returns null if there are too many dials, or one with this id.
  dial_in_progress* add(dial_request request);
  dial_in_progress* find(dial_id id);
  dial_in_progress* tried_by(link_id connection);
  std::optional<dial_in_progress> take(dial_id id);
  std::vector<dial_id> ids() const;
  /// Connections whose time limit has passed.
  std::vector<link_id> overdue(time_point now) const;

private:
  std::size_t max_;
  std::map<dial_id, dial_in_progress> live_;
};

} // namespace troupe::transport
