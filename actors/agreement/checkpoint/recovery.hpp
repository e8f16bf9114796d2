// SPDX-License-Identifier: BSD-3-Clause
// Builds the memory of a replica when its node starts, from the last checkpoint and the promise log. Pure.
// See docs/protocols/brb.md, Promise records.
#pragma once

#include "actors/agreement/replica_memory.hpp"
#include "actors/agreement/types/data_types.hpp"
#include "actors/store/promise_log.hpp"
#include "actors/store/record_store.hpp"

namespace troupe::brb {

/// A node must not start if this fails, as it could contradict its promises. Two kinds of damage are
/// repaired from the other members later: deliveries, which get a line in `remarks`, and the checkpoint,
/// which is `lost` in the memory.
expected<std::shared_ptr<replica_memory>, explained>
recover(const store::opened_promises& log, store::record_store& records, const known_data_type& type,
        std::string_view network, std::vector<std::string>& remarks);

constexpr std::size_t promises_tried_max = 64; ///< by signed_network, from the start of the log

/// The first of `names` under which one of the first promises is signed, if any. The name contains the data
/// type, so this tells the type of directories that do not record it.
std::optional<std::string> signed_network(std::span<const bytes> records, std::span<const std::string> names);

} // namespace troupe::brb
