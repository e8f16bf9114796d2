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

/// Whether the feed's site was removed, and the file only stays as a version of another feed.
bool user_files::was_taken_from(const digest& feed, const digest& file) const {
  const auto sites = of_.versions.feeds_of(file);
  return !sites.empty() && !std::ranges::contains(sites, feed) && !of_.versions.outlasts(sites.front(), file);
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
  const auto is_wished = [](const user_wishes& some) { return some.is_put || some.is_pinned; };
  const auto versions = of_.versions.list(site).value();
  const auto version = std::ranges::find(versions, file, &site_version::address);
  const bool is_foreign = of_.feed_pins.is_foreign(site) || of_.groups.latest_update(site) == 0;
  const bool is_users =
    version != versions.end() ? is_wished(version->wishes) : is_foreign && is_wished(wishes_for(file));
  const bool stays =
    site != digest{} && (is_users || of_.versions.outlasts(site, file) || was_taken_from(site, file));
  const auto need = stays ? removal{} : find_need(file, site, ends_claims);
  if (!need || need->needed_by != digest{} || need->lacks_copies)
    return need;
  const auto trimmed = of_.versions.trim(site, {.keep = 0, .spared = file});
  if (!trimmed)
    return unexpected(trimmed.error());
  if (!stays)
    return remove(file, ends_claims).map([](bool was_kept) { return removal{was_kept}; });
  // The record of a user's file stays, so that the same call spares the file again.
  return (is_users ? store_result<>{} : of_.versions.erase({file, site}))
    .and_then([this] { return of_.ledger.sync(); })
    .map([] { return removal{.was_kept = true}; });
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
  auto places = of_.space.dispensable(by);
  for (const auto& version : old)
    if (const auto known = of_.groups.by_file().find(version); known != of_.groups.by_file().end())
      places.append_range(known->second);
  std::vector<digest> ids;
  for (const auto& at : places)
    ids.push_back(of_.groups.all().at(at).id);
  if (!excess().and_then([&](std::uint64_t bytes) { return of_.values.audit().count_to_free(ids, bytes); }))
    return done;
  for (auto version = old.begin(); version != old.end() && is_full(done); ++version)
    done = of_.versions.drop(feed, *version).and_then(try_to_fit);
  return done;
}

} // namespace troupe::chunks
