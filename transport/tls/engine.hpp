// SPDX-License-Identifier: BSD-3-Clause
// TLS 1.3 as a secure channel (docs/protocols/tls.md).
#pragma once

#include "transport/secure_channel.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::transport::tls {

class context; // transport/tls/context.hpp

using transport::handshake_state;
using transport::io_buffers;

/// Maximum encrypted input during a handshake. Honest peers need less than 8 KiB.
constexpr std::size_t handshake_input_max = 64 * 1024;

class engine final : public secure_channel {
public:
  enum class role : std::uint8_t { client, server };

  /// `wanted` is the only accepted peer id. `muxers` are offered in ALPN before "libp2p"; if empty, the muxer
  /// is negotiated inside TLS.
  engine(context& with, role as, std::optional<peer_id> wanted, std::vector<std::string> muxers,
         io_buffers& shared);
  ~engine() override;
  engine(const engine&) = delete;
  engine& operator=(const engine&) = delete;

  void feed(byte_view ciphertext) override;
  /// If the server refuses the client's certificate, that appears as an error of the client's first read().
  handshake_state handshake() override;
  std::size_t read(std::span<std::uint8_t> out) override;
  bool write(byte_view plaintext) override;
  /// Appends close_notify.
  void shutdown() override;

  bool closed() const override;
  transport_errc error() const override;
  const std::string& error_detail() const override;

  const peer_id& remote() const override;
  /// The ALPN result: a muxer id or "libp2p", which also stands for a peer without ALPN.
  const std::string& negotiated() const override;

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::transport::tls
