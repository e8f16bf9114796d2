// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/value_log.hpp"

#include "messages/coding/crc32c.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace troupe::store {
namespace {

constexpr std::string_view prefix = "values-";
constexpr std::string_view ending = ".seg";
constexpr std::string_view damaged_prefix = "damaged-";
constexpr std::string_view segment_magic = "TROUPEV1"; // at the start of each file
static_assert(segment_magic.size() == value_log::empty_size);
// Small pieces are copied together: that is faster than a call to the system for each of them.
constexpr std::size_t joined_max = 64u << 10;
// One read of so many bytes gets the head and the description of a small file's part.
constexpr std::size_t short_record_size = 256;

std::string name_of(std::uint32_t segment) {
  return fmt::format("{}{:08}{}", prefix, segment, ending);
}

std::optional<std::uint32_t> number_of(std::string_view name) {
  if (!name.starts_with(prefix) || !name.ends_with(ending))
    return std::nullopt;
  std::uint32_t number = 0;
  std::from_chars(name.data() + prefix.size(), name.data() + name.size() - ending.size(), number);
  return name == name_of(number) ? std::optional{number} : std::nullopt;
}

std::set<std::size_t> damaged_in(const value_record& what, byte_view data) {
  std::set<std::size_t> made;
  if (const auto* part = std::get_if<part_record>(&what))
    for (std::size_t i = 0; i < part->entries.size(); ++i) {
      const auto size = std::min<std::size_t>(part->entries[i].size, data.size());
      if (crc32c(data.first(size)) != part->entries[i].sum)
        made.insert(i);
      data = data.subspan(size);
    }
  return made;
}

} // namespace

std::string value_log::file_of(std::uint32_t segment) {
  return name_of(segment);
}

std::uint64_t value_log::data_size_of(std::span<const new_record> records) {
  std::uint64_t size = 0;
  for (const auto& each : records)
    for (const auto piece : each.data)
      size += piece.size();
  return size;
}

value_log::value_log(std::shared_ptr<storage> on, std::size_t segment_size)
  : on_(std::move(on)), segment_size_(segment_size) {}

expected<std::uint64_t, store_errc> value_log::replay(log_place from, const visitor& visit) {
  const auto names = on_->list();
  if (!names)
    return unexpected(names.error());
  for (const auto& name : *names)
    if (const auto number = number_of(name)) {
      const auto size = on_->size(name);
      if (!size)
        return unexpected(size.error());
      segments_.insert(*number);
      set_size(*number, *size);
    }
  knows_segments_ = true;
  end_ = from; // if that segment is gone, its number is not used again
  std::uint64_t lost = 0;
  for (const auto one : segments_) {
    if (one < from.segment)
      continue;
    unsynced_.insert(one); // an earlier process may not have got to it
    // If a sync of that process has failed, the cache has data that the disk lacks, and nobody is told again.
    if (one > from.segment || size_of(one) > from.offset)
      evict(one);
    const auto start = one == from.segment ? from : log_place{one, segment_magic.size()};
    const auto unread = scan(start, visit);
    if (!unread)
      return unexpected(unread.error());
    end_ = {one, std::max(start.offset, size_of(one))};
    for (const auto& each : *unread) {
      lost += each.size;
      if (!each.is_damage)
        end_ = each.at;
      else if (!copy_aside(each))
        ++uncopied_damage_;
    }
  }
  // What an interrupted write has left at the end stays where it is.
  if (!segments_.contains(end_.segment) || size_of(end_.segment) != end_.offset)
    return end_segment().map([&] { return lost; });
  return lost;
}

/// On a full disk, the next segment begins only when it is needed.
expected<void, store_errc> value_log::end_segment() {
  is_torn_ = true;
  const auto begun = begin_segment();
  return begun || begun.error() != store_errc::no_space ? begun : expected<void, store_errc>{};
}

