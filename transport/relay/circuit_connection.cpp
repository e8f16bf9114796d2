// SPDX-License-Identifier: BSD-3-Clause
#include "transport/relay/circuit_connection.hpp"

namespace troupe::transport {
namespace {

/// With so many bytes queued for the relay, no more frames are encrypted. Urgent ones would wait behind them.
constexpr std::size_t circuit_backlog = std::size_t{256} << 10;
/// The secure channel answers some input by itself. This ends a peer that provokes answers and reads none.
constexpr std::size_t circuit_backlog_max = 4 * circuit_backlog;

} // namespace

circuit_connection::circuit_connection(relay_host& host, const connection_setup& setup,
                                       const link_facts& facts, std::optional<peer_id> wanted)
  : upgraded_connection(setup, facts, wanted), host_(host), wanted_(std::move(wanted)) {}

void circuit_connection::attach(relay_stream_ptr stream, transport::link::pin relay) {
  relay_pin_ = std::move(relay);
  stream_ = std::move(stream);
  stream_->changed = [this] { touch(); };
}

void circuit_connection::connect(transport::link& relay) {
  if (!alive())
    return;
  attach(std::make_shared<relay_stream>(relay_protocol::hop), relay.pinned());
  stream_->open(relay, {.is = relay_message::type::connect, .peer = *wanted_});
}

// The relay says who dials, but only the handshake proves that.
void circuit_connection::take_message() {
  if (stream_->has_failed())
    return fail(transport_errc::dial_failed,
                stream_->is_unsupported()
                  ? "the node in front of /p2p-circuit is no relay (start it with --relay)"
                  : "the relay has ended the stream");
  const auto& message = stream_->message();
  if (!message)
    return;
  if (wanted_ ? !message->is_ok() : message->is != relay_message::type::connect)
    return fail(transport_errc::dial_failed, std::string{describe(message->status)});
  if (!wanted_)
    stream_->answer({.status = relay_status::ok});
  if (const auto limits = describe_limits(*message); !limits.empty())
    host_.notice("the relay " + short_name(*facts().address.relay()->peer()) + " " + limits);
  is_open_ = true;
  progressed();
  start_upgrade();
}

void circuit_connection::receive() {
  if (is_linked())
    muxer_->deliver_held();
  while (alive() && !input_ended_ && (!is_linked() || muxer_->takes_input())) {
    const auto data = stream_->take();
    if (!data)
      return stream_->is_at_end() ? input_has_ended() : void();
    stream_->grant(data->size());
    feed(data->view());
  }
}

void circuit_connection::send() {
  if (stream_ && !is_open_)
    take_message();
  if (is_open_)
    receive();
  if (!is_linked() || input_ended_ || !muxer_->wants_to_send() || stream_->unsent() >= circuit_backlog)
    return;
  if (!produce(circuit_backlog))
    return fail(channel_->error(), channel_->error_detail());
  send_outgoing(); // When these bytes have left, the stream gives the connection its next turn.
}

void circuit_connection::send_outgoing() {
  auto& out = setup_.loop->cipher.outgoing;
  if (stream_->unsent() > circuit_backlog_max)
    return fail(transport_errc::memory_exceeded, "the peer makes us answer and does not read");
  for (byte_view rest{out}; !rest.empty();) {
    const auto size = std::min(rest.size(), yamux::frame_payload_max);
    stream_->write(chunk::copy_of(rest.first(size)));
    rest = rest.subspan(size);
  }
  out.clear();
}

bool circuit_connection::is_sending() const {
  return !input_ended_ && (muxer_->wants_to_send() || muxer_->has_queued());
}

bool circuit_connection::say_goodbye() {
  const bool lingers = upgraded_connection::say_goodbye() && alive();
  if (lingers)
    stream_->finish();
  return lingers;
}

void circuit_connection::release(transport_errc why) {
  upgraded_connection::release(why);
  stream_ = nullptr;
  relay_pin_ = nullptr;
}

} // namespace troupe::transport
