// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/collections/fan_outs.hpp"

#include "actors/durable/collections/entry_reader.hpp"
#include "actors/durable/store/records.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

/// A page reads and sends about so many bytes at most.
constexpr std::size_t fan_out_page_bytes = 1U << 20U;
constexpr std::size_t fan_out_page_keys = turn_letters_max - 1;
constexpr std::uint64_t fan_out_pause_ms = 25;

constexpr std::string_view cleared_prefix = "(cleared) ";
constexpr std::size_t fan_out_digits = 20;

/// A timer replaces any other of its name, so an actor has one page under way however many fan-outs it has.
letter next_page_timer(const actor_name& actor, std::uint64_t due_ms) {
  const std::string name{next_page_table};
  return {
    .role = letter_role::timer, .to = actor, .table = name, .tag = name, .from = actor, .time_ms = due_ms};
}

std::string notes_name(std::string_view map) {
  return fmt::format("(before) {}", map);
}

std::string cleared_name(std::string_view map, std::uint64_t fan_out) {
  return fmt::format("{}{} {:0{}}", cleared_prefix, map, fan_out, fan_out_digits);
}

std::uint64_t fan_out_in(const std::string& cleared) {
  return std::stoull(cleared.substr(cleared.size() - fan_out_digits));
}

/// The notes of one key are numbers in their order: twice the fan-out, plus 1 if the map had the key.
constexpr std::size_t key_note_size = sizeof(std::uint64_t);

std::string_view notes_from(std::string_view notes, std::uint64_t fan_out) {
  while (notes.size() >= key_note_size && number_in(notes) / 2 < fan_out)
    notes.remove_prefix(key_note_size);
  return notes;
}

} // namespace

std::uint64_t fan_outs::last_fan_out() const {
  const auto queue = own_.record_of(fan_outs_name);
  return queue.first <= queue.last ? queue.last : 0;
}

std::vector<std::string> fan_outs::names() const {
  std::vector<std::string> all;
  for (const auto& [name, record] : own_.stored_.collections())
    if (!own_.changes_.contains(name))
      all.push_back(name);
  for (const auto& [name, change] : own_.changes_)
    if (change.record != collection_record{} || !change.entries.empty())
      all.push_back(name);
  return all;
}

// ---- keeping what the fan-outs need

void fan_outs::before_write(std::string_view map, const std::string& key) {
  const auto last = last_fan_out();
  if (last == 0)
    return;
  // All unfinished fan-outs read the map from before a clear().
  if (const auto cleared = cleared_name(map, last);
      own_.record_of(cleared).space != 0 || own_.changes_.contains(cleared))
    return;
  const auto& written = own_.written_to(map);
  const auto own = written.find(key);
  own_.written_keys_[std::string{map}].try_emplace(
    key, own != written.end()             ? std::optional{own->second.has_value()}
         : own_.record_of(map).space == 0 ? std::optional{false}
                                          : std::nullopt);
}

/// All keys are loaded at once, as each miss runs the handler again.
void fan_outs::note_former_keys() {
  for (const auto& [map, keys] : std::exchange(own_.written_keys_, {})) {
    const auto name = notes_name(map);
    const auto queue = own_.record_of(fan_outs_name);
    const auto space = own_.record_of(map).space, notes_space = own_.record_of(name).space;
    std::vector<std::string> wanted;
    for (const auto& [key, had] : keys) {
      if (!had)
        wanted.push_back(entry_key(space, key));
      if (notes_space != 0)
        wanted.push_back(entry_key(notes_space, key));
    }
    const auto values = own_.stored_.load(wanted, [](std::size_t) {});
    auto next = values.begin();
    for (const auto& [key, known] : keys) {
      const bool had = known ? *known : *next++ != nullptr;
      const auto stored = notes_space != 0 ? *next++ : nullptr;
      const auto own = own_.written_to(name).find(key);
      const auto earlier = own != own_.written_to(name).end() ? own->second.value_or("")
                           : stored                           ? *stored
                                                              : "";
      const auto now = own_.written_to(map).find(key);
      if (had != (now != own_.written_to(map).end() && now->second) &&
          notes_from(earlier, queue.last).empty())
        own_.change_of(name).entries[key] =
          std::string{notes_from(earlier, queue.first)} + big_endian(2 * queue.last + (had ? 1 : 0));
    }
  }
}

void fan_outs::clear(const std::string& name, bool may_be_read) {
  note_former_keys();
  auto former = std::exchange(own_.change_of(name), {});
  if (const auto last = may_be_read ? last_fan_out() : 0;
      last != 0 && (former.record.space != 0 || !former.entries.empty()))
    if (const auto cleared = cleared_name(name, last);
        own_.record_of(cleared).space == 0 && !own_.changes_.contains(cleared))
      own_.changes_[cleared] = std::move(former);
}