/// Visits the records up to the end of the segment, and returns the stretches that it has skipped.
expected<std::vector<value_log::stretch>, store_errc> value_log::scan(log_place at, const visitor& visit) {
  const auto name = name_of(at.segment);
  const auto size = on_->size(name);
  if (!size)
    return unexpected(size.error());
  std::vector<stretch> unread;
  while (at.offset < *size) {
    const auto left = *size - at.offset;
    auto record = read_record(at);
    if (!record)
      return unexpected(record.error());
    if (!*record || (*record)->size + (*record)->data_size > left) {
      // Behind a valid head, the segment only has data, in which no record is to be looked for.
      const auto rest = *record ? bytes{} : on_->read(name, at.offset, left);
      if (!rest)
        return unexpected(rest.error());
      const auto next = find_next_record(*rest);
      at.offset += unread.emplace_back(stretch{at, next.value_or(left), next.has_value()}).size;
      continue;
    }
    const log_place data{at.segment, at.offset + (*record)->size};
    const auto content = on_->read(name, data.offset, (*record)->data_size);
    if (!content)
      return unexpected(content.error());
    auto damaged = damaged_in((*record)->what, *content);
    if (const auto done = visit({std::move((*record)->what), at, data, std::move(damaged)}); !done)
      return unexpected(done.error());
    at.offset = data.offset + (*record)->data_size;
  }
  return unread;
}

expected<void, store_errc> value_log::copy_aside(const stretch& unread) {
  const auto name = fmt::format("{}{:08}-{}", unread.is_damage ? damaged_prefix : "unread-",
                                unread.at.segment, unread.at.offset);
  if (on_->size(name))
    return {};
  return read(unread.at, unread.size).and_then([&](const bytes& content) {
    const auto head = decode_head(content);
    const bool is_cut_off = head
                              ? record_head::size + head->description_size + head->data_size > content.size()
                              : content.size() < record_head::size;
    const bool is_blank = std::ranges::all_of(content, [](auto byte) { return byte == 0; });
    // Each crash can leave such an end behind, which has nothing to be rescued.
    return !unread.is_damage && (is_cut_off || is_blank) ? expected<void, store_errc>{}
                                                         : on_->create(name, content);
  });
}

expected<bool, store_errc> value_log::visit_segment(std::uint32_t which, const visitor& visit) {
  auto unread = scan({which, segment_magic.size()}, visit);
  if (!unread)
    return unexpected(unread.error());
  for (auto& each : *unread) {
    each.is_damage &= !doubtful_.contains(which); // The next sync reports what a failed one has lost.
    if (const auto copied = copy_aside(each); !copied)
      return unexpected(copied.error());
  }
  return unread->empty();
}

expected<std::size_t, store_errc> value_log::count_damaged_stretches() {
  const auto is_copy = [](const std::string& name) { return name.starts_with(damaged_prefix); };
  return on_->list().map([&](const auto& names) {
    return uncopied_damage_ + static_cast<std::size_t>(std::ranges::count_if(names, is_copy));
  });
}

expected<void, store_errc> value_log::begin_segment() {
  // Otherwise a power cut could take the end of one segment, but leave what was appended later to the next.
  if (const auto done = sync(); !done)
    return done;
  const auto next = std::max(end_.segment, segments_.empty() ? 0 : *segments_.rbegin()) + 1;
  const auto name = name_of(next);
  if (const auto made = on_->begin(name); !made)
    return made;
  segments_.insert(next); // also if what follows fails, as its number is used
  unsynced_.insert(next);
  if (const auto written = on_->append(name, as_bytes(segment_magic)); !written) {
    static_cast<void>(remove(next)); // a full disk would get another empty file with each attempt
    return written;
  }
  is_torn_ = false;
  end_ = {next, segment_magic.size()};
  set_size(next, end_.offset);
  return {};
}

