// SPDX-License-Identifier: BSD-3-Clause
// The actors of a process by name: their restarts, the length of their mailboxes, and how long they have been
// busy. Actors and supervisors keep it up to date. It can also make an actor fail, for experiments.
// Thread-safe.
#pragma once

#include "messages/types/time.hpp"

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace troupe {

/// An actor that has been busy for so long without a pause is called blocked: all its messages wait.
constexpr duration blocked_after = std::chrono::seconds{1};

struct actor_record {
  std::atomic<std::uint32_t> waiting{0}; ///< messages in the mailbox, approximately
  std::atomic<std::uint32_t> restarts{0};
  /// How many actors of that name exist: an old one may end after its successor has begun.
  std::atomic<int> running{0};
  /// When it began to handle messages, as node_clock counts; 0: it waits for some.
  std::atomic<duration::rep> busy_since{0};
  std::atomic<bool> supervised{false}; ///< its supervisor restarts it if it fails
  /// What happens when it next gets a message. Milliseconds: it is blocked for so long.
  std::atomic<std::int64_t> fault{0};
  static constexpr std::int64_t crash = -1;

  /// If another actor of that name is busy already, that one counts.
  void begin_turn(time_point now) {
    duration::rep idle = 0;
    busy_since.compare_exchange_strong(idle, now.time_since_epoch().count(), std::memory_order_relaxed);
  }
  void end_turn(time_point begun) {
    auto since = begun.time_since_epoch().count();
    busy_since.compare_exchange_strong(since, 0, std::memory_order_relaxed);
  }
};

struct actor_status {
  std::string name; ///< path in the supervision tree
  std::uint32_t waiting;
  std::uint32_t restarts;
  bool running;
  duration busy{}; ///< since it last waited for a message
  bool supervised = false;
};

class actor_table {
public:
  /// The record of that name. It stays in the table as long as somebody holds it: the actor itself, or the
  /// supervisor that will restart it.
  std::shared_ptr<actor_record> enter(const std::string& name) {
    const std::scoped_lock lock{guard_};
    if (actors_.size() >= prune_at_) {
      std::erase_if(actors_, [](const auto& one) { return one.second.expired(); });
      prune_at_ = 2 * actors_.size() + 64;
    }
    auto& place = actors_[name];
    auto known = place.lock();
    if (!known)
      place = known = std::make_shared<actor_record>();
    return known;
  }

  /// Sorted by name. An actor that has ended is only in the list if a supervisor may start it again. `now` is
  /// the time of the node_clock that the actors have.
  std::vector<actor_status> list(time_point now) const {
    std::vector<actor_status> all;
    const std::scoped_lock lock{guard_};
    for (const auto& [name, place] : actors_)
      if (const auto known = place.lock(); known && (known->running > 0 || known->supervised)) {
        const time_point since{duration{known->busy_since}};
        const bool busy = since != time_point{} && since < now;
        all.push_back({name, known->waiting, known->restarts, known->running > 0,
                       busy ? now - since : duration{}, known->supervised});
      }
    return all;
  }

  /// Returns false if there is no such actor, or nobody would restart it.
  bool inject(const std::string& name, std::int64_t fault) {
    const std::scoped_lock lock{guard_};
    const auto place = actors_.find(name);
    const auto known = place == actors_.end() ? nullptr : place->second.lock();
    if (!known || !known->supervised)
      return false;
    known->fault = fault;
    return true;
  }

private:
  mutable std::mutex guard_;
  std::map<std::string, std::weak_ptr<actor_record>> actors_;
  std::size_t prune_at_ = 64;
};

} // namespace troupe
