// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/stored_folders.hpp"

#include "actors/blocks/library.hpp"

namespace troupe::blocks {

// ---- reading

stored_folders::result<bool> stored_folders::is_folder(const stored_file& file) {
  const auto about = decode_manifest(file.content);
  if (!about || about->size > folders::listing_size_max)
    return false;
  const auto first = values_->part(file.id, 0);
  if (!first || !*first)
    return first.map([](const auto&) { return false; });
  const auto start = values_->read((*first)->entries.front().key, 0, folders::listing_head.size());
  if (!start && start.error() == store::store_errc::record_damaged)
    return false;
  return start.map([](const auto& text) { return text && as_text(*text) == folders::listing_head; });
}

/// Empty if it is incomplete or damaged.
stored_folders::result<std::string> stored_folders::read_listing(const digest& file) {
  const auto known = values_->find(file);
  const auto about = known && *known ? decode_manifest((*known)->content) : std::nullopt;
  if (!about || about->size > folders::listing_size_max)
    return known.map([](const auto&) { return std::string{}; });
  std::vector<digest> keys;
  for (std::uint32_t number = 0; number < parts_in(*about); ++number) {
    const auto part = values_->part(file, number);
    if (!part || !*part)
      return part.map([](const auto&) { return std::string{}; });
    for (const auto& block : (*part)->entries)
      keys.push_back(block.key);
  }
  const auto text = values_->read_all(keys, block_size);
  if (!text && text.error() == store::store_errc::record_damaged)
    return std::string{};
  return text.map([&](const bytes& padded) { return std::string{as_text(padded).substr(0, about->size)}; });
}

stored_folders::result<stored_folders::contents> stored_folders::contents_of(const digest& folder) {
  contents found;
  std::uint64_t lines = 0;
  std::set<std::pair<digest, bool>> seen; // a listing can be an entry of both kinds
  for (std::vector<std::pair<digest, std::size_t>> open{{folder, 1}}; !open.empty();) {
    const auto [listing, level] = open.back();
    open.pop_back();
    const auto text = read_listing(listing);
    if (!text)
      return unexpected(text.error());
    if (text->empty()) {
      found.unread.push_back(listing);
      continue;
    }
    const auto entries = folders::parse_listing(*text, folders::store_kind::blocks);
    if (!entries || !folders::check_limits(level, lines += entries->size(), 0)) {
      found.is_valid = false;
      break;
    }
    for (const auto& next : *entries)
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

/// A small file without a name that cannot be read may be a folder, too.
stored_folders::result<stored_folders::contents> stored_folders::contents_if_folder(const stored_file& file) {
  const auto lists = is_folder(file);
  if (!lists || *lists)
    return lists.and_then([&](bool) { return contents_of(file.id); });
  const auto about = decode_manifest(file.content);
  if (file.expires_ms != 0 || !about || !about->name.empty() || about->size > folders::listing_size_max)
    return contents{};
  return read_listing(file.id).map(
    [&](const std::string& text) { return text.empty() ? contents{{}, true, {file.id}} : contents{}; });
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
    const auto all = values_->collections();
    if (!all)
      return unexpected(all.error());
    pins_.emplace();
    for (const auto& file : *all)
      if (file.expires_ms == 0)
        pins_->insert(file.id);
  }
  std::set<digest> listed;
  for (auto at = pins_->begin(); at != pins_->end();) {
    const auto folder = values_->find(*at).and_then([&](const auto& file) {
      return file && file->expires_ms == 0 && *at != except ? contents_if_folder(*file) : contents{};
    });
    if (!folder || (minds_damage && has_lost_listing(*folder)))
      return unexpected(folder ? store::store_errc::record_damaged : folder.error());
    for (const auto& next : folder->entries)
      listed.insert(next.hash);
    const bool may_list = *at == except || !folder->entries.empty() || !folder->unread.empty();
    at = may_list ? std::next(at) : pins_->erase(at);
  }
  return listed;
}

stored_folders::result<std::set<digest>> stored_folders::listed_by_cached(const std::set<digest>& except) {
  auto all = values_->collections();
  if (!all)
    return unexpected(all.error());
  std::ranges::stable_sort(*all, {}, &stored_file::expires_ms); // a folder comes before its entries
  std::set<digest> listed;
  for (const auto& file : *all) {
    if (file.expires_ms == 0 || file.expires_ms == kept_for_folder || except.contains(file.id) ||
        listed.contains(file.id))
      continue;
    const auto folder = contents_if_folder(file);
    if (!folder)
      return unexpected(folder.error());
    for (const auto& next : folder->entries)
      listed.insert(next.hash);
  }
  return listed;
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
  std::vector<digest> released{file.id};
  for (const auto& next : folder->entries)
    released.push_back(next.hash);
  const bool can_be_listed = released.size() > 1 || file.expires_ms == kept_for_folder ||
                             decode_manifest(file.content).value_or(manifest{}).name.empty();
  // Two damaged folders must not keep each other from being removed.
  const bool minds_damage = released.size() > 1 && !has_lost_listing(*folder);
  const auto pinned = can_be_listed ? listed_by_pinned(file.id, minds_damage) : std::set<digest>{};
  const auto cached = deletes && released.size() > 1 ? listed_by_cached({released.begin(), released.end()})
                                                     : std::set<digest>{};
  if (!pinned || !cached)
    return unexpected(pinned ? cached.error() : pinned.error());
  if (file.expires_ms == kept_for_folder && pinned->contains(file.id))
    return false;
  const auto let_go = [&](const std::optional<stored_file>& known) -> result<> {
    if (!known || (known->expires_ms == 0 && known->id != file.id))
      return {};
    if (deletes && !pinned->contains(known->id) && !cached->contains(known->id))
      return values_->remove(known->id);
    const bool is_kept = known->expires_ms == 0 || known->expires_ms == kept_for_folder;
    const auto until = pinned->contains(known->id) ? kept_for_folder : expires_ms;
    return is_kept && until != known->expires_ms ? values_->declare({known->id, until, known->content})
                                                 : result<>{};
  };
  for (; !released.empty(); released.pop_back())
    if (const auto done = values_->find(released.back()).and_then(let_go); !done)
      return unexpected(done.error());
  return true;
}

} // namespace troupe::blocks
