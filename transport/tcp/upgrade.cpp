// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tcp/upgrade.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace troupe::transport {
namespace {

template <class Protocol>
std::vector<std::string> ids_of(const std::vector<Protocol>& protocols) {
  std::vector<std::string> ids;
  ids.reserve(protocols.size());
  for (const auto protocol : protocols)
    ids.emplace_back(id_of(protocol));
  return ids;
}

} // namespace

using multistream::negotiation;

upgrade::upgrade(upgrade_options options)
  : options_(std::move(options)), negotiator_(negotiator_for(ids_of(options_.security))) {}

upgrade::side_of_multistream upgrade::negotiator_for(std::vector<std::string> ids) const {
  if (options_.side == direction::outbound)
    return multistream::dialer{std::move(ids)};
  return multistream::listener{[ids](std::string_view id) { return std::ranges::count(ids, id) > 0; },
                               [ids] { return ids; }};
}

multistream::negotiator& upgrade::talking() {
  return std::visit([](auto& one) -> multistream::negotiator& { return one; }, negotiator_);
}

void upgrade::start() {
  auto& out = options_.shared->outgoing;
  const auto first = talking().take_output();
  out.insert(out.end(), first.begin(), first.end());
}

upgrade_phase upgrade::feed(byte_view data) {
  if (phase_ == upgrade_phase::security) {
    const auto used = talking().receive(data);
    start();
    data = data.subspan(used);
    if (talking().state() == negotiation::failed)
      fail_negotiation("security protocol", ids_of(options_.security));
    else if (talking().state() == negotiation::agreed)
      begin_handshake();
  }
  if (phase_ == upgrade_phase::handshake) {
    engine_->feed(data);
    handshake();
  } else if (phase_ == upgrade_phase::muxer) {
    engine_->feed(data);
  }
  if (phase_ == upgrade_phase::muxer)
    negotiate_muxer();
  return phase_;
}

void upgrade::work_ahead() {
  if (options_.side == direction::inbound || options_.security.front() != security_protocol::tls)
    return;
  make_engine(tls_protocol);
  engine_->handshake(); // A failure is reported again by the next call.
  hello_ = options_.shared->outgoing;
  options_.shared->outgoing.clear();
}

void upgrade::make_engine(std::string_view protocol) {
  const bool is_dialler = options_.side == direction::outbound;
  auto muxers = options_.early_muxers ? ids_of(options_.muxers) : std::vector<std::string>{};
  if (protocol == tls_protocol)
    engine_ = std::make_unique<tls::engine>(
      *options_.identity, is_dialler ? tls::engine::role::client : tls::engine::role::server, options_.wanted,
      std::move(muxers), *options_.shared);
  else
    engine_ = std::make_unique<noise::noise_channel>(
      *options_.noise, is_dialler ? noise::role::initiator : noise::role::responder, options_.wanted,
      std::move(muxers), *options_.shared);
}

void upgrade::begin_handshake() {
  auto& out = options_.shared->outgoing;
  if (engine_ && talking().protocol() == tls_protocol)
    out.insert(out.end(), hello_.begin(), hello_.end());
  else
    make_engine(talking().protocol());
  phase_ = upgrade_phase::handshake;
}

void upgrade::handshake() {
  switch (engine_->handshake()) {
  case handshake_state::wants_input:
    return;
  case handshake_state::failed:
    return fail(engine_->error(), engine_->error_detail());
  case handshake_state::done:
    break;
  }
  if (choose_muxer(engine_->negotiated()))
    return;
  phase_ = upgrade_phase::muxer;
  negotiator_ = negotiator_for(ids_of(options_.muxers));
  if (const auto first = talking().take_output(); !first.empty())
    engine_->write(first);
}

// Reads only bytes that are certain to belong to multistream, so that the first frame of the muxer stays
// in the channel.
void upgrade::negotiate_muxer() {
  std::array<std::uint8_t, multistream::message_size_max> piece;
  for (std::size_t got = 1; got > 0 && talking().state() == negotiation::ongoing;) {
    got = engine_->read(std::span{piece}.first(talking().wanted()));
    talking().receive(byte_view{piece}.first(got));
  }
  if (const auto answer = talking().take_output(); !answer.empty())
    engine_->write(answer);
  if (talking().state() == negotiation::agreed)
    choose_muxer(talking().protocol());
  else if (talking().state() == negotiation::failed)
    fail_negotiation("muxer", ids_of(options_.muxers));
  else if (engine_->error() != transport_errc::none)
    fail(engine_->error(), engine_->error_detail());
  else if (engine_->closed())
    fail(transport_errc::closed_remotely, "the peer ended the session before a muxer was agreed");
}

// Returns false if `id` is none of our muxers.
bool upgrade::choose_muxer(std::string_view id) {
  const auto found =
    std::ranges::find(options_.muxers, id, [](muxer_protocol muxer) { return id_of(muxer); });
  if (found == options_.muxers.end())
    return false;
  muxer_ = *found;
  phase_ = upgrade_phase::done;
  return true;
}

void upgrade::fail_negotiation(std::string_view subject, const std::vector<std::string>& ours) {
  if (talking().error() == transport_errc::negotiation_failed)
    fail(talking().error(),
         fmt::format("no {} in common: the peer does not speak {}", subject, fmt::join(ours, " or ")));
  else
    fail(talking().error(), "the answer is not that of a libp2p peer");
}

void upgrade::fail(transport_errc code, std::string detail) {
  phase_ = upgrade_phase::failed;
  error_ = {code, std::move(detail)};
}

} // namespace troupe::transport
