// SPDX-License-Identifier: BSD-3-Clause
#include "node/tree/front_actor.hpp"

#include "actors/runtime/shell/proxy.hpp"
#include "transport/address/either_transport.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace troupe {
namespace {

/// The time limit of a connect is over.
struct connect_late {
  std::uint64_t number;
};

constexpr std::chrono::seconds list_limit{5};

struct front_state {
  std::map<std::uint64_t, front_connect> waiting; ///< by number, in order
  std::set<peer_id> sessions;
  std::uint64_t next = 1;
  static inline const char* name = "front";
};

using inside = front_handle::extend<takes<connect_late>>;
using self_pointer = inside::stateful_pointer<front_state>;

/// Ends every waiting connect for which `ends` returns true.
template <class Ends>
void end_connects(self_pointer self, const expected<void, explained>& outcome, Ends ends) {
  auto& waiting = self->state.waiting;
  for (auto at = waiting.begin(); at != waiting.end();)
    if (ends(at->second)) {
      at->second.done(outcome);
      at = waiting.erase(at);
    } else {
      ++at;
    }
}

bool connected(self_pointer self, const address_table& addresses, const multiaddr& to) {
  const auto& sessions = self->state.sessions;
  if (const auto who = to.peer())
    return sessions.contains(*who);
  const auto there = [&](const peer_id& one) {
    return std::ranges::count(transport::with_quic(to), addresses.of(one), &multiaddr::text) > 0;
  };
  return std::any_of(sessions.begin(), sessions.end(), there);
}

void on_connect(self_pointer self, const peer::peers_handle& peers, const address_table& addresses,
                const front_connect& order) {
  if (const auto why = why_given_up(peers))
    return order.done(unexpected(explained{*why}));
  if (self->state.waiting.size() == front_connects_max)
    return order.done(
      unexpected(explained{"256 connects are waiting for their answer: try again in a second"}));
  send(self, peers, peer::connect{{order.to}});
  if (connected(self, addresses, order.to))
    return order.done({});
  const auto number = self->state.next++;
  self->state.waiting.emplace(number, order);
  send_after(self, handle<takes<connect_late>>{self}, order.limit, connect_late{number});
}

void on_late(self_pointer self, const peer::peers_handle& peers, const connect_late& which) {
  if (const auto late = self->state.waiting.extract(which.number))
    late.mapped().done(unexpected(
      explained{why_given_up(peers).value_or("no answer yet: it is dialled again until it answers")}));
}

/// Passes the peer's entry in the peer list to `then`, if there is one.
template <class Then>
void look_up(self_pointer self, const peer::peers_handle& peers, const peer_id& who, Then then) {
  request(self, peers, list_limit, peer::list_peers{who})
    .then(
      [then](const peer::peer_list& found) {
        if (!found.empty())
          then(found.front());
      },
      [](const caf::error&) {});
}

/// The peer is connected. Its address shows which connects without a peer id have succeeded.
void on_reached(self_pointer self, const node_context& context, const peer::peers_handle& peers,
                const std::shared_ptr<address_table>& addresses, const peer_id& who) {
  look_up(self, peers, who, [=](const peer::peer_entry& known) {
    addresses->learn(who, known.address);
    context.line(log_level::trace,
                 fmt::format("[P2P] router cmd AddPeer({}, {})", short_name(who), addresses->of(who)));
    context.line(log_level::trace, "[P2P] Sent network msg successfully.");
    end_connects(self, {}, [&](const front_connect& one) {
      const auto wanted = one.to.peer();
      return wanted ? *wanted == who : std::ranges::count(transport::with_quic(one.to), known.address) > 0;
    });
  });
}

/// The addresses of a peer that dialled this node are only known now.
void on_identified(self_pointer self, const peer::peers_handle& peers,
                   const std::shared_ptr<address_table>& addresses, const peer_id& who) {
  look_up(self, peers, who, [=](const peer::peer_entry& known) { addresses->learn(who, known.address); });
}

inside::behavior_type front_actor(self_pointer self, node_context context, peer::peers_handle peers,
                                  std::shared_ptr<address_table> addresses, std::function<void()> changed) {
  const auto tell = [changed] {
    if (changed)
      changed();
  };
  return {[=](const front_connect& order) { on_connect(self, peers, *addresses, order); },
          [=](const connect_late& which) { on_late(self, peers, which); },
          [=](const peer::joined& event) {
            self->state.sessions.insert(event.peer);
            on_reached(self, context, peers, addresses, event.peer);
            tell();
          },
          [self, tell](const peer::left& event) {
            self->state.sessions.erase(event.peer);
            tell();
          },
          [tell](const peer::connected&) { tell(); },
          [=](const peer::identified& event) {
            const auto& spoken = event.told->protocols;
            if (std::find(spoken.begin(), spoken.end(), peer::session_protocol) == spoken.end())
              on_reached(self, context, peers, addresses, event.peer); // it will never have a session
            else
              on_identified(self, peers, addresses, event.peer);
            tell();
          },
          [tell](const peer::disconnected&) { tell(); },
          [self, tell](const peer::trouble& event) {
            tell();
            end_connects(self, unexpected(explained{event.why}), [&](const front_connect& one) {
              return one.to.peer() ? one.to.peer() == event.peer
                                   : std::ranges::count(event.addresses, one.to) > 0;
            });
          }};
}

} // namespace

front_handle spawn_front(caf::actor_system& system, node_context context, peer::peers_handle peers,
                         std::shared_ptr<address_table> addresses, std::function<void()> changed) {
  return spawn(system, std::move(context), front_actor, std::move(peers), std::move(addresses),
               std::move(changed));
}

} // namespace troupe
