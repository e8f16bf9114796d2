// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/tls_middleman.hpp"

#include <caf/actor_system.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/middleman_actor_impl.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/doorman_impl.hpp>
#include <caf/io/network/stream_impl.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::cluster {
namespace {

using caf::io::network::default_multiplexer;
using caf::io::network::native_socket;
using caf::io::network::rw_state;
using transport::tls::cluster_credentials;
using transport::tls::cluster_socket;

constexpr timeval dial_limit{2, 0}; // for each address of a host
constexpr std::chrono::seconds handshake_limit{5};
/// How many accepted connections of one listening port may be in their TLS handshake at once.
constexpr std::size_t unfinished_handshakes_max = 256;

struct tls_options {
  std::shared_ptr<const cluster_credentials> credentials;
  refusal_watcher refused;
};

/// Connects like CAF's function, which would block for two minutes if the machine is gone.
caf::expected<native_socket> dial(const std::string& host, std::uint16_t port) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* raw = nullptr;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &raw) != 0)
    return caf::sec::cannot_connect_to_node;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all{raw, ::freeaddrinfo};
  for (const auto* one = all.get(); one; one = one->ai_next) {
    const int made = ::socket(one->ai_family, one->ai_socktype | SOCK_CLOEXEC, one->ai_protocol);
    ::setsockopt(made, SOL_SOCKET, SO_SNDTIMEO, &dial_limit, sizeof dial_limit);
    if (::connect(made, one->ai_addr, one->ai_addrlen) == 0)
      return made;
    ::close(made);
  }
  return caf::sec::cannot_connect_to_node;
}

/// A connection whose TLS handshake is under way. The connection owns this record until the handshake ends.
struct handshake {
  caf::io::connection_handle connection;
  std::string address;
};

std::shared_ptr<const handshake> handshake_on(native_socket socket) {
  const auto known = caf::io::network::remote_addr_of_fd(socket);
  return std::make_shared<handshake>(
    handshake{caf::io::network::conn_hdl_from_socket(socket), known ? *known : "an unknown address"});
}

/// What CAF's stream reads and writes through.
class tls_policy {
public:
  tls_policy(cluster_socket with, std::shared_ptr<const handshake> begun, refusal_watcher refused)
    : secured_(std::move(with)), handshake_(std::move(begun)), refused_(std::move(refused)) {}

  rw_state read_some(std::size_t& done, native_socket, void* to, std::size_t length) {
    return judge(secured_.read({static_cast<std::uint8_t*>(to), length}, done));
  }
  rw_state write_some(std::size_t& done, native_socket, const void* from, std::size_t length) {
    return judge(secured_.write({static_cast<const std::uint8_t*>(from), length}, done));
  }
  bool must_read_more(native_socket, std::size_t threshold) { return secured_.buffered() >= threshold; }

private:
  rw_state judge(bool works) {
    if (secured_.is_secure())
      handshake_.reset();
    else if (!works)
      refused_(handshake_->address, secured_.why());
    return works ? rw_state::success : rw_state::failure;
  }

  cluster_socket secured_;
  std::shared_ptr<const handshake> handshake_; ///< null once the connection is secure
  refusal_watcher refused_;
};

/// One connection.
class tls_scribe final : public caf::io::scribe {
public:
  tls_scribe(default_multiplexer& on, native_socket socket, cluster_socket secured,
             const std::shared_ptr<const handshake>& begun, const refusal_watcher& refused)
    : scribe(begun->connection), stream_(on, socket, std::move(secured), begun, refused) {}

