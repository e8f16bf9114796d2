// SPDX-License-Identifier: BSD-3-Clause
// Keeps a turn from writing all open flows of its actor. An actor with many flows has a second record, its
// flow list, which holds each flow's flow_mode, its timer, and the user who began it. The actor's own record
// then has only the flows that have changed since the list was written. A loaded actor has all its flows.
#pragma once

#include "actors/durable/flows/flow_records.hpp"

namespace troupe::durable {

constexpr char flow_list_prefix = 'l';
/// An actor with at most so many flows has no list, as loading one takes a further job of the store.
constexpr std::size_t inline_flows_max = 32;

inline std::string flow_list_key(const std::string& actor_key) {
  return flow_list_prefix + actor_key;
}

// Call these with each change of a flow's mode or of a timer, or the list would restore the old value.
void note_changed_flow(state_record& actor, std::uint64_t id);
void note_changed_timer(state_record& actor, std::string_view name);

/// Adds the actor's record to `changes`, and its flow list if the list is due. Returns the record's size.
std::size_t write_actor(std::string key, state_record& actor, record_changes& changes);
/// Completes a decoded record that has a flow list. Returns false if the list is damaged or empty.
[[nodiscard]] bool add_flow_list(state_record& actor, const std::string& list);
/// Returns about how large the actor's flow list is.
inline std::size_t flow_list_bytes(const state_record& actor) {
  constexpr std::size_t flow_and_timer_bytes = 80;
  return actor.has_flow_list ? flow_and_timer_bytes * actor.flows.size() : 0;
}

} // namespace troupe::durable
