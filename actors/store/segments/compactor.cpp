// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/compactor.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::store {
namespace {

constexpr std::size_t copies_max = 65'536; // records that wait for a sync

} // namespace

/// Looks at all parts. Also true if that fails.
bool compactor::may_have_parts(std::uint32_t segment) {
  const auto all = index_.all_parts();
  return !all || std::ranges::any_of(*all, [&](const auto& one) {
    const auto place = index_.find_part(one.first, one.second);
    return !place || (*place && (*place)->segment == segment);
  });
}

compactor::result compactor::free_segment(std::uint32_t which) {
  // If the disk does not sync, each attempt would leave more useless copies.
  const auto ready = log_.sync().and_then([&] { return index_.sync(); });
  if (const auto done = ready && which == log_.end().segment ? log_.begin_segment() : ready; !done)
    return done;
  const bool is_oldest = which == *log_.segments().begin();
  std::vector<value_log::found> copies;
  const auto is_whole =
    log_.visit_segment(which, [&](const value_log::found& what) { return copy(what, is_oldest, copies); })
      .and_then([&](bool was_read) {
        return (was_read ? result{} : declare_all(copies)).map([=] { return was_read; });
      });
  if (const auto done = adopt(copies); !done || !is_whole) // some may be there although the disk is full
    return done ? unexpected(is_whole.error()) : done;
  if (usage_.used_in(which) > 0 || (!*is_whole && may_have_parts(which))) { // in a damaged record
    usage_.put_off(which, log_);
    has_lost_ |= !*is_whole && log_.accept(which);
    return unexpected(store_errc::record_damaged);
  }
  const auto done = index_.sync().and_then([&] { return log_.remove(which); });
  if (done)
    usage_.erase(which);
  return done;
}

/// A record that cannot be read may have declared any collection. If only the index still knew of that
/// collection, it would be lost when the index is made again.
compactor::result compactor::declare_all(std::vector<value_log::found>& copies) {
  const auto damaged = log_.count_damaged_stretches();
  if (!damaged || *damaged == 0)
    return damaged.map([](std::size_t) {});
  return index_.collections().and_then([&](const auto& all) -> result {
    for (const auto& [id, expires_ms, content] : all)
      if (const auto done = copy({collection_record{id, expires_ms, content}, {}, {}}, false, copies); !done)
        return done;
    return {};
  });
}

/// Appends again what is still needed of a record.
compactor::result compactor::copy(const value_log::found& what, bool is_oldest,
                                  std::vector<value_log::found>& copies) {
  const auto append_again = [&](value_record needed, const std::vector<byte_view>& data) -> result {
    if (log_.doubtful().contains(log_.end().segment)) // a copy would be doubtful, too
      if (const auto begun = log_.begin_segment(); !begun)
        return begun;
    auto made = log_.append(std::array{value_log::new_record{std::move(needed), data}});
    if (!made)
      return unexpected(made.error());
    copies.push_back(std::move(made->front()));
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
      if (const auto done = store_.forget(entry.key); !done)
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
compactor::result compactor::adopt(std::vector<value_log::found>& copies) {
  if (const auto done = log_.sync(); !done)
    return done;
  // A full segment is synced before the next one begins. If that failed, its copies may be lost, although the
  // sync above has succeeded.
  std::erase_if(copies, [&](const auto& one) { return log_.doubtful().contains(one.at.segment); });
  for (const auto& one : copies) {
    usage_.add_copy(one.at.segment, one.data.offset - one.at.offset);
    if (const auto done = store_.apply(one); !done)
      return done;
  }
  copies.clear();
  index_.set_end(log_.end());
  return index_.commit();
}

} // namespace troupe::store
