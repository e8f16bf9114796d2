// SPDX-License-Identifier: BSD-3-Clause
#include "transport/relay/relay_server.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::transport {

lane_handler_ptr relay_server::accept(const link_ptr& from) {
  const auto number = ++last_request_;
  const auto stream = std::make_shared<relay_stream>(relay_protocol::hop);
  stream->changed = [this, number] { advance(number); };
  requests_.emplace(number, request{from, {from->remote(), stream}, io_loop::now() + relay_patience});
  return stream->make_handler();
}

void relay_server::advance(std::uint64_t number) {
  using enum request::phase;
  auto& asked = requests_.at(number);
  auto& source = *asked.source.stream;
  if (asked.is != relaying && source.is_closed())
    return end(number);
  if (asked.is == reading && (source.message() || source.has_failed()))
    serve(asked, number);
  if (asked.is == connecting && (asked.target.stream->message() || asked.target.stream->has_failed())) {
    if (!asked.target.stream->message().value_or(relay_message{}).is_ok()) {
      drop_target(asked);
      return conclude(asked, {.status = relay_status::connection_failed});
    }
    source.answer(with_limits({.status = relay_status::ok}));
    asked.is = relaying;
    asked.due = limits_.circuit_seconds == 0 ? time_point::max()
                                             : io_loop::now() + std::chrono::seconds{limits_.circuit_seconds};
  }
  if (asked.is != relaying)
    return;
  if (!forward(asked.source, asked.target) || !forward(asked.target, asked.source)) {
    host_.notice(fmt::format("ended a circuit from {} to {}: it has reached relay.circuit_bytes",
                             short_name(asked.source.peer), short_name(asked.target.peer)));
    return end(number);
  }
  if (source.is_closed() && asked.target.stream->is_closed())
    return end(number);
  // A reset of the side that is left would drop the last words of the side that has gone.
  if (source.is_closed() || asked.target.stream->is_closed())
    asked.due = std::min(asked.due, io_loop::now() + relay_patience);
}

void relay_server::serve(request& asked, std::uint64_t number) {
  const auto& message = asked.source.stream->message();
  if (!message)
    return conclude(asked, {.status = relay_status::malformed_message});
  if (message->is == relay_message::type::status)
    return conclude(asked, {.status = relay_status::unexpected_message});
  if (asked.from->is_relayed()) // Chains of relays could multiply traffic without bounds.
    return conclude(asked, {.status = relay_status::permission_denied});
  if (message->is == relay_message::type::reserve)
    return conclude(asked, reserve(*asked.from));
  if (const auto status = connect(asked, number); status != relay_status::ok)
    conclude(asked, {.status = status});
}

void relay_server::conclude(request& asked, const relay_message& answer) {
  asked.is = request::phase::answered;
  asked.source.stream->answer(answer);
  asked.source.stream->finish();
}

relay_message relay_server::with_limits(relay_message message) const {
  message.seconds_max = limits_.circuit_seconds;
  message.bytes_max = limits_.circuit_bytes;
  return message;
}

// ---- reservations

relay_message relay_server::reserve(const link& from) {
  const auto host = host_of(from.remote_address());
  std::size_t others = 0; // A renewal takes no further room.
  std::size_t neighbours = 0;
  for (const auto& [peer, held] : reservations_)
    if (peer != from.remote()) {
      ++others;
      neighbours += held.host == host ? 1U : 0U;
    }
  if (const bool is_full = others >= limits_.reservations_max;
      is_full || neighbours >= limits_.reservations_per_host) {
    host_.notice(fmt::format("refused a reservation of {}: relay.{} is reached", short_name(from.remote()),
                             is_full ? "reservations" : "reservations_per_host"));
    return {.status = relay_status::reservation_refused};
  }
  reservations_[from.remote()] = {host, from.pinned(), io_loop::now() + limits_.reservation_lasts};
  counters_.reservations = reservations_.size();
  auto answer = with_limits({.status = relay_status::ok});
  answer.expires =
    host_.unix_seconds() + static_cast<std::uint64_t>(limits_.reservation_lasts / std::chrono::seconds{1});
  answer.voucher = make_relay_voucher(key_, from.remote(), answer.expires);
  for (const auto& address : host_.announced_addresses())
    if (answer.addresses.size() < relay_addresses_max)
      answer.addresses.push_back(address.with_peer(key_.id()));
  return answer;
}

