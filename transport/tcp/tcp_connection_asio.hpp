// SPDX-License-Identifier: BSD-3-Clause
// A connection over one TCP socket: first the upgrade, then a muxer inside a secure channel. Frames are
// encrypted into a buffer shared by the thread and written in large pieces until the socket accepts no more.
// Only the rest is stored per connection.
#pragma once

#include "transport/tcp/upgraded_connection.hpp"

#include <boost/asio/ip/tcp.hpp>

namespace troupe::transport {

class tcp_connection final : public upgraded_connection {
public:
  using tcp = boost::asio::ip::tcp;

  /// The socket of an inbound connection is connected. That of an outbound one is not open yet.
  tcp_connection(const connection_setup& setup, const link_facts& facts, std::optional<peer_id> wanted,
                 tcp::socket socket, tcp::endpoint peer);

  void start() override;
  socket_address local_address() const override;

private:
  struct overdue_ping {
    std::size_t sent_since; ///< bytes that are certainly behind the ping
    time_point last_queued; ///< when the kernel last had earlier bytes than those
  };

  void send() override;
  bool is_sending() const override;
  void watch_peer(time_point now) override;
  bool is_ping_delayed(time_point now) override;
  bool say_goodbye() override;
  void release(transport_errc why) override;

  void begin_upgrade();
  void arm_read();
  void on_readable();
  bool receive_once();
  void send_outgoing() override;
  bool send_unsent();
  void arm_write();
  bool is_unanswered(time_point now);
  bool receives_behind_a_gap();
  void probe_if_silent(time_point now);

  tcp::socket socket_;
  tcp::endpoint peer_;
  bool blocked_ = false;             ///< waits until the socket accepts data again
  bool paused_ = false;              ///< does not read until the muxer takes input again
  bool has_received_ = false;        ///< since probe_if_silent() has last looked
  std::uint8_t write_doublings_ = 0; ///< writes grow while the socket takes them whole
  std::uint32_t held_by_kernel_ = 0; ///< the memory of unread segments at the last tick
  time_point moved_;                 ///< when the socket last accepted data
  time_point probe_at_{};
  std::optional<overdue_ping> overdue_;
  std::optional<time_point> sending_since_; ///< since when the kernel may have had unacknowledged data
  bytes unsent_;                            ///< encrypted data that the socket did not accept
  std::size_t unsent_from_ = 0;
};

} // namespace troupe::transport
