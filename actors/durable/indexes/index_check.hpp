// SPDX-License-Identifier: BSD-3-Clause
// Finds the indexes whose code a new build has changed, by working out the values of all stored actors
// (docs/guides/indexes.md, "Changing an index"). The function blocks, and runs the code of the user on the
// caller's thread.
#pragma once

#include "actors/durable/catalog.hpp"

namespace troupe::durable {

/// Sets kind::index::since, so that the unchanged indexes answer during an upgrade. Fails if an index has
/// changed, but the version of its kind has not risen. The kinds must have passed fit_kinds().
expected<void, catalog_error> fit_indexes(std::vector<kind>& kinds, actor_store& store, bool is_new_build);

} // namespace troupe::durable
