// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/collections/turn_entries.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/collections/entry_reader.hpp"
#include "actors/durable/store/records.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

/// A page of send_to_all() reads and sends about so many bytes at most.
constexpr std::size_t fan_out_page_bytes = 1U << 20U;
constexpr std::size_t fan_out_page_keys = turn_letters_max - 1;
constexpr std::uint64_t fan_out_pause_ms = 25;

std::runtime_error damaged_entry(std::string_view collection) {
  return std::runtime_error{fmt::format("an entry of {} is damaged: restore a backup", collection)};
}

/// A timer replaces any other of its name, so an actor has one page under way however many fan-outs it has.
letter next_page_timer(const actor_name& actor, std::uint64_t due_ms) {
  const std::string name{next_page_table};
  return {
    .role = letter_role::timer, .to = actor, .table = name, .tag = name, .from = actor, .time_ms = due_ms};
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
  auto& change = change_of(in.name);
  if (body)
    change.entries[std::move(key)] = encode_entry(of_.version, *body);
  else if (change.record.space == 0)
    change.entries.erase(key);
  else
    change.entries[std::move(key)] = std::nullopt;
}

void turn_entries::clear(const collection& map) {
  if (std::ranges::count(fan_outs_, map.name, &letter::tag) > 0)
    throw std::logic_error{
      fmt::format("the turn clears {} after send_to_all(), so nobody would get the message", map.name)};
  change_of(map.name) = {};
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

// ---- send_to_all()

letter turn_entries::send_to_all(letter message) {
  const auto before = record_of(fan_outs_name);
  require_at_most(before.last + 2 - before.first, backlog_max, "the actor",
                  "unfinished calls of send_to_all()");
  require_at_most(message.body.size(), message_max, short_name_of(message.table), "bytes");
  count_write(message.body.size());
  auto& [record, entries] = change_of(fan_outs_name);
  entries[big_endian(++record.last)] = encode(message);
  const auto& queued = fan_outs_.emplace_back(std::move(message));
  return next_page_timer(queued.from, queued.time_ms);
}

bool turn_entries::send_page(const actor_name& self, std::uint64_t now_ms, std::vector<letter>& orders) {
  const auto queue = record_of(fan_outs_name);
  bool is_readable = true;
  try {
    if (queue.first <= queue.last && !has_backlog_)
      send_oldest(queue, now_ms, orders);
  } catch (const std::runtime_error&) { // A damaged fan-out would hold up all later ones.
    trim(fan_outs_name, queue.first + 1);
    is_readable = false;
  }
  if (record_of(fan_outs_name).first <= queue.last)
    orders.push_back(next_page_timer(self, now_ms + (has_backlog_ ? fan_out_pause_ms : 0)));
  return is_readable;
}

/// Each page belongs to the oldest fan-out, so no receiver gets a later one first.
void turn_entries::send_oldest(const collection_record& queue, std::uint64_t now_ms,
                               std::vector<letter>& orders) {
  const auto value =
    stored_.load({entry_key(queue.space, big_endian(queue.first))}, [](std::size_t) {}).front();
  auto message = value ? decode<letter>(*value) : std::nullopt;
  if (!message)
    throw damaged_entry("send_to_all()");
  message->time_ms = now_ms;

  const auto space = record_of(message->tag).space;
  const auto count =
    std::clamp<std::size_t>(fan_out_page_bytes / (message->body.size() + 1), 1, fan_out_page_keys);
  // No actor has the empty key, so the first page begins behind that key.
  const auto found = space == 0 ? entry_reader::page{}
                                : stored_.scan({entry_key(space, message->to.key + '\0'),
                                                entry_key(space + 1), fan_out_page_bytes, count});
  for (const auto& each : found.entries) {
    message->to.key = key_in_space(each.key);
    orders.emplace_back(*message).tag.clear();
  }
  if (found.entries.size() == count || found.bytes >= fan_out_page_bytes)
    change_of(fan_outs_name).entries[big_endian(queue.first)] = encode(*message);
  else
    trim(fan_outs_name, queue.first + 1);
}

} // namespace troupe::durable
