// SPDX-License-Identifier: BSD-3-Clause
// What users can see of a topic. Pure.
#pragma once

#include "actors/pubsub/scoreboard.hpp"
#include "actors/pubsub/topic.hpp"

namespace troupe::pubsub {

struct topic_report {
  std::string name;
  bool subscribed = false;     ///< by this node
  std::size_t subscribers = 0; ///< connected peers that have subscribed
  /// Of topics that this node uses: those of them that it can send to.
  std::vector<topic::peer_state> peers = {};
};
using topic_reports = std::vector<topic_report>; // sorted by name
using score_reports = std::vector<score_report>;

/// The answer of the HTTP API (docs/reference/http-api.md). `self` is this node.
std::string topics_json(const peer_id& self, const topic_reports& all, const score_reports& scores = {},
                        bool is_scoring = true);
/// A line for the console.
std::string line_of(const topic_report& one);

} // namespace troupe::pubsub
