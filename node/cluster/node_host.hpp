// SPDX-License-Identifier: BSD-3-Clause
// Runs the nodes of a worker. Starting and stopping a node blocks, so a thread of its own does it. A node
// that cannot start, gives up or loses its lock is tried again with growing pauses
// (actors/runtime/backoff.hpp). Thread-safe.
#pragma once

#include "actors/runtime/backoff.hpp"
#include "node/cluster/placement.hpp"
#include "node/node.hpp"

#include <condition_variable>
#include <filesystem>
#include <functional>
#include <mutex>
#include <set>
#include <thread>

namespace troupe::cluster {

class node_host {
public:
  struct options {
    /// The settings of a node. The error is shown as the reason why it does not run.
    std::function<expected<node_config, explained>(const std::string& node)> config;
    std::shared_ptr<log_sink> log;
    std::function<void()> changed; ///< something in report() is new. On any thread.
    std::vector<service> services = {}; ///< as in node::options
    std::function<void(node&)> started = [](node&) {}; ///< before the node gets calls
  };

  node_host(runtime& on, options with);
  ~node_host() { stop(); }
  node_host(const node_host&) = delete;
  node_host& operator=(const node_host&) = delete;

  /// Starts those that are missing, and stops all others. All connect to the nodes at these addresses.
  /// A node with an identity only starts with the data of that peer id.
  void want(std::vector<std::string> nodes, std::vector<std::string> peers,
            const std::vector<std::string>& identities = {});
  /// The peers that may look into the nodes, in base58.
  void set_colleagues(const std::vector<std::string>& ids);
  /// Stops all nodes for good. Blocks.
  void stop();
  std::vector<node_status> report() const;
  /// Calls `use`, which must not block, and keeps the node from being stopped meanwhile. Returns false if it
  /// does not run here. Before the node stops, it waits a moment for all copies of the second argument to go.
  bool with_node(const std::string& name, const std::function<void(node&, std::shared_ptr<void>)>& use) const;

private:
  struct place {
    explicit place(random_stream rng) : wait({.max = std::chrono::seconds{1}}, rng) {}
    std::unique_ptr<node> running = nullptr;
    std::vector<std::string> told = {}; ///< the last addresses that it was told to connect to
    node_status now = {};
    std::string identity = {};
    std::filesystem::path data = {};
    std::shared_ptr<void> in_use = nullptr;
    std::future<void> unused = {}; ///< is ready when the last copy of `in_use` has gone
    bool wanted = true;
    bool gave_up = false;
    backoff wait;
    std::chrono::steady_clock::time_point started = {};
    std::chrono::steady_clock::time_point due = {}; ///< not started before
  };

  /// Actors of a node that has stopped may still read it.
  struct colleague_list {
    std::mutex guard;
    std::set<std::string> ids;
  };

  void introduce(place& one) const;
  void run(const std::stop_token& ended);
  bool start_one(std::unique_lock<std::mutex>& hold);
  bool stop_one(std::unique_lock<std::mutex>& hold, bool all);
  expected<std::unique_ptr<node>, explained> launch(const std::string& name, const std::string& identity,
                                                    std::filesystem::path& data);
  void give_up(const std::string& name, const std::string& why);
  void inspect_all(std::unique_lock<std::mutex>& hold);
  void failed(place& one, std::string why, bool counts = true);
  std::chrono::steady_clock::time_point next_due() const;

  runtime& runtime_;
  const options with_;
  random_stream rng_;
  std::shared_ptr<colleague_list> colleagues_ = std::make_shared<colleague_list>();
  mutable std::mutex guard_;
  std::condition_variable_any wake_;
  bool news_ = false; ///< the thread should look again
  std::map<std::string, place> places_;
  std::vector<std::string> peers_;
  std::chrono::steady_clock::time_point next_inspection_{};
  std::jthread thread_; // last: it uses the others
};

} // namespace troupe::cluster
