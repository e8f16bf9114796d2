// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/cached_folders.hpp"

#include <algorithm>

namespace troupe::blocks {

void cached_folders::take_changes() {
  const auto changed = values_->take_changed();
  const bool has_new_damage = std::exchange(damage_seen_, values_->forgotten()) != values_->forgotten();
  const auto is_remembered = [this](const digest& file) {
    return table_.find(file) != nullptr || table_.lists(file);
  };
  if (has_new_damage || !changed || std::ranges::any_of(*changed, is_remembered)) {
    table_ = {};
    others_.reset();
  } else if (others_) {
    others_->insert_range(*changed);
  }
}

expected<cached_folders::stored_files, store::store_errc> cached_folders::outer_files() {
  take_changes();
  if (!others_)
    return values_->outer_collections();
  stored_files files;
  for (const auto& id : *others_) {
    const auto file = values_->find(id);
    if (!file)
      return unexpected(file.error());
    if (*file && (*file)->expires_ms != store::value_index::nested)
      files.push_back(**file);
  }
  return files;
}

void cached_folders::note_read(const stored_files& files) {
  others_.emplace();
  for (const auto& file : files)
    if (file.expires_ms == 0 || !table_.lists(file.id))
      others_->insert(file.id);
}

void cached_folders::erase(const digest& folder) {
  if (table_.find(folder) != nullptr)
    others_.reset();
  table_.erase(folder);
}

} // namespace troupe::blocks
