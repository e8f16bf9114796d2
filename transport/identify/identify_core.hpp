// SPDX-License-Identifier: BSD-3-Clause
// The state of identify_service. It is shared with the handlers of its lanes, which may outlive the service
// and then do nothing. Network's thread only. Private to transport/identify.
#pragma once

#include "messages/codec/identify.hpp"
#include "messages/codec/peer_record.hpp"
#include "transport/identify/identify_service.hpp"
#include "transport/identify/message_stream.hpp"

#include <deque>
#include <map>
#include <set>

namespace troupe::transport {

struct identify_service::core : std::enable_shared_from_this<core> {
  /// One version of what we announce. The observed address is added per link.
  struct announcement {
    std::uint64_t version = 0;
    std::vector<std::string> protocols;
    std::vector<multiaddr> addresses;
    bytes signed_record;
  };

  using shared_protocols = std::shared_ptr<const std::vector<std::string>>;

  struct peer_state {
    link_ptr on;
    identity told;                  ///< without the protocols
    shared_protocols protocols;     ///< null until the peer is identified
    std::uint64_t record_seq = 0;   ///< number of the newest signed record
    std::uint64_t version_sent = 0; ///< last version sent to the peer, or 0
    bool pushing = false; ///< a push stream is open or about to be opened
  };

  core(key_pair host_key, identify_options chosen, identify_seams lent)
    : host(std::move(host_key)), options(std::move(chosen)), seams(std::move(lent)),
      observed(options.observed) {}

  /// Checks the network's protocols and addresses, and makes a new version if anything changed.
  const announcement& current();
  std::vector<multiaddr> addresses_now() const;
  /// The serialised message for this peer. Records that it was sent.
  bytes message_for(const link_ptr& to);

  /// Handles a complete identify or push from the peer.
  void heard(link_id from, identify_message message, bool push);
  /// Resets the lane if it is still open after the time limit.
  void limit_time(const lane_ptr& open);

  /// Half-closes the lane after answer_end_delay.
  void finish_soon(const lane_ptr& open);

  void push_later();
  void push_changes();
  void start_pushes();
  void push_ended(link_id to);

  key_pair host;
  identify_options options;
  identify_seams seams;
  observed_addresses observed;
  std::vector<multiaddr> chosen_addresses; ///< announced in place of all others, if there are any
  std::vector<multiaddr> relayed_addresses;
  announcement now;
  std::uint64_t record_seq = 0;
  std::map<link_id, peer_state> peers;
  shared_protocols last_protocols; ///< Most peers tell the same ones, and share this list.
  std::deque<link_id> waiting; ///< links that need a push, each at most once
  std::set<link_id> pushing;   ///< links with an open push stream
  bool push_armed = false;
  bool stopped = false;

private:
  void take_record(peer_state& peer, const bytes& envelope, std::vector<multiaddr>& addresses);
};

} // namespace troupe::transport
