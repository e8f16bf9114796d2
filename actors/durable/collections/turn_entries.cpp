// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/collections/turn_entries.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/collections/entry_reader.hpp"
#include "actors/durable/collections/fan_outs.hpp"
#include "actors/durable/store/records.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

std::runtime_error damaged_entry(std::string_view collection) {
  return std::runtime_error{fmt::format("an entry of {} is damaged: restore a backup", collection)};
}

bool can_fan_out(const kind::collection& kept) {
  return kept.key_types.size() == 1 && kept.key_types.front() == "string";
}

} // namespace

void require_at_most(std::size_t count, std::size_t limit, std::string_view subject, std::string_view unit) {
  if (count > limit)
    throw std::length_error{fmt::format("{} has {} {}, but the limit is {}", subject, count, unit, limit)};
}

const kind::collection& turn_entries::find(const turn_entries* entries, std::string_view name,
                                           const std::type_info& type) {
  const auto* const found = entries == nullptr ? nullptr : entries->of_.collection_named(name);
  if (found == nullptr || *found->type != type)
    throw std::logic_error{fmt::format("the kind needs the collection {} in its `keeps`", name)};
  return *found;
}

collection_record turn_entries::record_of(std::string_view name) const {
  const auto changed = changes_.find(name);
  return changed == changes_.end() ? stored_.record_of(name) : changed->second.record;
}

log_position turn_entries::position_of(std::string_view log) const {
  if (changes_.contains(log))
    throw std::logic_error{"position() was called after a change of its log (call it in a const handler)"};
  const auto stored = stored_.record_of(log);
  return {stored.last, stored.term()};
}

// ---- reading

const record_changes& turn_entries::written_to(std::string_view name) const {
  static const record_changes none;
  const auto changed = changes_.find(name);
  return changed == changes_.end() ? none : changed->second.entries;
}

void turn_entries::count_read(std::size_t entries) {
  require_at_most(++reads_, turn_reads_max, "the turn", "reads of collections");
  require_at_most(entries, read_entries_max, "a read", "entries");
}

void turn_entries::count_read_bytes(std::size_t size) {
  require_at_most(read_bytes_ += size, turn_read_bytes_max, "the turn", "bytes of entries to read");
}

std::string turn_entries::body_of(const collection& in, std::string_view value) const {
  auto entry = decode_entry(value);
  if (!entry)
    throw damaged_entry(in.name);
  // An older program would drop the fields that it does not know when it writes the entry back.
  if (entry->version > of_.version)
    throw std::runtime_error{fmt::format("an entry of {} has version {}, but this program only knows {}",
                                         in.name, entry->version, of_.version)};
  return entry->version < of_.version ? in.migrated(entry->body, entry->version) : std::move(entry->body);
}

std::vector<std::optional<std::string>> turn_entries::get(const collection& map,
                                                          const std::vector<std::string>& keys) {
  count_read(keys.size());
  const auto& written = written_to(map.name);
  const auto space = record_of(map.name).space;
  std::vector<std::string> unwritten;
  for (const auto& key : keys) {
    require_at_most(key.size(), key_max, "the key of an entry", "bytes");
    if (space != 0 && !written.contains(key))
      unwritten.push_back(entry_key(space, key));
  }
  const auto values = stored_.load(unwritten, [this](std::size_t size) { count_read_bytes(size); });
  auto next = values.begin();
  std::vector<std::optional<std::string>> bodies;
  for (const auto& key : keys) {
    auto& body = bodies.emplace_back();
    if (const auto own = written.find(key); own != written.end()) {
      if (own->second)
        count_read_bytes(body.emplace(body_of(map, *own->second)).size());
    } else if (const auto value = space == 0 ? nullptr : *next++) {
      body = body_of(map, *value);
    }
  }
  return bodies;
}

