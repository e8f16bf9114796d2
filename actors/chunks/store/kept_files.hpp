// SPDX-License-Identifier: BSD-3-Clause
// The list of the files that were put or pinned in a chunk store, as `troupe ls` shows it. Blocking.
#pragma once

#include "actors/chunks/store/group_table.hpp"

namespace troupe::chunks {

/// A file that was put or pinned here.
struct kept_file {
  digest address;
  std::optional<std::uint64_t> size; ///< empty while the file's first chunk is not here
  bool is_pinned;
  bool is_complete;        ///< false while a pinned file still lacks chunks
  std::uint64_t only_here; ///< an estimate of the file's chunks that no connected peer has
  bool is_folder = false;  ///< for a folder, `size` is the size of the folder's listing
  std::uint8_t parity = 0;
};

/// Lists all kept files, or the file `only`. `read` works like chunk_store::read.
store_result<std::vector<kept_file>>
list_kept_files(const group_table& groups, const bin_numbers& copied, const std::optional<digest>& only,
                const std::function<store_result<std::vector<bytes>>(const std::vector<digest>&)>& read);

} // namespace troupe::chunks
