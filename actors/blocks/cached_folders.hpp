// SPDX-License-Identifier: BSD-3-Clause
// Remembers what the cached folders list, so that `ls` and `rm` need not look at their entries again. It
// forgets all of them when the store changes one of these folders or entries. Blocking. Single-threaded.
#pragma once

#include "actors/blocks/folder_table.hpp"
#include "actors/store/segments/value_store.hpp"

#include <set>

namespace troupe::blocks {

class cached_folders {
public:
  using stored_files = std::vector<store::value_store::collection_entry>;

  explicit cached_folders(store::value_store& values) : values_(&values) {}

  /// Returns the outer collections of the store. Most entries of the remembered folders are left out.
  expected<stored_files, store::store_errc> outer_files();
  /// Call it with the result of outer_files(), once the table has all the folders among these files.
  void note_read(const stored_files& files);
  void erase(const digest& folder);
  folder_table& table() { return table_; }

private:
  void take_changes();

  store::value_store* values_;
  folder_table table_;
  /// Has all outer collections but the cached entries of `table_`. Nothing: only the store can tell them.
  std::optional<std::set<digest>> others_;
  std::uint64_t damage_seen_ = 0;
};

} // namespace troupe::blocks
