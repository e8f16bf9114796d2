// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_count.hpp"
#include "actors/durable/api/limits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace troupe::durable {

expected<void, call_error> check_flow_count(const state_record& actor, const letter& message) {
  if (actor.flows.size() >= actor_flows_max)
    return unexpected(
      call_error{call_errc::overloaded,
                 fmt::format("the actor has {} open flows, which is the limit", actor_flows_max)});
  const auto guest = origin_of(message);
  if (!is_guest(guest))
    return {};
  const auto count = [&](const auto& holds) {
    return static_cast<std::size_t>(std::ranges::count_if(actor.flow_origins | std::views::values, holds));
  };
  // Addresses are cheap, so callers without a token must leave room for all others.
  if (message.by->subject.empty() && count(is_guest) >= watching_flows_max / 2)
    return unexpected(
      call_error{call_errc::overloaded, "the actor has too many open flows to take one without a token"});
  if (count([&](std::uint32_t origin) { return origin == guest; }) >= guest_flows_max)
    return unexpected(
      call_error{call_errc::overloaded,
                 fmt::format("this caller has its limit of {} open flows on this actor", guest_flows_max)});
  return {};
}

} // namespace troupe::durable
