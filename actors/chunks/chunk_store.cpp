// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/chunk_store.hpp"

#include "actors/overlay/address.hpp"
#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/packed.hpp"

#include <algorithm>
#include <set>

namespace troupe::chunks {
namespace {

using store::store_errc;

constexpr std::size_t group_max = 1'024;         // chunks
constexpr std::size_t awaiting_max = 4'096;      // when_synced()
constexpr std::uint64_t reserved_ahead = 65'536; // numbers; the disk syncs once for so many chunks of a bin

std::size_t bin_of_group(const digest& id) {
  return id[1];
}

std::uint64_t first_of_group(const digest& id) {
  std::uint64_t made = 0;
  for (std::size_t i = 0; i < 8; ++i)
    made = made << 8 | id[2 + i];
  return made;
}

} // namespace

digest chunk_store::group_id(std::size_t bin, std::uint64_t first) {
  digest made{group_kind, static_cast<std::uint8_t>(bin)};
  for (std::size_t i = 0; i < 8; ++i)
    made[2 + i] = static_cast<std::uint8_t>(first >> (56 - 8 * i));
  return made;
}

// ---- opening

expected<std::shared_ptr<chunk_store>, store_errc> chunk_store::open(std::shared_ptr<store::value_store> in,
                                                                     const digest& self, bool complete,
                                                                     std::uint64_t random) {
  const std::shared_ptr<chunk_store> made{new chunk_store{std::move(in), self}};
  auto done = made->load();
  if (done && (made->epoch_ == 0 || !complete)) {
    made->epoch_ += random | 1; // differs from the one before
    done = made->forget_progress().and_then([&] { return made->check_pins(); });
  }
  return done.map([&] { return made; });
}

chunk_store::result chunk_store::load() {
  const auto all = in_->collections(); // by id, so the state comes first
  if (!all)
    return unexpected(all.error());
  for (const auto& one : *all)
    if (one.id[0] == state_kind) {
      unpacker fields{one.content};
      epoch_ = fields.u64();
      for (auto* each : {&reserved_, &losses_})
        for (auto& field : *each)
          field = fields.u64();
      newest_ = reserved_;
      depth_ = std::min<std::size_t>(fields.u64(), bins - 1);
      for (auto& field : copied_)
        field = fields.u64();
    } else if (one.id[0] == group_kind) {
      digest root{};
      unpacker fields{one.content};
      std::ranges::copy(fields.raw(root.size()), root.begin());
      const bool is_pinned = one.content.size() == root.size();
      const auto end = first_of_group(one.id) + group_max - 1;
      stored_group how{is_pinned, {}, end};
      if (one.content.size() > root.size()) {
        how.last = fields.u64();
        how.file = root;
      }
      groups_.emplace_hint(groups_.end(), one.id, how);
      auto& newest = newest_.at(bin_of_group(one.id));
      newest = std::max(newest, end); // the state may be lost
      if (is_pinned)
        pins_[root].groups.push_back(one.id);
    } else if (one.id[0] == progress_kind)
      progress_.emplace(one.id, 0);
    else
      load_pin(one.content);
  estimate_order();
  return in_->each_key([this](const digest& address) { filter_->add(address); });
}

/// The order of groups in different bins is not stored. But all bins grow at the same time.
void chunk_store::estimate_order() {
  std::array<std::uint64_t, bins> counts{}, seen{};
  for (const auto& [id, how] : groups_)
    ++counts[bin_of_group(id)];
  additions_ = groups_.size() + 1;
  for (auto& [id, how] : groups_)
    how.order = ++seen[bin_of_group(id)] * additions_ / counts[bin_of_group(id)];
}

chunk_store::result chunk_store::save() {
  packer out;
  out.u64(epoch_);
  for (const auto* each : {&reserved_, &losses_})
    for (const auto field : *each)
      out.u64(field);
  out.u64(depth_);
  for (const auto field : copied_)
    out.u64(field);
  return in_->declare({{state_kind}, 0, out.take()});
}

/// No progress that was saved before is found any more.
chunk_store::result chunk_store::forget_progress() {
  losses_.back() = std::ranges::max(losses_) + 1; // the node is always responsible for this bin
  return save();
}

void chunk_store::set_depth(std::size_t depth) {
  const auto before = std::exchange(depth_, std::min(depth, bins - 1));
  if (depth_ != before)
    (void)save(); // if it fails, an older depth is there after a restart
}

chunk_store::result chunk_store::sync(store::sync_scope what) {
  std::erase_if(found_, [](const auto& one) { return one.first.expired(); });
  has_new_copies_ = has_new_copies_ && !save();
  if (in_->forgotten() != pins_checked_at_)
    (void)check_pins(); // the next sync tries again
  const auto done = in_->sync(what);
  const bool has_lost = !done && done.error() == store_errc::record_damaged;
  if (has_lost)
    (void)forget_progress(); // so peers offer lost chunks again
  if (done || has_lost)
    for (const auto& tell : std::exchange(awaiting_, {}))
      tell(!has_lost);
  return done;
}

void chunk_store::when_synced(std::function<void(bool)> done) {
  awaiting_.push_back(std::move(done));
  if (awaiting_.size() > awaiting_max) // the disk has failed
    awaiting_.pop_front();
}

// ---- changes

chunk_store::result chunk_store::put(std::span<const item> chunks) {
  std::uint64_t size = 0;
  for (const auto& one : chunks)
    size += one.data.size();
  if (size > quota())
    return unexpected(store_errc::quota_exceeded);
  // Before looking for chunks that are stored already, as this may delete some of them.
  if (used() + size > quota())
    if (const auto done = make_room(std::min(quota() / 10 * 9, quota() - size)); !done)
      return done;
  const auto done = add_missing(chunks);
  // The disk can be smaller than the quota. Only uploads get room there, as streams try again and again.
  // Deleting may free no segment, so nothing more is deleted until something was stored.
  if (done || done.error() != store_errc::no_space || upload_.expired() || disk_full_at_ == additions_)
    return done;
  disk_full_at_ = additions_;
  return make_room(used() - std::min(used(), std::max(size, used() / 10))).and_then([&] {
    return add_missing(chunks);
  });
}

chunk_store::result chunk_store::add_missing(std::span<const item> chunks) {
  const auto missing = select(chunks, false);
  if (!missing)
    return unexpected(missing.error());
  std::uint64_t size = 0;
  for (const auto& bin : *missing)
    for (const auto& one : bin)
      size += one.data.size();
  if (size > 0 && used() + size > quota())
    return unexpected(store_errc::quota_exceeded);
  return add(*missing, std::nullopt);
}

/// Those that are stored, or those that are not, each once.
expected<chunk_store::binned, store_errc> chunk_store::select(std::span<const item> from, bool stored) {
  binned made;
  std::set<digest> seen;
  for (const auto& one : from) {
    const auto known = is_stored(one.address);
    if (!known)
      return unexpected(known.error());
    if (*known == stored && seen.insert(one.address).second)
      made[std::min(overlay::proximity(self_, one.address), bins - 1)].push_back({one.address, one.data});
  }
  return made;
}

/// Adds groups to the bins. They are pinned if there is a root.
chunk_store::result chunk_store::add(const binned& what, const std::optional<digest>& root) {
  if (const auto done = reserve(what); !done)
    return done;
  for (std::size_t bin = 0; bin < bins; ++bin)
    for (std::span rest{what[bin]}; !rest.empty();) {
      const auto group = rest.first(std::min(rest.size(), group_max));
      rest = rest.subspan(group.size());
      for (const auto& one : group)
        filter_->add(one.key);
      const auto id = group_id(bin, newest_[bin] + 1);
      newest_[bin] += group.size(); // also if this fails, as the log may have a part of it
      const auto done = in_->declare({id, 0, root ? to_bytes(*root) : bytes{}}).and_then([&] {
        return in_->put(id, 0, {}, group);
      });
      if (!done)
        return done;
      groups_.emplace(id, stored_group{root.has_value(), upload_, newest_[bin], std::nullopt, ++additions_});
      if (root)
        pins_[*root].groups.push_back(id);
    }
  return {};
}

/// Lists stored chunks in new groups, too. These belong to the upload, so it need not remember the chunks.
chunk_store::result chunk_store::add_again(std::span<const digest> chunks,
                                           const std::optional<digest>& root) {
  std::vector<item> all;
  for (const auto& one : chunks)
    all.push_back({one, {}});
  return select(all, true).and_then([&](const binned& stored) { return add(stored, root); }).map([&] {
    found_.erase(upload_);
  });
}

/// Peers remember numbers. So these must not be used again for other chunks, even after a power cut.
chunk_store::result chunk_store::reserve(const binned& next) {
  const auto before = reserved_;
  for (std::size_t bin = 0; bin < bins; ++bin)
    if (const auto last = newest_[bin] + next[bin].size(); !next[bin].empty() && last > reserved_[bin])
      reserved_[bin] = last + reserved_ahead;
  if (reserved_ == before)
    return {};
  const auto done = save().and_then([&] { return sync(store::sync_scope::log); });
  if (!done)
    reserved_ = before;
  return done;
}

/// Whether another node has told that it has all of a group.
bool chunk_store::is_copied(const digest& id, const stored_group& which) const {
  return which.last <= copied_[bin_of_group(id)];
}

/// Peers never hear of the latest numbers of a bin if their chunks are gone. So nobody has to wait for
/// copies.
void chunk_store::forget_tail(std::size_t bin) {
  const auto end = groups_.upper_bound(group_id(bin, newest_[bin]));
  const auto last = end == groups_.begin() ? end : std::prev(end);
  if (last == end || bin_of_group(last->first) != bin || is_copied(last->first, last->second))
    note_copies(bin, newest_[bin]);
}

/// Deletes groups until only `enough` bytes are used, if that is possible. The farthest go first if they
/// belong on other nodes. The node is responsible for the others, so of these the oldest go first. Otherwise
/// it would lose half of a new file at once, although its peers rely on the copy.
chunk_store::result chunk_store::make_room(std::uint64_t enough) {
  std::map<std::pair<std::uint64_t, std::size_t>, decltype(groups_)::iterator> next; // one of each bin
  const auto look_at = [&](std::size_t bin, auto group) {
    if (group != groups_.end() && bin_of_group(group->first) == bin)
      next.emplace(std::pair{bin < depth_ ? 0 : group->second.order, bin}, group);
  };
  for (std::size_t bin = 0; bin < bins; ++bin)
    look_at(bin, groups_.lower_bound(group_id(bin, 0)));
  std::optional<std::size_t> noted;
  while (!next.empty() && used() > enough) {
    const auto group = next.begin()->second;
    auto& [id, how] = *group;
    const auto bin = bin_of_group(id);
    next.erase(next.begin());
    look_at(bin, std::next(group));
    if (how.is_pinned || is_needed(id, how))
      continue;
    if (bin < depth_ && bin != noted) {
      losses_[bin] = std::ranges::max(losses_) + 1;
      if (const auto done = save(); !done)
        return done;
      noted = bin;
    }
    const auto before = in_->size();
    if (const auto done = in_->remove(id); !done)
      return done;
    deleted_ += before - in_->size();
    groups_.erase(group);
    forget_tail(bin);
  }
  return {};
}

// ---- reading

expected<std::optional<bytes>, store_errc> chunk_store::read(const digest& address) {
  auto found = in_->read_all({&address, 1}, chunk_data_max);
  if (found)
    return std::optional{*std::move(found)};
  if (found.error() != store_errc::record_damaged)
    return unexpected(found.error());
  return in_->forget(address).map([] { return std::optional<bytes>{}; });
}

expected<std::vector<bool>, store_errc> chunk_store::has(std::span<const digest> addresses) {
  std::vector<bool> made;
  for (const auto& one : addresses) {
    auto known = is_stored(one);
    // An upload relies on what it finds, and can replace a chunk that has changed on the disk.
    if (known && *known && !upload_.expired())
      known = read(one).map([](const auto& data) { return data.has_value(); });
    if (!known)
      return unexpected(known.error());
    made.push_back(*known);
    if (*known && !upload_.expired())
      found_[upload_].insert(one);
  }
  const auto found = found_.find(upload_);
  if (found == found_.end() || found->second.size() < found_max)
    return made;
  const std::vector<digest> all{found->second.begin(), found->second.end()};
  return add_again(all, std::nullopt).map([&] { return std::move(made); });
}

expected<chunk_store::listed, store_errc> chunk_store::list(std::size_t bin, std::uint64_t first,
                                                            std::uint64_t last, std::size_t count) {
  first = std::max<std::uint64_t>(first, 1);
  last = bin < bins ? std::min(last, newest_[bin]) : 0;
  listed made{{}, first - 1};
  if (last < first || count == 0)
    return made;
  std::set<digest> seen; // pinned chunks can have several numbers
  auto group = groups_.upper_bound(group_id(bin, first));
  if (group != groups_.begin() && bin_of_group(std::prev(group)->first) == bin)
    --group; // it may go on beyond `first`
  for (const auto end = groups_.upper_bound(group_id(bin, last)); group != end; ++group) {
    const auto part = in_->part(group->first, 0);
    if (!part)
      return unexpected(part.error());
    if (!*part)
      continue; // its list is damaged, or its chunks are gone
    auto number = first_of_group(group->first);
    for (const auto& entry : (*part)->entries) {
      if (number >= first && number <= last) {
        made.last = number;
        if (seen.insert(entry.key).second)
          made.addresses.push_back(entry.key);
        if (made.addresses.size() == count)
          return made;
      }
      ++number;
    }
  }
  made.last = last;
  return made;
}

} // namespace troupe::chunks
