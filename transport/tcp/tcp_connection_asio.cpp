// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tcp/tcp_connection_asio.hpp"

#include "transport/tcp/acceptor_asio.hpp"

#include <array>
#include <exception>

#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace troupe::transport {
namespace {

constexpr int reads_per_turn = 2; // then other connections get their turn
// The buffer for reading grows to this size when a read fills it.
constexpr std::size_t bulk_read_size = 256 * 1024;
// A socket that blocks gets small writes, as urgent frames wait behind what it has not taken.
constexpr std::uint8_t write_doublings_max = 2;
// No new frames are encrypted while the socket is blocked, so this only guards against a faulty channel.
constexpr std::size_t unsent_max = 1u << 20;
constexpr duration time_to_answer = std::chrono::seconds{1}; // after a delayed ping has arrived

/// Returns the number of bytes that the socket accepted, or a negative number if it failed.
ssize_t send_some(int socket, byte_view data) {
  const auto n = ::send(socket, data.data(), data.size(), MSG_NOSIGNAL);
  if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR))
    return 0;
  return n;
}

} // namespace

tcp_connection::tcp_connection(const connection_setup& setup, const link_facts& facts,
                               std::optional<peer_id> wanted, tcp::socket socket, tcp::endpoint peer)
  : upgraded_connection(setup, facts, std::move(wanted)), socket_(std::move(socket)), peer_(std::move(peer)),
    moved_(io_loop::now()) {}

void tcp_connection::start() {
  if (facts().dialled == direction::inbound)
    return begin_upgrade();
  if (const auto failed = open_socket(socket_, peer_.protocol()))
    return fail(transport_errc::dial_failed, failed.message());
  socket_.async_connect(peer_, [self = shared_as<tcp_connection>()](boost::system::error_code error) {
    if (!self->alive())
      return;
    if (error)
      self->fail(transport_errc::dial_failed, error.message());
    else
      self->begin_upgrade();
    self->setup_.loop->end_turn();
  });
}

socket_address tcp_connection::local_address() const {
  boost::system::error_code ignored;
  return socket_address{socket_.local_endpoint(ignored).data()};
}

void tcp_connection::begin_upgrade() {
  boost::system::error_code failed;
  socket_.set_option(tcp::no_delay{true}, failed);
  socket_.non_blocking(true, failed);
  if (failed)
    return fail(transport_errc::connection_lost, failed.message());
  start_upgrade();
  if (alive())
    arm_read();
}

// ---- reading

void tcp_connection::arm_read() {
  socket_.async_wait(tcp::socket::wait_read,
                     [self = shared_as<tcp_connection>()](boost::system::error_code error) {
                       if (!self->alive())
                         return;
                       if (error)
                         self->fail(transport_errc::connection_lost, error.message());
                       else
                         self->on_readable();
                     });
}

void tcp_connection::on_readable() {
  try {
    for (int i = 0; i < reads_per_turn && alive() && !input_ended_ && receive_once(); ++i) {
    }
  } catch (const std::exception& thrown) {
    // If a handler throws because of this peer's data, only this connection is closed.
    fail(transport_errc::misbehaved, thrown.what());
  }
  setup_.loop->end_turn();
  paused_ = is_linked() && !muxer_->takes_input();
  if (alive() && !paused_ && !input_ended_)
    arm_read();
}

// Returns false if the socket has no more data for now.
bool tcp_connection::receive_once() {
  auto& room = setup_.loop->received;
  const auto n = ::recv(socket_.native_handle(), room.data(), room.size(), 0);
  if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR))
    return false;
  if (n <= 0) {
    input_has_ended();
    return false;
  }
  const auto size = static_cast<std::size_t>(n);
  live_counters::add(setup_.counters->reads);
  live_counters::add(setup_.counters->bytes_received, size);
  has_received_ = true;
  overdue_.reset();
  feed(byte_view{room}.first(size));
  if (size < room.size())
    return false;
  room.resize(bulk_read_size);
  return true;
}

// ---- sending

void tcp_connection::send() {
  if (!is_linked())
    return;
  muxer_->deliver_held();
  if (paused_ && muxer_->takes_input()) {
    paused_ = false;
    arm_read();
  }
  if (input_ended_)
    return;
  if (!blocked_ && muxer_->wants_to_send()) {
    if (!produce(write_size << write_doublings_))
      return fail(channel_->error(), channel_->error_detail());
    send_outgoing();
    if (!alive())
      return;
    if (blocked_)
      write_doublings_ = 0;
    else if (muxer_->wants_to_send() && write_doublings_ < write_doublings_max)
      ++write_doublings_;
  }
  if (!blocked_ && muxer_->wants_to_send())
    touch();
}

bool tcp_connection::is_sending() const {
  return !input_ended_ && (blocked_ || muxer_->wants_to_send() || muxer_->has_queued());
}

void tcp_connection::send_outgoing() {
  auto& out = setup_.loop->cipher.outgoing;
  std::size_t sent = 0;
  while (!blocked_ && sent < out.size()) {
    const auto n = send_some(socket_.native_handle(), byte_view{out}.subspan(sent));
    if (n < 0)
      return fail(transport_errc::connection_lost, "the connection broke while sending");
    if (n == 0)
      break;
    live_counters::add(setup_.counters->writes);
    sent += static_cast<std::size_t>(n);
  }
  if (sent > 0) {
    live_counters::add(setup_.counters->bytes_sent, sent);
    if (overdue_)
      overdue_->sent_since += sent;
    moved_ = io_loop::now();
    sending_since_ = sending_since_.value_or(moved_);
  }
  if (sent < out.size()) {
    if (unsent_.size() - unsent_from_ + out.size() - sent > unsent_max)
      return fail(transport_errc::memory_exceeded, "the peer makes us answer and does not read");
    unsent_.insert(unsent_.end(), out.begin() + static_cast<std::ptrdiff_t>(sent), out.end());
    arm_write();
  }
  out.clear();
}

