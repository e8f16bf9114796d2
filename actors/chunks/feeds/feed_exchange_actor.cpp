// SPDX-License-Identifier: BSD-3-Clause
// The actor that speaks the protocol of feeds (docs/protocols/feeds.md). It asks peers for their latest
// update, and pushes new updates to followers. Subscriptions and updates both travel towards the id of the
// feed, so they meet even if no follower is connected to the owner.
#include "actors/chunks/exchange_interface.hpp"
#include "messages/codec/signing.hpp"

namespace troupe::chunks {
namespace {

constexpr std::size_t asked_peers_max = 64;
constexpr std::size_t first_hops = 2; // So that one faulty peer does not cut a node's own users off.
constexpr std::size_t subscriptions_max = 1'024;    // Of one peer.
constexpr std::size_t remembered_feeds_max = 4'096; // With their latest updates, that is 16 MiB.
constexpr std::chrono::seconds subscription_lasts{60};
constexpr std::chrono::seconds renewed_every{20};
constexpr std::chrono::seconds awaited_for{1};

using feed_exchange_address =
  peer::with_messages<feed_exchange_handle::extend<takes<peer::lane_credit>, takes<overlay::view_answer>>,
                      feed_messages>;
using feed_exchange_inside = feed_exchange_address::extend<takes<resume>>;
using feed_exchange_pointer = self_ptr<feed_exchange_inside, struct feed_exchange_state>;

struct feed_exchange_state {
  using subscriptions = std::map<digest, time_point>; ///< When each was made or renewed, by feed.
  struct open_lane {
    subscriptions theirs, ours;
  };
  struct question {
    ask_peers order;
    feed_update ours;
    feed_update latest = ours;
    std::set<peer_id> silent = {};
    bool is_answered = false;
  };

  feed_exchange_pointer self = nullptr;
  service_pointer service;
  std::shared_ptr<const overlay::hive::view> table; ///< Null until the overlay has told it.
  std::map<peer_id, open_lane> lanes;
  std::map<digest, feed_update> remembered;
  std::map<std::uint64_t, question> questions;
  std::map<std::uint64_t, await_update> followers;
  std::uint64_t last_id = 0;
  static inline const char* name = "feed-exchange";
  feed_exchange_state() = default;

  time_point now() const { return service->links.context.clock->now(); }
  void say(const peer_id& to, chunk_ptr frame) const {
    post(service->links.peers, peer::send_frames{to, feeds_protocol, std::move(frame)});
  }
  feed_update latest_remembered(const digest& feed) const {
    const auto known = remembered.find(feed);
    return known == remembered.end() ? feed_update{} : known->second;
  }
  /// Calls `then` with the latest update that this node has in its store or in memory.
  void find_latest(const digest& feed, const std::function<void(const feed_update&)>& then) {
    store::ask<&feed_table::latest>(
      service->store, {feed}, asker{self},
      [this, feed, then](const store_result<feed_update>& stored) {
        const auto seen = latest_remembered(feed);
        then(stored && stored->number >= seen.number ? *stored : seen);
      },
      true);
  }

  /// Returns the peers to which a subscription or an update goes next. What has come from a peer only goes to
  /// a closer node, as it could otherwise travel in a circle.
  std::vector<peer_id> next_hops(const digest& feed, bool is_own) const {
    if (!table || (!is_own && table->as != overlay::role::full))
      return {};
    std::map<overlay::address, peer_id> by_distance;
    for (const auto& member : table->members)
      if (member.as == overlay::role::full && lanes.contains(member.who) &&
          (is_own || overlay::is_closer(member.at, table->table.self(), feed)))
        by_distance.emplace(overlay::distance(member.at, feed), member.who);
    std::vector<peer_id> hops;
    for (const auto& [distance, peer] : by_distance)
      if (hops.size() < (is_own ? first_hops : 1))
        hops.push_back(peer);
    return hops;
  }

  // ---- questions

  void take(const ask_peers& order) {
    find_latest(order.feed, [this, order](const feed_update& ours) {
      std::multimap<overlay::address, peer_id> by_distance;
      for (const auto& [peer, lane] : lanes)
        by_distance.emplace(overlay::distance(overlay::address_of(peer).value_or(digest{}), order.feed),
                            peer);
      const auto id = ++last_id;
      auto& asked = questions.emplace(id, question{order, ours}).first->second;
      for (const auto& [distance, peer] : by_distance)
        if (asked.silent.size() < asked_peers_max && asked.silent.insert(peer).second)
          say(peer, feed_question_frame(id, order.feed));
      asked.silent.empty()
        ? end_question(id)
        : send_after(self, asker{self}, order.within, resume{[this, id] { end_question(id); }});
    });
  }
  void end_question(std::uint64_t id) {
    if (const auto over = questions.extract(id))
      over.mapped().order.done(peers_answer{over.mapped().latest, over.mapped().is_answered});
  }
  void note_answer(const peer_id& from, std::uint64_t id, const feed_update& update) {
    const auto known = questions.find(id);
    if (known == questions.end() || known->second.silent.erase(from) == 0)
      return;
    auto& asked = known->second;
    asked.is_answered = true;
    // Another update with the same number wins, as that tells an owner that it has used the number twice.
    const bool is_other = update.number == asked.latest.number && update.content != asked.ours.content;
    if (update.number > 0 && update.feed() == asked.order.feed &&
        (update.number > asked.latest.number || is_other))
      asked.latest = update;
    if (asked.silent.empty())
      end_question(id);
  }
  /// The callback holds the peer's credit, so a peer cannot have too many questions open.
  void receive(const peer::received& how, const wire::FeedQuestion& asked) {
    find_latest(from_wire(*asked.feed()), [this, how, id = asked.id()](const feed_update& latest) {
      say(how.from, feed_update_frame(id, latest.number > 0 ? encode_update(latest) : bytes{}));
    });
  }

