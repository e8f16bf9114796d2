// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/gateway_actor.hpp"

#include "actors/runtime/shell/spawn.hpp"
#include "node/cluster/node_calls.hpp"

#include <mutex>

namespace troupe::cluster {

/// A channel is the gateway of another process, for as long as CAF has a connection to that. The actor
/// changes the table, and the router sends with it, which saves each packet a step.
struct channel_table {
  std::mutex guard;
  std::map<durable::channel_id, gateway_handle> gateways;
};

struct gateway_state {
  static inline const char* name = "gateway";
  gateway_state() = default;

  /// Returns an unused id that belongs to the router with the fewest channels.
  durable::channel_id next_id() const {
    const auto routers = watchers.size();
    std::vector<std::size_t> loads(routers);
    for (const auto& [channel, other] : channels->gateways)
      ++loads[durable::router_of(channel, routers)];
    return (last_id / routers + 1) * routers +
           static_cast<std::size_t>(std::ranges::min_element(loads) - loads.begin());
  }

  durable::channel_id channel_of(const gateway_handle& other) {
    const auto [known, is_new] = ids.try_emplace(other.address());
    if (is_new) {
      const std::scoped_lock lock{channels->guard};
      channels->gateways[known->second = last_id = next_id()] = other;
      self->monitor(other);
    }
    return known->second;
  }

  void close(const caf::actor_addr& other) {
    const auto known = ids.extract(other);
    if (!known)
      return;
    std::unique_lock lock{channels->guard};
    channels->gateways.erase(known.mapped());
    lock.unlock();
    send(self, watchers.of(known.mapped()), durable::channel_closed{known.mapped()});
    for (const auto& [address, channel] : std::map{dialled})
      if (channel == known.mapped())
        dial_later(address);
  }

  void dial(const std::string& address) {
    const auto place = transport::parse_http_address(address);
    if (!place || !wanted.contains(address) || !dialled.try_emplace(address, 0).second)
      return;
    connect<gateway_handle>(
      self, *through, *place,
      [this, address](const gateway_handle& other) {
        const auto channel = dialled[address] = channel_of(other);
        send(self, watchers.of(channel), durable::channel_opened{channel, address});
      },
      [this, address](const std::string&) { dial_later(address); });
  }

  /// The pause is random, as CAF may close both connections of two processes that dial each other at once.
  void dial_later(const std::string& address) {
    dialled[address] = 0;
    send_after(self, gateway_inside{self}, std::chrono::milliseconds{50 + rng.below(300)},
               gateway_change{[address](gateway_state& state) {
                 state.dialled.erase(address);
                 state.dial(address);
               }});
  }

  gateway_inside::pointer self = nullptr;
  const plane* through = nullptr;
  random_stream rng{0};
  durable::link_watchers watchers;
  controller_handle controller;
  call_taker relay;
  std::set<std::string> wanted;
  std::map<std::string, durable::channel_id> dialled; ///< 0: it is being dialled, or will be
  std::map<caf::actor_addr, durable::channel_id> ids;
  std::shared_ptr<channel_table> channels;
  durable::channel_id last_id = 0;
};

namespace {

gateway_inside::behavior_type gateway_actor(self_ptr<gateway_inside, gateway_state> self,
                                            node_context context, const plane* through,
                                            const std::shared_ptr<channel_table>& channels) {
  auto& state = self->state;
  state.self = self;
  state.through = through;
  state.channels = channels;
  state.rng = context.rng;
  self->set_down_handler([&state](const caf::down_msg& down) { state.close(down.source); });
  return {[&state, self](flat<wire::ClusterJoin>& join) -> reply<flat<wire::ClusterWelcome>> {
            if (state.controller)
              return self->delegate(state.controller, std::move(join));
            flatbuffers::FlatBufferBuilder b;
            return finished(b, wire::CreateClusterWelcomeDirect(b, "the controller is moving", true));
          },
          [](const flat<wire::ClusterReport>&) {}, // workers send these to the actor that has welcomed them
          [&state, self](flat<wire::ClusterCall>& call) -> reply<flat<wire::ClusterAnswer>> {
            if (state.relay)
              return self->delegate(state.relay, std::move(call));
            return call_failed("the worker is starting", wire::ClusterFailure::not_running);
          },
          [&state, self](durable::packet& content) {
            const auto sender = caf::actor_cast<gateway_handle>(self->current_sender());
            if (const auto channel = content && sender ? state.channel_of(sender) : 0; channel != 0)
              send(self, state.watchers.of(channel), durable::packet_arrived{channel, std::move(content)});
          },
          [&state](const gateway_change& change) { change.apply(state); }};
}

} // namespace

gateway_link::gateway_link(caf::actor_system& system, const node_context& context, const plane& through)
  : channels_(std::make_shared<channel_table>()),
    actor_(spawn(system, context, gateway_actor, &through, channels_)) {}

void gateway_link::watch(durable::link_watcher watcher, std::size_t number, std::size_t count) {
  post(actor_, gateway_change{[watcher = std::move(watcher), number, count](gateway_state& state) {
         state.watchers.set(watcher, number, count);
         const auto tell = [&](durable::channel_id channel, const std::string& address) {
           if (channel != 0 && durable::router_of(channel, count) == number)
             troupe::send(state.self, watcher, durable::channel_opened{channel, address});
         };
         for (const auto& [address, channel] : state.dialled)
           tell(channel, address);
         // A client sends one packet on a new channel, and waits for the answer. If that packet came while no
         // router ran, the client would wait for ever. So the router sends on all channels.
         for (const auto& [other, channel] : state.ids)
           tell(channel, {});
       }});
}

void gateway_link::keep(std::set<std::string> addresses) {
  post(actor_, gateway_change{[addresses = std::move(addresses)](gateway_state& state) {
         state.wanted = addresses;
         for (const auto& address : addresses)
           state.dial(address);
       }});
}

void gateway_link::send(durable::channel_id channel, durable::packet content) {
  const std::scoped_lock lock{channels_->guard};
  if (const auto other = channels_->gateways.find(channel); other != channels_->gateways.end())
    caf::send_as(actor_, other->second, std::move(content));
}

void gateway_link::set_controller(controller_handle controller) const {
  post(actor_, gateway_change{[controller = std::move(controller)](gateway_state& state) {
         state.controller = controller;
       }});
}

void gateway_link::set_relay(call_taker relay) const {
  post(actor_, gateway_change{[relay = std::move(relay)](gateway_state& state) { state.relay = relay; }});
}

} // namespace troupe::cluster
