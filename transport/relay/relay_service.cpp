// SPDX-License-Identifier: BSD-3-Clause
#include "transport/relay/relay_service.hpp"

#include <algorithm>

namespace troupe::transport {

std::vector<protocol> relay_service::protocols() {
  const protocol_limits limits{relay_streams_max, relay_streams_max};
  const auto& options = setup_.options->relay;
  return {{{hop_protocol_id},
           options.serves ? opens::either : opens::we_only,
           limits,
           [this](const inbound_lane& lane) { return server_.accept(lane.from); }},
          {{stop_protocol_id},
           options.relays_wanted > 0 ? opens::either : opens::we_only,
           limits,
           [this](const inbound_lane& lane) { return accept_circuit(*lane.from); }}};
}

// Only a relay that the node has chosen may bring connections. Otherwise, any peer could open a node that
// listens only on loopback to the whole world.
lane_handler_ptr relay_service::accept_circuit(const link& relay) {
  if (relay.is_relayed() || !places_.uses(relay.remote()))
    return nullptr;
  const auto stream = std::make_shared<relay_stream>(relay_protocol::stop);
  // Posted, because admitting a connection can close another one, which clears the thread's buffers.
  setup_.loop->post([this, stream, pin = relay.pinned(),
                     from = relay.remote_address().with_peer(relay.remote()).with_circuit()] {
    const auto id = stream->is_closed() ? std::nullopt : setup_.owner->accepted(from);
    if (!id)
      return;
    const auto circuit = std::make_shared<circuit_connection>(
      host_, setup_, link_facts{*id, {}, from, direction::inbound}, std::nullopt);
    circuit->attach(stream, pin);
    setup_.owner->adopt(circuit);
  });
  return stream->make_handler();
}

void relay_service::connect(link_id id, const multiaddr& relay, const peer_id& wanted) {
  const auto circuit = std::make_shared<circuit_connection>(
    host_, setup_, link_facts{id, {}, relay.with_circuit(), direction::outbound}, wanted);
  setup_.owner->adopt(circuit);
  if (const auto on = host_.direct_link_to(*relay.peer()))
    return circuit->connect(*on);
  if (const auto same = std::ranges::find(waiting_, relay, &waiting_circuit::relay); same != waiting_.end())
    return waiting_.push_back({relay, same->dial, circuit});
  last_dial_ = last_dial_.next();
  waiting_.push_back({relay, last_dial_, circuit});
  host_.dial({last_dial_, relay.peer(), {relay.without_peer()}});
}

std::vector<std::shared_ptr<circuit_connection>>
relay_service::take_waiting(const std::function<bool(const waiting_circuit&)>& is_meant) {
  std::vector<std::shared_ptr<circuit_connection>> taken;
  for (const auto& one : waiting_)
    if (auto circuit = one.circuit.lock(); circuit && is_meant(one))
      taken.push_back(std::move(circuit));
  std::erase_if(waiting_, is_meant);
  return taken;
}

void relay_service::dial_failed(dial_id dial, const transport_error& why) {
  for (const auto& circuit : take_waiting([&](const auto& one) { return one.dial == dial; }))
    circuit->fail(transport_errc::dial_failed, "the relay cannot be reached: " + why.detail);
}

void relay_service::link_up(link& up) {
  for (const auto& circuit :
       take_waiting([&](const auto& one) { return one.relay.peer() == up.remote() && !up.is_relayed(); }))
    circuit->connect(up);
}

void relay_service::identified(const link_ptr& on, const identity& told,
                               const std::vector<ip_network>& interfaces) {
  evidence_.observed(on->id(), on->dialled(), on->remote_address(), told.observed_address, interfaces);
  places_.identified(on, told);
}

void relay_service::link_down(const link& down) {
  evidence_.link_down(down.id(), io_loop::now());
  places_.link_down(down.id());
  server_.link_down(down);
}

reachability relay_service::tick(time_point now) {
  server_.tick(now);
  places_.tick(evidence_.is_open_to_all(now) ? 0 : setup_.options->relay.relays_wanted, now);
  auto found = evidence_.judge(host_.announced_addresses(), places_.addresses(), now);
  if (found.is != reachability::state::unreachable) {
    warn_at_.reset();
  } else if (!warn_at_) {
    warn_at_ = now + relay_patience; // A reservation may be on its way.
  } else if (now >= *warn_at_) {
    warn_at_ = time_point::max();
    host_.log("nobody can dial this node, because " + found.why);
  }
  return found;
}

} // namespace troupe::transport
