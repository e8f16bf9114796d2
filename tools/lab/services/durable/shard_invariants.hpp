// SPDX-License-Identifier: BSD-3-Clause
// What must be true of the records of one shard of durable actors, in its memory and in the store
// (docs/protocols/durable.md, "Records"). Each function returns what is wrong, or an empty text. No record
// may be damaged. They keep no state, so any thread may call them.
#pragma once

#include "actors/durable/store/actor_store.hpp"

#include <set>

namespace troupe::durable {
class shard_data;
} // namespace troupe::durable

namespace troupe::lab {

/// For the records that a shard has loaded, with its changes that are not committed yet.
std::string contradiction_in(const durable::shard_data& data);
/// For the stored records. Each commit must leave them consistent, as the process may end right after it. No
/// commit may happen during this call.
std::string contradiction_in(durable::actor_store& store, durable::shard_id shard);

/// Compares the index entries among these records of a shard with those that its states should have.
std::string contradiction_in_indexes(const decltype(durable::record_page::records)& records);

/// Moves each flow list into the record of its actor. Returns false if a list is missing or left over.
bool merge_flow_lists(decltype(durable::record_page::records)& records);
/// Compares the flows among all records of a shard with their journals, their actors' lists and the head's
/// counts.
std::string contradiction_in_flows(const decltype(durable::record_page::records)& records);

/// Returns the keys of the shard's tasks, without those whose steps a flow has cancelled.
std::set<std::string> uncancelled_tasks_in(durable::actor_store& store, durable::shard_id shard);

} // namespace troupe::lab
