// SPDX-License-Identifier: BSD-3-Clause
// One yamux stream: data waiting to be sent, credit in both directions, and which directions are open. Pure.
// Owned by the session, which decides when to send.
#pragma once

#include "transport/lanes/send_queue.hpp"
#include "transport/lanes/window.hpp"

namespace troupe::transport::yamux {

struct stream {
  stream(bool opened_locally, byte_budget& windows, byte_budget& sends)
    : local(opened_locally), window(windows), queue(sends) {}

  const bool local;
  receive_window window;
  send_queue queue;
  std::uint32_t send_credit = initial_window;
  std::uint32_t credit_due = 0; ///< to be announced in the next window update
  bool syn_due = false;
  bool ack_due = false;
  bool acknowledged = false; ///< by the peer for our streams, by us for the peer's
  bool finish_wanted = false;
  bool finish_sent = false;
  bool finish_received = false;
  bool in_ready = false;   ///< is in the session's queue of senders
  bool in_notices = false; ///< is in the session's queue of window updates

  bool can_send() const { return !queue.empty() && send_credit > 0; }
  bool finish_due() const { return finish_wanted && !finish_sent && queue.empty(); }
  bool ended() const { return finish_sent && finish_received; }
};

} // namespace troupe::transport::yamux
