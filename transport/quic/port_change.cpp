// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/port_change.hpp"

#include "messages/crypto/random.hpp"

namespace troupe::transport::quic {

// A header has only the last 1 to 4 bytes of the number. It stands for the number that is closest to the next
// expected one (RFC 9000, 17.1).
bool port_change::is_newest(byte_view header) {
  const std::size_t size = (header.front() & 3U) + 1;
  std::uint64_t truncated = 0;
  for (const auto octet : header.last(size))
    truncated = truncated << 8 | octet;
  const auto range = std::uint64_t{1} << (8 * size);
  const auto ahead = (truncated - next_number_) & (range - 1);
  if (ahead > range / 2 && next_number_ + ahead >= range)
    return false;
  next_number_ += ahead + 1;
  return true;
}

void port_change::received(const socket_address& from, std::size_t size, bool is_newest,
                           const frame_summary& frames, socket_address& current) {
  if (open_ && frames.path_response == open_->data)
    current = std::exchange(open_, std::nullopt)->to;
  if (is_newest && !frames.is_probing && from == current) {
    open_.reset();
  } else if (is_newest && !frames.is_probing && !(open_ && open_->to == from)) {
    open_ = challenge{from};
    fill_from_system(open_->data);
  }
  if (open_ && open_->to == from)
    open_->size_max += 3 * size;
}

const port_change::challenge* port_change::due(time_point now) const {
  constexpr std::size_t packet_size_min = 72; // a header, an acknowledgement, the challenge and the tag
  return open_ && now >= open_->due && open_->size_max >= packet_size_min ? &*open_ : nullptr;
}

void port_change::sent(std::size_t size, time_point now) {
  open_->size_max -= size;
  open_->due = now + std::chrono::milliseconds{100};
}

} // namespace troupe::transport::quic
