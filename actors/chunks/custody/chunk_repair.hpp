// SPDX-License-Identifier: BSD-3-Clause
// Computes a chunk that no node has from the other chunks of its parity group, or a root from its copies.
// An insurer tries that before it signs that a chunk is missing. Pure.
#pragma once

#include "actors/chunks/files/file_reader.hpp"

namespace troupe::chunks::custody {

/// `parent` is the chunk above the lost one, and may be empty or false. The error is `not_found` only if all
/// nodes that were asked have answered. Calls back once.
void repair_chunk(const chunk_source& from, const digest& address, byte_view parent,
                  const std::function<void(found_chunk)>& done);

} // namespace troupe::chunks::custody
