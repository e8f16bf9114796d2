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
constexpr std::string_view segment_magic = "TROUPEV1"; // at the start of each file
static_assert(segment_magic.size() == value_log::empty_size);
// Small pieces are copied together: that is faster than a call to the system for each of them.
constexpr std::size_t joined_max = 64u << 10;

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
  end_ = from; // if that segment is gone, its number is not used again
  std::uint64_t lost = 0;
  for (const auto one : segments_) {
    if (one < from.segment)
      continue;
    unsynced_.insert(one); // an earlier process may not have got to it
    // If a sync of that process has failed, the cache has data that the disk lacks, and nobody is told again.
    if (one > from.segment || size_of(one) > from.offset)
      evict(one);
    const auto read = scan(one == from.segment ? from : log_place{one, segment_magic.size()}, visit);
    if (!read)
      return unexpected(read.error());
    lost += size_of(one) - std::min(size_of(one), read->offset);
    end_ = *read;
  }
  // What follows the last complete record is an interrupted write, or is damaged. It stays where it is.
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

/// Returns the end of the last complete record.
expected<log_place, store_errc> value_log::scan(log_place at, const visitor& visit) {
  const auto name = name_of(at.segment);
  for (;;) {
    const auto start = on_->read(name, at.offset, record_head::size);
    if (!start)
      return unexpected(start.error());
    const auto head = decode_head(*start);
    if (!head)
      return at;
    auto described = on_->read(name, at.offset, record_head::size + head->description_size);
    if (!described)
      return unexpected(described.error());
    auto what = decode_record(*described);
    if (!what)
      return at;
    const log_place data{at.segment, at.offset + described->size()};
    const auto content = on_->read(name, data.offset, head->data_size);
    if (!content)
      return unexpected(content.error());
    if (content->size() < head->data_size)
      return at;
    auto damaged = damaged_in(*what, *content);
    if (const auto done = visit({std::move(*what), at, data, std::move(damaged)}); !done)
      return unexpected(done.error());
    at.offset = data.offset + head->data_size;
  }
}

expected<bool, store_errc> value_log::visit_segment(std::uint32_t which, const visitor& visit) {
  return scan({which, segment_magic.size()}, visit).and_then([&](const log_place& end) {
    return on_->size(name_of(which)).map([&](std::uint64_t size) { return size == end.offset; });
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

expected<value_log::found, store_errc> value_log::append(value_record what, std::span<const byte_view> data) {
  if (end_.offset > segment_size_ || is_torn_) {
    // On a full disk, a record without data may still fit into the last block of the segment.
    const auto begun = begin_segment();
    if (!begun && (begun.error() != store_errc::no_space || is_torn_ || !data.empty()))
      return unexpected(begun.error());
  }
  std::uint32_t size = 0;
  for (const auto one : data)
    size += static_cast<std::uint32_t>(one.size());
  auto joined = encode_head(what, size);
  const log_place data_at{end_.segment, end_.offset + joined.size()};
  joined.reserve(std::min(joined.size() + size, joined_max));
  const auto name = name_of(end_.segment);
  unsynced_.insert(end_.segment);
  expected<void, store_errc> written;
  const auto write = [&](byte_view some) {
    if (written && !some.empty())
      written = on_->append(name, some);
  };
  for (const auto one : data) {
    if (joined.size() + one.size() > joined_max) {
      write(joined);
      joined.clear();
    }
    if (one.size() >= joined_max)
      write(one);
    else
      joined.insert(joined.end(), one.begin(), one.end());
  }
  write(joined);
  if (!written) {
    is_torn_ = !on_->truncate(name, end_.offset);
    if (is_torn_) // it also syncs, which may have failed
      doubtful_.insert(end_.segment);
    return unexpected(written.error());
  }
  const auto at = end_;
  end_.offset = data_at.offset + size;
  set_size(end_.segment, end_.offset);
  return found{std::move(what), at, data_at};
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
  if (!segments_.contains(at.segment)) // somebody has deleted it
    return unexpected(store_errc::record_damaged);
  auto data = on_->read(name_of(at.segment), at.offset, size);
  if (data && data->size() < size)
    return unexpected(store_errc::record_damaged);
  return data;
}

expected<value_record, store_errc> value_log::read_record(log_place at) {
  const auto start = read(at, record_head::size);
  if (!start)
    return unexpected(start.error());
  const auto head = decode_head(*start);
  if (!head)
    return unexpected(store_errc::record_damaged);
  const auto described = read(at, record_head::size + head->description_size);
  if (!described)
    return unexpected(described.error());
  auto what = decode_record(*described);
  if (!what)
    return unexpected(store_errc::record_damaged);
  return std::move(*what);
}

expected<std::optional<part_record>, store_errc> value_log::read_part(log_place at) {
  auto what = read_record(at);
  if (!what && what.error() != store_errc::record_damaged)
    return unexpected(what.error());
  auto* const part = what ? std::get_if<part_record>(&*what) : nullptr;
  return part ? std::optional{std::move(*part)} : std::nullopt;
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
