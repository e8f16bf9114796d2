// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/user_files.hpp"

#include "messages/codec/folder_listing.hpp"

namespace troupe::chunks {

// ---- what is kept

user_wishes user_files::wishes_for(const digest& file) const {
  const auto pin = of_.groups.pins().find(file);
  return {!of_.groups.of_file(file, group_table::role::own).empty(),
          pin != of_.groups.pins().end() && !pin->second.is_for_feeds};
}

bool user_files::is_in_use(const digest& feed, const digest& file) {
  const auto latest = of_.feeds.latest(feed);
  return !latest || overlay_file_in(*latest) == file || of_.feed_pins.needs(file);
}

/// Whether the feed's site was removed, and the file only stays as a version of other feeds.
bool user_files::was_taken_from(const digest& feed, const digest& file) const {
  const auto sites = of_.versions.feeds_of(file);
  return !sites.empty() && !std::ranges::contains(sites, feed);
}

store_result<site_keeping> user_files::keeps_site(const digest& feed) {
  if (of_.feed_pins.contains(feed) || of_.groups.latest_update(feed) == 0)
    return site_keeping{of_.feed_pins.contains(feed)};
  return of_.feeds.latest(feed).map([&](const feed_update& latest) -> site_keeping {
    const auto path = folders::path_in_update(latest.content).value_or("");
    const auto file = folders::file_address::parse(folders::split_path(path).first);
    if (file && file->store == folders::store_kind::blocks)
      return {false, file->hash};
    return {!file || (is_listed(file->hash) && !was_taken_from(feed, file->hash))};
  });
}

// ---- removing

/// The claims end after the chunks are gone. After a crash in between, the copies stay, and the same call
/// ends them. A version stays listed until then, so that the next `publish` makes that call.
store_result<bool> user_files::remove(const digest& file, bool ends_claims) {
  if (!is_listed(file) && !of_.claims.has(file))
    return of_.versions.forget(file).map([] { return false; });
  return of_.space.give_up(file, ends_claims)
    .and_then([&] { return ends_claims ? store_result<>{} : of_.claims.forget(file); })
    .and_then([&] {
      of_.claims.end(file);
      return of_.versions.forget(file);
    })
    .and_then([&] { return of_.ledger.sync(); })
    .map([] { return true; });
}

store_result<removal> user_files::find_need(const digest& file, const digest& site, bool ends_claims) {
  const auto pins = of_.feed_pins.list();
  const auto own = of_.feeds.latest_of_own();
  if (!pins || !own)
    return unexpected(pins ? own.error() : pins.error());
  for (const auto& pin : *pins)
    if ((pin.content == file || pin.complete == file) && pin.feed != site)
      return removal{.needed_by = pin.feed, .is_pinned = true};
  for (const auto& [feed, number, latest] : *own)
    if (ends_claims && latest && overlay_file_in(*latest) == file && feed != site &&
        !was_taken_from(feed, file))
      return removal{.needed_by = feed};
  return removal{.lacks_copies = !ends_claims && of_.claims.has_lapsed(file)};
}

store_result<removal> user_files::remove_unless_needed(const digest& file, const digest& site,
                                                       bool ends_claims) {
  if (file == digest{})
    return removal{};
  const auto wishes = wishes_for(file);
  const bool stays = of_.versions.outlasts(site, file) ||
                     (of_.feed_pins.is_foreign(site) && (wishes.is_put || wishes.is_pinned));
  const auto need = stays ? removal{} : find_need(file, site, ends_claims);
  if (!need || need->needed_by != digest{} || need->lacks_copies)
    return need;
  return of_.versions.trim(site, {.keep = 0, .spared = file})
    .and_then([&](const auto&) {
      return stays ? of_.versions.erase({file, site}).and_then([&] { return of_.ledger.sync(); }).map([] {
        return true;
      })
                   : remove(file, ends_claims);
    })
    .map([](bool was_kept) { return removal{was_kept}; });
}

store_result<> user_files::make_room(const digest& file, const digest& feed, store::writer by,
                                     const std::function<store_result<std::uint64_t>()>& excess) {
  const auto try_to_fit = [&] {
    return excess().and_then([&](std::uint64_t bytes) { return of_.space.make_room(bytes, by); });
  };
  const auto is_full = [](const store_result<>& done) {
    return !done && done.error() == store::store_errc::quota_exceeded;
  };
  auto done = try_to_fit();
  if (!is_full(done) || feed == digest{})
    return done;
  auto old = of_.versions.dispensable(feed);
  std::erase(old, file);
  const std::set may_go(std::from_range, old);
  std::vector<digest> ids;
  for (const auto& [at, group] : of_.groups.all())
    if (group.use == group_table::role::held || may_go.contains(group.file))
      ids.push_back(group.id);
  if (!excess().and_then([&](std::uint64_t bytes) { return of_.values.audit().count_to_free(ids, bytes); }))
    return done;
  for (auto version = old.begin(); version != old.end() && is_full(done); ++version)
    done = of_.versions.drop(feed, *version).and_then(try_to_fit);
  return done;
}

} // namespace troupe::chunks
