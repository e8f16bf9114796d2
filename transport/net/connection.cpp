// SPDX-License-Identifier: BSD-3-Clause
#include "transport/net/connection.hpp"

#include "transport/address/socket_owner.hpp"

#include <exception>
#include <utility>

namespace troupe::transport {

connection::connection(const connection_setup& setup, link_facts facts)
  : setup_(setup), windows_(setup.options->peer_bytes_max, setup.node_windows),
    sends_(setup.options->peer_sends_max, setup.node_sends), facts_(std::move(facts)),
    due_(io_loop::now() + setup.options->phase_timeout) {}

void connection::progressed() {
  due_ = io_loop::now() + setup_.options->phase_timeout;
  setup_.owner->progressed(*this);
}

std::optional<transport_error> connection::authenticated(const peer_id& remote) {
  const auto& options = *setup_.options;
  const auto refusal = [](transport_errc why) { return transport_error{why, std::string{meaning_of(why)}}; };
  facts_.remote = remote;
  if (remote == options.key.id())
    return refusal(transport_errc::self_dial);
  if (options.may_connect && !options.may_connect(remote, facts_.address))
    return refusal(transport_errc::not_allowed);
  if (const auto other_end = to_endpoint(facts_.address))
    facts_.is_own_user = is_own_users_socket(*other_end, local_address().endpoint(other_end->kind));
  setup_.owner->authenticated(*this);
  const auto now = io_loop::now();
  link_ = std::make_shared<mux_link>(
    facts_, link_setup{setup_.loop, setup_.protocols, this, options.phase_timeout}, now);
  phase_ = phase::linked;
  due_ = now + options.phase_timeout;
  touch();
  return std::nullopt;
}

void connection::heard() {
  if (!std::exchange(up_, true))
    setup_.owner->up(*this);
}

void connection::lane_ended(transport_errc why) {
  live_counters::add(setup_.counters->lanes_ended[static_cast<std::size_t>(why)]);
}

void connection::touch() {
  if (alive() && !std::exchange(dirty_, true))
    setup_.loop->flush_later(shared_from_this());
}

void connection::flush() {
  dirty_ = false;
  try {
    if (phase_ == phase::handshake)
      send();
    else if (phase_ == phase::linked)
      exchange();
  } catch (const std::exception& thrown) {
    fail(transport_errc::misbehaved, thrown.what());
  }
}

void connection::exchange() {
  link_->settle();
  const bool is_gentle = closing_ == transport_errc::closed_locally ||
                         closing_ == transport_errc::superseded ||
                         closing_ == transport_errc::closed_remotely;
  if (closing_ != transport_errc::none && !is_gentle)
    return finish_closing();
  if (link_->remote_leaving() && !link_->has_lanes() && closing_ == transport_errc::none)
    close_link(transport_errc::closed_remotely);
  send();
  if (!alive() || closing_ == transport_errc::none || is_sending())
    return;
  const bool must_wait = closing_ == transport_errc::superseded ? link_->has_lanes() : is_delivering();
  if (!must_wait)
    finish_closing();
}

void connection::tick(time_point now) {
  if (!alive())
    return;
  if (!is_linked() || !up_) {
    if (now >= due_)
      fail(transport_errc::phase_timeout, "the peer took too long");
    return;
  }
  const bool is_spared = closing_ == transport_errc::superseded && link_->is_pinned();
  if (closing_ != transport_errc::none && now >= due_ && !is_spared)
    return finish_closing();
  link_->tick(now);
  watch_peer(now);
  const auto& options = *setup_.options;
  const auto idle = facts_.dialled == direction::inbound ? options.idle_inbound : options.idle_outbound;
  if (alive() && idle != duration::zero() && !link_->has_lanes() && !link_->is_pinned() &&
      now - link_->quiet_since() >= idle)
    close_link(transport_errc::idle);
}

void connection::close_link(transport_errc why) {
  if (!alive() || (closing_ != transport_errc::none && closing_ != transport_errc::superseded))
    return;
  if (std::exchange(closing_, why) == why)
    return;
  const auto& options = *setup_.options;
  due_ = io_loop::now() + (why == transport_errc::superseded ? options.drain : options.linger);
  touch();
}

// Closes the lanes now. The socket may stay open until the peer has read our last data.
void connection::finish_closing() {
  const transport_error why{closing_, std::string{meaning_of(closing_)}};
  const bool lingers = say_goodbye();
  if (!alive() || !lingers)
    return fail(why.code, why.detail);
  phase_ = phase::lingering;
  due_ = io_loop::now() + setup_.options->linger;
  const auto self = shared_from_this();
  link_->detach();
  setup_.owner->down(*this, why);
}

void connection::fail(transport_errc why, std::string detail) {
  if (!alive())
    return;
  const bool told = std::exchange(phase_, phase::dead) == phase::lingering;
  const auto self = shared_from_this();
  if (closing_ != transport_errc::none)
    why = closing_;
  release(why);
  if (!told) {
    if (link_)
      link_->detach();
    setup_.owner->down(*this, {why, std::move(detail)});
  }
  setup_.owner->gone(*this);
  link_.reset(); // its lanes hold the loop, which may still hold this connection
}

void connection::abandon() {
  if (is_linked() && up_) {
    closing_ = closing_ == transport_errc::none ? transport_errc::stopped : closing_;
    finish_closing();
  }
  fail(transport_errc::stopped, {});
}

} // namespace troupe::transport
