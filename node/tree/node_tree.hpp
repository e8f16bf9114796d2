// SPDX-License-Identifier: BSD-3-Clause
// The supervision tree of one node: store, crypto workers, peers and services. Production, the laboratory and
// tests start the same tree. They differ in node_parts: the network, the store, the clock and random numbers
// in the context, and the list of services.
#pragma once

#include "actors/crypto/crypto_interface.hpp"
#include "actors/peer/peers_actor.hpp"
#include "actors/runtime/service_interface.hpp"
#include "actors/runtime/shell/supervisor_interface.hpp"
#include "messages/crypto/keys.hpp"
#include "node/tree/front_actor.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>

namespace troupe {

/// How often supervisors have restarted a child; for the metrics. May be read from any thread.
struct restart_counters {
  std::atomic<std::uint64_t> node{0};
  /// By name. All keys are added before the tree starts.
  std::map<std::string, std::atomic<std::uint64_t>> services;
};

struct node_parts {
  key_pair key;
  peer::peers_options peers; ///< the network, its observer, and the unit for actors on the network thread
  crypto::options crypto;
  /// Starts the store on the node's promise log. Called again after a crash.
  std::function<store::orders_handle(caf::actor_system&, const node_context&)> start_store;
  std::shared_ptr<address_table> addresses; ///< kept up to date by the tree
  std::shared_ptr<restart_counters> restarts = std::make_shared<restart_counters>();
  bool remember_peers = false; ///< store the peers to look for after a restart
  /// Changes a service's lane before it is mounted; null: no change. The laboratory uses it to listen.
  std::function<peer::lane_spec(peer::lane_spec)> mounted_as = nullptr;
  /// See node::options.
  std::function<void(const std::string& service, const std::string& why)> service_gave_up = nullptr;
};

struct node_handles {
  supervisor_handle root;
  service_links links;
  /// Not a child of the tree, like links.caller: it knows who waits for a connect, and must survive restarts.
  front_handle front;
  std::vector<running_service> services;
};

/// A tree as the classes for embedders see it: `pubsub::topics topics{tree_host{tree}};`.
class tree_host final : public service_host {
public:
  explicit tree_host(const node_handles& tree) : tree_(tree) {}
  const service_links& links() const override { return tree_.links; }
  const std::vector<running_service>& services() const { return tree_.services; }
  const std::any* handles_of(std::string_view service) const override;

private:
  const node_handles& tree_;
};

/// Makes the addresses of a node's actors. The actors themselves start later.
service_links make_links(caf::actor_system& system, node_context context, const peer_id& self,
                         std::string network, const crypto::options& how);

/// Makes the services that are not turned off in the settings. `settings` has the values that differ from the
/// defaults, by "service.name". The error is that of the first service that cannot run.
expected<std::vector<running_service>, explained>
make_services(const std::vector<service>& all, const service_links& links,
              const std::map<std::string, setting_value, std::less<>>& settings, stored_state& stored);
/// Checks that service names are unique, and that each setting belongs to a service and is valid.
expected<void, explained> check_services(const std::vector<service>& all,
                                         const std::map<std::string, setting_value, std::less<>>& settings);
/// The settings of one service.
section_values section_of(const service& of,
                          const std::map<std::string, setting_value, std::less<>>& settings);

node_handles start_tree(service_links links, node_parts parts, std::vector<running_service> services);

/// Waits until the actors of all services answer. The error says why they do not. Do not call it from an
/// actor.
expected<void, explained> await_tree(const node_handles& tree, duration within);

/// Calls `done` when the actors of all services have answered. One that is being restarted does not count, as
/// its supervisor takes care of it. If one hangs, `done` is called when it goes on. Runs on a thread of the
/// actor system.
void ask_services(const node_handles& tree, std::function<void()> done);

/// Calls `told` once with the reason if the tree gives up, that is, ends without being told to. Runs on a
/// thread of the actor system, or at once if the tree has given up already.
void when_given_up(const node_handles& tree, std::function<void(const std::string& why)> told);

/// Ends the whole tree: in order and with deadlines, or all at once.
void end_tree(const node_handles& tree, caf::exit_reason how = caf::exit_reason::user_shutdown);

/// Ends the tree in order. Returns false if it did not end in time. Do not call it from an actor.
bool stop_tree(const node_handles& tree, duration within);

} // namespace troupe
