// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/folder_table.hpp"

#include "messages/codec/packed.hpp"

namespace troupe::blocks {

void folder_table::add(const digest& folder, std::span<const folders::entry> entries, std::uint64_t missing) {
  erase(folder);
  std::vector<std::pair<std::uint64_t, std::uint64_t>> sizes;
  sizes.reserve(entries.size());
  for (const auto& one : entries)
    sizes.emplace_back(unpacker{one.hash}.u64(), one.size);
  std::ranges::sort(sizes);
  sizes.erase(std::ranges::unique(sizes).begin(), sizes.end());
  auto& known = folders_[folder];
  known.status = {sizes.size(), 0, std::min<std::uint64_t>(missing, sizes.size())};
  known.entries.reserve(sizes.size());
  for (const auto& [start, size] : sizes) {
    known.status.size += std::min(size, ~known.status.size);
    known.entries.push_back(start);
    ++*listers_.try_emplace(start).first;
  }
}

void folder_table::erase(const digest& folder) {
  const auto gone = folders_.extract(folder);
  if (!gone)
    return;
  for (const auto start : gone.mapped().entries)
    if (--*listers_.try_emplace(start).first == 0)
      listers_.erase(start);
  listers_.shrink_if_sparse();
}

const folder_status* folder_table::find(const digest& folder) const {
  const auto known = folders_.find(folder);
  return known == folders_.end() ? nullptr : &known->second.status;
}

bool folder_table::lists(const digest& entry) const {
  return listers_.contains(unpacker{entry}.u64());
}

} // namespace troupe::blocks
