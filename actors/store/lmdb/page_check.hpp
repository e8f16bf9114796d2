// SPDX-License-Identifier: BSD-3-Clause
// Checks a file of LMDB before LMDB reads it. LMDB has no checksums, and trusts its pages: one wrong bit can
// hide records, crash the process, or make a later commit overwrite pages that are in use. The function
// blocks, and no process may write to the file meanwhile.
#pragma once

#include "messages/types/bytes.hpp"

#include <filesystem>
#include <functional>

namespace troupe::store::lmdb {

/// Returns whether each page of the file belongs to exactly one tree or is free, whether all trees are well
/// formed and in order, and whether `is_valid` accepts all their records. The file must only have named
/// databases without any flags.
bool is_intact(const std::filesystem::path& file,
               const std::function<bool(byte_view key, byte_view value)>& is_valid);

} // namespace troupe::store::lmdb