  // ---- subscriptions

  /// Returns false if the list is full.
  bool renew(subscriptions& list, const digest& feed) const {
    if (list.size() >= subscriptions_max && !list.contains(feed) &&
        std::erase_if(list, [this](const auto& one) { return now() - one.second >= subscription_lasts; }) ==
          0)
      return false;
    list[feed] = now();
    return true;
  }
  void subscribe(const digest& feed, bool is_own) {
    for (const auto& peer : next_hops(feed, is_own))
      if (auto& ours = lanes.at(peer).ours;
          (!ours.contains(feed) || now() - ours.at(feed) >= renewed_every) && renew(ours, feed))
        say(peer, feed_follow_frame(feed));
  }
  void receive(const peer::received& how, const wire::FeedFollow& wish) {
    const auto feed = from_wire(*wish.feed());
    if (lanes.contains(how.from) && renew(lanes.at(how.from).theirs, feed))
      subscribe(feed, false);
  }
  void take(const await_update& order) {
    subscribe(order.feed, true);
    if (auto latest = latest_remembered(order.feed); latest.number > order.after)
      return order.done(std::move(latest));
    followers.emplace(++last_id, order);
    send_after(self, asker{self}, awaited_for, resume{[this, id = last_id] {
                 if (const auto over = followers.extract(id))
                   over.mapped().done(feed_update{});
               }});
  }

  // ---- updates

  void receive(const peer::received& how, const wire::FeedUpdate& told) {
    const auto chunk = bytes_in(told.data());
    const auto update = decode_update(chunk);
    if (!chunk.empty() &&
        (!update || checked_address(chunk) != address_of_update(update->feed(), update->number)))
      return service->punish(how.from, "sent a false update of a feed", peer::malformed_message_cost);
    note_answer(how.from, told.id(), update.value_or(feed_update{}));
    if (update)
      spread(*update, how.from);
  }
  /// `from`: the peer that has sent the update; nothing if it comes from this node's store.
  void spread(const feed_update& update, const std::optional<peer_id>& from, bool is_own = false) {
    const auto feed = update.feed();
    if (update.number <= latest_remembered(feed).number)
      return;
    if (remembered.size() == remembered_feeds_max && !remembered.contains(feed)) {
      const auto next = remembered.upper_bound(feed); // Ids are random, so this is any other feed.
      remembered.erase(next == remembered.end() ? remembered.begin() : next);
    }
    remembered[feed] = update;
    std::erase_if(followers, [&](const auto& entry) {
      const bool is_news = entry.second.feed == feed && update.number > entry.second.after;
      if (is_news)
        entry.second.done(update);
      return is_news;
    });
    const auto hops = next_hops(feed, is_own);
    const auto frame = feed_update_frame(0, encode_update(update));
    for (const auto& [peer, lane] : lanes) {
      const auto wish = lane.theirs.find(feed);
      const bool follows = wish != lane.theirs.end() && now() - wish->second < subscription_lasts;
      if (peer != from && (follows || std::ranges::count(hops, peer) > 0))
        say(peer, frame);
    }
  }

  void take(const peer::lane_credit& credit) {
    if (credit.bytes > 0) {
      if (lanes.try_emplace(credit.peer).second)
        post(service->feeds, feed_peer_came{});
      return;
    }
    lanes.erase(credit.peer);
    std::vector<std::uint64_t> over;
    for (auto& [id, asked] : questions)
      if (asked.silent.erase(credit.peer) > 0 && asked.silent.empty())
        over.push_back(id);
    for (const auto id : over)
      end_question(id);
  }
};

feed_exchange_inside::behavior_type feed_exchange_actor(feed_exchange_pointer self, node_context context,
                                                        const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  // Ids begin with the time, so that an answer to an earlier run fits no question.
  state.last_id = static_cast<std::uint64_t>(context.clock->now().time_since_epoch().count());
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
    [&state](const spread_update& order) { state.spread(order.update, std::nullopt, order.is_own); },
    [&state](const peer::lane_credit& credit) { state.take(credit); },
    [&state](const overlay::view_answer& now) { state.table = now.what; }, resumes);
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
