// SPDX-License-Identifier: BSD-3-Clause
// The actor that brings the store what pinned feeds lack (docs/protocols/feeds.md, "Pinned feeds"): their new
// updates, their earlier ones, and the file that the latest one leads to. store/pinned_feeds.hpp decides what
// is kept.
#include "actors/chunks/exchange_interface.hpp"

#include "messages/codec/hex.hpp"
#include "messages/codec/signing.hpp"

#include <fmt/format.h>

#include <bit>

namespace troupe::chunks {
namespace {

// After a start there may be no peers yet. Each look asks other nodes for the lost updates, so the pauses
// grow.
constexpr std::chrono::seconds feed_pause_min{5};
constexpr std::chrono::minutes feed_pause_max{10};

using feed_pins_inside = feed_pins_handle::extend<takes<resume>>;
using feed_pins_pointer = self_ptr<feed_pins_inside, struct feed_pins_state>;

struct feed_pins_state {
  template <class T>
  using outcome = expected<T, chunk_problem>;
  template <class T>
  using then_with = std::function<void(outcome<T>)>;

  struct followed {
    std::shared_ptr<feed_follower> follower = nullptr;
    bool is_completing = false; ///< The file of an update is being fetched.
    std::string warning = {};   ///< The last one, so that it is not repeated.
  };

  feed_pins_pointer self = nullptr;
  service_pointer service;
  std::map<digest, followed> all;
  duration pause = feed_pause_min;
  bool is_look_due = false;
  static inline const char* name = "feed-pins";

  feed_pins_state() = default;

  /// Makes a callback for any thread, which runs `then` on this actor.
  template <class T>
  then_with<T> here(then_with<T> then) const {
    return reply_promise<outcome<T>>{asker{self}, std::move(then)};
  }
  void warn(const digest& feed, const chunk_problem& why) {
    if (all.contains(feed) && std::exchange(all.at(feed).warning, why.text) != why.text)
      service->links.context.line(
        log_level::warn, fmt::format("the pinned feed {} is not complete: {}", to_hex(feed), why.text));
  }

  // ---- what the store gets

  /// Fails with 409 if the feed has been unpinned meanwhile.
  void keep(const digest& feed, std::vector<feed_update> updates, const then_with<pinned_feed>& then) {
    store::ask<&pinned_feeds::keep>(service->store, {feed, std::move(updates)}, asker{self},
                                    [=, this](const auto& kept) {
                                      if (!kept)
                                        return then(unexpected(chunk_problem::of(kept.error())));
                                      if (*kept)
                                        return then(**kept);
                                      all.erase(feed);
                                      then(unexpected(chunk_problem{409, "the feed was unpinned meanwhile"}));
                                    });
  }

  /// Fetches the lacking updates below `end`, the latest first, and answers whether it has found all. It
  /// stops after a batch without any, as a feed can have lost its beginning, and its owner can have left a
  /// gap of any length.
  void fill(const digest& feed, std::uint64_t end, bool has_all, const then_with<bool>& then) {
    store::ask<&pinned_feeds::lacking>(
      service->store, {feed, end}, asker{self}, [=, this](const auto& numbers) {
        if (!numbers || numbers->empty())
          return numbers ? then(has_all) : then(unexpected(chunk_problem::of(numbers.error())));
        fetch_updates(feed, *numbers, [=, this](const std::vector<feed_update>& found) {
          if (found.empty())
            return then(false);
          keep(feed, found, [=, this, is_whole = found.size() == numbers->size()](const auto& kept) {
            kept ? fill(feed, numbers->back(), has_all && is_whole, then) : then(unexpected(kept.error()));
          });
        });
      });
  }
  void fetch_updates(const digest& feed, const std::vector<std::uint64_t>& numbers,
                     const std::function<void(const std::vector<feed_update>&)>& then) const {
    std::vector<digest> addresses;
    for (const auto number : numbers)
      addresses.push_back(address_of_update(feed, number));
    const auto found = std::make_shared<std::vector<feed_update>>();
    const auto open = std::make_shared<std::size_t>(numbers.size());
    service->source(asker{self}, file_find_limit)(addresses, [=](std::size_t, const found_chunk& chunk) {
      if (auto update = decode_update(chunk.value_or(bytes{})))
        found->push_back(*std::move(update));
      if (--*open == 0)
        then(*found);
    });
  }

  /// Fetches the file of the latest update, and answers with the state of the feed afterwards.
  void complete(const pinned_feed& pinned, const then_with<pinned_feed>& then) {
    if (pinned.is_complete())
      return then(pinned);
    files{service}.complete_pin(
      pinned.content, here<std::uint64_t>([=, this](const auto& fetched) {
        keep(pinned.feed, {}, [=, this](const outcome<pinned_feed>& now) {
          if (now && now->content != pinned.content) // A later update has come, and has ended that pin.
            return complete(*now, then);
          now && !fetched ? then(unexpected(fetched.error())) : then(now);
        });
      }));
  }

  // ---- without a user

