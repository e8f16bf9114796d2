// SPDX-License-Identifier: BSD-3-Clause
// Follows a peer to whom a router has given another port (RFC 9000, 9.3). Anybody on the way can send a copy
// of a packet from another port. So only the newest packet counts, and the new port gets nothing but small
// challenges until the peer has answered one. Owned by a session.
#pragma once

#include "messages/types/time.hpp"
#include "transport/address/socket_address.hpp"
#include "transport/quic/frame_filter.hpp"

namespace troupe::transport::quic {

class port_change {
public:
  /// Call it for each decrypted packet with a short header. Returns whether no packet had a higher number.
  bool is_newest(byte_view header);

  /// A datagram of `size` bytes has come from `from`, and was genuine. Sets `current` once a new port is
  /// proven.
  void received(const socket_address& from, std::size_t size, bool is_newest, const frame_summary& frames,
                socket_address& current);

  struct challenge {
    socket_address to;
    path_data data{};
    std::size_t size_max = 0; ///< what is left of three times the bytes that have come from there
    time_point due{};
  };
  /// The challenge to send now, or null.
  const challenge* due(time_point now) const;
  void sent(std::size_t size, time_point now);

private:
  std::uint64_t next_number_ = 0;
  std::optional<challenge> open_;
};

} // namespace troupe::transport::quic
