// SPDX-License-Identifier: BSD-3-Clause
#include "transport/identify/identify_core.hpp"

#include <algorithm>

namespace troupe::transport {
namespace {

constexpr std::size_t addresses_kept_max = 32;

/// If there are more addresses than are kept, those of the connected host come first.
std::vector<multiaddr> best_of(const std::vector<multiaddr>& told, const link& on) {
  std::vector<multiaddr> made;
  for (const auto& address : told)
    if (address.known())
      made.push_back(address.without_peer());
  if (made.size() <= addresses_kept_max)
    return made;
  const auto host = host_of(on.remote_address());
  std::ranges::stable_partition(made, [&](const multiaddr& one) { return host_of(one) == host; });
  made.resize(addresses_kept_max);
  return made;
}

/// Peers only pass on signed records of up to 1 KiB, so the last direct addresses make room for the long
/// relayed ones. Those end with this node's id, or a peer that cuts off the last /p2p would take the relay's
/// address for ours.
std::vector<multiaddr> with_relayed(std::vector<multiaddr> all, const std::vector<multiaddr>& relayed,
                                    const peer_id& self) {
  constexpr std::size_t direct_max = 12;
  if (!relayed.empty())
    all.resize(std::min(all.size(), direct_max));
  for (const auto& address : relayed)
    all.push_back(address.with_peer(self));
  return all;
}

} // namespace

std::vector<multiaddr> identify_service::core::addresses_now() const {
  if (!chosen_addresses.empty())
    return chosen_addresses;
  auto made = seams.listen_addresses();
  for (auto& seen : observed.confirmed())
    if (std::find(made.begin(), made.end(), seen) == made.end())
      made.push_back(std::move(seen));
  return made;
}

const identify_service::core::announcement& identify_service::core::current() {
  auto protocols = seams.protocols();
  auto addresses = with_relayed(addresses_now(), relayed_addresses, host.id());
  const bool moved = addresses != now.addresses;
  if (now.version != 0 && !moved && protocols == now.protocols)
    return now;
  if (options.signed_record && (moved || now.signed_record.empty())) {
    // Peers keep the record with the highest number. The first number of a run is saved (peer::next_seq), and
    // the others count up from it. So after a restart, the node begins with a higher one.
    record_seq = record_seq > 0 ? record_seq + 1 : options.first_seq.value_or(seams.wall_ms());
    now.signed_record = make_signed_peer_record(host, record_seq, addresses);
  }
  const bool tell = moved && now.version != 0;
  ++now.version;
  now.protocols = std::move(protocols);
  now.addresses = std::move(addresses);
  if (tell)
    seams.addresses_changed();
  return now;
}

bytes identify_service::core::message_for(const link_ptr& to) {
  const auto& said = current();
  if (const auto found = peers.find(to->id()); found != peers.end())
    found->second.version_sent = said.version;
  identify_message message;
  message.public_key = host.public_part().to_protobuf();
  message.protocol_version = options.protocol_version;
  message.agent_version = options.agent_version;
  message.observed_address = to->remote_address();
  message.protocols = said.protocols;
  message.listen_addresses = said.addresses;
  if (!said.signed_record.empty())
    message.signed_peer_record = said.signed_record;
  return serialize_identify(message);
}

/// Ignores records that are of an older type, of another key or have an invalid signature.
void identify_service::core::take_record(peer_state& peer, const bytes& envelope,
                                         std::vector<multiaddr>& addresses) {
  const auto record = seams.verify_record(envelope);
  // Ignore a record that is older than the one we have.
  if (!record || record->peer != peer.on->remote() || record->seq < peer.record_seq)
    return;
  peer.record_seq = record->seq;
  addresses = best_of(record->addresses, *peer.on);
  peer.told.signed_record = envelope;
}

void identify_service::core::heard(link_id from, identify_message message, bool push) {
  const auto found = peers.find(from);
  if (found == peers.end())
    return;
  auto& peer = found->second;
  // Ignores the message's public key, as the connection has proved the peer's identity.
  auto addresses = best_of(message.listen_addresses, *peer.on);
  if (message.signed_peer_record)
    take_record(peer, *message.signed_peer_record, addresses);
  auto& told = peer.told;
  // In a push, a missing field means "unchanged". Protobuf cannot tell an empty list from a missing one.
  if (!addresses.empty() || !push)
    told.listen_addresses = std::move(addresses);
  if (!message.protocols.empty() || !push || !peer.protocols) {
    if (!last_protocols || *last_protocols != message.protocols)
      last_protocols = std::make_shared<const std::vector<std::string>>(std::move(message.protocols));
    peer.protocols = last_protocols;
  }
  told.agent_version = message.agent_version.value_or(told.agent_version);
  told.protocol_version = message.protocol_version.value_or(told.protocol_version);
  if (message.observed_address && message.observed_address->known()) {
    told.observed_address = *message.observed_address;
    // Only an address that the peer dialled is ours. On outbound connections the port is a temporary one.
    const auto seen = to_endpoint(told.observed_address);
    if (seen && peer.on->dialled() == direction::inbound && !peer.on->is_relayed())
      observed.tell(from, host_of(peer.on->remote_address()), *seen);
  }
  const auto on = peer.on;
  auto known = told;
  known.protocols = *peer.protocols;
  seams.identified(on, known);
  push_later();
}

void identify_service::core::finish_soon(const lane_ptr& open) {
  seams.after(options.answer_end_delay, [weak = std::weak_ptr<lane>{open}] {
    if (const auto still_open = weak.lock())
      still_open->finish();
  });
}

void identify_service::core::push_later() {
  if (stopped || push_armed)
    return;
  push_armed = true;
  seams.after(options.push_delay, [weak = weak_from_this()] {
    if (const auto self = weak.lock(); self && !self->stopped) {
      self->push_armed = false;
      self->push_changes();
    }
  });
}

void identify_service::core::push_changes() {
  const auto version = current().version;
  for (auto& [id, peer] : peers) {
    if (peer.pushing || peer.version_sent >= version || !peer.protocols ||
        std::ranges::count(*peer.protocols, identify_push_id) == 0)
      continue;
    peer.pushing = true;
    waiting.push_back(id);
  }
  start_pushes();
}

void identify_service::core::push_ended(link_id to) {
  if (pushing.erase(to) == 0)
    return;
  if (const auto found = peers.find(to); found != peers.end()) {
    found->second.pushing = false;
    if (found->second.version_sent < now.version)
      push_later();
  }
  start_pushes();
}

} // namespace troupe::transport
