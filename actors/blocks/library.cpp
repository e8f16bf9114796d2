// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/library.hpp"

#include "messages/coding/block_tree.hpp"

#include <algorithm>

namespace troupe::blocks {
namespace {

using store::value_store;

/// By how many bytes the quota is exceeded once `coming` more are stored.
std::uint64_t excess(const value_store& values, std::uint64_t coming) {
  return std::max(values.used() + coming, values.quota()) - values.quota();
}

/// Those that expire first are first.
expected<std::vector<digest>, blocks_errc> cached_files(value_store& values) {
  return checked(values.outer_collections()).map([](auto all) {
    std::ranges::stable_sort(all, {}, &value_store::collection_entry::expires_ms);
    std::vector<digest> files;
    for (const auto& collection : all)
      if (collection.expires_ms > 0)
        files.push_back(collection.id);
    return files;
  });
}

} // namespace

// ---- new files

expected<void, blocks_errc> library::begin_upload(const store::upload_ticket& upload, std::uint64_t size) {
  // If deleting is not enough, the upload may still succeed, as some of its blocks may be stored already.
  if (const auto needed = size + size / 128, room = in_->room(store::writer::owner); needed > room)
    if (const auto done = make_room(needed - room, excess(*in_, size), {});
        !done && done.error() != blocks_errc::quota_exceeded)
      return done;
  uploads_.begin(upload, {in_, sha256(as_bytes("upload " + std::to_string(++last_upload_)))});
  return {};
}

expected<void, blocks_errc> library::add_to_upload(const store::upload_ticket& upload, const new_part& next) {
  auto* const writer = uploads_.find(upload);
  const auto added = writer ? writer->add(next) : unexpected(blocks_errc::restarted);
  if (!added)
    uploads_.end(upload);
  return added;
}

expected<void, blocks_errc> library::add_entries(const store::upload_ticket& upload, new_entries next) {
  auto* const writer = uploads_.find(upload);
  const auto added = writer ? writer->add(std::move(next)) : unexpected(blocks_errc::restarted);
  if (!added)
    uploads_.end(upload);
  return added;
}

expected<content_id, blocks_errc> library::finish_upload(const store::upload_ticket& upload,
                                                         const std::string& name, const std::string& type) {
  auto* const writer = uploads_.find(upload);
  uploads_.end(upload);
  if (!writer)
    return unexpected(blocks_errc::restarted);
  std::vector<digest> unfinished;
  uploads_.each([&](const file_writer& other) {
    if (&other != writer)
      unfinished.push_back(other.place());
  });
  const auto id = writer->finish(name, type, 0, [&](const digest& spared) {
    folders_.note_pin(spared);
    return checked(store::excess_with(*in_, {writer->place()}, unfinished)).and_then([&](std::uint64_t over) {
      return make_room(over, 0, spared);
    });
  });
  if (id && !writer->entries().empty())
    folders_.whole().add(id->hash, writer->entries());
  return id;
}

// ---- space

/// Deletes cached files, but nothing unless that could free both `bytes` and `possible`.
expected<void, blocks_errc> library::make_room(std::uint64_t bytes, std::uint64_t possible,
                                               const digest& but) {
  auto files = bytes + possible > 0 ? cached_files(*in_) : std::vector<digest>{};
  if (!files)
    return unexpected(files.error());
  std::erase(*files, but);
  auto count = in_->audit().count_to_free(*files, std::max(bytes, possible)).and_then([&](auto) {
    return in_->audit().count_to_free(*files, bytes);
  });
  for (std::size_t i = 0; count && i < *count; ++i)
    if (const auto done = in_->remove((*files)[i]); !done)
      count = unexpected(done.error());
  return checked(count.map([](auto) {}));
}

expected<void, blocks_errc> library::make_room_for_missing(std::uint64_t bytes, const digest& but) {
  const auto lacks_on_disk = bytes - std::min(bytes, in_->room(store::writer::peer));
  return make_room(bytes > 0 ? std::max(excess(*in_, bytes), lacks_on_disk) : 0, 0, but)
    .map_error([&](blocks_errc why) {
      return why == blocks_errc::quota_exceeded && excess(*in_, bytes) == 0 ? blocks_errc::no_space : why;
    });
}

expected<std::vector<folders::entry>, blocks_errc> library::pin_entries(const content_id& id) {
  const auto folder = status(id).and_then([&](const file_status& known) {
    return known.is_pinned ? contents_of(known) : std::optional<stored_folders::contents>{};
  });
  std::vector<folders::entry> missing;
  if (!folder || !*folder)
    return folder.map([&](const auto&) { return missing; });
  if (std::ranges::count((*folder)->unread, id.hash) > 0)
    return unexpected(blocks_errc::missing_part);
  folders_.note_pin(id.hash);
  if (!(*folder)->is_valid)
    return unexpected(blocks_errc::invalid_folder);
  std::uint64_t bytes = 0;
  for (const auto& entry : (*folder)->entries) {
    const auto known = status({content::manifest, entry.hash});
    if (known ? known->about.size != entry.size : known.error() != blocks_errc::unknown_file)
      return unexpected(known ? blocks_errc::invalid_folder : known.error());
    if (known && known->parts == known->parts_all())
      continue;
    missing.push_back(entry);
    bytes = std::min(bytes + entry.size - (known ? known->parts * part_size : 0), file_size_max);
  }
  return checked(folders_.keep(**folder))
    .and_then([&] { return make_room_for_missing(bytes, id.hash); })
    .map([&] { return missing; });
}

expected<void, blocks_errc> library::pin(const content_id& id) {
  return status(id).and_then([&](const file_status& known) {
    const auto missing =
      std::min(known.about.size, std::uint64_t{known.parts_all() - known.parts} * part_size);
    folders_.note_pin(id.hash);
    return make_room_for_missing(missing, id.hash)
      .and_then([&] { return checked(in_->declare({id.hash, 0, encode(known.about)})); })
      .and_then([&] { return sync(); });
  });
}

expected<void, blocks_errc> library::make_room_for_pin(const content_id& id) {
  return find(id).and_then(
    [&](const file& known) { return known.expires_ms == 0 ? pin(id) : expected<void, blocks_errc>{}; });
}

expected<void, blocks_errc> library::make_room_for_download(const digest& wanted, std::uint64_t size) {
  constexpr std::uint64_t margin_max = 64U << 20U;
  return checked(in_->parts_of(wanted)).and_then([&](const auto& parts) -> expected<void, blocks_errc> {
    const auto missing = size - std::min(size, parts.size() * part_size);
    const auto margin = std::min(in_->quota() / 8, margin_max);
    if (missing == 0 || make_room_for_missing(missing + margin, wanted))
      return {};
    return make_room_for_missing(missing, wanted);
  });
}

expected<void, blocks_errc> library::check_room(const manifest& of, std::uint32_t first,
                                                std::uint32_t count) {
  return checked(in_->parts_of(id_of(of).hash))
    .and_then([&](const auto& stored) -> expected<void, blocks_errc> {
      std::uint64_t missing = 0;
      for (auto number = first; number < parts_in(of) && number - first < count; ++number)
        missing += std::ranges::binary_search(stored, number) ? 0 : size_of_part(of, number);
      if (missing > 0 && excess(*in_, missing) > 0)
        return unexpected(blocks_errc::quota_exceeded);
      if (missing > in_->room(store::writer::peer))
        return unexpected(blocks_errc::no_space);
      return {};
    });
}

expected<void, blocks_errc> library::unpin(const content_id& id, std::uint64_t expires_ms) {
  return release(id, expires_ms, false).and_then([&] { return sync(); });
}

expected<void, blocks_errc> library::release(const content_id& id, std::uint64_t expires_ms, bool deletes) {
  const auto is_released = find(id).and_then([&](const file& known) {
    return folders_.release({id.hash, known.expires_ms, encode(known.about)}, expires_ms, deletes)
      .map_error([](auto why) {
        return why == store::store_errc::record_damaged ? blocks_errc::damaged_folder : errc_of(why);
      });
  });
  if (is_released && !*is_released)
    return unexpected(blocks_errc::in_pinned_folder);
  return is_released.map([](bool) {});
}

expected<std::uint64_t, blocks_errc> library::collect_garbage() {
  const auto before = in_->used();
  const auto files = cached_files(*in_);
  auto done = files.map([](const auto&) {});
  for (std::size_t i = 0; done && i < files->size(); ++i)
    done = checked(in_->remove((*files)[i]));
  return done.and_then([&] { return sync(); }).map([&] { return before - in_->used(); });
}

expected<bool, blocks_errc> library::free_space(bool thoroughly) {
  return checked(in_->compact(thoroughly || in_->room(store::writer::peer) == 0));
}

// ---- damage

/// Forgets the damaged blocks of a part, so that it is downloaded again. Returns the error for its reader.
blocks_errc library::drop_damaged(const digest& manifest_hash, std::uint32_t number) {
  damaged_.emplace_back(manifest_hash, number);
  const auto dropped = in_->drop(manifest_hash, number);
  return dropped ? blocks_errc::damaged_block : errc_of(dropped.error());
}

/// Returns whether the part is stored. Fails with damaged_block if it is dropped.
expected<bool, blocks_errc> library::verify(const file_status& known, std::uint32_t number) {
  auto part = read(known.id, number);
  if (!part)
    return part.error() == blocks_errc::missing_part || part.error() == blocks_errc::unknown_file
             ? expected<bool, blocks_errc>{false}
             : unexpected(part.error());
  if (!check_part(known.about, number, *std::move(part)))
    return unexpected(drop_damaged(known.id.hash, number));
  return true;
}

/// An incomplete entry of a folder counts as one part.
expected<void, blocks_errc> library::count_losses(store::check_report& report) {
  const auto all = list();
  const auto unreadable =
    all.and_then([this](const auto&) { return checked(in_->count_damaged_stretches()); });
  if (!unreadable)
    return unexpected(unreadable.error());
  report.unreadable = *unreadable;
  report.missing = 0;
  report.incomplete.clear();
  for (const auto& known : all->files)
    if (const auto lacks = known.parts_all() - known.parts + known.folder.value_or(folder_status{}).missing;
        known.is_pinned && lacks > 0) {
      report.missing += lacks;
      report.incomplete.push_back(known.id.hash);
    }
  return {};
}

expected<store::check_report, blocks_errc> library::check_some(store::check_report report) {
  if (report.next == decltype(report.next){} || checking_.empty()) { // checks at the same time share the list
    const auto all = all_files();
    if (!all)
      return unexpected(all.error());
    checking_ = *all;
    report.total = 0;
    for (const auto& known : checking_)
      report.total += known.parts;
  }
  const auto hash_of = [](const file_status& known) { return known.id.hash; };
  auto at = std::ranges::lower_bound(checking_, report.next.first, {}, hash_of);
  auto number = at != checking_.end() && at->id.hash == report.next.first ? report.next.second : 0;
  if (at != checking_.end() && number >= at->parts_all()) {
    ++at;
    number = 0;
  }
  report.is_complete = at == checking_.end();
  if (report.is_complete) {
    checking_ = {};
    return count_losses(report).map([&] { return std::move(report); });
  }
  report.next = {at->id.hash, number + 1};
  const auto is_stored = verify(*at, static_cast<std::uint32_t>(number));
  if (!is_stored && is_stored.error() != blocks_errc::damaged_block)
    return unexpected(is_stored.error());
  report.checked += is_stored.value_or(true) ? 1U : 0U;
  report.damaged += is_stored ? 0U : 1U;
  return report;
}

// ---- files of others

expected<void, blocks_errc> library::add_manifest(const manifest& what, std::uint64_t expires_ms) {
  const auto known = find(id_of(what)); // somebody may have put it here meanwhile, and wants to keep it
  if (known || known.error() == blocks_errc::store_failed)
    return known.map([](const auto&) {});
  return checked(in_->declare({id_of(what).hash, expires_ms, encode(what)}));
}

expected<void, blocks_errc> library::add_part(const checked_part& what) {
  if (const auto known = find({content::manifest, what.file_}); !known)
    return unexpected(known.error());
  const auto blocks = blocks_of_part(what.what_.data, what.blocks_);
  return checked(in_->put(what.file_, what.number_, joined(what.what_.path), blocks));
}

expected<void, blocks_errc> library::add_whole_entries(const std::vector<whole_entry>& entries,
                                                       std::uint64_t expires_ms) {
  std::vector<value_store::small_collection> files;
  std::size_t size = 0;
  for (const auto& entry : entries) {
    if (size + entry.content.size() > part_size) {
      if (const auto done = checked(in_->put_small(std::exchange(files, {}))); !done)
        return done;
      size = 0;
    }
    const manifest about{block_tree{std::vector{entry.block}}.root(), entry.content.size()};
    const auto id = id_of(about);
    const value_store::value block{entry.block, entry.content};
    // Somebody may have put the file here meanwhile, and wants to keep it.
    if (const auto known = find(id); known || known.error() == blocks_errc::store_failed) {
      const auto done =
        known.and_then([&](const auto&) { return checked(in_->put(id.hash, 0, {}, {&block, 1})); });
      if (!done)
        return done;
      continue;
    }
    files.push_back({{id.hash, expires_ms, encode(about)}, block});
    size += entry.content.size();
  }
  return checked(in_->put_small(files));
}

// ---- reading

expected<library::file, blocks_errc> library::find(const content_id& id) {
  auto values = in_->reader();
  return find_declared(values, id);
}

expected<file_holding, blocks_errc> library::holding(const digest& manifest_hash) {
  const content_id id{content::manifest, manifest_hash};
  const auto known = find(id);
  if (!known)
    return known.error() == blocks_errc::unknown_file ? expected<file_holding, blocks_errc>{}
                                                      : unexpected(known.error());
  return checked(in_->parts_of(id.hash)).map([&](const auto& parts) {
    return file_holding{known->about, parts};
  });
}

expected<file_status, blocks_errc> library::status(const content_id& id) {
  return find(id).and_then([&](const file& known) {
    return checked(in_->parts_of(id.hash)).map([&](const auto& parts) {
      return file_status{id, known.about, known.expires_ms >= kept_for_folder ? 0 : known.expires_ms,
                         static_cast<std::uint32_t>(parts.size()),
                         known.expires_ms == 0 || known.expires_ms == kept_for_folder};
    });
  });
}

/// Nothing if the file is no folder.
expected<std::optional<stored_folders::contents>, blocks_errc>
library::contents_of(const file_status& known) {
  const auto is_folder = checked(folders_.is_folder({known.id.hash, 0, encode(known.about)}));
  if (!is_folder || !*is_folder)
    return is_folder.map([](bool) { return std::optional<stored_folders::contents>{}; });
  return checked(folders_.contents_of(known.id.hash)).map([&](auto folder) {
    for (const auto& listing : folder.unread) // drops a damaged part, so it counts as missing and is repaired
      for (std::size_t number = 0;
           number * part_size < folders::listing_size_max && read({content::manifest, listing}, number);)
        ++number;

    return std::optional{std::move(folder)};
  });
}

/// Adds the entries of a folder to `listed`, unless that is null.
expected<file_status, blocks_errc> library::inspect(const content_id& id, std::set<digest>* listed) {
  auto known = status(id);
  if (known && (listed || known->is_pinned)) // The table of cached folders is only up to date within list().
    if (const auto* const remembered =
          (known->is_pinned ? folders_.whole() : folders_.cached()).find(id.hash)) {
      known->folder = *remembered;
      return known;
    }
  const auto folder = known.and_then([&](const file_status& found) { return contents_of(found); });
  if (!folder || !*folder)
    return folder ? known : unexpected(folder.error());
  for (std::size_t i = 0; listed && i < (*folder)->entries.size(); ++i)
    listed->insert((*folder)->entries[i].hash);
  return checked(folders_.status_of(**folder)).map([&](const folder_status& entries) {
    known->folder = entries;
    folders_.note_status({id.hash, find(id).map(&file::expires_ms).value_or(never), {}}, **folder, entries);
    return *known;
  });
}

expected<std::vector<file_status>, blocks_errc> library::all_files() {
  const auto all = checked(in_->collections());
  std::vector<file_status> files;
  for (std::size_t i = 0; all && i < all->size(); ++i)
    if (const auto known = status({content::manifest, (*all)[i].id}))
      files.push_back(*known);
    else if (known.error() != blocks_errc::unknown_file)
      return unexpected(known.error());
  return all.map([&](const auto&) { return std::move(files); });
}

expected<file_list, blocks_errc> library::list() {
  auto all = checked(folders_.loose_files());
  if (!all)
    return unexpected(all.error());
  // Most folders come before their entries then, which need not be looked at.
  std::ranges::stable_sort(*all, {}, &value_store::collection_entry::expires_ms);
  file_list listed{{}, in_->used(), in_->quota()};
  std::set<digest> entries, pins;
  std::vector<digest> strays;
  const auto is_entry = [&](const digest& file) {
    return entries.contains(file) || folders_.whole().lists(file) || folders_.cached().lists(file);
  };
  for (const auto& collection : *all) {
    if (collection.expires_ms == 0)
      pins.insert(collection.id);
    else if (is_entry(collection.id))
      continue;
    if (collection.expires_ms == kept_for_folder)
      strays.push_back(collection.id);
    if (const auto known = inspect({content::manifest, collection.id}, &entries))
      listed.files.push_back(*known);
    else if (known.error() != blocks_errc::unknown_file)
      return unexpected(known.error());
  }
  folders_.note_strays(std::move(strays));
  std::erase_if(listed.files,
                [&](const auto& known) { return is_entry(known.id.hash) && !pins.contains(known.id.hash); });
  std::ranges::sort(listed.files, {}, [](const file_status& known) { return known.id.hash; });
  return listed;
}

expected<file_part, blocks_errc> library::read(const content_id& id, std::uint64_t number) {
  auto values = in_->reader();
  if (auto part = read_stored_part(values, id, number); part || part.error() != blocks_errc::damaged_block)
    return part;
  const auto stored = checked(in_->part(id.hash, static_cast<std::uint32_t>(number)));
  if (!stored)
    return unexpected(stored.error());
  const bool is_new_damage = *stored && in_->has_all_of(**stored);
  return unexpected(is_new_damage ? drop_damaged(id.hash, static_cast<std::uint32_t>(number))
                                  : blocks_errc::missing_part);
}

expected<file_part, blocks_errc> library::read_small(const content_id& id) {
  auto values = in_->reader();
  auto part = read_small_file(values, id);
  if (part || part.error() != blocks_errc::damaged_block)
    return part;
  return read(id, 0); // It forgets the damaged block.
}

expected<part_prefix, blocks_errc> library::read_from(const content_id& id, std::uint64_t offset) {
  const auto number = offset / part_size;
  auto whole = read(id, number);
  if (whole)
    return as_prefix(*std::move(whole));
  const bool may_have_some = whole.error() == blocks_errc::damaged_block ||
                             (whole.error() == blocks_errc::missing_part && in_->has_losses());
  const auto stored = may_have_some
                        ? in_->part(id.hash, static_cast<std::uint32_t>(number)).value_or(std::nullopt)
                        : std::nullopt;
  bytes data;
  for (auto i = offset % part_size / block_size; stored && i < stored->entries.size(); ++i) {
    const auto block = in_->read_all({&stored->entries[i].key, 1}, block_size);
    if (!block)
      break;
    data.resize(i * block_size);
    data.insert(data.end(), block->begin(), block->end());
    data.resize((i + 1) * block_size);
  }
  if (data.empty())
    return unexpected(whole.error());
  return find(id).map([&](const file& known) {
    data.resize(std::min<std::uint64_t>(data.size(), size_of_part(known.about, number)));
    const bool ends_file = number * part_size + data.size() == known.about.size;
    return part_prefix{std::move(data), ends_file};
  });
}

// ---- for peers

expected<content_id, blocks_errc> library::resolve(const digest& alias, const peer_id& asker) {
  const auto alike = checked(in_->collections(byte_view{alias}.first(sizeof(prefix_of(alias)))));
  if (!alike)
    return unexpected(alike.error());
  for (const auto& candidate : *alike)
    if (alias_of(candidate.id, asker) == alias)
      return content_id{content::manifest, candidate.id};
  return unexpected(blocks_errc::unknown_file);
}

expected<file_holding, blocks_errc> library::holding_for(const digest& alias, const peer_id& asker) {
  const auto id = resolve(alias, asker);
  if (!id && id.error() == blocks_errc::unknown_file)
    return file_holding{};
  return id.and_then([&](const content_id& found) { return holding(found.hash); });
}

expected<file_part, blocks_errc> library::read_for(const digest& alias, const peer_id& asker,
                                                   std::uint64_t number, bool is_small) {
  return resolve(alias, asker).and_then([&](const content_id& id) {
    return is_small ? read_small(id) : read(id, number);
  });
}

// ---- deleting

expected<void, blocks_errc> library::remove(const content_id& id, std::uint64_t expires_ms) {
  return release(id, expires_ms, true).and_then([&] {
    return checked(in_->sync(store::sync_scope::log)); // a full disk may have no room for the index
  });
}

expected<void, blocks_errc> library::sync() {
  return checked(in_->sync());
}

expected<bool, blocks_errc> library::tidy(std::uint64_t wall_ms) {
  const auto expired = in_->expire(wall_ms);
  const auto freed = in_->compact(); // in any case, as deleting needs some room on the disk
  return checked(expired || (freed && *freed) ? freed : unexpected(expired.error()));
}

std::string library::broken_invariant() {
  const auto is_too_long = [](const file_status& each) { return each.parts > each.parts_all(); };
  const auto all = all_files().value_or(std::vector<file_status>{});
  return std::ranges::any_of(all, is_too_long) ? "a file has too many parts" : in_->broken_invariant();
}

} // namespace troupe::blocks
