// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/value_audit.hpp"

#include <fmt/format.h>

namespace troupe::store {
namespace {

std::string start_of(const digest& id) {
  return fmt::format("{:02x}{:02x}{:02x}{:02x}", id[0], id[1], id[2], id[3]);
}

} // namespace

expected<std::optional<part_record>, store_errc> value_audit::read_part(const digest& collection,
                                                                        std::uint32_t number) {
  const auto place = index_.find_part(collection, number);
  if (!place)
    return unexpected(place.error());
  return *place ? log_.read_part(**place) : std::nullopt;
}

expected<std::size_t, store_errc> value_audit::count_to_free(std::span<const digest> collections,
                                                             std::uint64_t size) {
  const auto tried = try_removing(collections, size);
  if (!tried || tried->freed < size)
    return unexpected(tried ? store_errc::quota_exceeded : tried.error());
  return tried->count;
}

expected<std::uint64_t, store_errc> value_audit::bytes_only_in(std::span<const digest> collections) {
  return try_removing(collections, ~std::uint64_t{0}).map([](const removal& all) { return all.freed; });
}

expected<value_audit::removal, store_errc> value_audit::try_removing(std::span<const digest> collections,
                                                                     std::uint64_t enough) {
  std::map<digest, std::uint32_t> released; // references by value
  std::set<digest> seen;
  std::uint64_t freed = 0;
  std::size_t count = 0;
  while (freed < enough && count < collections.size()) {
    const auto& collection = collections[count++];
    if (!seen.insert(collection).second)
      continue;
    const auto numbers = index_.parts_of(collection);
    if (!numbers)
      return unexpected(numbers.error());
    for (const auto number : *numbers) {
      auto part = read_part(collection, number);
      if (!part)
        return unexpected(part.error());
      for (const auto& entry : std::move(*part).value_or(part_record{}).entries) {
        const auto known = index_.find_value(entry.key);
        if (!known)
          return unexpected(known.error());
        if (*known && (*known)->at.segment > 0 && ++released[entry.key] == (*known)->references)
          freed += (*known)->size;
      }
    }
  }
  return removal{count, freed};
}

std::string value_audit::broken_invariant(const segment_usage& usage) {
  auto found = check_places(usage);
  if (found && found->empty())
    found = check_references();
  return found ? *found : fmt::format("the store cannot be read: {}", describe(found.error()));
}

/// Values lie in the log, and the numbers in memory are those of the index.
expected<std::string, store_errc> value_audit::check_places(const segment_usage& usage) {
  std::string broken;
  segment_usage indexed;
  const auto read = index_.each_value([&](const digest& key, const value_index::value& one) {
    indexed.add(one);
    if (one.at.segment > 0 && one.at.offset + one.size > log_.size_of(one.at.segment))
      broken = fmt::format("value {} lies outside of segment {}", start_of(key), one.at.segment);
  });
  const auto end = read.and_then([&] { return index_.find_end(); });
  if (!end)
    return unexpected(end.error());
  if (!broken.empty())
    return broken;
  if (!*end || **end > log_.end())
    return "the end of the index is not in the log";
  if (!usage.adds_up())
    return "the bytes of the store are not the sum of those of its segments";
  if (usage.values() != indexed.values() || usage.used() != indexed.used())
    return fmt::format("{} values with {} bytes are counted, but the index has {} with {}", usage.values(),
                       usage.used(), indexed.values(), indexed.used());
  for (const auto segment : log_.segments())
    if (usage.used_in(segment) != indexed.used_in(segment))
      return fmt::format("{} bytes are counted in segment {}, but the index has {}", usage.used_in(segment),
                         segment, indexed.used_in(segment));
  return "";
}

/// Each value has as many references as parts contain it. It may have more once a part has lost its record.
expected<std::string, store_errc> value_audit::check_references() {
  const auto parts = index_.all_parts();
  auto has_lost_parts = index_.has_lost_parts();
  if (!parts || !has_lost_parts)
    return unexpected(parts ? has_lost_parts.error() : parts.error());
  std::map<digest, std::uint32_t> contained;
  for (const auto& [collection, number] : *parts) {
    const auto part = read_part(collection, number);
    if (!part)
      return unexpected(part.error());
    if (!*part) {
      has_lost_parts = true;
      continue;
    }
    if ((*part)->collection != collection || (*part)->number != number)
      return fmt::format("part {} of {} has the record of another one", number, start_of(collection));
    for (const auto& entry : (*part)->entries)
      ++contained[entry.key];
  }
  std::string broken;
  const auto read = index_.each_value([&](const digest& key, const value_index::value& one) {
    const auto found = contained.extract(key);
    const auto times = found ? found.mapped() : 0;
    if (one.references == 0 || one.references < times || (one.references > times && !*has_lost_parts))
      broken = fmt::format("value {} has {} references, and parts contain it {} times", start_of(key),
                           one.references, times);
  });
  if (broken.empty() && !contained.empty())
    broken = fmt::format("value {} is in a part, but not in the index", start_of(contained.begin()->first));
  return read.map([&] { return broken; });
}

} // namespace troupe::store
