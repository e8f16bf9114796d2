// SPDX-License-Identifier: BSD-3-Clause
// What the routers of a process share with each other, and with those who give them work
// (docs/protocols/cluster.md, "Routers"). Each channel belongs to one router. Thread-safe.
#pragma once

#include "actors/durable/calls/open_calls.hpp"

namespace troupe::durable {

/// Collects what the router has to send to other processes. All that gathers here until the router runs goes
/// out in one packet for each process, which is far cheaper than a packet for each item. The outbox has no
/// limit of its own: the limits on open calls and on the shards' windows bound it.
class router_outbox {
public:
  struct mail {
    std::vector<shard_id> shards; ///< The shards for which calls wait in open_calls.
    std::vector<remote_answer> answers;
    std::vector<transfer> transfers;
    std::vector<receipt> receipts;
  };

  /// Returns true for the first item since take(). The caller must then wake the router.
  template <class Item>
  bool add(std::vector<Item> mail::* list, Item item) {
    const std::scoped_lock lock{guard_};
    (waiting_.*list).push_back(std::move(item));
    return !std::exchange(is_woken_, true);
  }
  mail take() {
    const std::scoped_lock lock{guard_};
    is_woken_ = false;
    return std::exchange(waiting_, {});
  }

private:
  std::mutex guard_;
  mail waiting_;
  bool is_woken_ = false;
};

class shared_routes {
public:
  static constexpr std::size_t routers_max = 16;

  shared_routes(std::size_t routers, std::size_t shards) : routers_(routers), routes_(shards) {}

  router_outbox& outbox(std::size_t router) { return routers_[router].outbox; }

  /// After it has got a route, the router must look for the calls that wait for that shard.
  void set_route(std::size_t router, shard_id shard, bool has_route) {
    if (has_route)
      routes_[shard] |= 1U << router;
    else
      routes_[shard] &= ~(1U << router);
  }
  /// Returns one bit for each router that has a channel to the shard's owner. The routers adopt a new plan
  /// one by one, so there can be several.
  unsigned routers_for(shard_id shard) const { return routes_[shard]; }

  void set_reached(std::size_t router, std::set<std::uint64_t> processes) {
    const std::scoped_lock lock{guard_};
    routers_[router].reached = std::move(processes);
  }
  bool is_reached(std::uint64_t process) {
    const std::scoped_lock lock{guard_};
    return std::ranges::any_of(routers_, [&](const auto& each) { return each.reached.contains(process); });
  }

  /// Notes which version of the plan all peers of this router have. Returns that of all routers.
  std::uint64_t note_known_plan(std::size_t router, std::uint64_t version) {
    routers_[router].known_plan = version;
    for (const auto& each : routers_)
      version = std::min(version, each.known_plan.load());
    return version;
  }

private:
  struct of_router {
    router_outbox outbox;
    std::set<std::uint64_t> reached;
    std::atomic<std::uint64_t> known_plan = 0;
  };

  std::mutex guard_; // Protects each `reached`.
  std::vector<of_router> routers_;
  std::vector<std::atomic<unsigned>> routes_;
};

} // namespace troupe::durable
