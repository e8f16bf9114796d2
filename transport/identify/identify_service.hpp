// SPDX-License-Identifier: BSD-3-Clause
// The protocols /ipfs/id/1.0.0 and /ipfs/id/push/1.0.0 (docs/protocols/identify.md). Tells peers who we are,
// asks the peer of every new link who it is, and pushes changes of our protocols and addresses. Each network,
// real or simulated, owns one and provides the functions it needs. Network's thread only.
#pragma once

#include "messages/codec/peer_record.hpp"
#include "messages/crypto/keys.hpp"
#include "messages/types/time.hpp"
#include "transport/identify/observed_addresses.hpp"
#include "transport/network.hpp"

#include <functional>
#include <memory>

namespace troupe::transport {

inline constexpr char identify_id[] = "/ipfs/id/1.0.0";
inline constexpr char identify_push_id[] = "/ipfs/id/push/1.0.0";

struct identify_options {
  std::string agent_version = "troupe";           ///< at most 256 bytes
  std::string protocol_version = "ipfs/0.1.0";    ///< at most 256 bytes; the same as other libp2p peers send
  bool signed_record = true;                      ///< also send our addresses as a signed peer record
  duration push_delay = std::chrono::seconds{1};  ///< changes during this time are sent in one push
  std::size_t pushes_max = 32;                    ///< pushes at the same time
  duration time_limit = std::chrono::seconds{10}; ///< for one identify or push
  /// Delay between writing an answer and half-closing the stream. js-libp2p 3 loses an answer whose end
  /// arrives together with the negotiation.
  duration answer_end_delay = std::chrono::milliseconds{20};
  /// Number of the first signed record, higher than those of earlier runs. Nothing: the wall clock.
  std::optional<std::uint64_t> first_seq = {};
  observed_limits observed;
};

/// Functions that the network provides. Called on its thread.
struct identify_seams {
  std::function<std::vector<std::string>()> protocols;      ///< ids that peers may open
  std::function<std::vector<multiaddr>()> listen_addresses; ///< with wildcards expanded, without /p2p
  std::function<std::uint64_t()> wall_ms; ///< wall clock; the first number for signed records
  std::function<void(duration, std::function<void()>)> after; ///< starts a timer, which may fire after stop()
  /// Calls network_observer::link_identified.
  std::function<void(const link_ptr&, const identity&)> identified;
  std::function<void()> addresses_changed; ///< calls network_observer::addresses_changed
  std::function<expected<peer_record, codec_errc>(byte_view envelope)> verify_record =
    verify_signed_peer_record;
};

class identify_service {
public:
  identify_service(key_pair host, identify_options options, identify_seams seams);
  ~identify_service();
  identify_service(const identify_service&) = delete;
  identify_service& operator=(const identify_service&) = delete;

  /// Both protocols. Mount them before the first link.
  std::vector<protocol> protocols() const;
  /// Opens an identify stream. Call it after network_observer::link_up.
  void link_up(const link_ptr& up);
  void link_down(link_id down);
  /// Call when a protocol was mounted or unmounted, or a listen address or an interface changed.
  void changed();

  /// Sets the addresses that peers are told. With an empty list, those are the listen addresses and the
  /// confirmed observed ones.
  void announce(std::vector<multiaddr> addresses);
  /// Sets the addresses at relays, which peers are told behind the others.
  void announce_relayed(const std::vector<multiaddr>& addresses);
  std::vector<multiaddr> announced_addresses() const; ///< without those at relays

private:
  struct core;
  class teller;
  class listener;
  std::shared_ptr<core> core_;
};

} // namespace troupe::transport
