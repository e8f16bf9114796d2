// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/collections/entry_reader.hpp"

#include <stdexcept>

namespace troupe::durable {

collection_record entry_reader::record_of(std::string_view name) const {
  const auto found = collections_.find(name);
  return found == collections_.end() ? collection_record{} : found->second;
}

std::optional<entry_cache::interval> entry_reader::find(const std::string& key, bool is_backward) {
  if (misses_ == 0)
    return of_shard_->find(key, is_backward);
  if (auto kept = own_.find(key, is_backward))
    return kept;
  auto found = of_shard_->find(key, is_backward);
  if (found)
    own_.insert(*found);
  return found;
}

std::vector<entry_cache::shared_value> entry_reader::load(const std::vector<std::string>& keys,
                                                          const std::function<void(std::size_t)>& count) {
  std::vector<entry_cache::shared_value> values;
  miss lacking;
  for (const auto& key : keys)
    if (const auto found = find(key, false); !found)
      lacking.loads.push_back(key);
    else if (values.emplace_back(found->key == key ? found->value : nullptr))
      count(found->value->size());
  if (!lacking.loads.empty())
    throw_miss(std::move(lacking));
  return values;
}

entry_reader::page entry_reader::scan(key_range range) {
  constexpr std::size_t loaded_page_bytes = 256U << 10U;
  page read;
  while (range.from < range.until && range.count_max > 0 && read.bytes < range.bytes_max) {
    auto& cursor = range.is_backward ? range.until : range.from;
    auto found = find(cursor, range.is_backward);
    if (!found) {
      // Each miss reads all earlier pages again, so the pages of a long journal grow.
      range.bytes_max = std::clamp(read.bytes, loaded_page_bytes, 16 * loaded_page_bytes);
      throw_miss({.scan = std::move(range)});
    }
    const bool is_wanted = found->value && found->key >= range.from;
    cursor = range.is_backward ? found->key : found->until;
    if (is_wanted) {
      --range.count_max;
      read.bytes += found->value->size();
      read.entries.push_back(*std::move(found));
    }
  }
  return read;
}

void entry_reader::throw_miss(miss lacking) {
  if (is_damaged_)
    throw std::runtime_error{"the store cannot read some of the actor's entries: restore a backup"};
  if (misses_ >= misses_max)
    throw std::logic_error{
      "the handler reads other entries each time it runs (use turn.random() and turn.now())"};
  // After a handler has caught a miss, it reads what a proper run might never ask for.
  if (!missed_)
    missed_ = std::move(lacking);
  throw entry_missed{}; // NOLINT(*-exception-baseclass): see its comment
}

void entry_reader::end_miss(bool is_damaged) {
  missed_.reset();
  ++misses_;
  is_damaged_ = is_damaged;
}

} // namespace troupe::durable
