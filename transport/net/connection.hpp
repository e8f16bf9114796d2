// SPDX-License-Identifier: BSD-3-Clause
// What every kind of connection has in common: its phases and their time limits, its budgets, its link, and
// the steps of closing. A derived class moves the bytes. A connection is owned by the network and by every
// pending asynchronous operation. I/O thread only.
#pragma once

#include "transport/address/socket_address.hpp"
#include "transport/lanes/mux_link.hpp"
#include "transport/net/network_options.hpp"

#include <atomic>

namespace troupe::transport {

namespace tls {
class context;
}
namespace noise {
struct identity;
}

class connection;

/// The I/O thread's own copy of network_counters.
struct live_counters {
  std::atomic<std::uint64_t> accepted{0}, dialled{0}, links{0}, links_open{0}, bytes_received{0},
    bytes_sent{0}, reads{0}, writes{0}, reservations{0}, circuits{0}, bytes_relayed{0};
  std::array<std::atomic<std::uint64_t>, 32> ended{}, lanes_ended{};

  static void add(std::atomic<std::uint64_t>& to, std::uint64_t n = 1) {
    to.fetch_add(n, std::memory_order_relaxed);
  }
};

/// The network, as its connections and listeners see it.
class connection_owner {
public:
  virtual ~connection_owner() = default;
  /// Somebody at `from` wants to connect, and has shown that the address is not forged. Returns the id for
  /// the connection, which must then be passed to adopt(), or nothing if it is refused.
  virtual std::optional<link_id> accepted(const multiaddr& from) = 0;
  /// Keeps the connection until it is gone, and starts it.
  virtual void adopt(std::shared_ptr<connection> fresh) = 0;
  /// A step of the handshake is done. There are few steps, so a peer cannot use them
  /// to keep a connection open.
  virtual void progressed(connection& on) = 0;
  /// The connection no longer counts as an unfinished handshake.
  virtual void authenticated(connection& on) = 0;
  virtual void up(connection& on) = 0;
  /// Called once, when the link has closed or could not be established. The socket may still linger.
  virtual void down(connection& on, const transport_error& why) = 0;
  /// Called once, as the last call, when the connection is completely closed.
  virtual void gone(connection& on) = 0;
};

/// What all connections of a network share.
struct connection_setup {
  std::shared_ptr<io_loop> loop;
  const network_options* options = nullptr;
  tls::context* identity = nullptr;
  const mounts* protocols = nullptr;
  byte_budget* node_windows = nullptr;
  byte_budget* node_sends = nullptr;
  live_counters* counters = nullptr;
  connection_owner* owner = nullptr;
  const noise::identity* noise = nullptr;
};

class connection : public std::enable_shared_from_this<connection>, public link_carrier, public flushable {
public:
  /// Begins the handshake. The connection may fail at once.
  virtual void start() = 0;
  /// Our end of the connection. Only once the handshake has proved who the peer is.
  virtual socket_address local_address() const = 0;
  /// Checks time limits and sends keep-alives.
  void tick(time_point now);
  /// Closes the connection now.
  void fail(transport_errc why, std::string detail);
  /// Used when the network stops: sends what fits into the socket now, then closes it.
  void abandon();

  link_id id() const { return facts_.id; }
  const link_facts& facts() const { return facts_; }
  const std::shared_ptr<mux_link>& link() const { return link_; }
  bool is_up() const { return up_; }

  // ---- link_carrier, flushable
  void touch() final;
  void close_link(transport_errc why) final;
  void heard() final;
  void lane_ended(transport_errc why) final;
  void flush() final;

protected:
  connection(const connection_setup& setup, link_facts facts);

  /// Sends what is waiting. Calls touch() if it leaves something that could be sent now.
  virtual void send() = 0;
  /// True while closing would lose data that was written to a lane.
  virtual bool is_sending() const = 0;
  /// True while closing would lose data that was received.
  virtual bool is_delivering() const { return false; }
  /// Sends keep-alives. Fails the connection if the peer seems to be gone.
  virtual void watch_peer(time_point now) = 0;
  /// Tells the peer that the link ends. Returns true if the socket should linger until the peer closes it.
  virtual bool say_goodbye() = 0;
  /// Closes the socket and cancels all pending operations.
  virtual void release(transport_errc why) = 0;

  /// Gives the next step of the handshake its time.
  void progressed();
  /// Call when the handshake has proved who the peer is. Makes the link, or returns why the connection must
  /// fail. streams() must work from the next call of the link on.
  std::optional<transport_error> authenticated(const peer_id& remote);
  bool alive() const { return phase_ != phase::dead; }
  bool is_linked() const { return phase_ == phase::linked; }
  bool is_lingering() const { return phase_ == phase::lingering; }
  template <class Derived>
  std::shared_ptr<Derived> shared_as() {
    return std::static_pointer_cast<Derived>(shared_from_this());
  }

  const connection_setup setup_;
  byte_budget windows_;
  byte_budget sends_;

private:
  enum class phase : std::uint8_t { handshake, linked, lingering, dead };

  void exchange();
  void finish_closing();

  link_facts facts_;
  std::shared_ptr<mux_link> link_;
  phase phase_ = phase::handshake;
  bool up_ = false;
  bool dirty_ = false; ///< is in the loop's list
  time_point due_;     ///< time limit of the phase, or of closing
  transport_errc closing_ = transport_errc::none;
};

/// Listens and dials with one kind of connection.
class connector {
public:
  virtual ~connector() = default;
  /// Binds the address, and returns its real port. The only call that may be made on any thread.
  virtual expected<std::uint16_t, explained> listen(const ip_endpoint& at) = 0;
  /// Makes an outbound connection that is not started yet.
  virtual std::shared_ptr<connection> dial(link_id id, const ip_endpoint& to,
                                           std::optional<peer_id> wanted) = 0;
  /// Closes the listeners, and those that are added later.
  virtual void close() = 0;
};

} // namespace troupe::transport
