// SPDX-License-Identifier: BSD-3-Clause
// Starts the parts of one production node in order (identity, promise log, network, supervision tree),
// and stops them in reverse order.
#pragma once

#include "actors/store/data_directory.hpp"
#include "actors/store/store_actor.hpp"
#include "node/access_filter.hpp"
#include "node/change_signal.hpp"
#include "node/node.hpp"
#include "node/span_push.hpp"
#include "node/tree/node_tree.hpp"
#include "transport/net/socket_network.hpp"

#include <atomic>
#include <functional>
#include <memory>

namespace troupe {

class assembly {
public:
  /// Listens on every configured address before the tree starts. The error is one line for the user.
  static expected<std::unique_ptr<assembly>, explained> make(runtime& on, node::options with);
  ~assembly(); ///< calls stop()
  assembly(const assembly&) = delete;
  assembly& operator=(const assembly&) = delete;

  void stop();

  const node_config& config() const { return config_; }
  std::vector<multiaddr> listen_addresses() const; ///< with /p2p
  transport::socket_network& network() { return *network_; }
  expected<void, explained> set_access(const std::vector<std::string>& allow,
                                       const std::vector<std::string>& deny);
  expected<void, explained> set_observers(const std::vector<std::string>& observers);
  const std::shared_ptr<peer::network_bridge>& bridge() const { return bridge_; }
  const node_handles& handles() const { return handles_; }
  const peer::peer_counters& counters() const { return *counters_; }
  const signature_counters& signatures() const { return *signatures_; }
  const peer::retained_budget& retained() const { return *retained_; }
  const restart_counters& restarts() const { return *restarts_; }
  const span_pusher* pusher() const { return pusher_.get(); } ///< null unless trace.otlp is set
  change_signal& changes() { return *changes_; }
  /// True while the tree runs; false once it has given up.
  bool ready() const { return *ready_; }

private:
  assembly(node_context context, key_pair key) : context_(std::move(context)), key_(std::move(key)) {}
  expected<void, explained> open_network(const node::options& with);
  /// Reads the stored state of earlier runs, if the directory belongs to a node like this one.
  expected<void, explained> open_store(const node_config& config, const std::vector<service>& services);
  expected<std::vector<running_service>, explained> open_services(runtime& on, const node::options& with,
                                                                  const std::vector<service>& services);
  /// Starts to send traces to the configured collector, if there is one.
  expected<void, explained> open_collector(const node_config& config, const std::vector<service>& services);
  void trace_start() const; ///< writes the trace lines about the node itself
  void start_tree(const node::options& with, std::vector<running_service> services);

  node_context context_;
  key_pair key_;
  node_config config_;
  std::optional<store::data_directory> data_; ///< holds the directory's lock
  stored_state stored_;
  std::vector<known_peer> known_; ///< peers remembered from the last run
  std::uint64_t first_seq_ = 0;   ///< number of the first signed record of this run

  std::shared_ptr<access_filter> access_;
  std::shared_ptr<transport::socket_network> network_;
  std::shared_ptr<peer::network_bridge> bridge_;
  std::shared_ptr<io_unit> unit_;
  std::shared_ptr<peer::peer_counters> counters_ = std::make_shared<peer::peer_counters>();
  std::shared_ptr<signature_counters> signatures_ = std::make_shared<signature_counters>();
  std::shared_ptr<peer::retained_budget> retained_;
  std::shared_ptr<restart_counters> restarts_ = std::make_shared<restart_counters>();
  std::shared_ptr<address_table> addresses_;
  service_links links_; ///< set once the network listens
  std::shared_ptr<change_signal> changes_ = std::make_shared<change_signal>();
  node_handles handles_;
  std::unique_ptr<span_pusher> pusher_;
  std::shared_ptr<std::atomic<bool>> ready_ = std::make_shared<std::atomic<bool>>(false);
  bool started_ = false;
};

} // namespace troupe
