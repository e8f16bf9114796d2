// SPDX-License-Identifier: BSD-3-Clause
#include "transport/net/dials.hpp"

#include <algorithm>

namespace troupe::transport {
namespace {

// Which of several errors to report. One from a peer that answered is most useful; self_dial says nothing
// about the peer's other addresses.
int weight(transport_errc code) {
  switch (code) {
  case transport_errc::address_unusable:
    return 0;
  case transport_errc::self_dial:
    return 1;
  case transport_errc::not_allowed:
    return 2;
  case transport_errc::dial_failed:
  case transport_errc::dial_timeout:
    return 3;
  default:
    return 4;
  }
}

} // namespace

void dial_in_progress::add(const std::vector<multiaddr>& resolved) {
  for (const auto& address : resolved) {
    const auto named = address.peer();
    const auto relay = address.relay();
    const auto at = relay ? to_endpoint(*relay).value_or(ip_endpoint{}) : to_endpoint(address);
    if (!at || (named && request.wanted && *named != *request.wanted) || addresses.size() == addresses_max)
      continue;
    const bool known = std::any_of(addresses.begin(), addresses.end(), [&](const auto& one) {
      return one.at == *at && one.named == named && one.relay == relay;
    });
    if (!known)
      addresses.push_back(
        {*at, named, false, relay, relay || std::ranges::count(request.last_resorts, address) > 0});
  }
}

dial_candidate* dial_in_progress::next(time_point now) {
  const bool has_better =
    (!trying.empty() && now < last_resort_at_) ||
    std::ranges::any_of(addresses, [](const auto& one) { return !one.tried && !one.is_last_resort; });
  const auto found = std::ranges::find_if(addresses, [&](const dial_candidate& address) {
    return !address.tried && !(address.is_last_resort && has_better) &&
           (trying.empty() || now >= next_at(address.at.kind));
  });
  return found == addresses.end() ? nullptr : &*found;
}

void dial_in_progress::began(dial_candidate& address, link_id connection, time_point now, duration limit) {
  address.tried = true;
  if (trying.empty())
    next_at_.fill(now + silence);
  next_at(address.at.kind) = now + silence;
  last_resort_at_ = std::max(last_resort_at_, now + last_resort_after);
  // A circuit may need a connection to the relay first, and each of its round trips takes two hops.
  const auto due = now + (address.relay ? 2 : 1) * limit;
  auto over_tcp = address.at;
  over_tcp.kind = transport_kind::tcp;
  const bool follows_tcp = address.at.kind == transport_kind::quic && !address.relay && trying.empty() &&
                           std::ranges::any_of(addresses, [&](const dial_candidate& one) {
                             return one.tried && one.at == over_tcp;
                           });
  trying.push_back(
    {connection, address.at.kind, follows_tcp ? std::min(due, now + quic_after_tcp) : due, due});
}

void dial_in_progress::progressed(link_id connection, time_point now) {
  last_resort_at_ = next_at(transport_kind::quic) = now + patience;
  const auto attempt = std::ranges::find(trying, connection, &dial_attempt::connection);
  attempt->due = attempt->due_if_answered;
  // A network may let the first packets of UDP through and drop later ones, so TCP never waits for QUIC.
  if (attempt->kind == transport_kind::tcp)
    next_at(transport_kind::tcp) = now + patience;
}

void dial_in_progress::missed(link_id connection, const transport_error& why) {
  const auto attempt = std::ranges::find(trying, connection, &dial_attempt::connection);
  next_at(attempt->kind) = {};
  // Many networks drop UDP, so silence there says less than what another address has answered.
  const bool says_less = attempt->kind == transport_kind::quic && !why.is_refusal &&
                         weight(why.code) == weight(transport_errc::dial_failed) &&
                         (weight(last.code) == weight(why.code) || last.code == transport_errc::self_dial);
  trying.erase(attempt);
  if (!says_less)
    failed(why);
}

bool dial_in_progress::is_hopeless() const {
  return trying.empty() && resolving == 0 && std::ranges::all_of(addresses, &dial_candidate::tried);
}

void dial_in_progress::failed(const transport_error& why) {
  if (std::pair{why.is_refusal, weight(why.code)} >= std::pair{last.is_refusal, weight(last.code)})
    last = why;
}

dial_in_progress* dials::add(dial_request request) {
  const auto id = request.id;
  if (live_.size() >= max_ || live_.contains(id))
    return nullptr;
  auto& made = live_[id];
  made.request = std::move(request);
  return &made;
}

dial_in_progress* dials::find(dial_id id) {
  const auto found = live_.find(id);
  return found == live_.end() ? nullptr : &found->second;
}

dial_in_progress* dials::tried_by(link_id connection) {
  for (auto& [id, dial] : live_)
    for (const auto& attempt : dial.trying)
      if (attempt.connection == connection)
        return &dial;
  return nullptr;
}

std::optional<dial_in_progress> dials::take(dial_id id) {
  auto node = live_.extract(id);
  if (node.empty())
    return std::nullopt;
  return std::move(node.mapped());
}

std::vector<dial_id> dials::ids() const {
  std::vector<dial_id> all;
  for (const auto& [id, dial] : live_)
    all.push_back(id);
  return all;
}

std::vector<link_id> dials::overdue(time_point now) const {
  std::vector<link_id> late;
  for (const auto& [id, dial] : live_)
    for (const auto& attempt : dial.trying)
      if (now >= attempt.due)
        late.push_back(attempt.connection);
  return late;
}

} // namespace troupe::transport
