// SPDX-License-Identifier: BSD-3-Clause
// The link of the durable actors over CAF's middleman. Its actor is also what a worker with a store
// publishes, so that one port serves for packets, for joining the controller, and for calls of nodes.
#pragma once

#include "actors/durable/calls/link_interface.hpp"
#include "node/cluster/cluster_routes.hpp"
#include "node/cluster/plane.hpp"

namespace troupe::cluster {

struct gateway_change;
using gateway_inside = gateway_handle::extend<takes<gateway_change>>;
struct gateway_state;
struct channel_table;
/// Runs within the actor.
struct gateway_change {
  std::function<void(gateway_state&)> apply;
};

class gateway_link final : public durable::worker_link {
public:
  /// Call stop() before `through` goes.
  gateway_link(caf::actor_system& system, const node_context& context, const plane& through);
  void stop() const { end_and_wait(actor_); }
  gateway_handle address() const { return actor_; }

  void watch(durable::link_watcher watcher, std::size_t number, std::size_t count) override;
  void keep(std::set<std::string> addresses) override;
  void send(durable::channel_id channel, durable::packet content) override;

  /// Workers join this actor of the same process. Null: it is not the controller now.
  void set_controller(controller_handle controller) const;
  /// It gets the calls of nodes, and the orders of operators.
  void set_relay(call_taker relay) const;

private:
  std::shared_ptr<channel_table> channels_;
  gateway_inside actor_;
};

} // namespace troupe::cluster