void tcp_connection::arm_write() {
  if (std::exchange(blocked_, true))
    return;
  socket_.async_wait(tcp::socket::wait_write,
                     [self = shared_as<tcp_connection>()](boost::system::error_code error) {
                       if (!self->alive())
                         return;
                       if (error)
                         return self->fail(transport_errc::connection_lost, error.message());
                       self->blocked_ = false;
                       if (self->send_unsent())
                         self->touch();
                       self->setup_.loop->end_turn();
                     });
}

// Returns true if nothing is left to send.
bool tcp_connection::send_unsent() {
  while (unsent_from_ < unsent_.size()) {
    const auto n = send_some(socket_.native_handle(), byte_view{unsent_}.subspan(unsent_from_));
    if (n < 0) {
      fail(transport_errc::connection_lost, "the connection broke while sending");
      return false;
    }
    if (n == 0) {
      arm_write();
      return false;
    }
    live_counters::add(setup_.counters->writes);
    live_counters::add(setup_.counters->bytes_sent, static_cast<std::uint64_t>(n));
    unsent_from_ += static_cast<std::size_t>(n);
    moved_ = io_loop::now();
    sending_since_ = sending_since_.value_or(moved_);
  }
  unsent_ = bytes{}; // an idle connection owns no buffer
  unsent_from_ = 0;
  if (is_lingering())
    ::shutdown(socket_.native_handle(), SHUT_WR);
  return true;
}

// ---- ending

void tcp_connection::watch_peer(time_point now) {
  if (blocked_ && now - moved_ >= setup_.options->stall_timeout)
    return fail(transport_errc::keepalive_timeout, "the peer reads nothing");
  if (is_unanswered(now))
    return fail(transport_errc::keepalive_timeout, "the peer's host acknowledges nothing");
  if (receives_behind_a_gap()) {
    has_received_ = true;
    overdue_.reset();
    muxer_->note_arrival(now);
  }
  if (link()->is_pinned())
    probe_if_silent(now);
  upgraded_connection::watch_peer(now);
}

// After a lost segment, the kernel holds back all later ones until the gap is filled. On a congested link
// that takes many seconds, in which only the memory of the socket shows that the peer is sending.
bool tcp_connection::receives_behind_a_gap() {
  std::array<std::uint32_t, SK_MEMINFO_VARS> memory{};
  socklen_t size = sizeof memory;
  if (::getsockopt(socket_.native_handle(), SOL_SOCKET, SO_MEMINFO, memory.data(), &size) != 0)
    return false;
  const auto held = memory[SK_MEMINFO_RMEM_ALLOC];
  return held > std::exchange(held_by_kernel_, held);
}

// On a slow link, a ping waits behind our own data. The peer has time for as long as its host keeps
// acknowledging that data. Later data does not count, as the host of a frozen peer acknowledges it, too.
bool tcp_connection::is_ping_delayed(time_point now) {
  int queued = 0;
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::ioctl(socket_.native_handle(), SIOCOUTQ, &queued) != 0 ||
      ::getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0 ||
      std::chrono::milliseconds{info.tcpi_last_ack_recv} >= setup_.options->unanswered_timeout / 2)
    return false;
  if (!overdue_ || blocked_) // the ping may still be in the muxer while the socket is blocked
    overdue_ = overdue_ping{0, now};
  if (static_cast<std::size_t>(queued) > overdue_->sent_since)
    overdue_->last_queued = now;
  return now - overdue_->last_queued < time_to_answer;
}

// The kernel of a frozen relay still acknowledges data, and all circuits would hang until the muxer's
// keepalive ends the link. There is no ping while data waits for a slow link or a busy reader, because the
// ping would arrive too late.
void tcp_connection::probe_if_silent(time_point now) {
  const auto limit = setup_.options->unanswered_timeout;
  if (std::exchange(has_received_, false) || paused_)
    probe_at_ = now + limit / 2;
  int queued = 0;
  if (now < probe_at_ || blocked_ || ::ioctl(socket_.native_handle(), SIOCOUTQ, &queued) != 0 || queued > 0)
    return;
  probe_at_ = time_point::max();
  link()->probe(limit);
}

// The kernel would keep trying for minutes, with ever longer pauses. A ping of ours could not tell more, as
// it would wait behind the data. A slow link or a slow reader still acknowledges something.
bool tcp_connection::is_unanswered(time_point now) {
  const auto limit = setup_.options->unanswered_timeout;
  if (!sending_since_ || now - *sending_since_ < limit)
    return false;
  int queued = 0;
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::ioctl(socket_.native_handle(), SIOCOUTQ, &queued) != 0 || queued == 0 ||
      ::getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) {
    sending_since_.reset();
    return false;
  }
  // One unanswered attempt may only be on its way.
  const bool was_repeated = info.tcpi_retransmits >= 2 || info.tcpi_probes >= 2;
  return was_repeated && std::chrono::milliseconds{info.tcpi_last_ack_recv} >= limit;
}

bool tcp_connection::say_goodbye() {
  if (!upgraded_connection::say_goodbye())
    return false;
  if (alive() && !blocked_)
    ::shutdown(socket_.native_handle(), SHUT_WR);
  if (alive() && std::exchange(paused_, false))
    arm_read();
  return true;
}

void tcp_connection::release(transport_errc why) {
  upgraded_connection::release(why);
  boost::system::error_code ignored;
  socket_.close(ignored);
}

} // namespace troupe::transport
