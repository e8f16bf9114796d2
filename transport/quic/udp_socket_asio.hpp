// SPDX-License-Identifier: BSD-3-Clause
// A UDP socket that moves many packets with one system call (GSO and GRO), and knows the local address of
// each. Asio cannot pass the control messages for that, so it only tells when to read. I/O thread only,
// except for bind().
#pragma once

#include "transport/net/connection.hpp"
#include "transport/quic/udp_path.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>

namespace troupe::transport::quic {

class udp_socket : public std::enable_shared_from_this<udp_socket> {
public:
  using receiver = std::function<void(const udp_path& path, byte_view datagram)>;

  explicit udp_socket(const connection_setup& setup);

  // One of these two opens the socket. They return 0 or an errno.
  int bind(const ip_endpoint& at);
  /// The socket only talks to `to`, so the system reports if nobody listens there.
  int connect(const ip_endpoint& to);

  const socket_address& local() const { return local_; }
  /// Calls `received` until the socket is closed. `failed` gets the errno of an error that the network
  /// reports.
  void start(receiver received, std::function<void(int)> failed = nullptr);
  /// A packet that the system does not take is lost, and QUIC sends its content again. Returns 0 or an errno.
  int send(const udp_path& path, byte_view packets, std::size_t packet_size);
  void close();

private:
  int open(bool is_v6);
  int learn_local();
  void arm_read();
  std::size_t receive_once();
  int send_once(const udp_path& path, byte_view packets, std::size_t packet_size);

  io_loop& loop_;
  const network_options& options_;
  live_counters& counters_;
  boost::asio::posix::stream_descriptor descriptor_;
  socket_address local_;
  bool is_wildcard_ = false;
  bool is_connected_ = false;
  bool can_segment_ = false;
  receiver received_;
  std::function<void(int)> failed_;
};

} // namespace troupe::transport::quic
