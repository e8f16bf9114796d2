// SPDX-License-Identifier: BSD-3-Clause
// A connection over QUIC: a session, its timer and its socket. An inbound connection shares the socket of its
// listener. An outbound one has its own.
#pragma once

#include "transport/quic/session.hpp"
#include "transport/quic/udp_socket_asio.hpp"

#include <boost/asio/steady_timer.hpp>

#include <map>
#include <set>

namespace troupe::transport::quic {

class quic_connection;

/// The inbound connections of all listeners, by the keys of session_host::add_route. It is one table, as
/// a listener must not answer with a stateless reset for a connection that another one has.
using route_table = std::map<std::string, quic_connection*, std::less<>>;

class quic_connection final : public connection, session_host {
public:
  /// `context` and `routes` must exist until the connection has failed.
  quic_connection(const connection_setup& setup, link_facts facts, session_context& context,
                  route_table& routes);

  // One of these two must be called before start().
  void connect(const ip_endpoint& to, std::optional<peer_id> wanted);
  void accept(std::shared_ptr<udp_socket> listener, const udp_path& path, const proven_initial& initial);

  void start() override;
  socket_address local_address() const override { return session_.local_address(); }
  muxer& streams() override { return session_.streams(); }
  /// Ignores datagrams that have come to another socket than its own.
  void receive(const udp_socket& at, const udp_path& path, byte_view datagram);

private:
  // ---- connection
  void send() override;
  bool is_sending() const override { return session_.has_unacknowledged(); }
  void watch_peer(time_point now) override;
  bool say_goodbye() override { return false; } // release() does it
  void release(transport_errc why) override;

  // ---- session_host
  expected<stream_events*, transport_error> peer_proved(const peer_id& remote) override;
  void transmit(const udp_path& path, byte_view packets, std::size_t packet_size) override;
  void add_route(byte_view key) override;
  void remove_route(byte_view key) override;

  bool fail_on_error();
  void unreachable(int error);
  void wake_at(time_point due);

  route_table& routes_;
  std::set<std::string, std::less<>> own_routes_;
  std::shared_ptr<udp_socket> socket_;
  int socket_error_ = 0; ///< of connect(), or of the first packet
  session session_;
  boost::asio::steady_timer timer_;
  time_point timer_due_ = time_point::max();
  bool has_answer_ = false;
};

} // namespace troupe::transport::quic
