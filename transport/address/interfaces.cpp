// SPDX-License-Identifier: BSD-3-Clause
#include "transport/address/interfaces.hpp"

#include "transport/address/socket_address.hpp"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/resource.h>

#include <algorithm>
#include <bit>
#include <memory>

namespace troupe::transport {
namespace {

bool is_link_local(const ip_endpoint& endpoint) {
  if (endpoint.v6)
    return endpoint.host[0] == 0xfe && (endpoint.host[1] & 0xc0) == 0x80;
  return endpoint.host[0] == 169 && endpoint.host[1] == 254;
}

std::optional<ip_endpoint> read_address(const sockaddr* from) {
  if (!from || (from->sa_family != AF_INET && from->sa_family != AF_INET6))
    return std::nullopt;
  return socket_address{from}.endpoint(transport_kind::tcp);
}

} // namespace

bool is_loopback(const ip_endpoint& endpoint) {
  constexpr std::array<std::uint8_t, 16> v6_loopback{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
  return endpoint.v6 ? endpoint.host == v6_loopback : endpoint.host[0] == 127;
}

bool is_this_machine(const std::vector<ip_network>& interfaces, const ip_endpoint& host) {
  return is_loopback(host) || std::ranges::count(interfaces, host, &ip_network::address) > 0;
}

std::vector<ip_endpoint> interface_addresses() {
  std::vector<ip_endpoint> found;
  for (const auto& one : interface_networks())
    found.push_back(one.address);
  return found;
}

std::vector<ip_network> interface_networks() {
  std::vector<ip_network> found;
  ifaddrs* raw = nullptr;
  if (getifaddrs(&raw) != 0)
    return found;
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> list{raw, freeifaddrs};
  for (const auto* at = list.get(); at; at = at->ifa_next) {
    const auto address = (at->ifa_flags & IFF_UP) ? read_address(at->ifa_addr) : std::nullopt;
    if (!address || is_link_local(*address))
      continue;
    const auto mask = read_address(at->ifa_netmask).value_or(ip_endpoint{});
    unsigned prefix = 0;
    for (const auto octet : mask.host)
      prefix += static_cast<unsigned>(std::popcount(octet));
    found.push_back({*address, prefix});
  }
  std::stable_partition(found.begin(), found.end(),
                        [](const auto& one) { return !is_loopback(one.address); });
  return found;
}

std::vector<multiaddr> expand_wildcard(const multiaddr& bound, const std::vector<ip_endpoint>& interfaces,
                                       bool dual_stack) {
  const auto endpoint = to_endpoint(bound);
  if (!endpoint || !endpoint->wildcard())
    return {bound.without_peer()};
  std::vector<multiaddr> expanded;
  for (auto one : interfaces) {
    if (expanded.size() == expanded_max)
      break;
    if (one.v6 != endpoint->v6 && !(endpoint->v6 && dual_stack))
      continue;
    one.port = endpoint->port;
    one.kind = endpoint->kind;
    expanded.push_back(to_multiaddr(one));
  }
  return expanded;
}

std::size_t raise_descriptor_limit(std::size_t wanted) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return 0;
  const auto target = std::min<rlim_t>(limit.rlim_max, wanted);
  if (limit.rlim_cur < target) {
    const auto before = std::exchange(limit.rlim_cur, target);
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
      limit.rlim_cur = before;
  }
  return static_cast<std::size_t>(limit.rlim_cur);
}

} // namespace troupe::transport
