// SPDX-License-Identifier: BSD-3-Clause
#include "transport/net/dialler.hpp"

#include <algorithm>

namespace troupe::transport {

void dialler::dial(dial_request request) {
  if (stopped_)
    return;
  const auto id = request.id;
  auto* dial = dials_.add(std::move(request));
  if (!dial)
    return host_.dial_failed(
      id, {transport_errc::too_many_handshakes, "too many dials at once; try again later"});
  for (const auto& address : dial->request.addresses) {
    if (!needs_resolving(address)) {
      add(*dial, {address});
      continue;
    }
    const bool taken = resolver_->start({address}, [this, id](std::vector<multiaddr> found) {
      loop_.post([this, id, found = std::move(found)] { resolved(id, found); });
    });
    if (taken)
      ++dial->resolving;
    else
      dial->failed({transport_errc::address_unusable, "too many names are being resolved; try again later"});
  }
  advance(id);
}

void dialler::add(dial_in_progress& dial, const std::vector<multiaddr>& addresses) {
  for (const auto& address : addresses) {
    const auto peer = dial.request.wanted ? dial.request.wanted : address.peer();
    // The transport of a relayed address is not checked, as the node may have another link to that relay.
    const auto relay = address.relay();
    const auto host = first_host(address);
    if (peer && options_.may_connect && !options_.may_connect(*peer, address.without_peer()))
      dial.failed({transport_errc::not_allowed, std::string{meaning_of(transport_errc::not_allowed)}});
    else if (host && is_in(options_.denied_networks, *host))
      dial.failed(
        {transport_errc::not_allowed, "this node does not dial that address (peers.deny_addresses)"});
    else if (address.value_of(multiaddr_code::p2p_circuit) &&
             (!peer || !relay || relay->relay() || relay->peer() == peer ||
              relay->peer() == options_.key.id()))
      dial.failed(
        {transport_errc::address_unusable,
         "a relayed address ends with /p2p/RELAY/p2p-circuit/p2p/PEER, and the relay is a third node"});
    else if (!relay && !to_endpoint(address))
      dial.failed({transport_errc::address_unusable,
                   "an address needs /tcp/PORT or /udp/PORT/quic-v1 behind its host"});
    else if (!relay && !options_.dial_quic && address.value_of(multiaddr_code::udp))
      dial.failed({transport_errc::address_unusable, "this node does not dial QUIC (transport.dial_quic)"});
    else
      dial.add({address});
  }
}

void dialler::resolved(dial_id id, const std::vector<multiaddr>& addresses) {
  if (auto* dial = dials_.find(id)) {
    --dial->resolving;
    add(*dial, addresses);
    advance(id);
  }
}

// An attempt that fails at once can end the dial, so it is looked up again after each one.
void dialler::advance(dial_id id) {
  for (auto* dial = dials_.find(id); dial && !dial->queued && !stopped_; dial = dials_.find(id)) {
    if (dial->is_hopeless()) {
      auto why = dial->last;
      // A name that stands for several nodes may lead only to this one until the others are up.
      if (why.code == transport_errc::self_dial &&
          std::ranges::any_of(dial->request.addresses, needs_resolving))
        why.code = transport_errc::dial_failed;
      return give_up(id, why);
    }
    auto* address = dial->next(io_loop::now());
    if (!address || !attempt(*dial, *address))
      return;
  }
}

// Returns false if there is no room for another connection.
bool dialler::attempt(dial_in_progress& dial, dial_candidate& address) {
  const auto dial_key = dial.request.id;
  const auto id = host_.next_link_id();
  const auto now = io_loop::now();
  const auto verdict = gate_.dialling(id, now);
  if (verdict.refused == transport_errc::too_many_handshakes) {
    dial.queued = true;
    waiting_.push_back(dial_key);
    return false;
  }
  if (verdict.refused != transport_errc::none) {
    if (dial.trying.empty())
      give_up(dial_key, {verdict.refused, std::string{meaning_of(verdict.refused)}});
    return false;
  }
  dial.began(address, id, now, options_.address_timeout);
  const auto to = address.at;
  const auto relay = address.relay;
  const auto wanted = dial.request.wanted ? dial.request.wanted : address.named;
  if (!std::ranges::all_of(dial.addresses, &dial_candidate::tried))
    host_.after(dial_in_progress::silence, [this, dial_key] { advance(dial_key); });
  if (verdict.evicted)
    host_.end_handshake(*verdict.evicted, {transport_errc::too_many_handshakes, "a dial took its place"});
  relay ? host_.connect_through(id, *relay, *wanted) : host_.connect(id, to, wanted);
  return true;
}

void dialler::progressed(link_id by) {
  if (auto* dial = dials_.tried_by(by))
    dial->progressed(by, io_loop::now());
}

std::optional<dial_id> dialler::reached(link_id by) {
  const auto* dial = dials_.tried_by(by);
  if (!dial)
    return std::nullopt;
  const auto id = dial->request.id;
  // Posted, because closing a connection clears the shared output buffer, which the
  // new link may still be using.
  loop_.post([this, attempts = dials_.take(id)->trying] {
    for (const auto& other : attempts)
      host_.end_handshake(other.connection,
                          {transport_errc::superseded, "another address of the peer answered first"});
  });
  return id;
}

void dialler::missed(link_id by, const multiaddr& address, const transport_error& why) {
  auto* dial = dials_.tried_by(by);
  if (!dial)
    return;
  // With several addresses, the user needs to know which one the error is about.
  const auto& first = dial->addresses.front();
  const bool is_ambiguous = std::ranges::any_of(dial->addresses, [&](const dial_candidate& one) {
    return one.at.host != first.at.host || one.at.port != first.at.port || one.relay != first.relay;
  });
  dial->missed(
    by, {why.code, is_ambiguous ? why.detail + " (at " + address.text() + ")" : why.detail, why.is_refusal});
  advance(dial->request.id);
}

void dialler::give_up(dial_id id, const transport_error& why) {
  const auto dial = dials_.take(id);
  if (!dial)
    return;
  for (const auto& attempt : dial->trying)
    host_.end_handshake(attempt.connection, why);
  host_.dial_failed(id, why);
}

void dialler::resume_waiting() {
  while (!waiting_.empty() && !stopped_ &&
         gate_.outbound_handshakes() < options_.admission.outbound_handshakes_max) {
    const auto id = waiting_.front();
    waiting_.pop_front();
    if (auto* dial = dials_.find(id)) {
      dial->queued = false;
      advance(id);
    }
  }
}

void dialler::tick(time_point now) {
  for (const auto late : dials_.overdue(now))
    host_.end_handshake(late, {transport_errc::dial_timeout, "the address did not answer in time"});
  for (const auto id : dials_.ids())
    advance(id);
}

void dialler::stop() {
  stopped_ = true;
  for (const auto id : dials_.ids())
    give_up(id, {transport_errc::stopped, "the network is shutting down"});
}

} // namespace troupe::transport
