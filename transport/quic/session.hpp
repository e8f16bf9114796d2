// SPDX-License-Identifier: BSD-3-Clause
// One connection of QUIC v1 without I/O: ngtcp2, its TLS session, and its streams (docs/protocols/quic.md).
// The owner passes on received datagrams, calls send() after every event and at expiry(), and closes the
// session as soon as it has an error. Time is an argument.
#pragma once

#include "transport/quic/credentials.hpp"
#include "transport/quic/frame_filter.hpp"
#include "transport/quic/greeter.hpp"
#include "transport/quic/library_memory.hpp"
#include "transport/quic/port_change.hpp"
#include "transport/quic/streams.hpp"

namespace troupe::transport::quic {

/// The owner of a session. None of these functions may destroy the session.
class session_host {
public:
  virtual ~session_host() = default;
  /// The handshake has proved who the peer is. Returns where the events of streams go, or refuses the peer.
  virtual expected<stream_events*, transport_error> peer_proved(const peer_id& remote) = 0;
  /// Sends packets of `packet_size` bytes each. The last one may be shorter.
  virtual void transmit(const udp_path& path, byte_view packets, std::size_t packet_size) = 0;
  /// Datagrams with this connection id, or that end with this token of a stateless reset, are for this
  /// session. Only called for inbound sessions, as an outbound one has a socket of its own.
  virtual void add_route(byte_view key) = 0;
  virtual void remove_route(byte_view key) = 0;
};

/// What the sessions of one thread share. It must outlive them.
struct session_context {
  /// So many packets fit into one UDP datagram, which is the limit for one system call.
  static constexpr std::size_t burst_max = 44;

  session_context(std::unique_ptr<credentials> ours, const key_pair& host)
    : tls(std::move(ours)), greetings(host) {}

  std::unique_ptr<credentials> tls;
  greeter greetings;
  bytes packets = bytes(burst_max * packet_max);
};

class session {
public:
  session(session_context& context, session_host& host, const yamux::session_options& options,
          byte_budget& windows, byte_budget& sends);
  ~session();
  session(const session&) = delete;
  session& operator=(const session&) = delete;

  // One of these two is the first call. After accept(), pass the datagram to receive().
  void connect(const udp_path& path, std::optional<peer_id> wanted, time_point now);
  void accept(const udp_path& path, const proven_initial& initial, time_point now);

  /// Ignores datagrams of another host than that of the handshake.
  void receive(const udp_path& path, byte_view datagram, time_point now);
  /// Handles the timers that are due, and writes one burst. Returns true if more could be sent at once.
  bool send(time_point now);
  time_point expiry() const;
  /// Sets the error if a probe was not answered, or if sent data was not acknowledged for `limit`. Returns
  /// true if there is a ping to send.
  bool watch_peer(duration limit, time_point now);
  /// Tells the peer, unless it is gone or knows. Only the destructor may follow.
  void close(transport_errc why, time_point now);

  const std::optional<transport_error>& error() const { return error_; }
  muxer& streams() { return streams_; }
  bool has_unacknowledged() const;
  socket_address local_address() const { return path_.local; }
  bool is_probing() const { return streams_.answer_due.has_value(); }

private:
  struct callbacks;

  void begin(direction side, ngtcp2_settings& settings, ngtcp2_transport_params& limits, time_point now);
  void handshake_completed();
  ngtcp2_ssize write_packet(std::uint8_t* out, time_point now);
  void challenge_new_port(time_point now);
  void library_failed(int code);
  transport_error why_peer_closed() const;
  void fail(transport_errc code, std::string detail);

  session_context& context_;
  session_host& host_;
  const yamux::session_options& options_;
  std::size_t connection_window_;
  stream_set streams_;
  frame_filter filter_;
  ngtcp2_crypto_conn_ref reference_{}; ///< how the callbacks of GnuTLS find the session
  tls_session tls_{nullptr, gnutls_deinit};
  library_memory memory_;
  ngtcp2_conn* conn_ = nullptr;
  udp_path path_;       ///< follows the peer's port
  udp_path first_path_; ///< the only one that ngtcp2 knows, as it can abort when a peer moves twice
  port_change ports_;
  /// Whether the packet that was just decrypted has the highest number so far. Empty if the current datagram
  /// has no valid packet with a short header.
  std::optional<bool> is_newest_;
  std::optional<path_data> to_insert_; ///< the challenge for the packet that ngtcp2 is writing
  bool is_inbound_ = false;
  std::optional<peer_id> wanted_;
  std::optional<peer_id> remote_; ///< from its certificate; only proved when the handshake is complete
  duration keepalive_{};
  std::optional<time_point> unanswered_since_;
  time_point pinged_at_;
  std::optional<transport_error> error_;
  int library_error_ = 0;
};

} // namespace troupe::transport::quic
