// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/udp_socket_asio.hpp"

#include <array>
#include <cerrno>
#include <cstring>

#include <netinet/udp.h>
#include <unistd.h>

namespace troupe::transport::quic {
namespace {

constexpr std::size_t packets_per_turn = 128; // then other sockets get their turn
// The system grants at most net.core.rmem_max and wmem_max, and only uses the memory while packets wait.
constexpr int socket_buffer_size = 8 << 20;

bool set_option(int socket, int level, int name, int value) {
  return ::setsockopt(socket, level, name, &value, sizeof value) == 0;
}

/// Room for the two control messages of a datagram: its packet size and its local address.
struct control_buffer {
  static constexpr std::size_t size = CMSG_SPACE(sizeof(int)) + 2 * CMSG_SPACE(sizeof(in6_pktinfo));

  alignas(cmsghdr) std::array<std::uint8_t, size> data{};
  std::size_t used = 0;

  template <class Value>
  void add(int level, int type, const Value& value) {
    cmsghdr header{};
    header.cmsg_len = CMSG_LEN(sizeof value);
    header.cmsg_level = level;
    header.cmsg_type = type;
    std::memcpy(data.data() + used, &header, sizeof header);
    std::memcpy(data.data() + used + CMSG_LEN(0), &value, sizeof value);
    used += CMSG_SPACE(sizeof value);
  }
};

template <class Value>
Value value_of(cmsghdr* control) {
  Value value{};
  std::memcpy(&value, CMSG_DATA(control), sizeof value);
  return value;
}

} // namespace

udp_socket::udp_socket(const connection_setup& setup)
  : loop_(*setup.loop), options_(*setup.options), counters_(*setup.counters), descriptor_(loop_.context()) {}

int udp_socket::open(bool is_v6) {
  const int socket = ::socket(is_v6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket < 0)
    return errno;
  boost::system::error_code error;
  descriptor_.assign(socket, error);
  if (error) {
    ::close(socket);
    return error.value();
  }
  set_option(socket, SOL_SOCKET, SO_RCVBUF, socket_buffer_size);
  set_option(socket, SOL_SOCKET, SO_SNDBUF, socket_buffer_size);
  // QUIC finds the packet size of a path itself, so packets must not be fragmented.
  set_option(socket, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
  if (is_v6)
    set_option(socket, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
  can_segment_ = options_.udp_offload && set_option(socket, SOL_UDP, UDP_SEGMENT, 0);
  if (options_.udp_offload)
    set_option(socket, SOL_UDP, UDP_GRO, 1);
  return 0;
}

int udp_socket::learn_local() {
  auto size = socket_address::capacity;
  return ::getsockname(descriptor_.native_handle(), local_.data(), &size) == 0 ? 0 : errno;
}

int udp_socket::bind(const ip_endpoint& at) {
  if (const int error = open(at.v6))
    return error;
  const int socket = descriptor_.native_handle();
  is_wildcard_ = at.wildcard();
  if (at.v6 && !set_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, options_.dual_stack && is_wildcard_ ? 0 : 1))
    return errno;
  if (is_wildcard_ && !(at.v6 ? set_option(socket, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1)
                              : set_option(socket, IPPROTO_IP, IP_PKTINFO, 1)))
    return errno;
  const socket_address address{at};
  return ::bind(socket, address.data(), address.size()) == 0 ? learn_local() : errno;
}

int udp_socket::connect(const ip_endpoint& to) {
  if (const int error = open(to.v6))
    return error;
  is_connected_ = true;
  const socket_address address{to};
  return ::connect(descriptor_.native_handle(), address.data(), address.size()) == 0 ? learn_local() : errno;
}

void udp_socket::close() {
  boost::system::error_code ignored;
  descriptor_.close(ignored);
}

// ---- receiving

void udp_socket::start(receiver received, std::function<void(int)> failed) {
  received_ = std::move(received);
  failed_ = std::move(failed);
  arm_read();
}

void udp_socket::arm_read() {
  descriptor_.async_wait(
    boost::asio::posix::descriptor_base::wait_read, [self = shared_from_this()](boost::system::error_code) {
      if (!self->descriptor_.is_open())
        return;
      for (std::size_t packets = 0, more = 1;
           more > 0 && packets < packets_per_turn && self->descriptor_.is_open(); packets += more)
        more = self->receive_once();
      self->loop_.end_turn();
      if (self->descriptor_.is_open())
        self->arm_read();
    });
}

// Returns the number of packets, which is 0 if none is waiting.
std::size_t udp_socket::receive_once() {
  udp_path path{local_, {}};
  iovec room{loop_.received.data(), loop_.received.size()};
  control_buffer controls;
  msghdr message{path.remote.data(),   socket_address::capacity, &room, 1,
                 controls.data.data(), controls.data.size(),     0};
  const auto size = ::recvmsg(descriptor_.native_handle(), &message, 0);
  if (size < 0) {
    // A packet that was too large for the path is only a failed probe.
    if (failed_ && errno != EAGAIN && errno != EINTR && errno != EMSGSIZE)
      failed_(errno);
    return 0;
  }
  byte_view rest{loop_.received.data(), static_cast<std::size_t>(size)};
  auto packet_size = rest.size();
  for (auto* control = CMSG_FIRSTHDR(&message); control; control = CMSG_NXTHDR(&message, control)) {
    if (control->cmsg_level == SOL_UDP && control->cmsg_type == UDP_GRO)
      packet_size = static_cast<std::size_t>(std::max(value_of<int>(control), 1));
    else if (control->cmsg_level == IPPROTO_IP && control->cmsg_type == IP_PKTINFO)
      path.local.v4().sin_addr = value_of<in_pktinfo>(control).ipi_addr;
    else if (control->cmsg_level == IPPROTO_IPV6 && control->cmsg_type == IPV6_PKTINFO)
      path.local.v6().sin6_addr = value_of<in6_pktinfo>(control).ipi6_addr;
  }
  live_counters::add(counters_.reads);
  live_counters::add(counters_.bytes_received, rest.size());
  std::size_t packets = 0;
  for (; !rest.empty() && descriptor_.is_open(); ++packets) {
    const auto packet = rest.first(std::min(packet_size, rest.size()));
    rest = rest.subspan(packet.size());
    received_(path, packet);
  }
  return std::max<std::size_t>(packets, 1);
}

// ---- sending

int udp_socket::send(const udp_path& path, byte_view packets, std::size_t packet_size) {
  int error = 0;
  if (can_segment_ && packets.size() > packet_size) {
    error = send_once(path, packets, packet_size);
    if (error != EIO && error != EINVAL)
      return error;
    can_segment_ = error != EIO; // the network card cannot compute the checksums
  }
  while (!packets.empty()) {
    const auto packet = packets.first(std::min(packet_size, packets.size()));
    error = send_once(path, packet, packet_size);
    packets = packets.subspan(packet.size());
  }
  return error;
}

// Returns 0 or an errno.
int udp_socket::send_once(const udp_path& path, byte_view packets, std::size_t packet_size) {
  control_buffer controls;
  if (packets.size() > packet_size)
    controls.add(SOL_UDP, UDP_SEGMENT, static_cast<std::uint16_t>(packet_size));
  if (is_wildcard_ && path.local.is_v6())
    controls.add(IPPROTO_IPV6, IPV6_PKTINFO, in6_pktinfo{path.local.v6().sin6_addr, 0});
  else if (is_wildcard_)
    controls.add(IPPROTO_IP, IP_PKTINFO, in_pktinfo{0, path.local.v4().sin_addr, {}});
  auto to = path.remote;
  iovec data{const_cast<std::uint8_t*>(packets.data()), packets.size()}; // sendmsg() only reads it
  const msghdr message{is_connected_ ? nullptr : to.data(),
                       is_connected_ ? 0 : to.size(),
                       &data,
                       1,
                       controls.data.data(),
                       controls.used,
                       0};
  if (::sendmsg(descriptor_.native_handle(), &message, 0) < 0)
    return errno;
  live_counters::add(counters_.writes);
  live_counters::add(counters_.bytes_sent, packets.size());
  return 0;
}

} // namespace troupe::transport::quic
