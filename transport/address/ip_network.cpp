// SPDX-License-Identifier: BSD-3-Clause
#include "transport/address/ip_network.hpp"

#include <algorithm>

namespace troupe::transport {

std::optional<ip_network> ip_network::parse(std::string_view text) {
  std::string spelled{text};
  if (!text.starts_with('/')) {
    if (const auto slash = spelled.find('/'); slash != std::string::npos)
      spelled.insert(slash, "/ipcidr");
    spelled.insert(0, text.find(':') == std::string_view::npos ? "/ip4/" : "/ip6/");
  }
  const auto parsed = multiaddr::parse(spelled).value_or(multiaddr{});
  const auto parts = parsed.components();
  const auto host = first_host(parsed);
  if (!host || parts.size() > 2 || (parts.size() == 2 && parts[1].code != multiaddr_code::ipcidr))
    return std::nullopt;
  const unsigned bits = host->v6 ? 128 : 32;
  const unsigned length = parts.size() == 2 ? parts[1].value[0] : bits;
  return length <= bits ? std::optional{ip_network{*host, length}} : std::nullopt;
}

bool ip_network::contains(const ip_endpoint& host) const {
  for (unsigned bit = 0; bit < prefix; ++bit)
    if (((address.host[bit / 8] ^ host.host[bit / 8]) & (0x80 >> (bit % 8))) != 0)
      return false;
  return address.v6 == host.v6;
}

bool is_in(std::span<const ip_network> networks, const ip_endpoint& host) {
  return std::ranges::any_of(networks, [&](const ip_network& one) { return one.contains(host); });
}

std::optional<ip_endpoint> first_host(const multiaddr& address) {
  constexpr std::array<std::uint8_t, 12> mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  for (const auto& part : address.components()) {
    if (part.code == multiaddr_code::ip6zone)
      continue;
    if (part.code != multiaddr_code::ip4 && part.code != multiaddr_code::ip6)
      break;
    byte_view octets{part.value};
    if (part.code == multiaddr_code::ip6 && std::ranges::equal(octets.first(mapped.size()), mapped))
      octets = octets.subspan(mapped.size());
    ip_endpoint host;
    host.v6 = octets.size() == host.host.size();
    std::ranges::copy(octets, host.host.begin());
    return host;
  }
  return std::nullopt;
}

std::optional<ip_network> private_block_of(const ip_endpoint& host) {
  const auto block = [](bool is_v6, std::uint8_t first, std::uint8_t second, unsigned prefix) {
    return ip_network{{is_v6, {first, second}, 0, {}}, prefix};
  };
  // RFC 1918, the NAT of providers (RFC 6598), unique local addresses, and the link-local ones.
  for (const auto& one : {block(false, 10, 0, 8), block(false, 172, 16, 12), block(false, 192, 168, 16),
                          block(false, 100, 64, 10), block(true, 0xfc, 0, 7), block(false, 169, 254, 16),
                          block(true, 0xfe, 0x80, 10)})
    if (one.contains(host))
      return one;
  return std::nullopt;
}

} // namespace troupe::transport
