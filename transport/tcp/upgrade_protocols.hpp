// SPDX-License-Identifier: BSD-3-Clause
// The protocols that can secure and multiplex a TCP connection.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::transport {

enum class security_protocol : std::uint8_t { tls, noise };
enum class muxer_protocol : std::uint8_t { yamux, mplex };

constexpr std::string_view tls_protocol = "/tls/1.0.0";
constexpr std::string_view noise_protocol = "/noise";
constexpr std::string_view yamux_protocol = "/yamux/1.0.0";
constexpr std::string_view mplex_protocol = "/mplex/6.7.0";

constexpr std::string_view id_of(security_protocol protocol) {
  return protocol == security_protocol::tls ? tls_protocol : noise_protocol;
}

constexpr std::string_view id_of(muxer_protocol protocol) {
  return protocol == muxer_protocol::yamux ? yamux_protocol : mplex_protocol;
}

} // namespace troupe::transport
