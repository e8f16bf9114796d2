// SPDX-License-Identifier: BSD-3-Clause
// A connection through a relay. Its bytes travel on one stream of the link to the relay, and it is upgraded
// like a TCP connection, so the encryption is between the two ends. The link to the relay shares the thread's
// buffers with it. So the events of the stream only mark the connection, and it does all its work in its own
// turn.
#pragma once

#include "transport/relay/relay_host.hpp"
#include "transport/relay/relay_stream.hpp"
#include "transport/tcp/upgraded_connection.hpp"

namespace troupe::transport {

class circuit_connection final : public upgraded_connection {
public:
  /// An outbound connection needs `wanted`.
  circuit_connection(relay_host& host, const connection_setup& setup, const link_facts& facts,
                     std::optional<peer_id> wanted);

  /// For an outbound connection: asks the relay for the circuit.
  void connect(transport::link& relay);
  /// For an inbound connection: takes the stream that the relay has opened.
  void attach(relay_stream_ptr stream, transport::link::pin relay);

  void start() override { touch(); }
  socket_address local_address() const override { return socket_address{ip_endpoint{}}; }

private:
  void take_message();
  void receive();

  void send() override;
  void send_outgoing() override;
  bool is_sending() const override;
  bool say_goodbye() override;
  void release(transport_errc why) override;

  relay_host& host_;
  std::optional<peer_id> wanted_;
  relay_stream_ptr stream_;
  transport::link::pin relay_pin_;
  bool is_open_ = false; ///< the relay's message has come, and the upgrade has begun
};

} // namespace troupe::transport
