// SPDX-License-Identifier: BSD-3-Clause
// A data type whose operations have the size that a test wants: `put <bytes> <mark>`.
// It counts the applied ones.
#pragma once

#include "actors/agreement/types/data_types.hpp"

namespace troupe::test {

/// Its value is printed as `{mark: bytes, ...}`, marks ascending.
extern const known_data_type blob_type;
/// The operation that `put` prepares.
bytes blob_of(std::size_t size, std::uint64_t mark);

} // namespace troupe::test
