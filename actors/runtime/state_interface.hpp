// SPDX-License-Identifier: BSD-3-Clause
// Builds service_parts::save_for_observers from what the actors of a service know
// (docs/protocols/snapshot.md).
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "actors/runtime/shell/visit.hpp"
#include "actors/runtime/state_list.hpp"

#include <mutex>

namespace troupe {

/// Gets some fields of a state, from any thread. If it is dropped instead, the state says so.
using state_taker = std::function<void(expected<boost::json::object, explained>)>;
using state_part = std::function<void(const state_taker& done)>;

/// Less than the time for which a snapshot holds frames back.
constexpr duration state_within = std::chrono::seconds{1};

/// Saves the fields of all parts. If one fails, is lost or is late, the field `unavailable` tells why.
save_function save_parts(const service_links& links, std::vector<state_part> parts);

/// Saves the gauges among the metrics.
save_function save_gauges(std::function<std::vector<metric>()> metrics);

/// Calls `read(self)` inside the actor at `address`, whose pointer has the type `Self`. That happens at once
/// if the snapshot is there already, which makes the state exact. No other actor of the service may have that
/// type, and it must not handle `resume` itself.
template <class Self>
state_part state_inside(const auto& address, std::function<boost::json::object(Self)> read) {
  return [actor = caf::actor_cast<caf::actor>(address), read = std::move(read)](const state_taker& done) {
    const auto try_here = [read, done] {
      const auto self = dynamic_cast<Self>(visited_actor);
      if (self != nullptr)
        done(read(self));
      return self != nullptr;
    };
    if (!try_here())
      post(actor, resume{try_here});
  };
}

/// Calls `read(store)` between two orders of the store's actor. `home` points to its store::home.
state_part state_of_store(const auto& address, auto home, auto read) {
  return [actor = caf::actor_cast<caf::actor>(address), home, read](const state_taker& done) {
    post(actor, resume{[home, read, done] {
           const std::scoped_lock lock{home->guard};
           if (home->store)
             done(read(*home->store));
         }});
  };
}

} // namespace troupe
