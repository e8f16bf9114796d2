// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/value_reader.hpp"

#include "messages/coding/crc32c.hpp"

namespace troupe::store {

expected<std::optional<bytes>, store_errc> value_reader::read(const digest& key, std::size_t from,
                                                              std::size_t size) {
  const auto known = index_.find_value(key);
  if (!known)
    return unexpected(known.error());
  if (!*known || (*known)->at.segment == 0)
    return std::nullopt;
  auto at = (*known)->at;
  const auto start = std::min<std::size_t>(from, (*known)->size);
  at.offset += start;
  return log_.read(at, std::min<std::size_t>(size, (*known)->size - start)).map([](bytes data) {
    return std::optional{std::move(data)};
  });
}

expected<bytes, store_errc> value_reader::read_all(std::span<const digest> keys, std::size_t spacing) {
  std::vector<value_index::value> all;
  for (const auto& key : keys) {
    const auto known = index_.find_value(key);
    if (!known || !*known || (*known)->at.segment == 0 || (*known)->size > spacing)
      return unexpected(known ? store_errc::record_damaged : known.error());
    all.push_back(**known);
  }
  bytes made;
  for (std::size_t i = 0; i < all.size();) {
    // Neighbours are read together.
    const auto first = i;
    std::size_t size = 0;
    do
      size += all[i++].size;
    while (i < all.size() && size == (i - first) * spacing && all[i].at.segment == all[first].at.segment &&
           all[i].at.offset == all[first].at.offset + size);
    auto read = log_.read(all[first].at, size);
    if (!read)
      return unexpected(read.error());
    for (auto j = first; j < i; ++j)
      if (crc32c(byte_view{*read}.subspan((j - first) * spacing, all[j].size)) != all[j].sum)
        return unexpected(store_errc::record_damaged);
    if (i - first == all.size())
      return std::move(*read);
    made.reserve(keys.size() * spacing);
    made.resize(first * spacing);
    made.insert(made.end(), read->begin(), read->end());
  }
  return made;
}

expected<std::optional<part_record>, store_errc> value_reader::part(const digest& collection,
                                                                    std::uint32_t number) {
  const auto place = index_.find_part(collection, number);
  if (!place)
    return unexpected(place.error());
  if (!*place)
    return std::nullopt;
  auto found = log_.read_part(**place);
  if (found && !*found)
    return unexpected(store_errc::record_damaged);
  return found;
}

} // namespace troupe::store
