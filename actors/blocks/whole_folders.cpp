// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/whole_folders.hpp"

#include "messages/codec/packed.hpp"

namespace troupe::blocks {

void whole_folders::add(const digest& folder, std::span<const folders::entry> entries) {
  erase(folder);
  std::vector<std::pair<std::uint64_t, std::uint64_t>> sizes;
  sizes.reserve(entries.size());
  for (const auto& one : entries)
    sizes.emplace_back(unpacker{one.hash}.u64(), one.size);
  std::ranges::sort(sizes);
  sizes.erase(std::ranges::unique(sizes).begin(), sizes.end());
  auto& known = folders_[folder];
  known.status.entries = sizes.size();
  known.entries.reserve(sizes.size());
  for (const auto& [start, size] : sizes) {
    known.status.size += size;
    known.entries.push_back(start);
    ++*listers_.try_emplace(start).first;
  }
}

void whole_folders::erase(const digest& folder) {
  const auto gone = folders_.extract(folder);
  if (!gone)
    return;
  for (const auto start : gone.mapped().entries)
    if (--*listers_.try_emplace(start).first == 0)
      listers_.erase(start);
  listers_.shrink_if_sparse();
}

const folder_status* whole_folders::find(const digest& folder) const {
  const auto known = folders_.find(folder);
  return known == folders_.end() ? nullptr : &known->second.status;
}

bool whole_folders::lists(const digest& entry) const {
  return listers_.contains(unpacker{entry}.u64());
}

} // namespace troupe::blocks
