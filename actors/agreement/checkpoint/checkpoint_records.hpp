// SPDX-License-Identifier: BSD-3-Clause
// The checkpoint in the record store, and which promises are still needed after it. Pure.
#pragma once

#include "actors/agreement/checkpoint/stable_checkpoint.hpp"
#include "actors/store/record_store.hpp"

#include <functional>

namespace troupe::brb {

/// The records that store this checkpoint in place of the last one.
std::vector<store::record_change> records_of(const stable_checkpoint& what);

/// The proof without the state. Null: there is none yet.
expected<checkpoint_ptr, explained> read_proof(store::record_store& from);
/// Empty if there is none yet. The error says what is damaged.
expected<stable_checkpoint, explained> read_checkpoint(store::record_store& from);
/// An error that says why the stored checkpoint cannot be used.
unexpected<explained> unusable_checkpoint(std::string_view why);

/// False for what the checkpoint replaces: locks and deliveries of slots it covers, and records of earlier
/// checkpoints. The same holds for the ids of the slots before `ids_from`, and for those of earlier keys
/// unless `keeps_inherited` is set. Other promises stay for ever.
std::function<bool(byte_view record)> still_binding(delivered_vector covered, std::uint64_t ids_from = 0,
                                                    bool keeps_inherited = true);

} // namespace troupe::brb
