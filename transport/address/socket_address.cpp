// SPDX-License-Identifier: BSD-3-Clause
#include "transport/address/socket_address.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>

#include <net/if.h>

namespace troupe::transport {

socket_address::socket_address(const ip_endpoint& endpoint) {
  if (endpoint.v6) {
    v6().sin6_family = AF_INET6;
    v6().sin6_port = htons(endpoint.port);
    std::memcpy(&v6().sin6_addr, endpoint.host.data(), sizeof(in6_addr));
    v6().sin6_scope_id = endpoint.zone.empty() ? 0 : ::if_nametoindex(endpoint.zone.c_str());
  } else {
    v4().sin_family = AF_INET;
    v4().sin_port = htons(endpoint.port);
    std::memcpy(&v4().sin_addr, endpoint.host.data(), sizeof(in_addr));
  }
}

socket_address::socket_address(const sockaddr* address) {
  std::memcpy(&storage_, address,
              address->sa_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in));
}

ip_endpoint socket_address::endpoint(transport_kind kind) const {
  ip_endpoint plain;
  plain.kind = kind;
  plain.port = ntohs(is_v6() ? v6().sin6_port : v4().sin_port);
  if (!is_v6()) {
    std::memcpy(plain.host.data(), &v4().sin_addr, sizeof(in_addr));
  } else if (IN6_IS_ADDR_V4MAPPED(&v6().sin6_addr)) {
    std::memcpy(plain.host.data(), &v6().sin6_addr.s6_addr[12], sizeof(in_addr));
  } else {
    plain.v6 = true;
    std::memcpy(plain.host.data(), &v6().sin6_addr, sizeof(in6_addr));
    std::array<char, IF_NAMESIZE> name{};
    if (v6().sin6_scope_id != 0 && ::if_indextoname(v6().sin6_scope_id, name.data()))
      plain.zone = name.data();
  }
  return plain;
}

bool operator==(const socket_address& a, const socket_address& b) {
  return std::memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string explain_bind_error(int error) {
  auto text = std::system_category().message(error);
  if (error == EADDRINUSE)
    return text + " (choose another port, or stop what uses it)";
  if (error == EACCES)
    return text + " (choose a port above 1023, or give the program CAP_NET_BIND_SERVICE)";
  if (error == EADDRNOTAVAIL)
    return text + " (choose an address of this machine)";
  return text;
}

} // namespace troupe::transport
