// SPDX-License-Identifier: BSD-3-Clause
// The parts of an actor that speaks a protocol on an ephemeral lane. Its handle, sink and handlers come from
// the table of the protocol's messages, and it can have a child for each peer.
#pragma once

#include "actors/peer/lane_sink_interface.hpp"
#include "actors/peer/peer_interface.hpp"
#include "actors/peer/session_errc.hpp"
#include "actors/runtime/shell/supervisor.hpp"
#include "messages/codec/message_table.hpp"
#include "messages/codec/peer_id_text.hpp"

namespace troupe::peer {

constexpr std::uint32_t malformed_message_cost = 20; ///< points

template <class Handle, class... Messages>
typename Handle::template extend<takes<received, Messages>...> extended(const message_table<Messages...>&);
/// `Handle`, and the messages of the table.
template <class Handle, const auto& Table>
using with_messages = decltype(extended<Handle>(Table));

template <class... Messages, class Handle>
auto sink_for(const message_table<Messages...>&, const Handle& to) {
  return deliver_to<Messages...>(to);
}

template <class Message, class Take>
auto handler_for(Take take) {
  return [take](const received& how, const Message& message) {
    charged_to(how.from, [&] { take(how, message); });
  };
}
/// The actor's `own` handlers, and one for each message of the table, which calls `take(received, message)`.
/// A crash in there is charged to the sender.
template <class Interface, class... Messages, class Take, class... Own>
typename Interface::behavior_type behavior_for(const message_table<Messages...>&, Take take, Own... own) {
  return {std::move(own)..., handler_for<Messages>(take)...};
}

/// Calls `take(key, first, end)` for each run of messages that have the same key.
template <class Table, class Key, class Take>
void each_run(const batch<Table>& messages, Key key_of, Take take) {
  for (std::size_t first = 0, end = 0; first < messages.size(); first = end) {
    const auto key = key_of(messages.root(first));
    while (end < messages.size() && key_of(messages.root(end)) == key)
      ++end;
    take(key, first, end);
  }
}

/// Scores and disconnects a peer whose input has crashed a child.
inline auto blame_crashes(const peers_handle& peers) {
  return [peers](const peer_id& peer, const std::string& why) {
    post(peers, misbehaved{peer, why, crash_cost, true});
  };
}

/// The lane to a peer has opened, or can take more. 0 bytes: it has closed.
struct lane_credit {
  peer_id peer;
  std::size_t bytes;
};

/// Makes the child that gets the frames and the credit of a lane, and completes `lane` for that. `start` also
/// learns whether the actor has run before. Then its credit is lost, so the lane begins again for all peers.
template <class Address, class Start>
child lane_owner(child_spec spec, const Address& address, const auto& table, lane_spec& lane,
                 const peers_handle& peers, Start start) {
  lane.mode = delivery::ephemeral; // what is lost is requested again
  lane.sink = sink_for(table, address);
  lane.credit = [address](const peer_id& to, std::size_t bytes) { post(address, lane_credit{to, bytes}); };
  const auto has_run = std::make_shared<bool>();
  return make_child(std::move(spec), address, [=](caf::actor_system& system, const node_context& context) {
    const bool is_restart = std::exchange(*has_run, true);
    if (is_restart)
      post(peers, lane);
    return start(system, context, is_restart);
  });
}

/// The children of an actor, of which there is one for each peer that the lane is open to.
template <class Handle>
class lane_children : public supervisor {
public:
  using starter = std::function<Handle(caf::actor_system&, const node_context&, const peer_id&)>;

  lane_children(caf::scheduled_actor* self, const node_context& context, supervision_options options,
                const peers_handle& peers, starter start_child,
                std::function<void(const child_down&)> down = {})
    : supervisor(self, context, options, {}, {blame_crashes(peers), std::move(down)}), peers_(peers),
      start_child_(std::move(start_child)) {
    start();
  }

  /// Starts or stops the child of the peer. Returns whether it has done so.
  bool take(const lane_credit& credit) {
    if (credit.bytes == 0) {
      const auto closed = keys_.extract(credit.peer); // none if the actor has just restarted
      return closed && remove(closed.mapped());
    }
    if (keys_.contains(credit.peer))
      return false;
    const auto key = short_name(credit.peer) + "-" + std::to_string(++started_);
    const auto begin = [this, peer = credit.peer, has_run = std::make_shared<bool>()](auto& system,
                                                                                      const auto& context) {
      if (std::exchange(*has_run, true)) // its credit is lost; a new connection gives new credit
        post(peers_, misbehaved{peer, "what serves it has failed", 0, true});
      return start_child_(system, context, peer);
    };
    return add(make_child({.key = key}, begin)) && keys_.emplace(credit.peer, key).second;
  }
  /// Null if there is none.
  Handle of(const peer_id& peer) const {
    const auto known = keys_.find(peer);
    return known == keys_.end() ? Handle{} : caf::actor_cast<Handle>(find(known->second));
  }
  const std::map<peer_id, std::string>& peers() const { return keys_; }

private:
  peers_handle peers_;
  starter start_child_;
  std::map<peer_id, std::string> keys_;
  std::uint64_t started_ = 0;
};

} // namespace troupe::peer
