// SPDX-License-Identifier: BSD-3-Clause
#include "node/deprecated/peers_relay.hpp"

#include "actors/peer/peers_actor.hpp"
#include "actors/runtime/shell/spawn.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

namespace troupe::deprecated {
namespace {

using former_subscriber = handle<takes<peer::joined>, takes<peer::identified>, takes<peer::left>>;

/// Turns the events of sessions and connections into one sequence for each peer.
class presences {
public:
  /// Returns false if there are too many subscribers.
  bool subscribe(const former_subscriber& subscriber) {
    if (std::ranges::find(subscribers_, subscriber) == subscribers_.end()) {
      if (subscribers_.size() == peer::subscribers_max)
        return false;
      subscribers_.push_back(subscriber);
    }
    for (const auto& [id, known] : peers_) {
      if (known.session)
        post(subscriber, peer::joined{id, *known.session});
      if (known.is_announced)
        post(subscriber, peer::identified{id, known.identity});
    }
    return true;
  }

  void take(const peer::joined& event) {
    peers_[event.peer].session = event.remote;
    tell(event);
    announce(event.peer);
  }

  void take(const peer::identified& event) {
    auto& known = peers_[event.peer];
    known.identity = event.told;
    known.is_connected = true;
    announce(event.peer);
  }

  void take(const peer::left& event) {
    auto& known = peers_[event.peer];
    known.session.reset();
    known.is_announced = false;
    if (!known.is_connected)
      peers_.erase(event.peer);
    tell(event);
  }

  void take(const peer::disconnected& event) {
    auto& known = peers_[event.peer];
    known.is_connected = false;
    if (known.session)
      return; // `left` follows, unless the peer comes back
    if (known.is_announced)
      tell(peer::left{event.peer});
    peers_.erase(event.peer);
  }

private:
  struct presence {
    std::optional<decltype(peer::joined::remote)> session;
    transport::identity_ptr identity;
    bool is_connected = false;
    bool is_announced = false; ///< the subscribers have heard `identified`
  };

  void announce(const peer_id& id) {
    auto& known = peers_.at(id);
    if (known.is_announced || !known.identity)
      return;
    if (!known.session && std::ranges::count(known.identity->protocols, peer::session_protocol) > 0)
      return; // `joined` comes first
    known.is_announced = true;
    tell(peer::identified{id, known.identity});
  }

  template <class Event>
  void tell(const Event& event) const {
    for (const auto& subscriber : subscribers_)
      post(subscriber, event);
  }

  std::vector<former_subscriber> subscribers_;
  std::map<peer_id, presence> peers_; ///< those with a connection or a session
};

caf::behavior relay_actor(caf::stateful_actor<presences>* self, node_context context,
                          const peer::peers_handle& peers) {
  self->set_default_handler(
    [self, target = caf::actor_cast<caf::actor>(peers)](
      caf::scheduled_actor*, caf::message_view& message) -> caf::result<caf::message> {
      self->delegate(target, message.move_content_to_message());
      return caf::delegated<caf::message>{};
    });
  post(peers, peer::subscribe{caf::actor_cast<peer::subscriber>(self)});
  post(peers, peer::watch_connections{caf::actor_cast<peer::connection_watcher>(self)});
  return {
    [self, context = std::move(context)](const peer::subscribe& order) {
      if (!self->state.subscribe(caf::actor_cast<former_subscriber>(order.who)))
        context.line(log_level::error, "refused a subscriber: there are too many");
    },
    [self](const peer::joined& event) { self->state.take(event); },
    [self](const peer::identified& event) { self->state.take(event); },
    [self](const peer::left& event) { self->state.take(event); },
    [self](const peer::disconnected& event) { self->state.take(event); },
    [](const peer::connected&) {},
  };
}

} // namespace

peer::peers_handle spawn_peers_relay(const service_links& links) {
  return caf::actor_cast<peer::peers_handle>(
    spawn(*links.system, links.context.named("peers-relay"), relay_actor, links.peers));
}

} // namespace troupe::deprecated