  void configure_read(caf::io::receive_policy::config config) override {
    stream_.configure_read(config);
    if (std::exchange(launched_, true))
      return;
    // Start the connection's idle timeout now, because CAF starts it only with the first incoming message.
    // Otherwise an incoming connection that stays silent would never be closed. An outgoing connection would
    // count as timed out at the next heartbeat, unless the peer had answered by then.
    auto& broker = static_cast<caf::io::basp_broker&>(*parent());
    auto& record = broker.ctx[hdl()];
    record.hdl = hdl();
    record.cstate = caf::io::basp::await_header;
    record.last_seen = broker.clock().now();
    stream_.start(this);
    stream_.force_empty_write(this); // begins the handshake
  }
  void ack_writes(bool enable) override { stream_.ack_writes(enable); }
  std::vector<char>& wr_buf() override { return stream_.wr_buf(); }
  std::vector<char>& rd_buf() override { return stream_.rd_buf(); }
  void graceful_shutdown() override {
    stream_.graceful_shutdown();
    detach(&stream_.backend(), false);
  }
  bool consume(caf::execution_unit* unit, const void* data, std::size_t size) override {
    if (!detached())
      note_route(parent());
    return scribe::consume(unit, data, size);
  }
  void flush() override {
    if (!detached())
      note_route(parent());
    stream_.flush(this);
  }
  std::string addr() const override {
    const auto known = caf::io::network::remote_addr_of_fd(stream_.fd());
    return known ? *known : std::string{};
  }
  std::uint16_t port() const override {
    const auto known = caf::io::network::remote_port_of_fd(stream_.fd());
    return known ? *known : std::uint16_t{0};
  }
  void add_to_loop() override { stream_.activate(this); }
  void remove_from_loop() override {
    stream_.passivate();
    // The stream holds this object until the loop says that it has removed it. The loop never does so if the
    // stream was added in the same turn, and the socket would stay open.
    if ((stream_.eventbf() & caf::io::network::input_mask) == 0)
      stream_.removed_from_loop(caf::io::network::operation::read);
  }

private:
  /// Remembers the peer and its route, which is the connection that carries our messages to that peer.
  /// detach_from() needs both, but the broker changes the routing table before it closes a connection.
  /// The broker closes a connection after reading a bad message, or after sending its heartbeats, so
  /// consume() and flush() call this function.
  void note_route(caf::io::abstract_broker* in) {
    auto& routes = static_cast<caf::io::basp_broker*>(in)->instance.tbl();
    if (!peer_)
      peer_ = routes.lookup_direct(hdl());
    route_ = routes.lookup_direct(peer_);
  }

  /// Chooses the route to a peer when one of that peer's connections closes. If the route is still open, it
  /// stays. Otherwise the connection that received data most recently becomes the route. Left alone, CAF
  /// could pick a connection that the peer no longer reads, and messages would be lost without an error.
  void detach_from(caf::io::abstract_broker* from) override {
    auto& broker = static_cast<caf::io::basp_broker&>(*from);
    if (broker.ctx.contains(hdl()))
      note_route(from);
    // During shutdown the routing table is already destroyed. The code below does not touch the table then,
    // because the broker has also emptied `ctx`.
    std::vector<caf::io::connection_handle> others;
    for (const auto& [other, record] : broker.ctx)
      if (peer_ && other != hdl() && broker.instance.tbl().lookup_direct(other) == peer_)
        others.push_back(other);
    if (!others.empty()) {
      const auto best = std::ranges::max(
        others, {}, [&](const auto& each) { return std::pair{route_ == each, broker.ctx[each].last_seen}; });
      broker.instance.tbl().erase_direct(hdl());
      broker.instance.tbl().select_alternative(best, peer_);
    }
    scribe::detach_from(from);
  }

  bool launched_ = false;
  caf::node_id peer_; ///< empty until the peer has greeted
  caf::optional<caf::io::connection_handle> route_;
  caf::io::network::stream_impl<tls_policy> stream_;
};

/// Accepts connections.
class tls_doorman final : public caf::io::network::doorman_impl {
public:
  tls_doorman(default_multiplexer& on, tls_options with, native_socket socket)
    : doorman_impl(on, socket), with_(std::move(with)) {}