void fan_outs::forget() {
  if (last_fan_out() == 0)
    for (const auto& name : names())
      own_.change_of(name) = {};
}

// ---- sending

letter fan_outs::add(letter message) {
  const auto before = own_.record_of(fan_outs_name);
  require_at_most(before.last + 2 - before.first, backlog_max, "the actor",
                  "unfinished calls of send_to_all()");
  require_at_most(message.body.size(), message_max, short_name_of(message.table), "bytes");
  own_.count_write(message.body.size());
  note_former_keys();
  auto& [record, entries] = own_.change_of(fan_outs_name);
  entries[big_endian(++record.last)] = encode(message);
  const auto& queued = own_.fan_outs_.emplace_back(std::move(message));
  return next_page_timer(queued.from, queued.time_ms);
}

bool fan_outs::send_page(const actor_name& self, std::uint64_t now_ms, std::vector<letter>& orders) {
  const auto queue = own_.record_of(fan_outs_name);
  bool is_readable = true;
  try {
    if (queue.first <= queue.last && !own_.has_backlog_)
      send_oldest(queue, now_ms, orders);
  } catch (const std::runtime_error&) { // A damaged fan-out would hold up all later ones.
    own_.trim(fan_outs_name, queue.first + 1);
    is_readable = false;
  }
  drop_unneeded(own_.record_of(fan_outs_name));
  if (last_fan_out() != 0)
    orders.push_back(next_page_timer(self, now_ms + (own_.has_backlog_ ? fan_out_pause_ms : 0)));
  return is_readable;
}

void fan_outs::drop_unneeded(const collection_record& queue) {
  const bool is_finished = queue.first > queue.last;
  for (const auto& name : names())
    if (name.starts_with(cleared_prefix) ? fan_out_in(name) < queue.first
                                         : is_finished && belongs_to_runtime(name) && name != fan_outs_name)
      own_.change_of(name) = {};
  if (is_finished && names().size() == 1) // Otherwise a forgotten actor would stay for its empty queue.
    own_.change_of(fan_outs_name) = {};
}

/// Each page belongs to the oldest fan-out, so no receiver gets a later one first.
void fan_outs::send_oldest(const collection_record& queue, std::uint64_t now_ms,
                           std::vector<letter>& orders) {
  const auto number = queue.first;
  const auto value =
    own_.stored_.load({entry_key(queue.space, big_endian(number))}, [](std::size_t) {}).front();
  auto message = value ? decode<letter>(*value) : std::nullopt;
  if (!message)
    throw std::runtime_error{"a fan-out is damaged"};
  message->time_ms = now_ms;

  const auto map = message->tag;
  const auto cleared = own_.stored_.collections().lower_bound(cleared_name(map, number));
  const bool is_cleared =
    cleared != own_.stored_.collections().end() && cleared->first <= cleared_name(map, UINT64_MAX);
  const auto last_noted = is_cleared ? fan_out_in(cleared->first) : queue.last;
  const auto count =
    std::clamp<std::size_t>(fan_out_page_bytes / (message->body.size() + 1), 1, fan_out_page_keys);
  std::optional<std::string> last_key; // If this is set, the page ends there.
  const auto read = [&](std::uint64_t space) {
    // No actor has the empty key, so the first page begins behind that key.
    auto found = space == 0 ? entry_reader::page{}
                            : own_.stored_.scan({entry_key(space, message->to.key + '\0'),
                                                 entry_key(space + 1), fan_out_page_bytes, count});
    if (found.entries.size() == count || found.bytes >= fan_out_page_bytes)
      if (const auto key = key_in_space(found.entries.back().key); !last_key || key < *last_key)
        last_key = key;
    return std::move(found.entries);
  };
  const auto entries = read(is_cleared ? cleared->second.space : own_.record_of(map).space);
  const auto notes = read(own_.record_of(notes_name(map)).space);

  std::set<std::string_view> receivers;
  for (const auto& each : entries)
    receivers.insert(key_in_space(each.key));
  for (const auto& each : notes) {
    const auto key = key_in_space(each.key);
    if (const auto rest = notes_from(*each.value, number); !rest.empty() && number_in(rest) / 2 <= last_noted)
      number_in(rest) % 2 == 1 ? void(receivers.insert(key)) : void(receivers.erase(key));
    if ((!last_key || key <= *last_key) && notes_from(*each.value, number + 1).empty())
      own_.change_of(notes_name(map)).entries[std::string{key}] = std::nullopt;
  }
  for (const auto key : receivers)
    if (!last_key || key <= *last_key) {
      auto& sent = orders.emplace_back(*message);
      sent.to.key = key;
      sent.tag.clear();
    }
  if (!last_key)
    return own_.trim(fan_outs_name, number + 1);
  message->to.key = *last_key;
  own_.change_of(fan_outs_name).entries[big_endian(number)] = encode(*message);
}

} // namespace troupe::durable
