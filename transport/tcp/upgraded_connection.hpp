// SPDX-License-Identifier: BSD-3-Clause
// A connection over a plain stream of bytes: first the upgrade, then a muxer inside a secure channel. A
// derived class moves the bytes, through a TCP socket or through a relay. I/O thread only.
#pragma once

#include "transport/net/connection.hpp"
#include "transport/tcp/framed_muxer.hpp"
#include "transport/tcp/upgrade.hpp"

namespace troupe::transport {

class upgraded_connection : public connection {
public:
  muxer& streams() override { return *muxer_; }

protected:
  /// Encrypted data that is collected for one write; one more frame may be added.
  static constexpr std::size_t write_size = std::size_t{64} << 10;

  upgraded_connection(const connection_setup& setup, const link_facts& facts, std::optional<peer_id> wanted);

  /// Sends or keeps all that is in the thread's outgoing buffer, and clears the buffer.
  virtual void send_outgoing() = 0;
  /// Called while the answer to a ping is overdue. True if the ping may not have reached the peer yet.
  virtual bool is_ping_delayed(time_point) { return false; }

  void start_upgrade();
  void feed(byte_view data);
  void input_has_ended();
  /// Encrypts up to about `limit` bytes of waiting frames. Returns false if the channel fails.
  bool produce(std::size_t limit);

  bool is_delivering() const override { return input_ended_ && muxer_->holds_data(); }
  void watch_peer(time_point now) override;
  bool say_goodbye() override;
  void release(transport_errc why) override;

  std::unique_ptr<secure_channel> channel_;
  std::unique_ptr<framed_muxer> muxer_;
  bool input_ended_ = false; ///< the peer has closed, but the muxer still holds data of it

private:
  void upgraded();
  void read_link(byte_view data);
  void ended_by_peer(bool is_orderly);

  std::unique_ptr<upgrade> upgrade_;
};

} // namespace troupe::transport
