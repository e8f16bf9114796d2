// SPDX-License-Identifier: BSD-3-Clause
// The calls that a shard has taken and not yet begun. They wait in lanes, between which the shard takes
// turns, so that no sort of call waits for another: an operator's request needs no handler, and an actor in
// memory needs nothing from the store. The calls of an actor whose handler is slow or still runs are set
// aside in a queue of that actor. Otherwise one slow actor with many callers would hold up its whole lane.
// Pure.
#pragma once

#include "actors/durable/collections/entry_reader.hpp"
#include "actors/durable/shard/shard_messages.hpp"
#include "messages/types/fifo.hpp"

#include <array>

namespace troupe::durable {

class waiting_calls {
public:
  enum lane : std::uint8_t { for_operators, in_memory, stored, lane_count };
  struct actor_queue {
    fifo<attempt> calls;
    std::size_t bytes = 0;
  };

  fifo<attempt>& in(lane which) { return lanes_.at(which); }
  const fifo<attempt>& in(lane which) const { return lanes_.at(which); }
  bool empty() const {
    return aside_.empty() && std::ranges::all_of(lanes_, [](const auto& each) { return each.empty(); });
  }

  /// Returns null unless calls of this actor are set aside. Its later calls must then be set aside, too, or
  /// they would overtake those.
  const actor_queue* aside_for(const actor_name& actor) const {
    const auto found = aside_.find(actor);
    return found == aside_.end() ? nullptr : &found->second;
  }
  void set_aside(attempt call) {
    auto& queue = aside_[call.request->message.to];
    queue.bytes += call.request->message.body.size();
    aside_bytes_ += call.request->message.body.size();
    ++aside_calls_;
    queue.calls.push_back(std::move(call));
  }
  /// Sets all calls of this actor aside that are in the lane now.
  void set_aside_all(lane which, const actor_name& actor) {
    for (auto& call : std::exchange(in(which), {}))
      call.request->message.to == actor ? set_aside(std::move(call)) : in(which).push_back(std::move(call));
  }

  /// Offers `take` the first call of each actor that has calls aside, until it returns true for one, which is
  /// then removed. The next use goes on behind that actor. Returns whether a call was taken.
  bool offer_aside(const auto& take) {
    auto at = aside_.upper_bound(last_served_);
    for (auto left = aside_.size(); left > 0; --left, ++at) {
      at = at == aside_.end() ? aside_.begin() : at;
      auto& queue = at->second;
      const auto size = queue.calls.front().request->message.body.size();
      if (!take(queue.calls.front()))
        continue;
      last_served_ = at->first;
      queue.bytes -= size;
      aside_bytes_ -= size;
      --aside_calls_;
      queue.calls.pop_front();
      if (queue.calls.empty())
        aside_.erase(at);
      return true;
    }
    return false;
  }
  const std::map<actor_name, actor_queue>& aside() const { return aside_; }
  /// The calls of all actors that are set aside, and their bytes.
  std::size_t aside_calls() const { return aside_calls_; }
  std::size_t aside_bytes() const { return aside_bytes_; }

  /// Lets a call that has missed an entry step aside until `reader` has that entry. Meanwhile the other calls
  /// of its actor go on, so one job loads the entries of them all. Returns false if too many calls wait like
  /// that.
  bool wait_for_entries(const attempt& call, const std::shared_ptr<entry_reader>& reader) {
    constexpr std::size_t loading_max = 64;
    if (loading_.size() >= loading_max)
      return false;
    loading_.emplace_back(call, reader);
    return true;
  }
  /// Puts the calls whose entries have come back into their lane, or all of them.
  void end_loading(bool of_all) {
    for (auto& [call, reader] : std::exchange(loading_, {}))
      if (of_all || !reader->missed())
        in(stored).push_back(std::move(call));
      else
        loading_.emplace_back(std::move(call), std::move(reader));
  }

  /// Removes the calls that are set aside and whose deadline has passed, and returns them.
  std::vector<attempt> take_late(time_point now) {
    std::vector<attempt> late;
    aside_calls_ = aside_bytes_ = 0;
    for (auto& [actor, queue] : std::exchange(aside_, {}))
      for (auto& call : queue.calls)
        now >= call.deadline ? late.push_back(std::move(call)) : set_aside(std::move(call));
    return late;
  }
  std::vector<attempt> take_all() {
    auto all = take_late(time_point::max());
    for (auto& each : lanes_)
      for (auto& call : std::exchange(each, {}))
        all.push_back(std::move(call));
    return all;
  }

private:
  std::array<fifo<attempt>, lane_count> lanes_;
  std::map<actor_name, actor_queue> aside_; // No queue in here is empty.
  std::vector<std::pair<attempt, std::shared_ptr<entry_reader>>> loading_;
  std::size_t aside_calls_ = 0;
  std::size_t aside_bytes_ = 0;
  actor_name last_served_;
};

} // namespace troupe::durable
