// SPDX-License-Identifier: BSD-3-Clause
// Who uses the topics of this node, and how. It outlives restarts of the actors. Thread-safe.
#pragma once

#include "actors/pubsub/scoreboard.hpp"
#include "actors/pubsub/topic.hpp"
#include "actors/runtime/subscription.hpp"

namespace troupe::pubsub {

/// Called for each message, on a thread of the runtime. Must not block it.
using message_handler = std::function<void(const message_ptr&)>;
/// `from` is the peer that sent the message, which need not be its author. For an own message it is this
/// node. Must call `done` once, from any thread, within parameters::check_within.
using validator =
  std::function<void(const message_ptr&, const peer_id& from, std::function<void(verdict)> done)>;

/// The arguments of a validator.
struct validation {
  message_ptr message;
  peer_id from;
  std::function<void(verdict)> done;
};
/// A validator that gets all messages that became ready together, in one call.
using batch_validator = std::function<void(const std::vector<validation>&)>;

struct topic_users {
  handler_list<message_handler> subscribers;
  handler_list<batch_validator> validators;
  bool empty() const { return subscribers.empty() && validators.empty(); }
};

/// Options of a topic that differ from the settings of the node.
struct topic_choice {
  bool with_signatures;
  parameters with;
};

class users_by_topic {
public:
  void choose(const std::string& topic, const topic_choice& how) {
    const std::lock_guard hold{guard_};
    choices_.insert_or_assign(topic, how);
  }
  std::optional<topic_choice> choice_for(const std::string& topic) const {
    const std::lock_guard hold{guard_};
    const auto known = choices_.find(topic);
    return known == choices_.end() ? std::nullopt : std::optional{known->second};
  }
  /// The users of a topic, who may be none.
  std::shared_ptr<topic_users> of(const std::string& topic) {
    const std::lock_guard hold{guard_};
    auto& known = all_[topic];
    if (!known)
      known = std::make_shared<topic_users>();
    return known;
  }
  /// An upper bound for the number of topics that have users. used() lowers it.
  std::size_t size() const {
    const std::lock_guard hold{guard_};
    return all_.size();
  }
  /// The topics that have users.
  std::vector<std::string> used() {
    const std::lock_guard hold{guard_};
    std::erase_if(all_, [](const auto& one) { return one.second.use_count() == 1 && one.second->empty(); });
    std::vector<std::string> names;
    for (const auto& [name, users] : all_)
      if (!users->empty())
        names.push_back(name);
    return names;
  }

  handler_list<peer_rating> ratings; ///< they count for all topics

private:
  mutable std::mutex guard_;
  std::map<std::string, std::shared_ptr<topic_users>> all_;
  std::map<std::string, topic_choice> choices_;
};

} // namespace troupe::pubsub
