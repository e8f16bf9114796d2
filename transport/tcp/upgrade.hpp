// SPDX-License-Identifier: BSD-3-Clause
// Turns a byte stream into an authenticated, multiplexed one, without I/O. multistream selects TLS or Noise,
// whose handshake authenticates both peers. The muxer is chosen in that handshake, or by multistream after it
// (docs/protocols/multistream.md). After each call, the I/O thread's outgoing buffer holds what must be sent.
// Owned by a connection until it is done.
#pragma once

#include "transport/link.hpp"
#include "transport/multistream/negotiator.hpp"
#include "transport/network.hpp"
#include "transport/noise/noise_channel.hpp"
#include "transport/tcp/upgrade_protocols.hpp"
#include "transport/tls/engine.hpp"

#include <optional>
#include <variant>

namespace troupe::transport {

struct upgrade_options {
  tls::context* identity = nullptr;
  io_buffers* shared = nullptr;
  direction side = direction::inbound;
  std::optional<peer_id> wanted;
  bool early_muxers = true;
  const noise::identity* noise = nullptr; ///< needed if `security` has Noise
  std::vector<security_protocol> security = {security_protocol::tls};
  std::vector<muxer_protocol> muxers = {muxer_protocol::yamux};
};

enum class upgrade_phase : std::uint8_t { security, handshake, muxer, done, failed };

class upgrade {
public:
  explicit upgrade(upgrade_options options);

  /// Produces the multistream header and, for the dialer, its proposal.
  void start();
  /// A dialler that has proposed TLS makes its first message while it waits for the answer. Optional; call it
  /// when the output of start() has been sent.
  void work_ahead();
  /// Takes all of `data`. Bytes after the upgrade stay in the secure channel. The view must be valid
  /// until the channel is read.
  upgrade_phase feed(byte_view data);
  upgrade_phase phase() const { return phase_; }
  /// Set after a failure.
  const transport_error& error() const { return error_; }

  // ---- when done
  std::unique_ptr<secure_channel> take_engine() { return std::move(engine_); }
  muxer_protocol muxer() const { return muxer_; }

private:
  using side_of_multistream = std::variant<multistream::dialer, multistream::listener>;
  side_of_multistream negotiator_for(std::vector<std::string> ids) const;
  multistream::negotiator& talking();
  void make_engine(std::string_view protocol);
  void begin_handshake();
  void handshake();
  void negotiate_muxer();
  bool choose_muxer(std::string_view id);
  void fail_negotiation(std::string_view subject, const std::vector<std::string>& ours);
  void fail(transport_errc code, std::string detail);

  upgrade_options options_;
  upgrade_phase phase_ = upgrade_phase::security;
  side_of_multistream negotiator_;
  std::unique_ptr<secure_channel> engine_;
  bytes hello_; ///< from work_ahead()
  muxer_protocol muxer_ = muxer_protocol::yamux;
  transport_error error_{transport_errc::none, {}};
};

} // namespace troupe::transport