expected<std::vector<value_log::found>, store_errc> value_log::append(std::span<const new_record> records) {
  if (end_.offset > segment_size_ || is_torn_) {
    // On a full disk, records without data may still fit into the last block of the segment.
    const auto begun = begin_segment();
    if (!begun && (begun.error() != store_errc::no_space || is_torn_ || data_size_of(records) > 0))
      return unexpected(begun.error());
  }
  const auto name = name_of(end_.segment);
  unsynced_.insert(end_.segment);
  expected<void, store_errc> written;
  const auto write = [&](byte_view some) {
    if (written && !some.empty())
      written = on_->append(name, some);
  };
  bytes joined;
  auto end = end_;
  const auto add = [&](byte_view piece) {
    if (joined.size() + piece.size() > joined_max) {
      write(joined);
      joined.clear();
    }
    if (piece.size() >= joined_max)
      write(piece);
    else
      joined.insert(joined.end(), piece.begin(), piece.end());
    end.offset += piece.size();
  };
  std::vector<found> appended;
  for (const auto& each : records) {
    const auto at = end;
    add(encode_head(each.what, static_cast<std::uint32_t>(data_size_of({&each, 1}))));
    appended.push_back({each.what, at, end});
    std::ranges::for_each(each.data, add);
  }
  write(joined);
  if (!written) {
    is_torn_ = !on_->truncate(name, end_.offset);
    if (is_torn_) // it also syncs, which may have failed
      doubtful_.insert(end_.segment);
    return unexpected(written.error());
  }
  end_ = end;
  set_size(end_.segment, end_.offset);
  return appended;
}

expected<void, store_errc> value_log::sync() {
  while (!unsynced_.empty()) {
    const auto next = *unsynced_.begin();
    if (const auto done = on_->sync(name_of(next)); !done) {
      doubtful_.insert(next);
      return done;
    }
    unsynced_.erase(next);
  }
  return {};
}

void value_log::evict(std::uint32_t segment) {
  if (!doubtful_.contains(segment))
    on_->evict(name_of(segment));
}

expected<bytes, store_errc> value_log::read(log_place at, std::size_t size) {
  if (is_gone(at.segment)) // somebody has deleted it
    return unexpected(store_errc::record_damaged);
  auto data = on_->read(name_of(at.segment), at.offset, size);
  if (data && data->size() < size)
    return unexpected(store_errc::record_damaged);
  return data;
}

/// Returns nullopt if the head or the description is incomplete, or has more than one wrong bit.
expected<std::optional<value_log::described>, store_errc> value_log::read_record(log_place at) {
  if (is_gone(at.segment))
    return std::nullopt;
  const auto name = name_of(at.segment);
  auto start = on_->read(name, at.offset, short_record_size);
  if (const auto head = start ? decode_head(*start) : std::nullopt) {
    if (const auto size = record_head::size + head->description_size; size <= start->size())
      start->resize(size);
    else
      start = on_->read(name, at.offset, size);
  }
  auto what = start ? decode_record(*start) : std::nullopt;
  if (start && !what) {
    start = on_->read(name, at.offset, record_head::size + description_max).map([](const bytes& damaged) {
      return mend_record(damaged).value_or(bytes{});
    });
    what = start ? decode_record(*start) : std::nullopt;
  }
  return start.map([&](const bytes& valid) -> std::optional<described> {
    if (!what)
      return std::nullopt;
    return described{*std::move(what), static_cast<std::uint32_t>(valid.size()),
                     decode_head(valid)->data_size};
  });
}

expected<std::optional<part_record>, store_errc> value_log::read_part(log_place at) {
  return read_record(at).map([](std::optional<described> record) {
    auto* const part = record ? std::get_if<part_record>(&record->what) : nullptr;
    return part ? std::optional{std::move(*part)} : std::nullopt;
  });
}

std::uint64_t value_log::size_of(std::uint32_t segment) const {
  const auto entry = sizes_.find(segment);
  return entry == sizes_.end() ? 0 : entry->second;
}

std::uint64_t value_log::largest_size() const {
  std::uint64_t largest = 0;
  for (const auto& [segment, size] : sizes_)
    largest = std::max(largest, size);
  return largest;
}

void value_log::set_size(std::uint32_t segment, std::uint64_t size) {
  size_ = size_ - size_of(segment) + size;
  sizes_[segment] = size;
}

expected<void, store_errc> value_log::remove(std::uint32_t segment) {
  const auto done = on_->remove(name_of(segment));
  if (done) {
    size_ -= size_of(segment);
    sizes_.erase(segment);
    segments_.erase(segment);
    unsynced_.erase(segment);
    doubtful_.erase(segment);
  }
  return done;
}

} // namespace troupe::store
