// SPDX-License-Identifier: BSD-3-Clause
// Runs the dials of a network: resolves their names, and starts the attempts that transport/net/dials.hpp
// schedules. The first link to the right peer cancels the other attempts. Each address has its own time limit
// and the list has none, so even the last one is tried. I/O thread only.
#pragma once

#include "transport/address/resolver.hpp"
#include "transport/admission/gate.hpp"
#include "transport/net/dials.hpp"
#include "transport/net/io_loop.hpp"
#include "transport/net/network_options.hpp"

#include <deque>

namespace troupe::transport {

/// The network, as its dialler sees it.
class dial_host {
public:
  virtual ~dial_host() = default;
  virtual link_id next_link_id() = 0;
  /// Starts a connection. It may fail at once.
  virtual void connect(link_id id, const ip_endpoint& to, std::optional<peer_id> wanted) = 0;
  virtual void connect_through(link_id id, const multiaddr& relay, const peer_id& wanted) = 0;
  /// Closes a connection, unless its link is up.
  virtual void end_handshake(link_id id, const transport_error& why) = 0;
  virtual void dial_failed(dial_id id, const transport_error& why) = 0;
  /// Runs `task` later, unless the network stops first.
  virtual void after(duration delay, std::function<void()> task) = 0;
};

class dialler {
public:
  dialler(dial_host& host, io_loop& loop, gate& admission, const network_options& options)
    : host_(host), loop_(loop), gate_(admission), options_(options), dials_(options.dials_waiting_max) {}

  void dial(dial_request request);
  /// Fails all dials, and ignores later ones.
  void stop();
  /// Waits for the threads that resolve names. Call it when the I/O thread has ended.
  void join() { resolver_.reset(); }
  void tick(time_point now);

  // ---- news of connections; those of other connections are ignored
  void progressed(link_id by);
  /// The link is up. Returns the dial that this ends.
  std::optional<dial_id> reached(link_id by);
  void missed(link_id by, const multiaddr& address, const transport_error& why);
  /// A handshake has ended, so a waiting dial may find room.
  void resume_waiting();

private:
  void add(dial_in_progress& dial, const std::vector<multiaddr>& addresses);
  void resolved(dial_id id, const std::vector<multiaddr>& addresses);
  void advance(dial_id id);
  bool attempt(dial_in_progress& dial, dial_candidate& address);
  void give_up(dial_id id, const transport_error& why);

  dial_host& host_;
  io_loop& loop_;
  gate& gate_;
  const network_options& options_;
  dials dials_;
  std::deque<dial_id> waiting_; ///< dials that wait for a free handshake
  std::unique_ptr<resolver> resolver_ = std::make_unique<resolver>();
  bool stopped_ = false;
};

} // namespace troupe::transport
