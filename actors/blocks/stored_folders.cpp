// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/stored_folders.hpp"

#include "actors/blocks/library.hpp"

namespace troupe::blocks {

stored_folders::stored_folders(store::value_store& values)
  : values_(&values), damage_seen_(values.forgotten()) {
  if (values.size() == 0 && values.outer_collections())
    strays_.emplace();
}

// ---- reading

/// Nothing if the file is small enough for a listing, and its first block is missing or damaged.
stored_folders::result<std::optional<bool>> stored_folders::begins_as_listing(const stored_file& file) {
  const auto about = decode_manifest(file.content);
  if (!about || about->size > folders::listing_size_max)
    return false;
  const auto first = values_->part(file.id, 0);
  if (!first || !*first)
    return first.map([](const auto&) { return std::optional<bool>{}; });
  const auto start = values_->read_all({&(*first)->entries.front().key, 1}, block_size);
  if (!start && start.error() == store::store_errc::record_damaged)
    return std::nullopt;
  return start.map(
    [](const bytes& block) { return std::optional{as_text(block).starts_with(folders::listing_head)}; });
}

stored_folders::result<bool> stored_folders::is_folder(const stored_file& file) {
  return begins_as_listing(file).map([](std::optional<bool> begins) { return begins.value_or(false); });
}

/// Nothing if the listing is incomplete or damaged. It is read part by part, and only up to its first error.
stored_folders::result<std::optional<stored_folders::listing>>
stored_folders::read_listing(const digest& file) {
  const auto known = values_->find(file);
  const auto about = known && *known ? decode_manifest((*known)->content) : std::nullopt;
  if (!about || about->size > folders::listing_size_max)
    return known.map([](const auto&) { return std::optional<listing>{}; });
  std::vector<folders::entry> entries;
  std::string text; // from the byte `first` on
  std::uint64_t first = 0;
  for (std::uint32_t number = 0; number < parts_in(*about); ++number) {
    const auto part = values_->part(file, number);
    if (!part || !*part)
      return part.map([](const auto&) { return std::optional<listing>{}; });
    std::vector<digest> keys;
    for (const auto& block : (*part)->entries)
      keys.push_back(block.key);
    const auto padded = values_->read_all(keys, block_size);
    if (!padded)
      return padded.error() == store::store_errc::record_damaged ? result<std::optional<listing>>{}
                                                                 : unexpected(padded.error());
    text += as_text(*padded).substr(0, size_of_part(*about, number));
    auto some = folders::parse_part(text, first, about->size, folders::store_kind::blocks);
    const bool is_sorted =
      some && (entries.empty() || some->entries.empty() || entries.back().name < some->entries.front().name);
    if (!is_sorted || !folders::check_limits(0, entries.size() + some->entries.size()))
      return listing{{}, false};
    std::ranges::move(some->entries, std::back_inserter(entries));
    text.erase(0, some->next - first);
    first = some->next;
  }
  return listing{std::move(entries), true};
}

stored_folders::result<stored_folders::contents> stored_folders::contents_of(const digest& folder) {
  contents found;
  std::uint64_t lines = 0;
  std::set<std::pair<digest, bool>> seen; // a listing can be an entry of both kinds
  for (std::vector<std::pair<digest, std::size_t>> open{{folder, 1}}; !open.empty();) {
    const auto [file, level] = open.back();
    open.pop_back();
    const auto read = read_listing(file);
    if (!read)
      return unexpected(read.error());
    if (!*read) {
      found.unread.push_back(file);
      continue;
    }
    if (!(*read)->is_valid || !folders::check_limits(level, lines += (*read)->entries.size())) {
      found.is_valid = false;
      break;
    }
    for (const auto& next : (*read)->entries)
      if (next.size > 0 && seen.emplace(next.hash, next.is_folder()).second) {
        found.entries.push_back({next.kind, next.size, next.hash});
        if (next.is_folder())
          open.emplace_back(next.hash, level + 1);
      }
  }
  return found;
}

stored_folders::result<bool> stored_folders::is_complete(const folders::entry& file) {
  const auto known = values_->find(file.hash);
  const auto about = known && *known ? decode_manifest((*known)->content) : std::nullopt;
  if (!about)
    return known.map([](const auto&) { return false; });
  return values_->parts_of(file.hash).map(
    [&](const auto& parts) { return parts.size() == parts_in(*about); });
}

stored_folders::result<folder_status> stored_folders::status_of(const contents& folder) {
  folder_status status{folder.entries.size()};
  for (const auto& next : folder.entries) {
    const auto is_here = is_complete(next);
    if (!is_here)
      return unexpected(is_here.error());
    status.size += std::min(next.size, ~status.size);
    status.missing += *is_here ? 0U : 1U;
  }
  return status;
}

// ---- who needs an entry

folder_table& stored_folders::whole() {
  if (std::exchange(damage_seen_, values_->forgotten()) != values_->forgotten()) {
    whole_ = {};
    strays_.reset();
  }
  return whole_;
}

void stored_folders::note_status(const stored_file& folder, const contents& listed,
                                 const folder_status& status) {
  const auto is_kept = [this](const folders::entry& one) {
    const auto known = values_->find(one.hash).value_or(std::nullopt);
    return known && (known->expires_ms == 0 || known->expires_ms == kept_for_folder);
  };
  if (folder.expires_ms == 0 && listed.is_valid && listed.unread.empty() && status.missing == 0 &&
      std::ranges::all_of(listed.entries, is_kept))
    whole().add(folder.id, listed.entries);
}

stored_folders::result<std::vector<stored_folders::stored_file>> stored_folders::loose_files() {
  auto all = read_cached();
  if (whole(); all && !strays_)
    all = values_->collections();
  for (std::size_t i = 0; all && strays_ && i < strays_->size(); ++i) {
    const auto stray = values_->find((*strays_)[i]);
    if (!stray)
      return unexpected(stray.error());
    if (*stray && (*stray)->expires_ms == kept_for_folder)
      all->push_back(**stray);
  }
  return all;
}

/// A pinned file without a name whose start cannot be read may be a folder, too.
stored_folders::result<stored_folders::contents> stored_folders::contents_if_folder(const stored_file& file) {
  return begins_as_listing(file).and_then([&](std::optional<bool> is_listing) -> result<contents> {
    if (is_listing.value_or(false))
      return contents_of(file.id);
    const bool may_list =
      !is_listing && file.expires_ms == 0 && decode_manifest(file.content).value_or(manifest{}).name.empty();
    return may_list ? contents{{}, true, {file.id}} : contents{};
  });
}

/// A listing that a pin has not reached yet keeps no entries.
bool stored_folders::has_lost_listing(const contents& folder) {
  return std::ranges::any_of(folder.unread, [&](const digest& listing) {
    const auto known = values_->find(listing).value_or(std::nullopt);
    return known && (known->expires_ms == 0 || known->expires_ms == kept_for_folder);
  });
}

void stored_folders::note_pin(const digest& file) {
  if (pins_)
    pins_->insert(file);
}

stored_folders::result<std::set<digest>> stored_folders::listed_by_pinned(const digest& except,
                                                                          bool minds_damage) {
  if (!pins_) {
    const auto all = values_->outer_collections();
    if (!all)
      return unexpected(all.error());
    pins_.emplace();
    for (const auto& file : *all)
      if (file.expires_ms == 0)
        pins_->insert(file.id);
  }
  std::set<digest> listed;
  const auto damage_before = values_->forgotten();
  for (auto at = pins_->begin(); at != pins_->end();) {
    if (whole().find(*at) != nullptr) {
      ++at;
      continue;
    }
    const auto folder = values_->find(*at).and_then([&](const auto& file) {
      return file && file->expires_ms == 0 && *at != except ? contents_if_folder(*file) : contents{};
    });
    if (!folder || (minds_damage && has_lost_listing(*folder)))
      return unexpected(folder ? store::store_errc::record_damaged : folder.error());
    if (const auto status = status_of(*folder); status && !folder->entries.empty())
      note_status({*at, 0, {}}, *folder, *status);
    for (const auto& next :
         whole().find(*at) != nullptr ? std::span<const folders::entry>{} : folder->entries)
      listed.insert(next.hash);
    const bool may_list = *at == except || !folder->entries.empty() || !folder->unread.empty();
    at = may_list ? std::next(at) : pins_->erase(at);
  }
  // New damage empties the table of whole folders, so the entries of those that were skipped are in neither.
  return values_->forgotten() == damage_before ? listed : listed_by_pinned(except, minds_damage);
}

stored_folders::result<std::vector<stored_folders::stored_file>> stored_folders::read_cached() {
  auto all = cached_.outer_files();
  if (!all)
    return all;
  std::ranges::stable_sort(*all, {}, &stored_file::expires_ms); // a folder comes before its entries
  auto& known = cached_.table();
  for (const auto& file : *all) {
    if (file.expires_ms == 0 || known.find(file.id) != nullptr || known.lists(file.id))
      continue;
    const auto folder = contents_if_folder(file);
    const auto status = folder.and_then([this](const contents& listed) { return status_of(listed); });
    if (!status)
      return unexpected(status.error());
    if (!folder->entries.empty())
      known.add(file.id, folder->entries, status->missing);
  }
  cached_.note_read(*all);
  return all;
}

// ---- changing

stored_folders::result<> stored_folders::keep(const contents& folder) {
  for (const auto& next : folder.entries) {
    const auto kept = values_->find(next.hash).and_then([&](const auto& file) {
      const bool is_cached = file && file->expires_ms != 0 && file->expires_ms != kept_for_folder;
      return is_cached ? values_->declare({file->id, kept_for_folder, file->content}) : result<>{};
    });
    if (!kept)
      return kept;
  }
  return {};
}

/// Entries go before their listings, so after a crash the same call finds the rest.
stored_folders::result<bool> stored_folders::release(const stored_file& file, std::uint64_t expires_ms,
                                                     bool deletes) {
  const auto folder = contents_if_folder(file);
  if (!folder)
    return unexpected(folder.error());
  whole().erase(file.id);
  if (!folder->unread.empty()) // The entries of a lost listing stay behind.
    strays_.reset();
  std::vector<digest> released{file.id};
  for (const auto& next : folder->entries)
    released.push_back(next.hash);
  const bool can_be_listed = released.size() > 1 || file.expires_ms == kept_for_folder ||
                             decode_manifest(file.content).value_or(manifest{}).name.empty();
  // Two damaged folders must not keep each other from being removed.
  const bool minds_damage = released.size() > 1 && !has_lost_listing(*folder);
  const bool minds_cached = deletes && released.size() > 1;
  if (const auto read = minds_cached ? read_cached() : std::vector<stored_file>{}; !read)
    return unexpected(read.error());
  for (const auto& id : released)
    cached_.erase(id);
  const auto pinned = can_be_listed ? listed_by_pinned(file.id, minds_damage) : std::set<digest>{};
  if (!pinned)
    return unexpected(pinned.error());
  const auto is_listed = [&](const digest& entry) { return pinned->contains(entry) || whole_.lists(entry); };
  if (file.expires_ms == kept_for_folder && is_listed(file.id))
    return false;
  const auto let_go = [&](const std::optional<stored_file>& known) -> result<> {
    if (!known || (known->expires_ms == 0 && known->id != file.id))
      return {};
    if (deletes && !is_listed(known->id) && !(minds_cached && cached().lists(known->id)))
      return values_->remove(known->id);
    const bool is_kept = known->expires_ms == 0 || known->expires_ms == kept_for_folder;
    const auto until = is_listed(known->id) ? kept_for_folder : expires_ms;
    return is_kept && until != known->expires_ms ? values_->declare({known->id, until, known->content})
                                                 : result<>{};
  };
  for (; !released.empty(); released.pop_back())
    if (const auto done = values_->find(released.back()).and_then(let_go); !done)
      return unexpected(done.error());
  return true;
}

} // namespace troupe::blocks
