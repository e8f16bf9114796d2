// SPDX-License-Identifier: BSD-3-Clause
// Answers a query from the store, by merging the entries of all shards (docs/protocols/durable.md,
// "Indexes").
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/indexes/index_records.hpp"

namespace troupe::durable {

/// Blocks while `store` reads. `asked` comes from index_query::request(). Fails with `unavailable` if the
/// store cannot be read, or if a shard has not filled the index for this version of the kind.
expected<found_keys, call_error> search_index(const std::vector<kind>& kinds, std::size_t shards,
                                              const letter& asked, frozen_store& store);

} // namespace troupe::durable
