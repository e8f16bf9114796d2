// SPDX-License-Identifier: BSD-3-Clause
// The machine that speaks the protocol of feeds (docs/protocols/feeds.md). It asks peers for their latest
// update, and pushes new updates to followers. Subscriptions and updates both travel towards the id of the
// feed, so they meet even if no follower is connected to the owner. Pure.
#pragma once

#include "actors/overlay/hive.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/codec/chunks_codec.hpp"
#include "messages/coding/chunk_kinds.hpp"

#include <map>
#include <set>
#include <variant>

namespace troupe::chunks {

struct peers_answer {
  feed_update latest;     ///< Of this node and its peers. The number is 0 if they have none.
  bool is_answered;       ///< At least one peer has answered.
  std::uint64_t lost = 0; ///< Not 0: this node has kept the update with this number, and has lost it.
};

class feed_exchange {
public:
  static constexpr std::size_t asked_peers_max = 64;
  static constexpr std::size_t first_hops =
    2; ///< So that one faulty peer does not cut a node's own users off.
  static constexpr std::size_t subscriptions_max = 1'024;    ///< Of one peer.
  static constexpr std::size_t remembered_feeds_max = 4'096; ///< With their latest updates, that is 16 MiB.
  static constexpr std::chrono::seconds subscription_lasts{60};
  static constexpr std::chrono::seconds renewed_every{20};
  static constexpr std::chrono::seconds awaited_for{1};

  // ---- inputs. `stored` is the latest update in this node's store, and no two orders have the same number
  struct ask {
    std::uint64_t order;
    digest feed;
    feed_update stored;
    duration within;
  };
  struct await {
    std::uint64_t order;
    digest feed;
    std::uint64_t after;
  };
  struct question_came {
    peer_id from;
    std::uint64_t id;
    digest feed;
    feed_update stored;
  };
  struct follower_came {
    peer_id from;
    digest feed;
  };
  struct update_came {
    peer_id from;
    std::uint64_t id;
    feed_update update; ///< Its signature is checked. The number is 0 if the peer has none.
  };
  struct update_stored {
    feed_update update;
    bool is_own;
  };
  struct lane_changed {
    peer_id peer;
    bool is_open;
  };

  // ---- effects
  struct send {
    peer_id to;
    chunk_ptr frame;
  };
  /// Ends an `ask`, or an `await`, whose update has the number 0 if none has come.
  struct answer {
    std::uint64_t order;
    peers_answer found;
  };
  struct peer_came {};
  using effect = std::variant<arm, send, answer, peer_came>;

  void start(time_point) {}
  void handle(const ask& order, time_point now);
  void handle(const await& order, time_point now);
  void handle(const question_came& came, time_point now);
  void handle(const follower_came& came, time_point now);
  void handle(const update_came& came, time_point now);
  void handle(const update_stored& news, time_point now) {
    spread(news.update, std::nullopt, news.is_own, now);
  }
  void handle(const lane_changed& lane, time_point now);
  void handle(std::shared_ptr<const overlay::hive::view> table, time_point) { table_ = std::move(table); }
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  /// The number of feeds whose latest update is in memory.
  std::size_t snapshot() const { return remembered_.size(); }

private:
  using subscriptions = std::map<digest, time_point>; // When each was made or renewed, by feed.
  struct open_lane {
    subscriptions theirs, ours;
  };
  struct question {
    digest feed;
    feed_update ours;
    peers_answer found{ours, false};
    std::set<peer_id> silent = {};
  };

  feed_update latest_of(const digest& feed, const feed_update& stored = {}) const;
  std::vector<peer_id> next_hops(const digest& feed, bool is_own) const;
  void subscribe(const digest& feed, bool is_own, time_point now);
  void spread(const feed_update& update, const std::optional<peer_id>& from, bool is_own, time_point now);
  void end_after(std::uint64_t order, duration limit, time_point now);
  void end(std::uint64_t order);

  effect_queue<effect> effects_;
  std::shared_ptr<const overlay::hive::view> table_; // Null until the overlay has told it.
  std::map<peer_id, open_lane> lanes_;
  std::map<digest, feed_update> remembered_;
  std::map<std::uint64_t, question> questions_;
  std::map<std::uint64_t, await> followers_;
  std::multimap<time_point, std::uint64_t>
    deadlines_; // Those of orders that have ended stay until they are due.
};

} // namespace troupe::chunks
