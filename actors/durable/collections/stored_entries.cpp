// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/collections/stored_entries.hpp"

namespace troupe::durable {
namespace {

/// Pages of garbage are small, as the calls of the shard wait for each.
constexpr std::size_t garbage_page_bytes = 256U << 10U;
constexpr std::size_t garbage_page_entries = 256;
/// A log that shrinks by so few entries erases them at once. Otherwise each append to a full log would
/// cost a record of garbage and a scan.
constexpr std::uint64_t trimmed_at_once_max = 16;

entry_cache::interval interval_at(const std::string& key, const std::optional<std::string>& value) {
  return {key, key + '\0', value ? std::make_shared<const std::string>(*value) : nullptr};
}

/// Begins a term unless the log is in it already, and forgets the terms in which no reader can go on.
void enter_term(collection_record& log, std::uint64_t last_before, std::uint64_t seed) {
  constexpr std::uint64_t term_max = 999'999'999'999; // Terms are in each event, so they are kept short.
  // The space tells apart the logs of an actor that was deleted and has come back under the same lease.
  if (const auto term = 1 + (seed + log.space) % term_max; log.term() != term)
    log.terms.push_back({last_before, term});
  while (log.terms.size() > log_terms_max || (log.terms.size() > 1 && log.terms[1].number < log.first - 1))
    log.terms.erase(log.terms.begin());
}

} // namespace

// ---- writing

bool stored_entries::apply(collection_records& of_actor, const std::string& name, collection_change change,
                           const serials& next_serial, store_job& next) {
  auto& after = change.record;
  // A cleared map that a fan-out still needs has moved to another name, which sorts before its own.
  const auto has_moved =
    after.space != 0 && !of_actor.contains(name) &&
    std::erase_if(of_actor, [&](const auto& each) { return each.second.space == after.space; }) > 0;
  const auto before = has_moved ? after : of_actor[name];
  const auto key_of = [&](std::uint64_t number) { return entry_key(after.space, big_endian(number)); };
  // A log may also be trimmed by entries that this turn has appended, and that are never stored.
  const bool is_cleared = after.space != before.space;
  const auto trimmed_until = std::clamp(after.first, before.first, before.last + 1);
  if (is_cleared)
    drop(entries_of(before), next_serial, next);
  else if (trimmed_until - before.first > trimmed_at_once_max + change.entries.size())
    drop({key_of(before.first), key_of(trimmed_until), 0}, next_serial, next);
  else
    for (auto number = before.first; number < trimmed_until; ++number)
      change.entries[big_endian(number)] = std::nullopt;

  if (after.space == 0 && (after.is_log() || !change.entries.empty())) {
    after.space = next_serial();
    cache_->insert({entry_key(after.space), entry_key(after.space + 1)});
  }
  if (const auto last_before = is_cleared ? 0 : before.last; after.last > last_before)
    enter_term(after, last_before, term_seed_);
  for (auto& [key, value] : change.entries) {
    auto written = interval_at(entry_key(after.space, key), value);
    if (after.is_log()) // No key lies between two numbers, so the latest entries can be read without a scan.
      written.until = key_of(number_in(key) + 1);
    ++added_.entries;
    added_.bytes += written.key.size() + (value ? value->size() : 0);
    next.commit.changes[written.key] = std::move(value);
    cache_->insert(std::move(written));
  }
  if (after == collection_record{})
    of_actor.erase(name);
  else
    of_actor[name] = after;
  return has_moved || after != before;
}

// ---- garbage

void stored_entries::drop(key_range entries, const serials& next_serial, store_job& next) {
  ++added_.ranges;
  cache_->insert({entries.from, entries.until});
  garbage_.put(
    serial_key(garbage_prefix, next_serial()),
    {.role = letter_role::expiry, .body = std::move(entries.until), .tag = std::move(entries.from)}, next);
}

void stored_entries::collect_garbage() {
  is_collecting_ = !garbage_.window().empty();
}

void stored_entries::erase_garbage(const std::string& range_key, letter rest, const record_page& page,
                                   store_job& next) {
  for (const auto& [key, value] : page.records)
    next.commit.changes[key] = std::nullopt;
  rest.tag = page.next;
  if (rest.tag == rest.body)
    garbage_.erase(range_key, next);
  else
    garbage_.put(range_key, std::move(rest), next);
}

// ---- reading

/// These reads come first in a job, which is how take_result() finds them. A store also leaves the last loads
/// out of a large job, and a turn that has begun must not wait for those that have not.
void stored_entries::add_reads(store_job& next) {
  TROUPE_ASSERT(next.scans.empty());
  loading_ = std::exchange(wanted_, {});
  auto place = next.loads.begin();
  for (const auto& reader : loading_) {
    const auto& [loads, scan] = reader->missed().value();
    place = next.loads.insert(place, loads.begin(), loads.end()) + std::ssize(loads);
    if (scan)
      next.scans.push_back(*scan);
  }
  const auto added = std::exchange(added_, {});
  const auto ranges =
    std::exchange(is_collecting_, false) ? std::min(garbage_.window().size(), 1 + 2 * added.ranges) : 0;
  for (auto at = garbage_.window().begin(); collected_.size() < ranges; ++at) {
    const auto& range = *collected_.emplace_back(*at).second;
    next.scans.push_back({range.tag, range.body, (garbage_page_bytes + 2 * added.bytes) / ranges,
                          (garbage_page_entries + 2 * added.entries) / ranges + 1});
  }
  garbage_.refill(next);
}

std::vector<std::string> stored_entries::take_result(const job_result& result, store_job& next) {
  auto loaded = result.loaded.begin();
  auto page = result.pages.begin();
  std::vector<std::shared_ptr<entry_reader>> left_out;
  for (const auto& reader : std::exchange(loading_, {})) {
    const auto& [loads, scan] = reader->missed().value();
    if (scan) {
      reader->end_miss(!take_page(*reader, (page++)->second, next));
    } else if (loaded == result.loaded.end()) {
      left_out.push_back(reader);
    } else {
      for (auto left = loads.size(); left > 0 && loaded != result.loaded.end(); --left, ++loaded)
        take_loaded(*reader, interval_at(loaded->first, loaded->second), next);
      reader->end_miss(false);
    }
  }
  wanted_.insert(wanted_.begin(), left_out.begin(), left_out.end());

  std::vector<std::string> damaged;
  for (const auto& [key, range] : std::exchange(collected_, {}))
    if (const auto& found = (page++)->second; found.next.empty())
      garbage_.skip(damaged.emplace_back(key));
    else
      erase_garbage(key, *range, found, next);
  if (page != result.pages.end() && page->first.front() == garbage_prefix)
    std::ranges::move(garbage_.take_page(page->first, page->second, next), std::back_inserter(damaged));
  return damaged;
}

/// Splits the interval around the keys that have changed since its job was sent. A handler may read the cache
/// at any moment, so the outdated parts must never get there.
void stored_entries::take_loaded(entry_reader& reader, entry_cache::interval loaded, const store_job& next) {
  const auto until = loaded.until;
  const auto keep_until = [&](const std::string& end) {
    loaded.until = end;
    reader.keep(loaded);
    if (until.front() == entry_prefix) // Journals are read this way, too, but their cache is the frame_cache.
      cache_->insert(loaded);
  };
  const auto& newer = next.commit.changes;
  for (auto at = newer.lower_bound(loaded.key); at != newer.end() && at->first < until; ++at) {
    keep_until(at->first);
    loaded = interval_at(at->first, at->second);
  }
  keep_until(until);
}

/// Returns false if the scan has met damage, or if a store of the user has ignored the direction.
bool stored_entries::take_page(entry_reader& reader, const record_page& page, const store_job& next) {
  const auto& range = reader.missed().value().scan.value();
  const auto& records = page.records;
  if (page.next.empty() ||
      (range.is_backward && page.next > (records.empty() ? range.from : records.back().first)))
    return false;
  entry_cache::interval open{range.is_backward ? page.next : range.from, {}};
  for (std::size_t i = 0; i < records.size(); ++i) {
    const auto& [key, value] = records[range.is_backward ? records.size() - 1 - i : i];
    open.until = key;
    take_loaded(reader, std::exchange(open, {key, {}, std::make_shared<const std::string>(value)}), next);
  }
  open.until = range.is_backward ? range.until : page.next;
  take_loaded(reader, std::move(open), next);
  return true;
}

} // namespace troupe::durable
