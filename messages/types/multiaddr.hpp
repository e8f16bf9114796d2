// SPDX-License-Identifier: BSD-3-Clause
// A multiaddr: a path of (code, value) pairs such as /ip4/127.0.0.1/tcp/4001/p2p/12D3Koo..., stored in binary
// form (docs/protocols/multiaddr.md). An address with an unknown code keeps its bytes, and known() is false.
// Receivers skip such an address but accept the rest of the message.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/peer_id.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

class multiaddr {
public:
  struct component {
    std::uint32_t code;
    bytes value; ///< without the length prefix of variable-size values
  };

  static constexpr std::size_t size_max = 1024; ///< maximum binary size in bytes
  static constexpr std::size_t text_max = 8192; ///< in characters; enough for any address of size_max bytes

  multiaddr() = default;

  /// Parses text. The error says which part is wrong and why.
  static expected<multiaddr, explained> parse(std::string_view text);
  /// Parses binary data. Fails if it is cut off or too long, if an integer is not in its shortest form, or if
  /// a value is invalid. An unknown code is no error, but the rest cannot be read and known() is false.
  static expected<multiaddr, explained> from_binary(byte_view data);
  /// All codes must be known and all values valid.
  static multiaddr from_components(const std::vector<component>& parts);

  byte_view binary() const { return binary_; }
  std::string text() const; ///< "/..."; "/unknown/<hex of the bytes>" if not known()
  bool known() const { return known_; }
  bool empty() const { return binary_.empty(); }
  std::vector<component> components() const; ///< empty if not known()

  /// The value of the first component with this code, as text.
  std::optional<std::string> value_of(std::uint32_t code) const;
  // A /p2p in front of /p2p-circuit names the relay, so the next three functions leave it alone.
  std::optional<peer_id> peer() const;          ///< the peer of the last /p2p component
  multiaddr without_peer() const;               ///< cut off before the last /p2p
  multiaddr with_peer(const peer_id& id) const; ///< without_peer() and /p2p/id; unchanged if not known()
  /// If the address leads through a relay, returns the relay's own address, which ends with its /p2p.
  std::optional<multiaddr> relay() const;
  multiaddr with_circuit() const; ///< appends /p2p-circuit to the address of a relay

  friend bool operator==(const multiaddr& a, const multiaddr& b) { return a.binary_ == b.binary_; }
  friend auto operator<=>(const multiaddr& a, const multiaddr& b) { return a.binary_ <=> b.binary_; }

private:
  bytes binary_;
  bool known_ = true;
};

namespace multiaddr_code {
constexpr std::uint32_t ip4 = 4, tcp = 6, ip6 = 41, ip6zone = 42, ipcidr = 43, dns = 53, dns4 = 54, dns6 = 55,
                        dnsaddr = 56, udp = 273, p2p_circuit = 290, unix_path = 400, p2p = 421, tls = 448,
                        sni = 449, noise = 454, quic = 460, quic_v1 = 461, webtransport = 465, certhash = 466,
                        ws = 477, wss = 478, webrtc_direct = 280, memory = 777;
}

} // namespace troupe
