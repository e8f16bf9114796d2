// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/group_table.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/packed.hpp"
#include "messages/coding/file_tree.hpp"

#include <algorithm>

namespace troupe::chunks {

static digest pin_id(digest root) {
  root[0] = pin_kind;
  return root;
}

digest group_table::id_for(const place& number) {
  digest id{group_kind, static_cast<std::uint8_t>(number.first)};
  for (std::size_t i = 0; i < 8; ++i)
    id[2 + i] = static_cast<std::uint8_t>(number.second >> (56 - 8 * i));
  return id;
}

void group_table::load(const std::vector<store::value_store::collection_entry>& collections) {
  bin_numbers counts{}, seen{};
  for (const auto& [id, expires, content] : collections) {
    if (id[0] == pin_kind) { // pins are listed after groups; a pin that has lost a group starts again
      unpacker fields{content};
      digest root{};
      std::ranges::copy(fields.raw(root.size()), root.begin());
      const auto chunks = fields.u64();
      pins_[root].chunks = of_file(root, role::pinned).size() >= fields.u64() ? chunks : 0;
      pins_[root].was_complete = (!fields.done() && fields.u8() != 0) || chunks == all_chunks;
      pins_[root].is_for_feeds = !fields.done() && fields.u8() != 0;
    }
    if (id[0] != group_kind)
      continue;
    place at{std::min<std::size_t>(id[1], bin_count - 1), 0};
    for (std::size_t i = 0; i < 8; ++i)
      at.second = at.second << 8 | id[2 + i];
    group found{id, at.second + chunks_max - 1};
    // The release 01d6d71 wrote no fields for a held group, one for a pinned one, and two for an own one.
    unpacker fields{content};
    if (!content.empty()) {
      std::ranges::copy(fields.raw(sizeof(digest)), found.file.begin());
      found.use = fields.done() ? role::pinned : role::own;
    }
    if (!fields.done())
      found.last = fields.u64();
    if (!fields.done()) {
      at.second = fields.u64();
      const role use{fields.u8()};
      found.use = use == role::own || use == role::pinned ? use : role::held;
    }
    if (!fields.done()) {
      found.traits = {fields.u8() != 0, fields.u8() != 0};
      found.update = fields.u64();
    }
    if (!fields.done())
      std::ranges::copy(fields.raw(sizeof(digest)), found.claim.begin());
    remember(at, found);
    ++counts[at.first];
    if (found.use == role::pinned && found.update == 0)
      pins_[found.file].was_complete = true; // unless its record follows and says otherwise
  }
  // The order of groups in different bins is not stored. But all bins grow at the same time.
  added_ = groups_.size() + 1;
  for (auto& [at, which] : groups_) {
    which.age = ++seen[at.first] * added_ / counts[at.first];
    // chunks_of() notes a lost list, whose numbers peers may have confirmed in an earlier run.
    if (which.use == role::own && values_.has_losses())
      static_cast<void>(chunks_of(at));
  }
}

void group_table::remember(const place& at, const group& which) {
  groups_.emplace(at, which);
  addresses_ += which.last - at.second + 1;
  if (!claims_.contains(which.claim))
    claims_.emplace(which.claim, claimed_groups{.places = {}, .has_ended = has_ended(which.claim)})
      .first->second.editions.fill(++editions_);
  claims_.at(which.claim).places.insert(at);
  if (which.update > 0)
    feeds_[which.file][which.update] = at;
  else if (which.use == role::own || which.use == role::pinned)
    files_[which.file].insert(at);
}

void group_table::forget(const place& at) {
  const auto gone = groups_.extract(at);
  if (!gone)
    return;
  addresses_ -= gone.mapped().last - at.second + 1;
  auto& claimed = claims_.at(gone.mapped().claim);
  claimed.editions.at(at.first) = ++editions_;
  if (claimed.places.erase(at); claimed.places.empty())
    claims_.erase(gone.mapped().claim);
  if (gone.mapped().update > 0)
    feeds_[gone.mapped().file].erase(gone.mapped().update);
  const auto file = files_.find(gone.mapped().file);
  if (file != files_.end() && file->second.erase(at) > 0 && file->second.empty())
    files_.erase(file);
}

store_result<> group_table::save(const place& at, group changed) {
  packer fields;
  fields.raw(changed.file).u64(changed.last).u64(at.second).u8(static_cast<std::uint8_t>(changed.use));
  if (!changed.traits.is_plain() || changed.claim != no_claim)
    fields.u8(changed.traits.is_bundle).u8(changed.traits.has_other_kinds).u64(changed.update);
  if (changed.claim != no_claim)
    fields.raw(changed.claim);
  return values_.declare({changed.id, 0, fields.take()}).map([&] {
    changed.age = changed.age > 0 ? changed.age : ++added_;
    forget(at);
    remember(at, changed);
  });
}

store_result<> group_table::change_use(const place& at, role use) {
  auto changed = groups_.at(at);
  changed.use = use;
  return save(at, changed);
}

store_result<> group_table::renumber(const place& at, std::uint64_t first, const digest& claim) {
  auto changed = groups_.at(at);
  changed.last += first - at.second;
  changed.claim = claim;
  changed.is_given = false;
  return save({at.first, first}, changed).map([&] { forget(at); });
}

store_result<> group_table::remove(const place& at) {
  return values_.remove(groups_.at(at).id).map([&] {
    unlisted_.erase(at);
    forget(at);
  });
}

store_result<std::vector<digest>> group_table::chunks_of(const place& at) {
  return values_.part(groups_.at(at).id, 0).map([&](const auto& part) {
    if (!part)
      unlisted_.insert(at);
    std::vector<digest> addresses;
    for (std::size_t i = 0; part && i < part->entries.size(); ++i)
      addresses.push_back(part->entries[i].key);
    return addresses;
  });
}

store_result<listed_chunks> group_table::list(std::size_t bin, std::uint64_t first, std::uint64_t last,
                                              std::size_t count) {
  listed_chunks found{{}, first, std::max(last, first - 1)};
  std::set<std::pair<digest, digest>> seen; // a chunk can have several numbers, also under one claim
  std::size_t runs = 0;                     // of chunks with one claim
  auto at = groups_.upper_bound({bin, first});
  if (at != groups_.begin() && std::prev(at)->first.first == bin && std::prev(at)->second.last >= first)
    --at;
  for (const auto end = groups_.upper_bound({bin, last}); first <= last && at != end; ++at) {
    const auto& claim = at->second.claim;
    if (claims_.at(claim).has_ended)
      continue;
    if ((found.claims.empty() || found.claims.back() != claim) && ++runs > claim_runs_max &&
        !found.claims.empty())
      return listed_chunks{std::move(found.addresses), first, at->first.second - 1, 0,
                           std::move(found.claims)};
    const auto chunks = chunks_of(at->first);
    if (!chunks)
      return unexpected(chunks.error());
    for (auto number = at->first.second; const auto& address : *chunks) {
      if (number >= first && number <= last && seen.emplace(address, claim).second) {
        found.addresses.push_back(address);
        found.claims.push_back(claim);
      }
      if (found.addresses.size() == count)
        return listed_chunks{std::move(found.addresses), first, number, 0, std::move(found.claims)};
      ++number;
    }
  }
  return found;
}

std::vector<group_table::place> group_table::of_file(const digest& file, role use) const {
  std::vector<place> places;
  if (const auto known = files_.find(file); known != files_.end())
    std::ranges::copy_if(known->second, std::back_inserter(places),
                         [&](const place& at) { return groups_.at(at).use == use; });
  return places;
}

std::uint64_t group_table::count_above(const bin_numbers& copied,
                                       const std::optional<digest>& only_of) const {
  std::uint64_t count = 0;
  const auto add = [&](const place& at, const group& which) {
    if (claims_.at(which.claim).has_ended) // No peer is offered the group.
      count += only_of ? which.last - at.second + 1 : 0;
    else if (const auto confirmed = copied[at.first]; which.last > confirmed && !which.is_given)
      count += which.last - std::max(confirmed, at.second - 1);
  };
  for (const auto& at : unlisted_)
    if (const auto& which = groups_.at(at);
        is_unlisted(at) && which.file == only_of.value_or(which.file) && which.last <= copied[at.first])
      count += which.last - at.second + 1;
  if (only_of) {
    const auto own = of_file(*only_of, role::own); // if the file is pinned, too, it has each chunk twice
    for (const auto& at : own.empty() ? of_file(*only_of, role::pinned) : own)
      add(at, groups_.at(at));
    return count;
  }
  for (std::size_t bin = 0; bin < bin_count; ++bin) {
    const auto begin = groups_.lower_bound({bin, 0});
    for (auto at = groups_.lower_bound({bin + 1, 0}); at != begin && (--at)->second.last > copied[bin];)
      add(at->first, at->second);
  }
  return count;
}

bool group_table::is_bundle(const digest& file) const {
  return files_.contains(file) && std::ranges::any_of(files_.at(file), [&](const place& at) {
           return groups_.at(at).traits.is_bundle;
         });
}

std::uint64_t group_table::latest_update(const digest& feed) const {
  const auto known = feeds_.find(feed);
  return known == feeds_.end() || known->second.empty() ? 0 : known->second.rbegin()->first;
}

const group_table::group* group_table::find_update(const digest& feed, std::uint64_t number) const {
  const auto known = feeds_.find(feed);
  return known != feeds_.end() && known->second.contains(number) ? &groups_.at(known->second.at(number))
                                                                 : nullptr;
}

store_result<> group_table::release_updates(const digest& feed) {
  for (const auto& updates = feeds_[feed]; !updates.empty();) {
    const auto at = updates.begin()->second;
    auto changed = groups_.at(at);
    changed.use = role::held;
    changed.update = 0;
    if (const auto done = save(at, changed); !done)
      return done;
  }
  feeds_.erase(feed);
  return {};
}

std::vector<std::pair<digest, std::uint64_t>> group_table::kept_feeds() const {
  std::vector<std::pair<digest, std::uint64_t>> all;
  for (const auto& [feed, updates] : feeds_)
    if (!updates.empty())
      all.emplace_back(feed, updates.rbegin()->first);
  return all;
}

/// Other groups than own ones only count if the stream of a file could not replace them.
std::vector<group_table::place> group_table::of_upload(const digest& address) {
  if (auto own = of_file(address, role::own); !own.empty())
    return own;
  std::vector<place> places;
  const auto pinned = pins_.find(address);
  const auto released = std::ranges::find(released_, address, [](const auto& entry) { return entry.first; });
  const auto update = decode_update(values_.read_all({&address, 1}, chunk_data_max).value_or(bytes{}));
  if (update && feeds_.contains(update->feed()) && feeds_.at(update->feed()).contains(update->number)) {
    places = {feeds_.at(update->feed()).at(update->number)};
  } else if (released != released_.end() &&
             std::ranges::all_of(released->second, [&](const place& at) { return groups_.contains(at); })) {
    places = released->second;
  } else if (pinned != pins_.end() && pinned->second.chunks == all_chunks) {
    places = of_file(address, role::pinned);
  }
  if (std::ranges::all_of(places, [&](const place& at) { return groups_.at(at).traits.is_plain(); }))
    places.clear();
  return places;
}

store_result<upload_summary> group_table::describe_upload(const digest& address) {
  upload_summary summary;
  for (const auto& at : of_upload(address)) {
    const auto& which = groups_.at(at);
    summary.last[at.first] = std::max(summary.last[at.first], which.last);
    summary.chunks += which.last - at.second + 1;
    summary.traits.add(which.traits);
    summary.claim = which.claim;
    if (!values_.has_losses())
      continue;
    const auto list = values_.part(which.id, 0);
    if (!list || !*list || !values_.has_all_of(**list))
      return unexpected(list ? store::store_errc::record_damaged : list.error());
  }
  return summary;
}

store_result<listed_chunks> group_table::list_upload(const digest& address, std::uint64_t first,
                                                     std::size_t count) {
  auto& ends = listed_.second;
  if (std::exchange(listed_.first, address) != address || ends.empty() || first == 1) {
    ends.clear();
    for (std::uint64_t end = 0; const auto& at : of_upload(address))
      ends.emplace(end += groups_.at(at).last - at.second + 1, at);
  }
  listed_chunks found{{}, first, first - 1, ends.empty() ? 0 : ends.rbegin()->first};
  for (auto next = ends.upper_bound(found.last); next != ends.end() && found.addresses.size() < count;
       ++next) {
    const auto before = next == ends.begin() ? 0 : std::prev(next)->first;
    const auto chunks = groups_.contains(next->second) ? chunks_of(next->second) : std::vector<digest>{};
    if (!chunks || chunks->size() != next->first - before)
      return unexpected(chunks ? store::store_errc::record_damaged : chunks.error());
    for (; found.last < next->first && found.addresses.size() < count; ++found.last)
      found.addresses.push_back((*chunks)[found.last - before]);
  }
  return found;
}

store_result<> group_table::release(const digest& address) {
  const auto own = of_file(address, role::own);
  if (!own.empty())
    released_.emplace_front(address, own);
  released_.resize(std::min(released_.size(), released_max));
  for (const auto& at : own)
    if (const auto done = change_use(at, role::held); !done)
      return done;
  return {};
}

void group_table::note_given(const digest& file) {
  for (const auto& at : of_file(file, role::own))
    groups_.at(at).is_given = true;
}

bool group_table::has_ended(const digest& claim) {
  if (const auto known = claims_.find(claim); known != claims_.end())
    return known->second.has_ended;
  return claim == cache_claim || (claim != no_claim && values_.has(claim).value_or(false));
}

void group_table::note_stored(const store::value_store::value& chunk) {
  if (const auto known = chunk.data.size() == ending_size ? claims_.find(chunk.key) : claims_.end();
      known != claims_.end())
    known->second.has_ended = true;
}

bool group_table::has_unclaimed(const digest& file) const {
  return files_.contains(file) && std::ranges::any_of(files_.at(file), [this](const place& at) {
           return groups_.at(at).claim == no_claim;
         });
}

store_result<std::vector<digest>> group_table::live_claims(const digest& after, std::size_t count) {
  const auto is_held = [this](const place& at) { return groups_.at(at).use == role::held; };
  std::vector<digest> live;
  for (auto at = claims_.upper_bound(after); at != claims_.end() && live.size() < count; ++at)
    if (!at->second.has_ended && std::ranges::any_of(at->second.places, is_held))
      live.push_back(at->first);
  return live;
}

store_result<> group_table::save_pin(const digest& root, std::uint64_t chunks,
                                     std::optional<bool> is_for_feeds) {
  const bool was_complete = chunks == all_chunks || (pins_.contains(root) && pins_.at(root).was_complete);
  packer fields;
  fields.raw(root).u64(chunks).u64(of_file(root, role::pinned).size()).u8(was_complete);
  is_for_feeds = is_for_feeds.value_or(pins_.contains(root) && pins_.at(root).is_for_feeds);
  if (*is_for_feeds)
    fields.u8(1);
  return values_.declare({pin_id(root), 0, fields.take()}).map([&] {
    pins_[root].chunks = chunks;
    pins_[root].was_complete = was_complete;
    pins_[root].is_for_feeds = *is_for_feeds;
  });
}

store_result<> group_table::drop_pin(const digest& root) {
  return values_.remove(pin_id(root)).map([&] { pins_.erase(root); });
}

/// Deletes no chunk: peers may have deleted their copies because this node had confirmed its own. The chunks
/// can go later, like all that are held for others, once enough peers have them.
store_result<> group_table::unpin(const digest& root) {
  const auto own = of_file(root, role::own);
  auto pinned = of_file(root, role::pinned);
  std::vector<place> surplus;
  if (std::ranges::all_of(own, [&](const place& at) { return groups_.at(at).traits.is_plain(); })) {
    if (pins_.contains(root) && pins_.at(root).chunks == all_chunks)
      surplus = own;
  } else { // the own groups can have more than the pin: entries, or copies of roots
    std::vector<digest> ids;
    for (const auto& at : pinned)
      ids.push_back(groups_.at(at).id);
    if (values_.audit().bytes_only_in(ids).value_or(1) == 0)
      surplus.swap(pinned);
  }
  auto done = drop_pin(root);
  for (const auto& at : pinned)
    done = done.and_then([&] { return change_use(at, own.empty() ? role::held : role::own); });
  for (const auto& at : surplus)
    done = done.and_then([&] { return remove(at); });
  return done;
}

store_result<> group_table::check_pins(bool in_any_case) {
  auto checked = values_.forgotten();
  if (checked == pins_checked_ && !in_any_case)
    return {};
  for (const auto& [root, state] : pins_) {
    if (!state.upload.expired()) { // a running pin would mistake the reset for an unpin
      checked = pins_checked_;
      continue;
    }
    for (const auto& at : of_file(root, role::pinned)) {
      const auto done = values_.part(groups_.at(at).id, 0).and_then([&, &file = root](const auto& list) {
        const auto saved = list && values_.has_all_of(*list) ? store_result<>{} : save_pin(file, 0);
        return saved && !list ? remove(at) : saved; // a damaged list never comes back
      });
      if (!done)
        return done;
    }
  }
  pins_checked_ = checked;
  return {};
}

} // namespace troupe::chunks