  bool new_connection() override {
    if (detached())
      return false;
    auto& on = acceptor_.backend();
    const auto socket = acceptor_.accepted_socket();
    caf::io::network::nonblocking(socket, true);
    const auto begun = handshake_on(socket);
    make_room();
    handshakes_.push_back(begun);
    parent()->add_scribe(caf::make_counted<tls_scribe>(
      on, socket, cluster_socket{with_.credentials, socket, true}, begun, with_.refused));
    return doorman::new_connection(&on, begun->connection);
  }

private:
  /// Keeps the unfinished handshakes below their limit, so that a flood cannot use up the file descriptors.
  /// Finds the IP address with the most unfinished handshakes, and closes the oldest of its connections.
  /// If the port refused new connections at the limit, real peers could not connect during a flood.
  void make_room() {
    std::erase_if(handshakes_, [](const auto& each) { return each.expired(); });
    if (handshakes_.size() < unfinished_handshakes_max)
      return;
    std::map<std::string, std::size_t> counts;
    for (const auto& each : handshakes_)
      ++counts[each.lock()->address];
    const auto oldest = std::ranges::max_element(
      handshakes_, {}, [&](const auto& each) { return counts[each.lock()->address]; });
    const auto dropped = oldest->lock();
    handshakes_.erase(oldest);
    with_.refused(dropped->address, "too many connections have not finished their handshake");
    auto& broker = static_cast<caf::io::basp_broker&>(*parent());
    broker.connection_cleanup(dropped->connection, caf::sec::connection_timeout);
    broker.close(dropped->connection);
  }

  tls_options with_;
  std::vector<std::weak_ptr<const handshake>> handshakes_; ///< oldest first
};

class tls_middleman final : public caf::io::middleman_actor_impl {
public:
  tls_middleman(caf::actor_config& config, caf::actor broker, tls_options with)
    : middleman_actor_impl(config, std::move(broker)), with_(std::move(with)) {}

protected:
  caf::expected<caf::io::scribe_ptr> connect(const std::string& host, std::uint16_t port) override {
    const auto socket = dial(host, port);
    if (!socket)
      return socket.error();
    caf::io::network::nonblocking(*socket, true);
    // The middleman has a thread of its own, so it can wait here for the TLS handshake.
    cluster_socket secured{with_.credentials, *socket, false};
    if (!secured.finish_handshake(handshake_limit)) {
      with_.refused(host, secured.why());
      ::close(*socket);
      return caf::sec::cannot_connect_to_node;
    }
    return caf::io::scribe_ptr{caf::make_counted<tls_scribe>(multiplexer(), *socket, std::move(secured),
                                                             handshake_on(*socket), with_.refused)};
  }
  caf::expected<caf::io::doorman_ptr> open(std::uint16_t port, const char* address, bool reuse) override {
    const auto socket = caf::io::network::new_tcp_acceptor_impl(port, address, reuse);
    if (!socket)
      return socket.error();
    return caf::io::doorman_ptr{caf::make_counted<tls_doorman>(multiplexer(), with_, *socket)};
  }

private:
  default_multiplexer& multiplexer() {
    return static_cast<default_multiplexer&>(system().middleman().backend());
  }
  tls_options with_;
};

caf::actor broker_of(caf::actor_system& system) {
  return system.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
}

} // namespace

void close_broker_mailbox_at_end(caf::actor_system& system) {
  auto* const broker = caf::actor_cast<caf::scheduled_actor*>(broker_of(system));
  // scheduled_actor::cleanup() closes the mailbox, but CAF's broker overrides that function without calling
  // it. The function also calls local_actor::cleanup() a second time, which does no harm.
  broker->attach_functor(
    [broker](const caf::error& why) { broker->caf::scheduled_actor::cleanup(caf::error{why}, nullptr); });
}

caf::io::middleman_actor spawn_tls_middleman(caf::actor_system& system,
                                             std::shared_ptr<const cluster_credentials> credentials,
                                             refusal_watcher refused) {
  return system.spawn<tls_middleman, caf::detached + caf::hidden>(
    broker_of(system), tls_options{std::move(credentials), std::move(refused)});
}

} // namespace troupe::cluster
