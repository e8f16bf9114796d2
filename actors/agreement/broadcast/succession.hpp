// SPDX-License-Identifier: BSD-3-Clause
// Keeps the old and the new key of a member from spending the same money. A member echoes the first slot of a
// new key only when it knows no open slot of the old one, and then echoes no further slot of the old one. Two
// quorums share a correct member, so the old key has no slot that the new one has overlooked. Pure. See
// docs/protocols/brb.md, "New keys".
#pragma once

#include "actors/agreement/sync/lock_import.hpp"

namespace troupe::brb {

/// The earlier keys that must have no open slot before the first one of `key`. Empty once that is delivered.
std::vector<peer_id> keys_to_settle(const peer_id& key, const replica_memory& memory);
/// Returns false while this node knows an undelivered slot of any of keys_to_settle(), or still imports their
/// locks.
bool has_settled_before(const peer_id& key, const replica_memory& memory, const lock_import& imports);
/// Whether a key that has replaced this one may have a slot already.
bool may_be_superseded(const peer_id& key, const replica_memory& memory, const lock_import& imports);
/// The highest slot that an answer names.
std::uint64_t last_slot_in(const lock_answer& what);

} // namespace troupe::brb
