// SPDX-License-Identifier: BSD-3-Clause
// The frames that a shard keeps between turns, so that a busy flow is not replayed for each of them. A turn
// takes the frames of its actor along, and only a turn whose result is stored brings them back. Pure.
#pragma once

#include "actors/durable/flows/flow_turns.hpp"

#include <list>

namespace troupe::durable {

class frame_cache {
public:
  static constexpr std::size_t bytes_max = 128U << 10U;
  /// The frames of so many actors may exceed that size while they are in use, as replaying those would cost
  /// most.
  static constexpr std::size_t actors_min = 4;

  /// Returns null if the actor has no frames here.
  std::shared_ptr<flow_frames> take(const std::string& actor) {
    const auto place = places_.extract(actor);
    if (!place)
      return nullptr;
    auto frames = std::move(place.mapped()->frames);
    by_age_.erase(place.mapped());
    bytes_ -= frames->memory;
    return frames;
  }

  void put(const std::string& actor, std::shared_ptr<flow_frames> frames, time_point now) {
    if (frames->by_id.empty())
      return;
    bytes_ += frames->memory;
    places_[actor] = by_age_.insert(by_age_.end(), {actor, std::move(frames), now});
    shrink(now);
  }

  void shrink(time_point now) {
    constexpr std::chrono::seconds in_use_for{2};
    while (bytes_ > bytes_max && (by_age_.size() > actors_min || now - by_age_.front().used > in_use_for))
      take(by_age_.front().actor);
  }

  void drop_unused(time_point since) {
    while (!by_age_.empty() && by_age_.front().used < since)
      take(by_age_.front().actor);
  }

private:
  struct entry {
    std::string actor;
    std::shared_ptr<flow_frames> frames;
    time_point used;
  };

  std::list<entry> by_age_;
  std::map<std::string, std::list<entry>::iterator> places_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::durable
