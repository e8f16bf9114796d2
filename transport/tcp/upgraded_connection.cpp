// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tcp/upgraded_connection.hpp"

#include "transport/mplex/mplex_muxer.hpp"
#include "transport/yamux/yamux_muxer.hpp"

namespace troupe::transport {

upgraded_connection::upgraded_connection(const connection_setup& setup, const link_facts& facts,
                                         std::optional<peer_id> wanted)
  : connection(setup, facts),
    upgrade_(std::make_unique<upgrade>(upgrade_options{
      setup.identity, &setup.loop->cipher, facts.dialled, std::move(wanted), setup.options->early_muxers,
      setup.noise, setup.options->security, setup.options->muxers})) {}

void upgraded_connection::start_upgrade() {
  upgrade_->start();
  send_outgoing();
  if (alive())
    upgrade_->work_ahead();
}

void upgraded_connection::input_has_ended() {
  ended_by_peer(muxer_ && (muxer_->expects_end() || channel_->closed()));
}

void upgraded_connection::ended_by_peer(bool is_orderly) {
  input_ended_ = is_orderly && is_linked() && muxer_->holds_data();
  if (input_ended_)
    return close_link(transport_errc::closed_remotely);
  fail(is_orderly ? transport_errc::closed_remotely : transport_errc::connection_lost,
       is_up() ? "the peer closed the connection" : "the peer closed the connection during the handshake");
}

void upgraded_connection::feed(byte_view data) {
  if (is_lingering())
    return;
  if (is_linked())
    return read_link(data);
  const auto before = upgrade_->phase();
  const auto after = upgrade_->feed(data);
  send_outgoing();
  if (!alive())
    return;
  if (after == upgrade_phase::failed)
    return fail(upgrade_->error().code, upgrade_->error().detail);
  if (before != after)
    progressed();
  if (after == upgrade_phase::done)
    upgraded();
}

void upgraded_connection::upgraded() {
  channel_ = upgrade_->take_engine();
  const auto protocol = std::exchange(upgrade_, nullptr)->muxer();
  if (auto refusal = authenticated(channel_->remote()))
    return fail(refusal->code, std::move(refusal->detail));
  const auto& limits = setup_.options->session;
  const auto now = io_loop::now();
  const bool is_inbound = facts().dialled == direction::inbound;
  if (protocol == muxer_protocol::yamux)
    muxer_ = std::make_unique<yamux::yamux_muxer>(is_inbound ? yamux::role::listener : yamux::role::dialer,
                                                  limits, windows_, sends_, *link(), now);
  else
    muxer_ = std::make_unique<mplex::mplex_muxer>(limits, windows_, sends_, *link(), now);
  muxer_->greet(now);
  // The dialler finishes the handshake before the listener has checked its identity. It knows that it was
  // accepted only when the listener sends something.
  if (is_inbound)
    heard();
  read_link({});
}

void upgraded_connection::read_link(byte_view data) {
  channel_->feed(data);
  const auto now = io_loop::now();
  muxer_->note_arrival(now);
  const auto why = muxer_->read(*channel_, now);
  if (why != transport_errc::none) {
    muxer_->go_away(why);
    produce(setup_.loop->cipher.outgoing.size() + 1);
  }
  if (!setup_.loop->cipher.outgoing.empty())
    send_outgoing();
  if (!alive())
    return;
  if (why != transport_errc::none)
    return fail(why, std::string{meaning_of(why)});
  if (channel_->error() != transport_errc::none)
    return fail(channel_->error(), channel_->error_detail());
  if (channel_->closed())
    return ended_by_peer(true);
  if (muxer_->wants_to_send())
    touch();
}

bool upgraded_connection::produce(std::size_t limit) {
  record_writer writer{*channel_, setup_.loop->cipher, setup_.loop->staging, limit};
  muxer_->produce(writer);
  const bool is_written = writer.flush();
  link()->tell_drained();
  return is_written;
}

void upgraded_connection::watch_peer(time_point now) {
  if (const auto why = muxer_->tick(now); why != transport_errc::none && !is_ping_delayed(now))
    return fail(why, std::string{meaning_of(why)});
  if (muxer_->wants_to_send())
    touch();
}

bool upgraded_connection::say_goodbye() {
  if (input_ended_)
    return false;
  muxer_->go_away(transport_errc::none);
  produce(write_size);
  channel_->shutdown();
  send_outgoing();
  return true;
}

void upgraded_connection::release(transport_errc) {
  // The buffers are shared. Data of this connection left in them would be sent to the next peer.
  setup_.loop->cipher.outgoing.clear();
  setup_.loop->staging.clear();
}

} // namespace troupe::transport
