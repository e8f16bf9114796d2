// SPDX-License-Identifier: BSD-3-Clause
// The actor that knows who has which files.
#include "actors/overlay/overlay_actor.hpp"
#include "actors/peer/lane_sink_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/overlay_generated.h"

#include <caf/typed_response_promise.hpp>

namespace troupe::overlay {
namespace {

constexpr const char* providers_protocol = "/troupe/providers/1";
constexpr std::chrono::seconds closest_limit{15}; // longer than a lookup takes

using providers_lane = providers_handle::extend<
  takes<peer::received, flat<wire::OverlayProvide>>, takes<peer::received, flat<wire::OverlaySeek>>,
  takes<peer::received, flat<wire::OverlayProviders>>>::extend_with<peer::connection_watcher>;
using providers_inside = with_timers<providers_lane>;
using providers_pointer = self_ptr<providers_inside, struct providers_state>;

struct providers_setup {
  service_links links;
  providers::options options;
  providers_lane address;
  overlay_handle nodes;
  std::shared_ptr<overlay_counters> counters;
};

/// Carries out the machine's effects.
struct providers_wiring {
  providers_pointer self;
  providers_setup with;
  void operator()(const providers::look_up& order) const;
  void operator()(providers::send order) const;
  void operator()(providers::dial order) const;
  void operator()(const providers::refuse& order) const;
  void operator()(const providers::sought& how) const;
};

struct providers_state {
  std::optional<shell<providers, providers_inside, providers_wiring>> core;
  std::multimap<digest, caf::typed_response_promise<providers::sought>> asked;
  static inline const char* name = "providers";
};

/// The digest of a file also serves as an address in the overlay.
void providers_wiring::operator()(const providers::look_up& order) const {
  const auto answer = [to = self, order](const lookup::found& found) {
    std::vector<peer_id> nodes;
    for (const auto& one : found.nodes)
      nodes.push_back(one->who);
    to->state.core->feed(providers::closest{order.file, order.is_own, std::move(nodes)});
  };
  request(self, with.nodes, closest_limit, look_up{order.file, false})
    .then(answer, [answer](const caf::error&) { answer({}); });
}

void providers_wiring::operator()(providers::send order) const {
  send(self, with.links.peers, peer::send_frames{order.to, providers_protocol, std::move(order.what)});
}

void providers_wiring::operator()(providers::dial order) const {
  send(self, with.links.peers, peer::reach{order.who, std::move(order.addresses)});
}

void providers_wiring::operator()(const providers::refuse& order) const {
  charge(with.links, self->state.core->context(), *with.counters, order.who, order.why);
}

void providers_wiring::operator()(const providers::sought& how) const {
  with.counters->providers_found += how.found;
  auto& asked = self->state.asked;
  const auto [first, last] = asked.equal_range(how.file);
  for (auto one = first; one != last; ++one)
    one->second.deliver(how);
  asked.erase(first, last);
}

reply<providers::sought> answer_search(providers_pointer self, const providers::seek& what) {
  auto& state = self->state;
  ++state.core->own().with.counters->searches;
  auto answer = state.asked.emplace(what.file, self->make_response_promise<providers::sought>())->second;
  state.core->feed(what);
  return answer;
}

providers_inside::behavior_type providers_actor(providers_pointer self, node_context context,
                                                const providers_setup& with) {
  auto& core = self->state.core.emplace(self, context, ticket_desk{}, providers{with.options},
                                        providers_wiring{self, with});
  core.start();
  send(self, with.links.peers, peer::watch_connections{with.address});
  const auto count = [&core, counters = with.counters] {
    counters->provider_records = core.snapshot().stored;
  };
  return {[&core](const providers::offer& what) { core.feed(what); },
          [&core](const providers::resized& what) { core.feed(what); },
          [self](const providers::seek& what) { return answer_search(self, what); },
          [take = taker<providers, wire::OverlayProvide>(core),
           count](const peer::received& how, const flat<wire::OverlayProvide>& frame) {
            take(how, frame);
            count();
          },
          taker<providers, wire::OverlaySeek>(core),
          taker<providers, wire::OverlayProviders>(core),
          [](const peer::connected&) {},
          [&core](const peer::identified& who) {
            core.feed(providers::identified{who.peer, who.told->signed_record});
          },
          [&core](const peer::disconnected& who) { core.feed(providers::disconnected{who.peer}); },
          [&core, count](timer_fired fired) {
            core.wake(fired);
            count();
          }};
}

} // namespace

providers_handle add_providers(service_parts& to, const service_links& links, const overlay_handle& nodes,
                               bool stores, const std::shared_ptr<overlay_counters>& counters) {
  const auto proxy = spawn_proxy<providers_lane>(*links.system, links.context.named("providers-address"));
  to.lanes.push_back(
    {.protocol = providers_protocol,
     .frame_max = 32u << 10,
     .sink =
       peer::deliver_to<flat<wire::OverlayProvide>, flat<wire::OverlaySeek>, flat<wire::OverlayProviders>>(
         proxy)});
  const providers_setup setup{links, {links.self, stores}, proxy, nodes, counters};
  to.children.push_back(make_child({"providers"}, proxy, [setup](auto& on, const auto& as) {
    return spawn(on, as, providers_actor, setup);
  }));
  return proxy;
}

} // namespace troupe::overlay
