// SPDX-License-Identifier: BSD-3-Clause
// One node: a network, peers, a store and a list of services. Used by the command line, the HTTP API and
// programs that embed troupe. Each service has its own class for its functions, such as agreement::group,
// which is made from the node. A process can run many nodes on one runtime. All methods may be called from
// any thread. Answers come on a thread of the runtime and must not block it. So do not call start, stop,
// wait_until, mount or unmount there: these may wait.
#pragma once

#include "actors/agreement/types/data_types.hpp"
#include "actors/durable/api/kind.hpp"
#include "actors/runtime/service_interface.hpp"
#include "messages/types/multiaddr.hpp"
#include "messages/types/time.hpp"
#include "node/config/node_config.hpp"
#include "node/peer_status.hpp"
#include "node/runtime.hpp"
#include "transport/protocol.hpp"

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <vector>

namespace troupe {

/// Opens a stream of a protocol that is not part of troupe.
struct open_stream_request {
  peer_id peer;
  std::vector<multiaddr> addresses; ///< where to dial if there is no connection yet
  std::string protocol;
};

class node final : public service_host {
public:
  using outcome = expected<void, explained>;
  template <class T>
  using answer = std::function<void(T)>;

  struct options {
    node_config config = {};
    std::shared_ptr<log_sink> log = nullptr; ///< null: no log
    /// Called once with the bound addresses, including /p2p, before anything else happens
    /// or is logged. May be null.
    std::function<void(const std::vector<multiaddr>&)> listening = nullptr;
    /// Called once, with the reason, when a part of the node has failed too often to be restarted.
    /// The node then does nothing more. Called on a thread of the runtime, so call stop() from
    /// another one. May be null.
    std::function<void(const std::string& why)> gave_up = nullptr;
    /// Run in addition to those of the program (node/services.hpp).
    std::vector<service> services = {};
    /// What the voting group replicates, if that is a data type of your own (docs/guides/embedding.md).
    std::optional<known_data_type> data_type = std::nullopt;
    /// Of durable actors: `troupe::kinds<account, order>` (docs/guides/durable-actors.md). durable::actors
    /// calls them. They replace the kinds that the program has given to troupe::main.
    std::vector<durable::kind> kinds = {};
    /// Called each time that the supervisor of a service has given up. The node goes on, and starts the
    /// service anew after a pause. Called on a thread of the runtime. May be null.
    std::function<void(const std::string& service, const std::string& why)> service_gave_up = nullptr;
    /// Decides whether a peer that peers.allow and peers.deny let in may be connected at this address, in
    /// either direction. The overlay does not suggest peers that it refuses. Called on several threads, and
    /// must not block. May be null.
    std::function<bool(const peer_id& peer, const multiaddr& address)> may_connect = nullptr;
    /// Names further peers that may look into the node, as if they were in node.observers. Called from any
    /// thread; must not block. May be null.
    std::function<bool(const peer_id&)> may_look = nullptr;
  };

  /// Opens the data directory (or makes a new key), listens, and starts the tree. The error
  /// is one line for the user.
  static expected<std::unique_ptr<node>, explained> start(runtime& on, options with);
  ~node() override; ///< calls stop()
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  /// Gives messages that were sent or published a moment to leave, stops the tree in reverse order and closes
  /// all connections. Takes at most two seconds.
  void stop();

  const peer_id& self() const;
  const node_config& config() const; ///< as it was at the start, with the data directory that is in use
  std::vector<multiaddr> listen_addresses() const; ///< including /p2p
  bool ready() const;                              ///< true unless the node was stopped or has given up

  // ---- peers

  /// Connects and stays connected. Calls `done` when a session is up or the first attempt failed.
  void connect(const multiaddr& to, answer<outcome> done);
  void disconnect(const peer_id& peer); ///< and does not dial it again
  /// Replaces the peers of the configuration (`node.peers`): connects to new ones and stays connected, and no
  /// longer redials those that were removed, even if connect() was called for them, too.
  void set_peers(const std::vector<multiaddr>& all);
  /// Replaces `peers.allow` and `peers.deny`, and closes the connections that they or options::may_connect
  /// now refuse. After an error, such as a file that cannot be read, the old lists stay.
  outcome set_access(const std::vector<std::string>& allow, const std::vector<std::string>& deny);
  /// Replaces `node.observers`. Reads the files that it names, so it blocks. After an error nothing is
  /// changed.
  outcome set_observers(const std::vector<std::string>& observers);
  /// Replaces `node.announce`, and tells the connected peers.
  void set_announced(const std::vector<multiaddr>& addresses);
  /// One entry for this node, and one for each peer that it knows, connected or not. There is no error: if
  /// the node does not answer in time, the peers are missing.
  void peers(answer<std::vector<peer_status>> done);
  /// Measures one round trip of /ipfs/ping/1.0.0 over the open connection to `peer`.
  void ping(const peer_id& peer, answer<expected<duration, explained>> done);

  // ---- protocols of the embedder

  /// Takes effect before it returns.
  void mount(transport::protocol what);
  void unmount(const std::string& id);
  /// Opens a stream and dials if necessary. The handler gets opened or closed.
  void open_stream(open_stream_request what, transport::lane_handler_ptr handler);

  // ---- services

  /// For actors of the embedding program. links().peers accepts lane_spec, send_frames, subscribe and others
  /// (actors/peer/peer_interface.hpp). Actors of this node are spawned with links().context.
  const service_links& links() const override;
  const std::any* handles_of(std::string_view service) const override;
  const std::vector<running_service>& services() const;

  // ---- watching

  /// Calls `alive` again and again, after a pause of `every`, as long as the node runs. But it first waits
  /// for an answer of each service and of the network's thread, so there is no call while one of them hangs.
  /// For watchdogs. `alive` must not block.
  void watch(duration every, std::function<void()> alive);
  /// The counters and gauges of the node and its services, as /metrics shows them: one entry for each name
  /// and set of labels. The unit is a part of the name, such as _bytes. Never fails.
  void metrics(answer<std::vector<metric>> done);
  /// Blocks until `holds` returns true. It is called again whenever peers or the data of a service may have
  /// changed. Returns false after `limit`. Never call this on a thread of the runtime.
  bool wait_until(const std::function<bool()>& holds, duration limit);

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto connect(const multiaddr& to, completion_token auto token) {
    return with_token<answer<outcome>>(std::move(token), [=, this](auto done) { this->connect(to, done); });
  }
  auto peers(completion_token auto token) {
    return with_token<answer<std::vector<peer_status>>>(std::move(token),
                                                        [this](auto done) { this->peers(done); });
  }
  auto ping(const peer_id& peer, completion_token auto token) {
    return with_token<answer<expected<duration, explained>>>(
      std::move(token), [=, this](auto done) { this->ping(peer, done); });
  }
  auto metrics(completion_token auto token) {
    return with_token<answer<std::vector<metric>>>(std::move(token),
                                                   [this](auto done) { this->metrics(done); });
  }

private:
  node();
  struct impl;
  std::unique_ptr<impl> impl_;
};

/// Waits for an answer: `ask<std::vector<peer_status>>([&](auto done) { node.peers(done); })`. Never call
/// this on a thread of the runtime.
template <class T, class Call>
T ask(Call&& call) {
  auto answered = std::make_shared<std::promise<T>>();
  auto waiting = answered->get_future();
  call([answered](T value) { answered->set_value(std::move(value)); });
  return waiting.get();
}

} // namespace troupe
