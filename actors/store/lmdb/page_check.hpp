// SPDX-License-Identifier: BSD-3-Clause
// Checks a file of LMDB before LMDB reads it. LMDB has no checksums, and trusts its pages: one wrong bit can
// hide records, crash the process, or make a later commit overwrite pages that are in use. The functions
// block.
#pragma once

#include "messages/types/bytes.hpp"

#include <filesystem>
#include <functional>

namespace troupe::store::lmdb {

/// Returns whether each page of the file belongs to exactly one tree or is free, whether all trees are well
/// formed and in order, and whether `is_valid` accepts all their records. The file must only have named
/// databases without any flags, and no process may write to it meanwhile.
bool is_intact(const std::filesystem::path& file,
               const std::function<bool(byte_view key, byte_view value)>& is_valid);

/// Returns whether LMDB can safely open the file, and begin a transaction.
bool has_intact_head(const std::filesystem::path& file);
/// Like is_intact(), for a file that has all its records in the unnamed database. Other processes may write
/// to it while the caller has a read transaction, as LMDB then uses none of the checked pages again.
bool has_intact_pages(const std::filesystem::path& file);

} // namespace troupe::store::lmdb
