// SPDX-License-Identifier: BSD-3-Clause
// The actor around feed_exchange. It checks the messages of peers, and looks up what the store has of a feed.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "messages/codec/signing.hpp"

namespace troupe::chunks {
namespace {

using feed_exchange_address =
  peer::with_messages<feed_exchange_handle::extend<takes<peer::lane_credit>, takes<overlay::view_answer>>,
                      feed_messages>;
using feed_exchange_inside = with_timers<feed_exchange_address>::extend<takes<resume>>;
using feed_exchange_pointer = self_ptr<feed_exchange_inside, struct feed_exchange_state>;

struct feed_exchange_state {
  feed_exchange_pointer self = nullptr;
  service_pointer service;
  std::map<std::uint64_t, std::function<void(const peers_answer&)>> orders; ///< Their senders limit them.
  std::uint64_t last_order = 0;
  std::optional<shell<feed_exchange, feed_exchange_inside, std::reference_wrapper<feed_exchange_state>>> core;
  static inline const char* name = "feed-exchange";

  feed_exchange_state() = default;

  void operator()(feed_exchange::send order) const {
    post(service->links.peers, peer::send_frames{order.to, feeds_protocol, std::move(order.frame)});
  }
  void operator()(const feed_exchange::answer& result) {
    orders.extract(result.order).mapped()(result.found);
  }
  void operator()(feed_exchange::peer_came) const { post(service->feeds, feed_peer_came{}); }

  /// `then` also gets the number of the latest update if the store has lost that one, and otherwise 0.
  void find_stored(const digest& feed,
                   const std::function<void(const feed_update&, std::uint64_t lost)>& then) const {
    const auto came = [=, this](const store_result<feed_update>& stored) {
      if (stored || stored.error() != store::store_errc::record_damaged)
        return then(stored.value_or(feed_update{}), 0);
      store::ask<&chunk_store::latest_update>(
        service->store, {feed}, asker{self}, [then](const auto& lost) { then({}, lost.value_or(0)); }, true);
    };
    store::ask<&feed_table::latest>(service->store, {feed}, asker{self}, came, true);
  }
  void take(const ask_peers& order) {
    find_stored(order.feed, [this, order](const feed_update& stored, std::uint64_t lost) {
      orders[++last_order] = [done = order.done, lost](const peers_answer& found) {
        done(peers_answer{found.latest, found.is_answered, lost});
      };
      core->feed(feed_exchange::ask{last_order, order.feed, stored, order.within});
    });
  }
  void take(const await_update& order) {
    orders[++last_order] = [done = order.done](const peers_answer& found) { done(found.latest); };
    core->feed(feed_exchange::await{last_order, order.feed, order.after});
  }

  /// The callback holds the peer's credit, so a peer cannot have too many questions open.
  void receive(const peer::received& how, const wire::FeedQuestion& asked) {
    const auto feed = from_wire(*asked.feed());
    find_stored(feed, [this, how, feed, id = asked.id()](const feed_update& stored, std::uint64_t) {
      core->feed(feed_exchange::question_came{how.from, id, feed, stored});
    });
  }
  void receive(const peer::received& how, const wire::FeedFollow& wish) {
    core->feed(feed_exchange::follower_came{how.from, from_wire(*wish.feed())});
  }
  void receive(const peer::received& how, const wire::FeedUpdate& told) {
    const auto chunk = bytes_in(told.data());
    const auto update = decode_update(chunk);
    if (!chunk.empty() &&
        (!update || checked_address(chunk) != address_of_update(update->feed(), update->number)))
      return service->punish(how.from, "sent a false update of a feed", peer::malformed_message_cost);
    core->feed(feed_exchange::update_came{how.from, told.id(), update.value_or(feed_update{})});
  }
};

feed_exchange_inside::behavior_type feed_exchange_actor(feed_exchange_pointer self, node_context context,
                                                        const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  // The numbers of orders begin with the time, so that an answer to an earlier run fits no question.
  state.last_order = static_cast<std::uint64_t>(context.clock->now().time_since_epoch().count());
  auto& core = state.core.emplace(self, std::move(context), ticket_desk{}, feed_exchange{}, std::ref(state));
  post(service->overlay,
       overlay::watch_table{caf::actor_cast<overlay::table_watcher>(service->feed_exchange)});
  return peer::behavior_for<feed_exchange_inside>(
    feed_messages,
    [&state](const peer::received& how, const auto& message) {
      if (state.service->accepts(how.from, *message))
        state.receive(how, *message);
    },
    [&state](const ask_peers& order) { state.take(order); },
    [&state](const await_update& order) { state.take(order); },
    [&core](const spread_update& order) {
      core.feed(feed_exchange::update_stored{order.update, order.is_own});
    },
    [&core](const peer::lane_credit& credit) {
      core.feed(feed_exchange::lane_changed{credit.peer, credit.bytes > 0});
    },
    [&core](const overlay::view_answer& now) { core.feed(now.what); },
    [&core](timer_fired fired) { core.wake(fired); }, resumes);
}

} // namespace

void add_feed_exchange(const std::shared_ptr<running>& service, service_parts& parts) {
  const auto address = spawn_proxy<feed_exchange_address>(
    *service->links.system, service->links.context.named("feed-exchange-address"));
  service->feed_exchange = address;
  auto& lane = parts.lanes.emplace_back(peer::lane_spec{.protocol = feeds_protocol, .frame_max = 8U << 10U});
  parts.children.push_back(
    peer::lane_owner({"feed-exchange"}, address, feed_messages, lane, service->links.peers,
                     [service](auto& system, const auto& context, bool) {
                       return spawn(system, context, feed_exchange_actor, service_pointer{service});
                     }));
}

} // namespace troupe::chunks
