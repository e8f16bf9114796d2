// SPDX-License-Identifier: BSD-3-Clause
// Opens the value store of a service in the node's data directory. Blocking.
#pragma once

#include "actors/store/segments/value_store.hpp"
#include "messages/types/peer_id.hpp"

#include <filesystem>

namespace troupe::store {

constexpr std::uint64_t memory_quota_max = 1u << 30; ///< bytes, for nodes without a data directory

/// `folder`: where the values are; empty: in memory. `log`: used in place of the folder, if it is not null.
/// The error is one line for the user.
expected<value_store::opened, explained> open_values(const std::filesystem::path& folder,
                                                     std::shared_ptr<storage> log, const peer_id& identity,
                                                     value_store::options how);

} // namespace troupe::store
