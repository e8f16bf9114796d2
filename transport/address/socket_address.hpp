// SPDX-License-Identifier: BSD-3-Clause
// An address in the form that system calls take.
#pragma once

#include "transport/address/endpoint.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

namespace troupe::transport {

class socket_address {
public:
  socket_address() = default;
  explicit socket_address(const ip_endpoint& endpoint);
  /// `address` must be of IPv4 or IPv6.
  explicit socket_address(const sockaddr* address);

  /// An IPv4 address in the form of IPv6 becomes a plain one.
  ip_endpoint endpoint(transport_kind kind) const;

  bool is_v6() const { return storage_.v6.sin6_family == AF_INET6; }
  sockaddr* data() { return &storage_.any; }
  const sockaddr* data() const { return &storage_.any; }
  socklen_t size() const { return is_v6() ? sizeof(sockaddr_in6) : sizeof(sockaddr_in); }
  static constexpr socklen_t capacity = sizeof(sockaddr_in6);
  sockaddr_in& v4() { return storage_.v4; }
  const sockaddr_in& v4() const { return storage_.v4; }
  sockaddr_in6& v6() { return storage_.v6; }
  const sockaddr_in6& v6() const { return storage_.v6; }

  friend bool operator==(const socket_address& a, const socket_address& b);

private:
  union {
    sockaddr_in6 v6;
    sockaddr_in v4;
    sockaddr any;
  } storage_{};
};

/// The text of a failed bind(), with what the user can do about it.
std::string explain_bind_error(int error);

} // namespace troupe::transport
