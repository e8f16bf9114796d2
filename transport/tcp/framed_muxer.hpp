// SPDX-License-Identifier: BSD-3-Clause
// A muxer that puts its streams as frames into one secure channel: yamux or mplex.
#pragma once

#include "transport/muxer.hpp"
#include "transport/secure_channel.hpp"
#include "transport/tcp/record_writer.hpp"

namespace troupe::transport {

class framed_muxer : public muxer {
public:
  /// Sends something that the peer must answer. The answer shows that it has accepted the connection.
  virtual void greet(time_point now) = 0;
  /// Reads all decrypted data, and passes it on. Returns why the connection must close, or none.
  virtual transport_errc read(secure_channel& from, time_point now) = 0;
  /// Writes waiting frames until `to` is full.
  virtual void produce(record_writer& to) = 0;
  virtual bool wants_to_send() const = 0;
  /// True while a stream has data to send, even if it has no credit for it.
  virtual bool has_queued() const = 0;
  /// Tells the peer that the connection ends, if the protocol can. `why` is none for an ordinary end.
  virtual void go_away(transport_errc why) = 0;
  /// True if it would be no fault if the peer closed the socket now.
  virtual bool expects_end() const = 0;
  /// Takes bytes that cannot be read yet as a sign of life. On a slow link, a whole record may take longer
  /// than a probe allows.
  virtual void note_arrival(time_point now) = 0;
  /// Sends keep-alives. Returns keepalive_timeout if one of them or a probe was not answered.
  virtual transport_errc tick(time_point now) = 0;

  // Only a muxer without flow control can receive more than its consumers have room for.

  /// Passes on what was held back, as far as there is credit for it.
  virtual void deliver_held() {}
  virtual bool holds_data() const { return false; }
  /// False while the socket must not be read, because too much is held back.
  virtual bool takes_input() const { return true; }
};

} // namespace troupe::transport
