// SPDX-License-Identifier: BSD-3-Clause
// How a value store frees the space of deleted values, and writes again what a failed sync may have lost.
// In both cases, it copies what is still needed of a segment, and deletes the segment.
#include "actors/store/segments/value_store.hpp"

#include <algorithm>
#include <utility>

namespace troupe::store {
namespace {

constexpr std::size_t copies_max = 65'536; // records that wait for a sync

} // namespace

value_store::result value_store::sync(sync_scope what) {
  while (!log_.doubtful().empty()) {
    const auto next = *log_.doubtful().begin();
    if (const auto done = free_segment(next); !done && log_.doubtful().contains(next))
      return done;
  }
  const auto done = what == sync_scope::all ? flush() : log_.sync();
  if (done && std::exchange(has_lost_, false))
    return unexpected(store_errc::record_damaged);
  return done;
}

/// Whether there are more segments than the quota allows. Then a quarter of some is always unused.
bool value_store::is_crowded() const {
  return log_.segments().size() * is_.segment_size > is_.quota / 2 * 3 + 2 * is_.segment_size;
}

expected<bool, store_errc> value_store::compact() {
  const auto last = log_.end();
  const auto count = log_.segments().size();
  const std::uint64_t used_max = is_crowded() ? 3 : 2; // quarters
  std::vector<std::pair<std::uint64_t, std::uint32_t>> sparse;
  for (const auto one : log_.segments()) {
    const auto size = one == last.segment ? last.offset : is_.segment_size;
    // Records that were copied lately count as needed. Otherwise, a segment with nothing but records would be
    // copied again and again. They are looked at again when all segments after them are new.
    const auto needed = live_[one] + (last.segment - one > count ? 0 : copied_[one]);
    if (needed * 4 <= size * used_max && size >= is_.segment_size / 16)
      sparse.emplace_back(needed, one);
  }
  // A full disk has no room for copies, but segments without values need almost none.
  std::ranges::sort(sparse);
  expected<bool, store_errc> freed = false;
  for (const auto& [needed, one] : sparse) {
    const auto done = free_segment(one);
    if (done)
      return true;
    freed = unexpected(done.error());
    if (!log_.doubtful().empty() || (done.error() == store_errc::no_space && live_[one] > 0))
      break; // the disk does not work, or the others need more room
  }
  return freed;
}

/// Looks at all parts. Also true if that fails.
bool value_store::may_have_parts(std::uint32_t segment) {
  const auto all = index_.all_parts();
  return !all || std::ranges::any_of(*all, [&](const auto& one) {
    const auto place = index_.find_part(one.first, one.second);
    return !place || (*place && (*place)->segment == segment);
  });
}

/// Copies what is still needed of a segment, and deletes it.
value_store::result value_store::free_segment(std::uint32_t which) {
  // If the disk does not sync, each attempt would leave more useless copies.
  const auto ready = flush();
  if (const auto done = ready && which == log_.end().segment ? log_.begin_segment() : ready; !done)
    return done;
  const bool is_oldest = which == *log_.segments().begin();
  std::vector<value_log::found> copies;
  const auto is_whole =
    log_.visit_segment(which, [&](const value_log::found& what) { return copy(what, is_oldest, copies); });
  if (const auto done = adopt(copies); !done || !is_whole) // some may be there although the disk is full
    return done ? unexpected(is_whole.error()) : done;
  if (live_[which] > 0 || (!*is_whole && may_have_parts(which))) { // they are behind a damaged record
    copied_[which] = is_.segment_size;                             // so that it is not tried again soon
    has_lost_ |= !*is_whole && log_.accept(which);
    return unexpected(store_errc::record_damaged);
  }
  const auto done = index_.sync().and_then([&] { return log_.remove(which); });
  if (done) {
    live_.erase(which);
    copied_.erase(which);
  }
  return done;
}

/// Appends again what is still needed of a record.
value_store::result value_store::copy(const value_log::found& what, bool is_oldest,
                                      std::vector<value_log::found>& copies) {
  const auto append_again = [&](value_record needed, const std::vector<byte_view>& data) -> result {
    if (log_.doubtful().contains(log_.end().segment)) // a copy would be doubtful, too
      if (const auto begun = log_.begin_segment(); !begun)
        return begun;
    auto made = log_.append(std::move(needed), data);
    if (!made)
      return unexpected(made.error());
    copies.push_back(*std::move(made));
    return copies.size() < copies_max ? result{} : adopt(copies);
  };
  if (const auto* collection = std::get_if<collection_record>(&what.what)) {
    const auto known = index_.find_collection(collection->id);
    if (!known || !*known)
      return known.map([](const auto&) {});
    const auto& [id, expires_ms, content] = **known;
    const bool is_latest = *collection == collection_record{id, expires_ms, content};
    return is_latest ? append_again(*collection, {}) : result{};
  }
  if (const auto* removal = std::get_if<removal_record>(&what.what)) {
    // Older segments may have parts that it removes. It must not remove newer ones.
    const auto known = index_.find_collection(removal->collection);
    const auto parts = index_.parts_of(removal->collection);
    if (!known || !parts)
      return unexpected(known ? parts.error() : known.error());
    return is_oldest || *known || !parts->empty() ? result{} : append_again(*removal, {});
  }
  auto part = std::get<part_record>(what.what);
  const auto place = index_.find_part(part.collection, part.number);
  if (!place)
    return unexpected(place.error());
  const bool is_used = *place == what.at;
  std::vector<bytes> data;
  auto from = what.data;
  for (std::size_t i = 0; i < part.entries.size(); ++i) {
    auto& entry = part.entries[i];
    const auto known = index_.find_value(entry.key);
    if (!known)
      return unexpected(known.error());
    const auto before = std::exchange(entry, {entry.key});
    const bool is_here = before.size > 0 && *known && (*known)->at == from;
    if (is_here && what.damaged.contains(i)) {
      has_lost_ |= log_.doubtful().contains(from.segment);
      if (const auto done = forget(entry.key); !done)
        return done;
    } else if (is_here) {
      auto read = log_.read(from, before.size);
      if (!read)
        return unexpected(read.error());
      data.push_back(*std::move(read));
      entry = before;
    }
    from.offset += before.size;
  }
  if (!is_used) {
    part = {.entries = std::move(part.entries)};
    std::erase_if(part.entries, [](const auto& entry) { return entry.size == 0; });
    if (part.entries.empty())
      return {};
  }
  return append_again(std::move(part), {data.begin(), data.end()});
}

/// Syncs the copies, and then lets the index refer to them. If the sync fails, it still refers to the
/// originals.
value_store::result value_store::adopt(std::vector<value_log::found>& copies) {
  if (const auto done = log_.sync(); !done)
    return done;
  // A full segment is synced before the next one begins. If that failed, its copies may be lost, although the
  // sync above has succeeded.
  std::erase_if(copies, [&](const auto& one) { return log_.doubtful().contains(one.at.segment); });
  for (const auto& one : copies) {
    copied_[one.at.segment] += one.data.offset - one.at.offset;
    if (const auto done = apply(one); !done)
      return done;
  }
  copies.clear();
  index_.set_end(log_.end());
  return index_.commit();
}

} // namespace troupe::store