turn_entries::entry_list turn_entries::range(const collection& in, const bounds& wanted) {
  count_read(wanted.count);
  if (wanted.count == 0 || (wanted.until && *wanted.until <= wanted.from))
    return {};
  const auto& written = written_to(in.name);
  std::map<std::string_view, std::string_view> merged;
  std::size_t erased = 0;
  for (auto at = written.lower_bound(wanted.from);
       at != written.end() && (!wanted.until || at->first < *wanted.until); ++at)
    if (at->second)
      merged.emplace(at->first, *at->second);
    else
      ++erased;

  entry_reader::page found;
  if (const auto space = record_of(in.name).space; space != 0) {
    // A store takes no bounds of any length. No key is so long that the rest of a bound matters.
    const auto bound = [&](std::string_view key) { return entry_key(space, key.substr(0, key_max + 1)); };
    // Each key that this turn has erased may hide one of the stored entries.
    found = stored_.scan({bound(wanted.from), wanted.until ? bound(*wanted.until) : entry_key(space + 1),
                          turn_read_bytes_max + 1 - std::min(read_bytes_, turn_read_bytes_max),
                          wanted.count + erased, wanted.is_backward});
  }
  count_read_bytes(found.bytes);
  for (const auto& each : found.entries)
    if (const auto key = key_in_space(each.key); !written.contains(key))
      merged.emplace(key, *each.value);

  entry_list entries;
  while (!merged.empty() && entries.size() < wanted.count) {
    const auto next = merged.extract(wanted.is_backward ? std::prev(merged.end()) : merged.begin());
    entries.emplace_back(next.key(), body_of(in, next.mapped()));
  }
  return entries;
}

turn_entries::entry_list turn_entries::log_range(const collection& log, std::uint64_t from,
                                                 std::uint64_t until, std::size_t count) {
  require_at_most(count, read_entries_max, "a read", "entries");
  const auto record = record_of(log.name);
  from = std::clamp(from, record.first, record.last + 1);
  until = std::clamp(until, from, std::min(from + count, record.last + 1));
  auto entries = range(log, {big_endian(from), big_endian(until), until - from, false});
  if (entries.size() != until - from)
    throw damaged_entry(log.name);
  return entries;
}

// ---- writing

collection_change& turn_entries::change_of(std::string_view name) {
  return changes_.try_emplace(std::string{name}, collection_change{stored_.record_of(name)}).first->second;
}

void turn_entries::count_write(std::size_t size) {
  require_at_most(++writes_, turn_writes_max, "the turn", "writes of entries");
  require_at_most(written_bytes_ += size, turn_bytes_max, "the turn", "bytes of entries to write");
}

void turn_entries::put(const collection& in, std::string key, std::optional<std::string_view> body) {
  require_at_most(key.size(), key_max, "the key of an entry", "bytes");
  require_at_most(body.value_or("").size(), message_max, "an entry", "bytes");
  count_write(body.value_or("").size());
  if (can_fan_out(in))
    fan_outs{*this}.before_write(in.name, key);
  auto& change = change_of(in.name);
  if (body)
    change.entries[std::move(key)] = encode_entry(of_.version, *body);
  else if (change.record.space == 0)
    change.entries.erase(key);
  else
    change.entries[std::move(key)] = std::nullopt;
}

void turn_entries::clear(const collection& map) {
  fan_outs{*this}.clear(std::string{map.name}, can_fan_out(map));
}

void turn_entries::forget() {
  for (const auto& kept : of_.collections)
    clear(kept);
  fan_outs{*this}.forget();
}

std::uint64_t turn_entries::append(const collection& log, std::string_view body) {
  put(log, big_endian(record_of(log.name).last + 1), body);
  return ++change_of(log.name).record.last;
}

void turn_entries::trim(std::string_view log, std::uint64_t until) {
  auto& [record, entries] = change_of(log);
  record.first = std::clamp(until, record.first, record.last + 1);
  entries.erase(entries.begin(), entries.lower_bound(big_endian(record.first)));
}

letter turn_entries::send_to_all(letter message) {
  return fan_outs{*this}.add(std::move(message));
}

bool turn_entries::send_page(const actor_name& self, std::uint64_t now_ms, std::vector<letter>& orders) {
  return fan_outs{*this}.send_page(self, now_ms, orders);
}

std::size_t turn_entries::end_turn() {
  reads_ += written_keys_.size(); // The notes of each map take one.
  fan_outs{*this}.note_former_keys();
  // A read counts for much, as each miss runs the whole job again.
  constexpr std::size_t bytes_of_read = turn_bytes_max / turn_reads_max / 4;
  return std::exchange(reads_, 0) * bytes_of_read + std::exchange(writes_, 0) * key_max +
         std::exchange(read_bytes_, 0) + std::exchange(written_bytes_, 0);
}

} // namespace troupe::durable
