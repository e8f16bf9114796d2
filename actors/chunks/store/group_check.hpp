// SPDX-License-Identifier: BSD-3-Clause
// Verifies the groups of a chunk store, for `troupe check` and for the laboratory. Blocking.
#pragma once

#include "actors/chunks/store/group_table.hpp"

namespace troupe::chunks {

/// Reads the chunks of the next group, and forgets those that are damaged. After the last group, it counts
/// all that is missing.
store_result<store::check_report> check_next_group(store::value_store& values, group_table& groups,
                                                   store::check_report report);
/// Empty if all is well, or else one line. `newest` is that of the bin_ledger.
std::string broken_invariant_of(store::value_store& values, const group_table& groups,
                                const bin_numbers& newest);

} // namespace troupe::chunks