void relay_server::link_down(const link& down) {
  const auto held = reservations_.find(down.remote());
  if (held == reservations_.end())
    return;
  if (const auto other = host_.direct_link_to(down.remote()))
    held->second.pin = other->pinned();
  else
    reservations_.erase(held);
}

// ---- circuits

relay_status relay_server::connect(request& asked, std::uint64_t number) {
  const auto& source = asked.source.peer;
  const auto& target = asked.source.stream->message()->peer;
  const auto to = reservations_.contains(target) ? host_.direct_link_to(target) : nullptr;
  if (!to)
    return relay_status::no_reservation;
  if (const bool is_full = circuit_ends_.size() / 2 >= limits_.circuits_max;
      is_full ||
      std::max(circuit_ends_.count(source), circuit_ends_.count(target)) >= limits_.circuits_per_peer) {
    host_.notice(fmt::format("refused a circuit from {} to {}: relay.{} is reached", short_name(source),
                             short_name(target), is_full ? "circuits" : "circuits_per_peer"));
    return relay_status::resource_limit_exceeded;
  }
  circuit_ends_.insert({source, target});
  counters_.circuits = circuit_ends_.size() / 2;
  asked.is = request::phase::connecting;
  asked.source.pin = asked.from->pinned();
  asked.target = {target, std::make_shared<relay_stream>(relay_protocol::stop), to->pinned()};
  asked.target.stream->changed = [this, number] { advance(number); };
  asked.target.stream->open(*to, with_limits({.is = relay_message::type::connect, .peer = source}));
  return relay_status::ok;
}

/// Returns false if the circuit has carried all that it may. The sender only gets credit for bytes that have
/// left the relay, so a circuit holds at most one window in each direction.
bool relay_server::forward(side& from, const side& to) {
  // Beyond this, bytes wait until they fill a chunk. Single bytes in chunks of their own would take far more
  // memory than the window allows for.
  constexpr std::size_t small_writes_max = 16;
  if (to.stream->unsent() == 0)
    from.small_writes = 0;
  while (auto data = from.stream->take(from.small_writes >= small_writes_max)) {
    from.small_writes += data->room() > 0 ? 1U : 0U;
    from.forwarded += data->size();
    if (limits_.circuit_bytes != 0 && from.forwarded > limits_.circuit_bytes)
      return false;
    live_counters::add(counters_.bytes_relayed, data->size());
    to.stream->write(std::move(data));
  }
  const auto sent = from.forwarded - std::min<std::uint64_t>(from.forwarded, to.stream->unsent());
  from.stream->grant(sent - std::exchange(from.granted, sent));
  if (from.stream->is_at_end())
    to.stream->finish();
  return true;
}

void relay_server::drop_target(request& asked) {
  if (!std::exchange(asked.target.stream, nullptr))
    return;
  for (const auto& peer : {asked.source.peer, asked.target.peer})
    circuit_ends_.erase(circuit_ends_.find(peer));
  counters_.circuits = circuit_ends_.size() / 2;
}

void relay_server::end(std::uint64_t number) {
  drop_target(requests_.at(number));
  requests_.erase(number);
}

void relay_server::tick(time_point now) {
  std::erase_if(reservations_, [now](const auto& held) { return held.second.until <= now; });
  counters_.reservations = reservations_.size();
  for (auto next = requests_.begin(); next != requests_.end();)
    if (const auto& [number, asked] = *next++; asked.due <= now)
      end(number);
}

} // namespace troupe::transport
