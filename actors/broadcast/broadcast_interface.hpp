// SPDX-License-Identifier: BSD-3-Clause
// Broadcasts as a service (docs/protocols/broadcast.md): one call sends a message to all nodes, and each gets
// it once. The members of an agreed list also pass it on over a tree, which is faster. Embedders use
// `broadcast::messenger`.
#pragma once

#include "actors/broadcast/broadcaster.hpp"
#include "actors/raintree/raintree_interface.hpp"
#include "actors/runtime/service_interface.hpp"
#include "actors/runtime/submission.hpp"
#include "actors/runtime/subscription.hpp"

namespace troupe::broadcast {

service broadcast_service();

using outcome = submission::outcome;

/// A message of another node. `origin` has signed it.
struct incoming {
  peer_id origin;
  peer_id from;      ///< the peer that passed it on to this node
  byte_view content; ///< valid during the call
  bool to_all;       ///< false: only to this node
};
/// Called on a thread of the runtime. Must not block it.
using message_handler = std::function<void(const incoming&)>;

/// What a program tells the service about its surroundings.
using event = std::variant<raintree::member_list>;

// ---- messages to the service
struct outgoing {
  std::optional<peer_id> to; ///< empty: to all
  bytes content;
  std::shared_ptr<submission> who; ///< gets the answer
};
struct happened {
  event what;
};
using messenger_handle = handle<takes<outgoing>, takes<happened>>;

/// The service's service_parts::handles.
struct running {
  messenger_handle at;
  raintree::tree_handle tree;
  std::shared_ptr<submission::desk> desk;
  std::shared_ptr<handler_list<message_handler>> handlers;
  /// Above 0 while a receiver has not acknowledged a message to it alone.
  std::shared_ptr<const std::atomic<std::size_t>> unacknowledged = nullptr;
};

/// Methods may be called from any thread.
class messenger {
public:
  explicit messenger(const service_host& on);
  messenger(const service_links& links, running parts);

  /// Other nodes send to this id.
  const peer_id& address() const { return self_; }
  /// Sends a message to all nodes, but not to this one. `done` is called when it is signed and on its way. To
  /// send much, wait for it: when too much is waiting, it gets an error, and the message is dropped. May be
  /// null.
  void broadcast(byte_view content, submission::answer done = nullptr) const;
  /// Sends a message to one node, which must be connected. `done` is called when the session has taken it,
  /// and gets an error if too much waits for that node.
  void send(const peer_id& to, byte_view content, submission::answer done = nullptr) const;
  /// True while a message waits for its answer, or one of send() for the acknowledgement of its receiver.
  bool has_unsent() const;
  /// Calls `what` for each message of another node, as long as you keep the result. It runs on a thread of
  /// the runtime and must not block it. If the service is off, it is never called.
  [[nodiscard]] subscription on_message(message_handler what) const;
  /// Gives the service a new agreed list of members. Returns at once, without an answer or an error;
  /// members() shows which list is in use.
  void handle_event(event what) const;
  /// The agreed list, as this node sees it.
  void members(std::function<void(raintree::tree::status)> done) const;

  // ---- the same with completion tokens of Asio (docs/embedding.md, "Futures and coroutines")

  auto broadcast(byte_view content, completion_token auto token) const {
    return with_token<submission::answer>(
      std::move(token), [*this, copy = to_bytes(content)](auto done) { this->broadcast(copy, done); });
  }
  auto send(const peer_id& to, byte_view content, completion_token auto token) const {
    return with_token<submission::answer>(
      std::move(token), [=, *this, copy = to_bytes(content)](auto done) { this->send(to, copy, done); });
  }
  auto members(completion_token auto token) const {
    return with_token<std::function<void(raintree::tree::status)>>(
      std::move(token), [*this](auto done) { this->members(done); });
  }

private:
  void submit(std::optional<peer_id> to, byte_view content, submission::answer done) const;

  peer_id self_;
  caller_handle caller_;
  running parts_;
};

/// The commands of the console. Private to this folder.
std::vector<console_command> console_commands(const messenger& of);

} // namespace troupe::broadcast
