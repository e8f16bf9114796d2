// SPDX-License-Identifier: BSD-3-Clause
// Remembers what some folders list, so that `ls` and `rm` need not read them again. The table is only in
// memory, with about 25 bytes for each entry. Single-threaded.
#pragma once

#include "actors/runtime/hash_map.hpp"
#include "messages/codec/folder_listing.hpp"

#include <map>

namespace troupe::blocks {

/// What the stored listings of a folder tell. Equal entries count once, and empty files not at all.
struct folder_status {
  std::uint64_t entries = 0;
  std::uint64_t size = 0;    ///< bytes of these
  std::uint64_t missing = 0; ///< entries that are not complete here
};

class folder_table {
public:
  /// An entry may occur several times.
  void add(const digest& folder, std::span<const folders::entry> entries, std::uint64_t missing = 0);
  void erase(const digest& folder);
  /// Null if the table lacks the folder.
  const folder_status* find(const digest& folder) const;
  /// It compares 8 bytes of the hash. A false match only keeps a file for longer.
  bool lists(const digest& entry) const;

private:
  struct known_folder {
    folder_status status;
    std::vector<std::uint64_t> entries;
  };

  std::map<digest, known_folder> folders_;
  hash_map<std::uint64_t, std::uint32_t> listers_; ///< by entry: how many folders list it
};

} // namespace troupe::blocks
