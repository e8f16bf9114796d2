// SPDX-License-Identifier: BSD-3-Clause
// Copies all durable actors from one store to another, for `durable copy` (docs/durable-actors.md, "In
// PostgreSQL"). Blocking.
#pragma once

#include "actors/durable/store/actor_store.hpp"

#include <functional>

namespace troupe::durable {

/// The catalog has this record while a copy into the store is incomplete. No kind can have such a name.
constexpr auto unfinished_copy_key = "!unfinished copy";

/// No process may use either store. The target must be empty, or hold an unfinished copy, which is replaced.
/// `owner` is unique to this run. `progress` gets the bytes of each record. Returns the number of actors.
expected<std::uint64_t, explained> copy_store(actor_store& source, actor_store& target,
                                              const std::string& owner,
                                              const std::function<void(std::size_t)>& progress);

} // namespace troupe::durable