  /// If chunks of the update's file are not found, the actor `pins` tries again. A file that does not fit is
  /// only tried again by a new follower, as each try may download as much as the quota.
  void take_update(const feed_update& update, const std::function<void()>& then) {
    const auto feed = update.feed();
    keep(feed, {update}, [=, this](const outcome<pinned_feed>& kept) {
      if (!all.contains(feed))
        return;
      if (!kept) {
        all.at(feed).follower =
          nullptr; // The next look makes a new one, which begins with the latest update.
        return warn(feed, kept.error());
      }
      if (kept->content == digest{} && folders::path_in_update(update.content))
        warn(feed, {409, "its latest update leads into the block store, which only `troupe pin` fetches"});
      if (!std::exchange(all.at(feed).is_completing, true))
        complete(*kept, [this, feed](const outcome<pinned_feed>& done) {
          if (!done)
            warn(feed, done.error());
          if (all.contains(feed))
            all.at(feed).is_completing = false;
        });
      then();
    });
  }

  /// If too many feeds are being followed, the next look tries again.
  void follow(const digest& feed) {
    if (auto& follower = all[feed].follower;
        !follower && (follower = feeds{service}.follow(feed).value_or(nullptr)))
      await_news(feed, follower);
    if (!std::exchange(is_look_due, true))
      send_after(self, asker{self}, pause, resume{[this] { look(true); }});
  }
  void await_news(const digest& feed, const std::weak_ptr<feed_follower>& from) {
    const auto follower = from.lock();
    if (!follower || !all.contains(feed) || all.at(feed).follower != follower)
      return;
    follower->next(here<feed_follower::news>([=, this](const outcome<feed_follower::news>& news) {
      if (news && news->update)
        take_update(*news->update, [=, this] { await_news(feed, from); });
      else if (news)
        await_news(feed, from);
      else if (all.contains(feed) && all.at(feed).follower == from.lock())
        all.at(feed).follower = nullptr;
    }));
  }

  /// Follows exactly the pinned feeds, and looks for the updates that each of them lacks.
  void look(bool is_timed) {
    store::ask<&pinned_feeds::list>(service->store, {}, asker{self}, [=, this](const auto& listed) {
      if (is_timed) {
        is_look_due = false;
        pause = std::min<duration>(2 * pause, feed_pause_max);
      }
      const auto pins = listed.value_or(std::vector<pinned_feed>{});
      std::erase_if(
        all, [&](const auto& each) { return std::ranges::count(pins, each.first, &pinned_feed::feed) == 0; });
      for (const auto& pinned : pins) {
        follow(pinned.feed);
        if (is_timed)
          fill(pinned.feed, pinned.number + 1, true, [this, feed = pinned.feed](const auto& filled) {
            if (!filled)
              warn(feed, filled.error());
          });
      }
    });
  }

  // ---- for a user

  void take(const pin_feed& order) {
    feeds{service}.get(
      order.feed, 0, here<feed_update>([=, this](const outcome<feed_update>& latest) {
        if (!latest)
          return order.done(unexpected(latest.error()));
        const bool is_own = latest->owner == std::bit_cast<digest>(key_of(service->links.self));
        store::ask<&pinned_feeds::pin>(
          service->store, {*latest, is_own}, asker{self}, [=, this](const auto& pinned) {
            if (pinned && *pinned)
              return finish_pin(**pinned, order);
            look(false); // The feed may be listed although its update has failed.
            order.done(unexpected(
              pinned ? chunk_problem{507, fmt::format("a node can pin at most {} feeds (unpin one)",
                                                      pinned_feeds::feeds_max)}
                     : chunk_problem::of(pinned.error())));
          });
      }));
  }
  void finish_pin(const pinned_feed& pinned, const pin_feed& order) {
    follow(pinned.feed);
    fill(pinned.feed, pinned.number, true, [=, this](const outcome<bool>& has_all) {
      if (!has_all)
        return order.done(unexpected(has_all.error()));
      complete(pinned, [=](const outcome<pinned_feed>& now) {
        if (!now && now.error().status != 409)
          return order.done(unexpected(chunk_problem{
            now.error().status,
            "the feed is pinned, but the file of its latest update is incomplete: " + now.error().text}));
        order.done(now.map([&](const pinned_feed& kept) { return feed_pin_result{kept, *has_all}; }));
      });
    });
  }
};

feed_pins_inside::behavior_type feed_pins_actor(feed_pins_pointer self, node_context,
                                                const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  state.look(false);
  return {[&state](const pin_feed& order) { state.take(order); },
          [&state](feed_unpinned) { state.look(false); }, resumes};
}

} // namespace

void add_feed_pins(const std::shared_ptr<running>& service, service_parts& parts) {
  service->feed_pins =
    spawn_proxy<feed_pins_handle>(*service->links.system, service->links.context.named("feed-pins-address"));
  parts.children.push_back(
    make_child({"feed-pins"}, service->feed_pins, [service](auto& system, const auto& context) {
      return spawn(system, context, feed_pins_actor, service_pointer{service});
    }));
}

} // namespace troupe::chunks
