// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/value_index.hpp"

#include "messages/codec/packed.hpp"

#include <algorithm>
#include <set>

namespace troupe::store {
namespace {

// The first byte of a key.
constexpr std::uint8_t value_kind = 'v';
constexpr std::uint8_t part_kind = 'p';
constexpr std::uint8_t collection_kind = 'c';
constexpr std::uint8_t end_kind = 'e';
constexpr std::uint8_t lost_kind = 'l';

constexpr std::size_t scanned_at_once = 1u << 20; // bytes
constexpr std::size_t record_overhead = 64;
constexpr std::size_t changed_at_once = 10'000; // records
constexpr std::size_t noted_changes_max = 4'096; // collections

bytes key_of(std::uint8_t kind, byte_view id = {}) {
  bytes made(1 + id.size(), kind);
  std::ranges::copy(id, made.begin() + 1);
  return made;
}

bytes part_key(const digest& collection, std::uint32_t number) {
  auto made = key_of(part_kind, collection);
  for (int shift = 24; shift >= 0; shift -= 8) // big endian, so that parts are in order
    made.push_back(static_cast<std::uint8_t>(number >> shift));
  return made;
}

digest id_in(byte_view key) {
  digest made{};
  std::ranges::copy(key.subspan(1, made.size()), made.begin());
  return made;
}

std::uint32_t number_in(byte_view part_key) {
  std::uint32_t made = 0;
  for (const auto byte : part_key.last(4))
    made = made << 8 | byte;
  return made;
}

log_place place_in(unpacker& from) {
  const auto segment = from.u32();
  return {segment, from.u64()};
}

value_index::value value_in(byte_view from) {
  unpacker fields{from};
  value_index::value made{place_in(fields)};
  made.size = fields.u32();
  made.sum = fields.u32();
  made.references = fields.u32();
  return made;
}

value_index::collection_entry collection_in(const digest& id, byte_view from) {
  unpacker fields{from};
  const auto expires = fields.u64();
  return {id, expires, to_bytes(fields.text())};
}

bytes packed(log_place at) {
  return packer{}.u32(at.segment).u64(at.offset).take();
}

} // namespace

expected<std::optional<bytes>, store_errc> value_index::find(const bytes& key) {
  if (const auto changed = changes_.find(key); changed != changes_.end())
    return changed->second;
  return in_->read(key).map_error([this](store_errc why) { return note_failure(why); });
}

store_errc value_index::note_failure(store_errc why) {
  is_damaged_ = is_damaged_ || why == store_errc::record_damaged;
  return why == store_errc::record_damaged ? store_errc::io_failed : why;
}

expected<std::optional<value_index::value>, store_errc> value_index::find_value(const digest& key) {
  if (missing_.contains(key))
    return std::nullopt;
  const auto found = find(key_of(value_kind, key));
  if (!found)
    return unexpected(found.error());
  if (*found)
    return value_in(**found);
  if (changes_.empty()) { // otherwise it may only be missing because of them, and they may fail
    if (missing_.size() >= missing_max)
      missing_.clear();
    missing_.insert(key);
  }
  return std::nullopt;
}

expected<std::optional<log_place>, store_errc> value_index::find_part(const digest& collection,
                                                                      std::uint32_t number) {
  return find(part_key(collection, number)).map([](const auto& found) -> std::optional<log_place> {
    if (!found)
      return std::nullopt;
    unpacker fields{*found};
    return place_in(fields);
  });
}

expected<std::optional<value_index::collection_entry>, store_errc>
value_index::find_collection(const digest& id) {
  return find(key_of(collection_kind, id)).map([&](const auto& found) {
    return found ? std::optional{collection_in(id, *found)} : std::nullopt;
  });
}

expected<std::optional<log_place>, store_errc> value_index::find_end() {
  return find(key_of(end_kind)).map([](const auto& found) -> std::optional<log_place> {
    if (!found)
      return std::nullopt;
    unpacker fields{*found};
    return place_in(fields);
  });
}

expected<bool, store_errc> value_index::has_lost_parts() {
  return find(key_of(lost_kind)).map([](const auto& found) { return found.has_value(); });
}

void value_index::set_value(const digest& key, const std::optional<value>& to) {
  missing_.erase(key);
  set(key_of(value_kind, key), to ? std::optional{packer{}
                                                    .u32(to->at.segment)
                                                    .u64(to->at.offset)
                                                    .u32(to->size)
                                                    .u32(to->sum)
                                                    .u32(to->references)
                                                    .take()}
                                  : std::nullopt);
}

void value_index::note_change(const digest& collection) {
  if (changed_ && changed_->size() == noted_changes_max)
    changed_.reset();
  if (changed_ && (changed_->empty() || changed_->back() != collection))
    changed_->push_back(collection);
}

void value_index::set_part(const digest& collection, std::uint32_t number,
                           const std::optional<log_place>& to) {
  note_change(collection);
  set(part_key(collection, number), to ? std::optional{packed(*to)} : std::nullopt);
}

void value_index::set_collection(const digest& id, const std::optional<collection_entry>& to) {
  note_change(id);
  if (outer_ && to && to->expires_ms != nested)
    outer_->insert(id);
  set(key_of(collection_kind, id),
      to ? std::optional{packer{}.u64(to->expires_ms).text(to->content).take()} : std::nullopt);
}

void value_index::set_end(log_place to) {
  set(key_of(end_kind), packed(to));
}

void value_index::lose_part(const digest& collection, std::uint32_t number) {
  set_part(collection, number, std::nullopt);
  set(key_of(lost_kind), bytes{});
}

expected<void, store_errc> value_index::commit() {
  std::vector<record_change> all;
  all.reserve(changes_.size());
  for (auto& [key, content] : std::exchange(changes_, {})) {
    unsynced_ += key.size() + (content ? content->size() : 0) + record_overhead;
    all.push_back({key, std::move(content)});
  }
  return in_->write(all);
}

// ---- all of a kind

expected<void, store_errc> value_index::each(byte_view prefix,
                                             const std::function<void(const record&)>& visit) {
  auto until = to_bytes(prefix);
  while (!until.empty() && until.back() == 0xff)
    until.pop_back();
  if (!until.empty())
    ++until.back();
  for (auto from = to_bytes(prefix);;) {
    const auto some = in_->scan(from, until, scanned_at_once);
    if (!some)
      return unexpected(note_failure(some.error()));
    if (some->empty())
      return {};
    for (const auto& one : *some) {
      if (one.damaged && !prefix.empty()) // clear() has to get all keys.
        return unexpected(note_failure(store_errc::record_damaged));
      visit(one);
    }
    from = some->back().key;
    from.push_back(0);
  }
}

expected<void, store_errc>
value_index::each_value(const std::function<void(const digest&, const value&)>& visit) {
  return each(key_of(value_kind), [&](const record& one) { visit(id_in(one.key), value_in(one.value)); });
}

expected<std::vector<std::uint32_t>, store_errc> value_index::parts_of(const digest& collection) {
  std::vector<std::uint32_t> made;
  return each(key_of(part_kind, collection), [&](const record& one) { made.push_back(number_in(one.key)); })
    .map([&] { return std::move(made); });
}

expected<std::vector<std::pair<digest, std::uint32_t>>, store_errc> value_index::all_parts() {
  std::vector<std::pair<digest, std::uint32_t>> made;
  return each(key_of(part_kind),
              [&](const record& one) { made.emplace_back(id_in(one.key), number_in(one.key)); })
    .map([&] { return std::move(made); });
}

expected<std::vector<value_index::collection_entry>, store_errc>
value_index::collections(byte_view id_start) {
  std::vector<collection_entry> made;
  return each(key_of(collection_kind, id_start),
              [&](const record& one) { made.push_back(collection_in(id_in(one.key), one.value)); })
    .map([&] { return std::move(made); });
}

expected<std::vector<value_index::collection_entry>, store_errc> value_index::outer_collections() {
  if (!outer_)
    return collections().map([this](auto all) {
      std::erase_if(all, [](const collection_entry& one) { return one.expires_ms == nested; });
      outer_.emplace();
      for (const auto& one : all)
        outer_->insert(outer_->end(), one.id);
      return all;
    });
  std::vector<collection_entry> found;
  for (auto id = outer_->begin(); id != outer_->end();) {
    auto one = find_collection(*id);
    if (!one)
      return unexpected(one.error());
    const bool is_outer = *one && (*one)->expires_ms != nested;
    if (is_outer)
      found.push_back(**std::move(one));
    id = is_outer ? std::next(id) : outer_->erase(id);
  }
  return found;
}

expected<std::vector<digest>, store_errc> value_index::expired(std::uint64_t now_ms) {
  return (outer_ ? outer_collections() : collections()).map([&](const auto& all) {
    std::vector<digest> made;
    for (const auto& one : all)
      if (one.expires_ms > 0 && one.expires_ms <= now_ms)
        made.push_back(one.id);
    return made;
  });
}

expected<std::vector<digest>, store_errc> value_index::undeclared() {
  const auto declared = collections();
  const auto parts = all_parts();
  if (!declared || !parts)
    return unexpected(declared ? parts.error() : declared.error());
  std::set<digest> found;
  for (const auto& [collection, number] : *parts)
    found.insert(collection);
  for (const auto& one : *declared)
    found.erase(one.id);
  return std::vector<digest>{found.begin(), found.end()};
}

expected<void, store_errc> value_index::clear() {
  is_damaged_ = false;
  std::vector<bytes> keys;
  if (const auto read = each({}, [&](const record& one) { keys.push_back(one.key); }); !read)
    return read;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    set(keys[i], std::nullopt);
    if (i % changed_at_once == 0)
      if (const auto done = commit(); !done)
        return done;
  }
  return commit();
}

expected<void, store_errc> value_index::sync() {
  const auto done = in_->sync();
  if (!done)
    return unexpected(note_failure(done.error()));
  unsynced_ = 0;
  return {};
}

} // namespace troupe::store
