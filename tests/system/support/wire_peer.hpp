// SPDX-License-Identifier: BSD-3-Clause
// A peer controlled by the test, over a blocking socket. It follows multistream, TLS and yamux as far as the
// test wants, and can then send anything. Single-threaded.
#pragma once

#include "transport/tcp/upgrade.hpp"
#include "transport/tls/context.hpp"
#include "transport/yamux/header.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::test {

class wire_peer {
public:
  struct options {
    std::string from{};       ///< the IPv4 address from which it connects; empty = chosen by the system
    int receive_buffer = 0;   ///< size of the socket's buffer in bytes; 0 = chosen by the system
    bool early_muxers = true; ///< offer yamux in the TLS handshake
  };
  /// Connects, but sends nothing.
  explicit wire_peer(const multiaddr& to) : wire_peer(to, options{}) {}
  wire_peer(const multiaddr& to, const options& how);
  wire_peer(const wire_peer&) = delete;
  wire_peer& operator=(const wire_peer&) = delete;
  ~wire_peer();

  bool connected() const { return connected_; }
  /// Sends bytes directly on the socket.
  void send_raw(byte_view data) const;
  /// Reads `size` bytes directly from the socket, or fewer if it ends.
  bytes hear_raw(std::size_t size) const;
  /// Returns true once the other end has closed. Does not wait.
  bool closed() const;

  /// Negotiates everything up to yamux. Returns false if the other end refuses.
  bool upgrade();

  // ---- after upgrade()
  /// Sends data inside TLS.
  void send(byte_view plaintext);
  /// Sends a yamux frame with this `length` in its header, whatever the size of the payload.
  void send_frame(transport::yamux::frame_type type, std::uint16_t flags, std::uint32_t stream,
                  std::uint32_t length, byte_view payload = {});
  /// Opens a stream and proposes a protocol. `more` is sent directly after it.
  void open(std::uint32_t stream, std::string_view protocol, byte_view more = {});
  /// Waits for the next frame and skips its payload. Returns nothing once the other end has closed.
  std::optional<transport::yamux::header> next_frame();
  /// Waits until the other end resets the stream. Returns false if it closes the connection instead.
  bool reset_on(std::uint32_t stream);

private:
  void flush();
  bool receive(); ///< waits for bytes from the socket

  int socket_;
  bool connected_ = false;
  bool early_muxers_;
  std::unique_ptr<transport::tls::context> identity_;
  transport::tls::io_buffers out_;
  std::unique_ptr<transport::secure_channel> engine_;
  bytes ciphertext_;
  bytes plaintext_;
};

/// Appends a text as a multistream message.
void append_proposal(bytes& to, std::string_view protocol);

} // namespace troupe::test
