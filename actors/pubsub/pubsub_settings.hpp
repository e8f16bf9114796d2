// SPDX-License-Identifier: BSD-3-Clause
// Reads and checks the `pubsub` settings, and turns them into the options of each topic. Pure.
#pragma once

#include "actors/pubsub/topic.hpp"
#include "actors/runtime/setting.hpp"
#include "messages/types/multiaddr.hpp"

#include "messages/crypto/shared_key.hpp"
#include <set>

namespace troupe::pubsub {

struct configuration {
  static std::vector<setting> settings();
  /// The error names the setting, and says what is wrong with it.
  static expected<configuration, explained> read(const section_values& values);

  topic::options options_of(const std::string& topic) const;

  topic::options all_topics;
  std::map<std::string, parameters> by_topic; ///< of those that differ
  std::map<peer_id, multiaddr> direct_peers;  ///< see member::direct
  std::set<std::string> shared_addresses;     ///< see scoreboard::options
  std::map<std::string, shared_key> keys;     ///< by topic
};

} // namespace troupe::pubsub
