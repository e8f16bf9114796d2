// SPDX-License-Identifier: BSD-3-Clause
// The messages of a topic whose signature or content is being checked, and who has sent them. Part of
// `topic`. Pure.
#pragma once

#include "actors/pubsub/message.hpp"
#include "actors/pubsub/standing.hpp"
#include "messages/types/strong.hpp"

namespace troupe::pubsub {

class running_checks {
public:
  struct check {
    std::vector<standing_ptr> senders; ///< in the order in which their copies came
    message_ptr what;
    time_point begun;
  };

  running_checks(std::size_t count_max, std::size_t bytes_max)
    : count_max_(count_max), bytes_max_(bytes_max) {}

  bool has_room_for(const message& next) const;
  void begin(ticket id, check next);
  /// Returns true if the very same message is being checked. The peer then shares the result.
  bool join(const standing_ptr& from, std::uint64_t key, const message_view& copy);
  /// Returns nothing if the check was given up.
  std::optional<check> end(ticket id);
  void give_up(time_point begun_until);
  bool contains(std::uint64_t key) const { return by_key_.contains(key); }
  /// In percent of the limits.
  std::size_t load() const;

private:
  std::size_t count_max_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::map<ticket, check> checks_;
  std::multimap<std::uint64_t, ticket> by_key_; // forged messages may have the id of a real one
};

} // namespace troupe::pubsub
