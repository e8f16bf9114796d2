// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/flow_list.hpp"

namespace troupe::durable {
namespace {

/// Stands for a timer that is named like that of a flow, which a kind may have set before it had flows.
constexpr std::uint64_t no_flow = 0;

/// Each write repeats the changed flows, and a new list repeats all flows. This limit makes the sum smallest.
bool needs_new_list(const state_record& actor) {
  const auto changed = actor.changed_flows.size();
  return !actor.has_flow_list || changed * changed > 2 * actor.flows.size() ||
         actor.changed_flows.contains(no_flow);
}

std::string encode_flow_list(const state_record& actor) {
  state_record list{.timers = actor.timers, .flows = actor.flows, .flow_origins = actor.flow_origins};
  std::erase_if(list.timers, [](const auto& timer) { return !is_flow_timer(timer.first); });
  return encode(list);
}

std::string encode_without_listed_flows(const state_record& actor) {
  state_record own{actor.state, actor.version, timers_without_flows(actor), actor.collections, actor.indexed};
  own.has_flow_list = true;
  own.changed_flows = actor.changed_flows;
  const auto copy = [](const auto& from, const auto& key, auto& to) {
    if (const auto found = from.find(key); found != from.end())
      to.insert(to.end(), *found);
  };
  for (const auto id : actor.changed_flows) {
    copy(actor.flows, id, own.flows);
    copy(actor.flow_origins, id, own.flow_origins);
    copy(actor.timers, flow_timer_name(id), own.timers);
  }
  return encode(own);
}

} // namespace

void note_changed_flow(state_record& actor, std::uint64_t id) {
  if (actor.has_flow_list)
    actor.changed_flows.insert(id);
}

void note_changed_timer(state_record& actor, std::string_view name) {
  if (!actor.has_flow_list || !is_flow_timer(name))
    return;
  const auto id = flow_id_in(name.substr(flow_timer_prefix.size()));
  note_changed_flow(actor, name == flow_timer_name(id) ? id : no_flow);
}

std::size_t write_actor(std::string key, state_record& actor, record_changes& changes) {
  const bool has_many = actor.flows.size() > inline_flows_max;
  if (has_many ? needs_new_list(actor) : actor.has_flow_list) {
    changes[flow_list_key(key)] = has_many ? std::optional{encode_flow_list(actor)} : std::nullopt;
    actor.has_flow_list = has_many;
    actor.changed_flows.clear();
  }
  if (!has_many)
    return write_record(std::move(key), actor, changes);
  return changes[std::move(key)].emplace(encode_without_listed_flows(actor)).size();
}

bool add_flow_list(state_record& actor, const std::string& list) {
  auto listed = decode<state_record>(list);
  if (!listed || listed->flows.empty())
    return false;
  for (const auto id : actor.changed_flows) {
    listed->flows.erase(id);
    listed->flow_origins.erase(id);
    listed->timers.erase(flow_timer_name(id));
  }
  for (const auto& each : listed->flows)
    actor.flows.insert(each);
  for (const auto& each : listed->flow_origins)
    actor.flow_origins.insert(each);
  actor.timers.merge(listed->timers);
  return true;
}

} // namespace troupe::durable
