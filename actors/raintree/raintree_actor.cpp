// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/lane_sink_interface.hpp"
#include "actors/raintree/raintree_interface.hpp"
#include "actors/raintree/tree_state_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

namespace troupe::raintree {
namespace {

constexpr const char* protocol = "/troupe/raintree/1";
constexpr std::size_t kept_connected_max =
  64; ///< of larger lists, this node stays connected to the next members

using tree_lane =
  tree_handle::extend<takes<peer::received, batch<wire::RainTreeMessage>>,
                      takes<peer::received, flat<wire::RainTreeAck>>, takes<peer::joined>, takes<peer::left>>;
using inside = with_timers<tree_lane>;
using self_pointer = self_ptr<inside, struct state>;

struct setup {
  service_links links;
  tree::options options;
  tree_lane address;
  tree_output to;
  std::shared_ptr<tree_counters> counters;
  std::shared_ptr<member_list> members; ///< the latest list, for restarts; only used by the actor
};

/// Carries out the machine's effects.
struct wiring {
  self_pointer self;
  setup with;
  bool has_delivered = false; ///< the message that the machine has just taken
  void operator()(const tree::send_message& order) const;
  void operator()(const tree::send_ack& order) const;
  void operator()(const tree::deliver&) { has_delivered = true; }
  void operator()(const tree::happened& what) const {
    with.counters->happened[static_cast<std::size_t>(what.which)].fetch_add(1, std::memory_order_relaxed);
  }
};

struct state {
  std::optional<shell<tree, inside, wiring>> core;
  static inline const char* name = "raintree";
};

void wiring::operator()(const tree::send_message& order) const {
  with.counters->sent.fetch_add(1, std::memory_order_relaxed);
  send(self, with.links.peers, peer::send_frames{order.to, protocol, encode(order.what)});
}

void wiring::operator()(const tree::send_ack& order) const {
  send(self, with.links.peers, peer::send_frames{order.to, protocol, encode(order.what)});
}

void take_messages(self_pointer self, const peer::received& how, const batch<wire::RainTreeMessage>& frames) {
  auto& core = *self->state.core;
  std::vector<batch<wire::RainTreeMessage>::item> delivered;
  for (std::size_t i = 0; i < frames.size(); ++i) {
    const auto frame = frames[i];
    core.feed_from(how.from, tree::received{how.from, decode(*frame)});
    if (std::exchange(core.own().has_delivered, false))
      delivered.push_back({static_cast<std::uint32_t>(frame.view().data() - frame.owner()->data()),
                           static_cast<std::uint32_t>(frame.view().size())});
  }
  if (!delivered.empty())
    send(self, core.own().with.to, how,
         batch<wire::RainTreeMessage>{frames[0].owner(), std::move(delivered)});
}

/// The tree needs sessions with the members that get hand-overs of this one.
peer::protect protection_of(const tree& machine) {
  const auto needed = machine.receivers();
  return {"raintree", {needed.begin(), needed.end()}};
}

inside::behavior_type tree_actor(self_pointer self, node_context context, const setup& with) {
  auto& core = self->state.core.emplace(self, context, ticket_desk{}, tree{with.options, context.rng},
                                        wiring{self, with});
  const auto use_list = [self, &core, with](const member_list& now) {
    core.feed(tree::members_changed{now});
    send(self, with.links.peers, protection_of(core.machine()));
  };
  use_list(*with.members);
  send(self, with.links.peers, peer::subscribe{with.address});
  return {[&core](const tree::broadcast& what) { core.feed(what); },
          [use_list, with](const tree::members_changed& to) {
            *with.members = to.now;
            use_list(to.now);
            with.links.changed();
          },
          [&core](get_status) { return core.snapshot(); },
          [self](const peer::received& how, const batch<wire::RainTreeMessage>& frames) {
            take_messages(self, how, frames);
          },
          [&core](const peer::received& how, const flat<wire::RainTreeAck>& frame) {
            core.feed_from(how.from, tree::acknowledged{how.from, decode(*frame)});
          },
          [&core](const peer::joined& who) { core.feed(tree::joined{who.peer}); },
          [&core](const peer::left& who) { core.feed(tree::left{who.peer}); },
          [&core](timer_fired fired) { core.wake(fired); }};
}

} // namespace

tree_parts make_tree(const service_links& links, const tree::options& how, const member_list& members,
                     const tree_output& to) {
  const auto address = spawn_proxy<tree_lane>(*links.system, links.context.named("raintree-address"));
  const setup with{
    links, how, address, to, std::make_shared<tree_counters>(), std::make_shared<member_list>(members)};
  auto actor = make_child({"raintree"}, address,
                          [with](auto& on, const auto& as) { return spawn(on, as, tree_actor, with); });
  peer::lane_spec lane{.protocol = protocol,
                       .frame_max = 2u << 20,
                       .sink =
                         peer::deliver_to<batch<wire::RainTreeMessage>, flat<wire::RainTreeAck>>(address)};
  return {address, std::move(actor), std::move(lane), with.counters};
}

state_part tree_state(const tree_handle& address) {
  return state_inside<self_pointer>(address, [](self_pointer self) {
    auto& core = *self->state.core;
    const auto status = core.snapshot();
    boost::json::object fields{{"epoch", status.epoch}, {"members_connected", status.connected}};
    add_list(fields, "members", core.own().with.members->members,
             [](const peer_id& member) { return short_name(member); });
    return fields;
  });
}

std::vector<metric> metrics_of(const tree_counters& from) {
  constexpr std::array<std::string_view, tree::happenings> names{"lost_part", "other_list", "not_a_member",
                                                                 "sent_again", "too_many_open"};
  std::vector<metric> made{counter("tree_sent_total", "messages sent over the tree", from.sent)};
  for (std::size_t i = 0; i < names.size(); ++i)
    made.push_back(counter("tree_events_total", "what went wrong in the tree", from.happened[i],
                           {{"event", std::string{names[i]}}}));
  return made;
}

} // namespace troupe::raintree
