// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/kept_files.hpp"

#include "messages/coding/file_tree.hpp"

namespace troupe::chunks {

store_result<std::vector<kept_file>>
list_kept_files(const group_table& groups, const bin_numbers& copied, const std::optional<digest>& only,
                const std::function<store_result<std::vector<bytes>>(const std::vector<digest>&)>& read) {
  std::set<digest> addresses;
  const auto take_keys = [&](const auto& map) {
    for (auto at = only ? map.find(*only) : map.begin(); at != map.end() && (!only || at->first == *only);
         ++at)
      addresses.insert(at->first);
  };
  take_keys(groups.by_file());
  take_keys(groups.pins());
  std::vector<kept_file> files;
  for (const auto& file : addresses) {
    const auto root = read({file});
    if (!root)
      return unexpected(root.error());
    const auto shape = checked_shape(root->front());
    const auto pin = groups.pins().find(file);
    const bool is_pinned = pin != groups.pins().end();
    files.push_back({file, shape ? std::optional{shape->size} : std::nullopt, is_pinned,
                     !is_pinned || pin->second.chunks == group_table::all_chunks,
                     groups.count_above(copied, file), groups.is_bundle(file),
                     shape.value_or(tree_shape{}).parity});
  }
  return files;
}

} // namespace troupe::chunks
