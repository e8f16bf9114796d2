// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/frame_filter.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace troupe::transport::quic {
namespace {

constexpr std::uint8_t padding_frame = 0x00, ping_frame = 0x01, new_connection_id_frame = 0x18,
                       path_response_frame = 0x1b;

// The fields of each type of frame (RFC 9000, section 19). n: a number. d: a length and so much data. a: a
// count, a number, and so many pairs of numbers. i: a connection id. 8: eight bytes. *: the rest.
constexpr std::array<std::string_view, 31> frame_layouts{
  "",      "",   "nna", "nnannn", "nnn", "nn",  "nd",  "d",   // PADDING to NEW_TOKEN
  "n*",    "n*", "nd",  "nd",     "nn*", "nn*", "nnd", "nnd", // STREAM
  "n",     "nn", "n",   "n",      "n",   "nn",  "n",   "n",   // MAX_DATA to STREAMS_BLOCKED
  "nni88", "n",  "8",   "8",      "nnd", "nd",  ""};          // NEW_CONNECTION_ID to HANDSHAKE_DONE

/// Reads zeros after the end. ngtcp2 closes the connection for such a frame.
struct frame_reader {
  std::span<std::uint8_t> rest;

  void skip(std::uint64_t size) { rest = rest.subspan(std::min<std::uint64_t>(size, rest.size())); }
  std::uint8_t byte() {
    const std::uint8_t value = rest.empty() ? 0 : rest.front();
    skip(1);
    return value;
  }
  std::uint64_t number() {
    const auto first = byte();
    std::uint64_t value = first & 0x3fu;
    for (int size = 1 << (first >> 6); size > 1; --size)
      value = value << 8 | byte();
    return value;
  }
  void skip_field(char kind) {
    if (kind == 'n')
      number();
    else if (kind == 'd')
      skip(number());
    else if (kind == 'i')
      skip(byte());
    else if (kind == 'a')
      for (auto left = 2 * number() + 1; left > 0 && !rest.empty(); --left)
        number();
    else
      skip(kind == '8' ? 8 : rest.size());
  }
};

} // namespace

bool frame_filter::admit(std::span<std::uint8_t> frames) {
  last_ = {};
  for (frame_reader reader{frames}; !reader.rest.empty();) {
    auto* const start = reader.rest.data();
    const auto type = reader.byte();
    if (type >= frame_layouts.size()) // no extension was negotiated
      return false;
    auto fields = reader;
    for (const char kind : frame_layouts[type])
      reader.skip_field(kind);
    if (type == path_response_frame)
      std::ranges::generate(last_.path_response.emplace(), [&] { return fields.byte(); });
    else if (type != padding_frame && type != path_challenge_frame && type != new_connection_id_frame)
      last_.is_probing = false;
    if (type != new_connection_id_frame)
      continue;
    const auto sequence = fields.number();
    const auto retire_below = fields.number();
    // A dialler aborts if the first id is withdrawn during its handshake. The peer will repeat the frame.
    if (retire_below > 0 && !is_established_)
      return false;
    // ngtcp2 before 1.4 aborts if it is told twice of an id that is withdrawn.
    if (sequence < retired_below_) {
      std::fill(start, reader.rest.data(), padding_frame);
      *start = ping_frame;
    } else {
      retired_below_ = std::max(retired_below_, retire_below);
    }
  }
  return true;
}

} // namespace troupe::transport::quic
