// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/quic_connection_asio.hpp"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

namespace troupe::transport::quic {
namespace {

// ngtcp2 tolerates this much, and a busy connection then sets its timer at most a thousand times a second.
constexpr std::chrono::milliseconds timer_resolution{1};
// Anybody can forge the message that a port is closed. So the peer gets this time to prove it wrong.
constexpr std::chrono::seconds answer_after_unreachable{2};

} // namespace

quic_connection::quic_connection(const connection_setup& setup, link_facts facts, session_context& context,
                                 route_table& routes)
  : connection(setup, std::move(facts)), routes_(routes),
    session_(context, *this, setup.options->session, windows_, sends_), timer_(setup.loop->context()) {}

void quic_connection::connect(const ip_endpoint& to, std::optional<peer_id> wanted) {
  socket_ = std::make_shared<udp_socket>(setup_);
  socket_error_ = socket_->connect(to);
  if (socket_error_ != 0)
    return;
  session_.connect({socket_->local(), socket_address{to}}, std::move(wanted), io_loop::now());
  // release() closes the socket, which then makes no more calls.
  socket_->start([this](const udp_path& path, byte_view datagram) { receive(*socket_, path, datagram); },
                 [this](int error) { unreachable(error); });
}

void quic_connection::accept(std::shared_ptr<udp_socket> listener, const udp_path& path,
                             const proven_initial& initial) {
  socket_ = std::move(listener);
  session_.accept(path, initial, io_loop::now());
}

void quic_connection::start() {
  if (socket_error_ != 0)
    return unreachable(socket_error_);
  if (!fail_on_error())
    touch();
}

// Returns true if the connection has failed. It may be destroyed then.
bool quic_connection::fail_on_error() {
  const auto error = session_.error();
  if (error)
    fail(error->code, error->detail);
  return error.has_value();
}

void quic_connection::receive(const udp_socket& at, const udp_path& path, byte_view datagram) {
  if (&at != socket_.get())
    return;
  if (!std::exchange(has_answer_, true))
    progressed();
  session_.receive(path, datagram, io_loop::now());
  if (!fail_on_error())
    touch();
}

void quic_connection::unreachable(int error) {
  if (!is_up())
    return fail(transport_errc::dial_failed, std::system_category().message(error));
  if (session_.is_probing()) // this is the answer to the probe
    return;
  streams().probe(answer_after_unreachable, io_loop::now());
  touch();
}

void quic_connection::send() {
  const auto now = io_loop::now();
  const bool has_more = session_.send(now);
  if (fail_on_error())
    return;
  if (socket_error_ != 0)
    return unreachable(socket_error_);
  if (is_linked())
    link()->tell_drained();
  if (has_more)
    touch();
  wake_at(std::max(session_.expiry(), now + timer_resolution));
}

// Setting the timer is a system call, so it only moves to earlier times. Waking up early does no harm.
void quic_connection::wake_at(time_point due) {
  if (due >= timer_due_)
    return;
  timer_due_ = due;
  timer_.expires_at(std::chrono::steady_clock::time_point{due.time_since_epoch()});
  timer_.async_wait([self = shared_as<quic_connection>()](boost::system::error_code cancelled) {
    if (cancelled || !self->alive())
      return;
    self->timer_due_ = time_point::max();
    self->touch();
    self->setup_.loop->end_turn();
  });
}

void quic_connection::watch_peer(time_point now) {
  if (session_.watch_peer(setup_.options->unanswered_timeout, now))
    touch();
  fail_on_error();
}

// If the goodbye is lost, the peer's next packet gets a stateless reset, or finds the port closed.
void quic_connection::release(transport_errc why) {
  session_.close(why, io_loop::now());
  timer_.cancel();
  for (const auto& key : std::exchange(own_routes_, {}))
    routes_.erase(key);
  if (facts().dialled == direction::outbound)
    socket_->close();
}

expected<stream_events*, transport_error> quic_connection::peer_proved(const peer_id& remote) {
  if (auto refusal = authenticated(remote))
    return unexpected{std::move(*refusal)};
  return link().get();
}

void quic_connection::transmit(const udp_path& path, byte_view packets, std::size_t packet_size) {
  const int error = socket_->send(path, packets, packet_size);
  // Before the first answer, no packet is a probe for a larger size.
  if (!has_answer_ && error != EAGAIN && error != ENOBUFS && error != EINTR)
    socket_error_ = error;
}

// A peer chooses its tokens, so it could name one that another connection has.
void quic_connection::add_route(byte_view key) {
  if (routes_.emplace(as_text(key), this).second)
    own_routes_.emplace(as_text(key));
}

void quic_connection::remove_route(byte_view key) {
  if (const auto found = own_routes_.find(as_text(key)); found != own_routes_.end()) {
    routes_.erase(*found);
    own_routes_.erase(found);
  }
}

} // namespace troupe::transport::quic
