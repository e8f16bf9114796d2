// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/addresses.hpp"

#include "actors/store/posix_file.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <fstream>

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::cluster {
namespace {

std::string numeric_host(const sockaddr* address, socklen_t size) {
  std::array<char, NI_MAXHOST> host{};
  return ::getnameinfo(address, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) == 0 ? host.data()
                                                                                                 : "";
}

/// Connects to the first address of the host. The error is an errno.
expected<store::unique_fd, int> connected_socket(const http_address& to, int type) {
  constexpr timeval limit{1, 0};
  addrinfo wanted{};
  wanted.ai_socktype = type;
  addrinfo* raw = nullptr;
  if (::getaddrinfo(to.host.c_str(), std::to_string(to.port).c_str(), &wanted, &raw) != 0)
    return unexpected(EHOSTUNREACH);
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> found{raw, ::freeaddrinfo};
  store::unique_fd socket{::socket(found->ai_family, type | SOCK_CLOEXEC, 0)};
  if (!socket || ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
      ::connect(socket.get(), found->ai_addr, found->ai_addrlen) != 0)
    return unexpected(errno);
  return socket;
}

} // namespace

std::string host_name() {
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

const std::string& machine_id() {
  static const auto id = [] {
    std::string boot;
    std::ifstream{"/proc/sys/kernel/random/boot_id"} >> boot; // a sandbox may hide it
    struct stat network{};
    ::stat("/proc/self/ns/net", &network);
    return fmt::format("{}/{}", boot.empty() ? host_name() : boot, network.st_ino);
  }();
  return id;
}

bool is_wildcard(std::string_view host) {
  return host == "0.0.0.0" || host == "::";
}

bool is_loopback_multiaddr(std::string_view address) {
  return address.starts_with("/ip4/127.") || address.starts_with("/ip6/::1/");
}

std::string address_towards(const std::string& host) {
  const auto socket = connected_socket({host, 9}, SOCK_DGRAM); // this only chooses a route, and sends nothing
  sockaddr_storage own{};
  socklen_t size = sizeof own;
  auto* const address = reinterpret_cast<sockaddr*>(&own);
  if (!socket || ::getsockname(socket->get(), address, &size) != 0)
    return {};
  const http_address from{numeric_host(address, size)};
  return from.loopback() ? "" : from.host;
}

std::string outward_address() {
  ifaddrs* raw = nullptr;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> all{::getifaddrs(&raw) == 0 ? raw : nullptr,
                                                               ::freeifaddrs};
  for (const auto* each = all.get(); each != nullptr; each = each->ifa_next)
    if (each->ifa_addr != nullptr && each->ifa_addr->sa_family == AF_INET &&
        (each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP)
      return numeric_host(each->ifa_addr, sizeof(sockaddr_in));
  return "127.0.0.1";
}

bool refuses_connections(const http_address& at) {
  const auto socket = connected_socket(at, SOCK_STREAM);
  return !socket && socket.error() == ECONNREFUSED;
}

} // namespace troupe::cluster
