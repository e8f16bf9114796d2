// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/score.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace troupe::pubsub {
namespace {

constexpr double decay_to_zero = 0.01;

double squared_excess(double value, double threshold) {
  return value > threshold ? (value - threshold) * (value - threshold) : 0;
}

struct scoring_rule {
  bool holds;
  const char* text;
};

expected<void, explained> first_broken(std::initializer_list<scoring_rule> rules) {
  for (const auto& [holds, text] : rules)
    if (!holds)
      return unexpected(explained{text});
  return {};
}

bool is_decay(double factor) {
  return factor > 0 && factor < 1;
}

} // namespace

double decayed(double count, double decay) {
  return count * decay < decay_to_zero ? 0 : count * decay;
}

double topic_tally::deficit(const topic_scoring& with) const {
  return mesh_time > with.delivery_activation ? squared_excess(with.delivery_threshold, deliveries) : 0;
}

void topic_tally::decay(const topic_scoring& with) {
  first = decayed(first, with.first_decay);
  deliveries = decayed(deliveries, with.delivery_decay);
  failures = decayed(failures, with.failure_decay);
  invalid = decayed(invalid, with.invalid_decay);
}

void score_parts::add_topic(const topic_tally& tally, const topic_scoring& with) {
  const auto quanta = static_cast<double>(tally.mesh_time.value_or(duration{}) / with.mesh_time_quantum);
  values[p1] += with.weight * with.mesh_time_weight * std::min(quanta, with.mesh_time_cap);
  values[p2] += with.weight * with.first_weight * tally.first;
  values[p3] += with.weight * with.deficit_weight * tally.deficit(with);
  values[p3b] += with.weight * with.failure_weight * tally.failures;
  values[p4] += with.weight * with.invalid_weight * tally.invalid * tally.invalid;
}

void score_parts::set_others(double application, std::span<const std::size_t> peers_on_addresses,
                             double penalty, const peer_scoring& with) {
  double crowding = 0;
  for (const auto peers : peers_on_addresses)
    crowding += squared_excess(static_cast<double>(peers), with.colocation_threshold);
  // Adding 0 turns a negative zero into a plain one.
  values[p5] = with.application_weight * application + 0.0;
  values[p6] = with.colocation_weight * crowding + 0.0;
  values[p7] = with.penalty_weight * squared_excess(penalty, with.penalty_threshold) + 0.0;
}

double score_parts::total(const peer_scoring& with) const {
  const auto topics = values[p1] + values[p2] + values[p3] + values[p3b] + values[p4];
  return (with.topics_cap > 0 ? std::min(topics, with.topics_cap) : topics) + values[p5] + values[p6] +
         values[p7];
}

expected<void, explained> topic_scoring::check() const {
  return first_broken(
    {{weight >= 0 && mesh_time_weight >= 0 && first_weight >= 0,
      "weight, mesh_time_weight and first_weight reward a peer, so they cannot be negative"},
     {deficit_weight <= 0 && failure_weight <= 0 && invalid_weight <= 0,
      "deficit_weight, failure_weight and invalid_weight punish a peer, so they cannot be positive"},
     {is_decay(first_decay) && is_decay(delivery_decay) && is_decay(failure_decay) && is_decay(invalid_decay),
      "first_decay, delivery_decay, failure_decay and invalid_decay must be above 0 and below 1"},
     {mesh_time_quantum > duration{}, "mesh_time_quantum_ms cannot be 0"},
     {mesh_time_cap >= 0 && first_cap >= 0 && delivery_threshold >= 0,
      "mesh_time_cap, first_cap and delivery_threshold cannot be negative"},
     {delivery_threshold <= delivery_cap * delivery_decay,
      "delivery_threshold is above delivery_cap times delivery_decay, so even the best peer would owe "
      "messages"}});
}

expected<void, explained> peer_scoring::check() const {
  return first_broken(
    {{colocation_weight <= 0 && penalty_weight <= 0,
      "colocation_weight and penalty_weight punish a peer, so they cannot be positive"},
     {application_weight >= 0, "application_weight is negative, so a bad rating would reward a peer"},
     {is_decay(penalty_decay), "penalty_decay must be above 0 and below 1"},
     {colocation_threshold >= 1, "colocation_threshold is below 1, so every peer would be punished"},
     {topics_cap >= 0 && penalty_threshold >= 0, "topics_cap and penalty_threshold cannot be negative"},
     {penalty_weight == 0 || penalty_step > penalty_threshold * (1 - penalty_decay),
      "penalties decay faster than penalty_step lets them grow, so they never reach penalty_threshold"},
     {gossip_threshold <= 0, "gossip_threshold is above 0, so a new peer would get no gossip"},
     {publish_threshold <= gossip_threshold,
      "publish_threshold is above gossip_threshold, so a peer could ask for messages that it may not get"},
     {graylist_threshold <= publish_threshold,
      "graylist_threshold is above publish_threshold, so a peer that is ignored would still get messages"},
     {exchange_threshold >= 0 && opportunistic_threshold >= 0,
      "exchange_threshold and opportunistic_threshold cannot be negative"},
     {topics_cap == 0 || opportunistic_threshold <= topics_cap,
      "opportunistic_threshold is above topics_cap, so no mesh would ever be good enough"},
     {decay_interval >= std::chrono::seconds{1}, "decay_interval_ms must be at least 1000"}});
}

expected<void, explained> peer_scoring::check_free_rider(const topic_scoring& topic) const {
  // What a peer earns in other topics does not help it in this mesh, so one topic is enough to look at.
  const auto earned = topic.weight * topic.mesh_time_weight * topic.mesh_time_cap;
  const auto owed =
    topic.weight * -topic.deficit_weight * topic.delivery_threshold * topic.delivery_threshold;
  if (topic.weight * topic.deficit_weight != 0 && earned >= owed)
    return unexpected(
      explained{fmt::format("a peer that forwards nothing would stay in the mesh: its time there earns {:g}, "
                            "and its deficit costs only "
                            "{:g} (lower mesh_time_weight or mesh_time_cap, or raise delivery_threshold)",
                            earned, owed)});
  if (owed > 0 && earned > 0 && earned >= opportunistic_threshold &&
      topic.delivery_activation > std::chrono::hours{1})
    return unexpected(explained{"a peer that forwards nothing would keep a good score for more than an hour "
                                "(lower delivery_activation_ms)"});
  if (earned - owed > 0 && earned - owed >= opportunistic_threshold)
    return unexpected(explained{fmt::format(
      "a peer that forwards nothing would never be replaced: its time in the mesh earns {:g}, which reaches "
      "opportunistic_threshold, {:g} (lower mesh_time_weight or mesh_time_cap, or set deficit_weight)",
      earned, opportunistic_threshold)});
  return {};
}

} // namespace troupe::pubsub
