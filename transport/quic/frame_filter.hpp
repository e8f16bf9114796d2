// SPDX-License-Identifier: BSD-3-Clause
// Looks at the frames of a decrypted packet before ngtcp2 does. For some frames, the versions of ngtcp2 in
// Debian fail an assertion, which would let any peer end the process. Pure. Owned by a session.
#pragma once

#include "messages/types/bytes.hpp"

#include <array>
#include <optional>
#include <span>

namespace troupe::transport::quic {

using path_data = std::array<std::uint8_t, 8>;
constexpr std::uint8_t path_challenge_frame = 0x1a;

/// What a packet means for the path of its connection.
struct frame_summary {
  bool is_probing = true; ///< the packet only tests a path, and must not move the connection
  std::optional<path_data> path_response = {};
};

class frame_filter {
public:
  /// Turns frames that are harmful and not needed into pings. Returns false if the packet must be dropped.
  bool admit(std::span<std::uint8_t> frames);
  const frame_summary& last_packet() const { return last_; }
  /// Call when ngtcp2 has written the last packet of the handshake.
  void handshake_ended() { is_established_ = true; }

private:
  frame_summary last_;
  bool is_established_ = false;
  std::uint64_t retired_below_ = 0; ///< the peer has withdrawn its connection ids with lower numbers
};

} // namespace troupe::transport::quic
