// SPDX-License-Identifier: BSD-3-Clause
// The payload of libp2p's Noise handshake (docs/protocols/noise.md). Pure, any thread.
#pragma once

#include "messages/types/bytes.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe {

constexpr std::size_t noise_muxers_max = 16; ///< further ones are ignored

struct noise_payload {
  bytes host_key; ///< a PublicKey protobuf
  bytes signature;
  std::vector<std::string> muxers; ///< in the order of preference
};

bytes serialize_noise_payload(const noise_payload& payload);
/// Skips unknown fields. Returns nothing if the bytes are not a protobuf.
std::optional<noise_payload> parse_noise_payload(byte_view encoded);

} // namespace troupe
