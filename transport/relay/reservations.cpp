// SPDX-License-Identifier: BSD-3-Clause
#include "transport/relay/reservations.hpp"

#include "transport/address/interfaces.hpp"
#include "transport/net/io_loop.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::transport {
namespace {

constexpr duration reserve_again_max = std::chrono::minutes{2};
constexpr std::uint64_t place_seconds_max = 3'600;
constexpr std::size_t addresses_per_relay = 2;

/// The address at which this node has reached the relay comes first. Of those that the relay tells, only
/// public ones and other ports of the same host can be of use to others.
std::vector<multiaddr> addresses_through(const multiaddr& relay, const std::vector<multiaddr>& told) {
  std::vector all{relay.with_circuit()};
  for (const auto& address : told) {
    const auto host = to_endpoint(address) ? first_host(address) : std::nullopt;
    if (!host || (host != first_host(all.front()) && (is_loopback(*host) || private_block_of(*host))))
      continue;
    const auto through = address.with_peer(*relay.peer()).with_circuit();
    if (all.size() < addresses_per_relay && std::ranges::count(all, through) == 0)
      all.push_back(through);
  }
  return all;
}

} // namespace

void reservations::identified(const link_ptr& on, const identity& told) {
  if (std::ranges::count(told.protocols, hop_protocol_id) == 0)
    return link_down(on->id());
  if (on->is_relayed())
    return;
  if (on->dialled() == direction::outbound) {
    std::erase_if(dialled_, [&](const multiaddr& one) { return one.peer() == on->remote(); });
    dialled_.insert(dialled_.begin(), on->remote_address().with_peer(on->remote()));
    dialled_.resize(std::min(dialled_.size(), dialled_max));
  }
  if (const auto at = std::ranges::find(dialled_, std::optional{on->remote()}, &multiaddr::peer);
      at != dialled_.end())
    candidates_.try_emplace(on->id(), candidate{on, *at});
}

void reservations::link_down(link_id down) {
  if (const auto gone = candidates_.extract(down); gone && !gone.mapped().addresses.empty())
    host_.log("lost its place at the relay " + short_name(gone.mapped().on->remote()));
}

void reservations::tick(std::size_t wanted, time_point now) {
  for (auto& [id, relay] : candidates_) {
    if (!relay.addresses.empty() && now >= relay.ends) {
      relay.addresses.clear();
      relay.pin = nullptr;
      host_.log("its place at the relay " + short_name(relay.on->remote()) + " has ended");
    }
    if (now < relay.due)
      continue;
    if (relay.asking) {
      take_answer(relay, now);
      continue;
    }
    const auto others = std::ranges::count_if(candidates_, [own = id](const auto& one) {
      return one.first != own && one.second.is_used() && !one.second.is_lapsing;
    });
    if (std::cmp_greater_equal(others, wanted) || (!relay.is_used() && uses(relay.on->remote()))) {
      relay.is_lapsing = !relay.addresses.empty();
      continue;
    }
    relay.due = now + relay_patience;
    relay.is_lapsing = relay.is_lapsing && !relay.addresses.empty();
    relay.asking = std::make_shared<relay_stream>(relay_protocol::hop);
    relay.asking->changed = [this, &asked = relay] {
      if (asked.asking->message() || asked.asking->has_failed())
        take_answer(asked, io_loop::now());
    };
    relay.asking->open(*relay.on, {.is = relay_message::type::reserve});
  }
}

void reservations::take_answer(candidate& relay, time_point now) {
  const auto answer = std::exchange(relay.asking, nullptr)->message();
  const auto name = short_name(relay.on->remote());
  if (!answer &&
      !relay.addresses.empty()) { // The link may just be busy, and the old reservation still holds.
    relay.due = now + retry_min;
    return;
  }
  if (!answer || !answer->is_ok()) {
    relay.is_lapsing = !relay.addresses.empty();
    host_.notice(fmt::format("got no {} at the relay {}: {}", relay.is_lapsing ? "renewal" : "place", name,
                             answer ? describe(answer->status) : "it does not answer"));
    relay.due = now + std::exchange(relay.retry_after, std::min(2 * relay.retry_after, reserve_again_max));
    return;
  }
  const bool is_new = relay.addresses.empty();
  relay = {.on = relay.on,
           .at = relay.at,
           .addresses = addresses_through(relay.at, answer->addresses),
           .pin = relay.on->pinned()};
  // The clocks of the two nodes may differ by hours, so the relay's time only counts if it is soon.
  const auto seconds_left = std::min(answer->expires - host_.unix_seconds(), place_seconds_max);
  relay.ends = now + std::max<duration>(std::chrono::seconds{seconds_left}, relay_patience);
  relay.due = now + std::clamp<duration>(std::chrono::seconds{seconds_left / 2}, std::chrono::seconds{1},
                                         reserve_again_max);
  if (const auto limits = describe_limits(*answer); is_new)
    host_.log(fmt::format("reachable through the relay {} at {}{}", name,
                          relay.addresses.front().with_peer(host_.self()).text(),
                          limits.empty() ? "" : " (it " + limits + ")"));
}

bool reservations::uses(const peer_id& relay) const {
  return std::ranges::any_of(
    candidates_, [&](const auto& one) { return one.second.on->remote() == relay && one.second.is_used(); });
}

std::vector<multiaddr> reservations::addresses() const {
  // The relays take turns, so that a peer which only tries the first few addresses tries each relay.
  std::vector<multiaddr> all;
  for (std::size_t turn = 0; turn < addresses_per_relay; ++turn)
    for (const auto& [id, relay] : candidates_)
      if (turn < relay.addresses.size())
        all.push_back(relay.addresses[turn]);
  return all;
}

} // namespace troupe::transport
