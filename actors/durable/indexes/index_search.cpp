// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/indexes/index_search.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/layout.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {

namespace {

using index_entries = decltype(record_page::records);

unexpected<call_error> query_failed(call_errc code, std::string text) {
  return unexpected(call_error{code, std::move(text), true});
}

unexpected<call_error> index_unreadable(const explained& why) {
  return query_failed(call_errc::unavailable, "the index cannot be read: " + why.text);
}

std::vector<shard_range> in_each_shard(std::size_t shards, const key_range& keys) {
  std::vector<shard_range> ranges;
  for (std::size_t shard = 0; shard < shards; ++shard)
    ranges.push_back({static_cast<shard_id>(shard), keys});
  return ranges;
}

unexpected<call_error> newer_index() {
  return query_failed(call_errc::unavailable,
                      "a newer program has taken over the index: ask one of its workers");
}

/// A newer program enters the catalog before its turns change or erase any entry.
expected<void, call_error> require_latest(const kind& of, const kind::index& by, frozen_store& store) {
  const std::string key{of.name};
  const auto pages = store.scan(std::array{shard_range{catalog_shard, {key, key + '\0', SIZE_MAX, 1}}});
  if (!pages)
    return index_unreadable(pages.error());
  for (const auto& [name, value] : pages->front().records)
    if (const auto layout = decode<kind_record>(value).value_or(kind_record{});
        layout.version > of.version && unchanged_since(layout, by).value_or(UINT32_MAX) > of.version)
      return newer_index();
  return {};
}

/// Returns how many actors the shards have left out.
expected<std::uint64_t, call_error> require_filled(const kind& of, const kind::index& by, std::size_t shards,
                                                   frozen_store& store) {
  const auto key = fill_prefix + std::string{of.name};
  const auto pages = store.scan(in_each_shard(shards, {key, key + '\0', SIZE_MAX, 1}));
  if (!pages)
    return index_unreadable(pages.error());
  std::uint64_t left_out = 0;
  std::size_t ready = 0;
  for (const auto& page : *pages)
    if (const auto fill =
          page.records.empty() ? std::nullopt : decode<fill_record>(page.records.front().second)) {
      const bool is_ready = fill->ready_version() >= of.unchanged_since(by);
      if (fill->version > of.version && !is_ready)
        return newer_index();
      if (fill->version == of.version && !is_ready && !fill->trouble.empty())
        return query_failed(call_errc::paused, stopped_fill_text(of.name, fill->trouble));
      ready += is_ready ? 1U : 0U;
      left_out += fill->left_out;
    }
  if (ready < shards)
    return query_failed(call_errc::unavailable,
                        fmt::format("the indexes of {} are being filled, and {} of {} shards are ready",
                                    of.name, ready, shards));
  return left_out;
}

/// Returns the first `count` entries of all shards together. Reading that many from each shard would be far
/// too slow. So each one gives a little more than its share, and is only asked again if its rest may still
/// matter.
expected<index_entries, explained> merge_shards(std::size_t shards, key_range keys, std::size_t count,
                                                frozen_store& store) {
  const auto comes_before = [&](const std::string& one, const std::string& other) {
    return keys.is_backward ? other < one : one < other;
  };
  keys.count_max = 2 + 2 * count / shards;
  index_entries best;
  for (auto open = in_each_shard(keys.from < keys.until ? shards : 0, keys); !open.empty();) {
    auto pages = store.scan(open);
    if (!pages)
      return unexpected(pages.error());
    for (const auto& page : *pages)
      std::ranges::copy(page.records, std::back_inserter(best));
    std::ranges::sort(best, comes_before, &index_entries::value_type::first);
    best.resize(std::min(best.size(), count));
    for (std::size_t i = 0; i < open.size(); ++i) {
      auto& rest = open[i].keys;
      const auto& [records, next] = pages->at(i);
      if (keys.is_backward && next > (records.empty() ? rest.from : records.back().first))
        return unexpected(explained{"this store cannot scan backward"});
      (keys.is_backward ? rest.until : rest.from) = next;
      if (best.size() == count)
        (keys.is_backward ? rest.from : rest.until) = best.back().first;
      rest.count_max = std::min(4 * rest.count_max, count);
    }
    std::erase_if(open, [](const shard_range& rest) { return rest.keys.from >= rest.keys.until; });
  }
  return best;
}

expected<key_range, call_error> range_for(const kind::index& by, const index_query& query) {
  if (query.limit == 0 || query.limit > read_entries_max)
    return query_failed(call_errc::invalid, fmt::format("limit is a number from 1 to {}", read_entries_max));
  // The bound of a long text ends in a hash, so it would cut the range at a random place.
  const auto is_cut = [](const std::string& bound) { return bound.size() > indexed_text_max + 2; };
  if ((is_cut(query.from) || is_cut(query.until)) && !query.is_exact())
    return query_failed(call_errc::invalid,
                        fmt::format("from and until have at most {} bytes", indexed_text_max));
  key_range keys{by.prefix + query.from,
                 query.until.empty() ? range_of(by.prefix, 0).until : by.prefix + query.until, SIZE_MAX, 0,
                 query.is_backward};
  if (query.after.empty())
    return keys;
  const std::string last{as_text(from_hex(query.after).value_or(bytes{}))};
  if (!last.starts_with(by.prefix))
    return query_failed(call_errc::invalid, "after is the value of `next` in the answer before");
  if (query.is_backward)
    keys.until = std::min(keys.until, last);
  else
    keys.from = std::max(keys.from, last + '\0');
  return keys;
}

} // namespace

expected<found_keys, call_error> search_index(const std::vector<kind>& kinds, std::size_t shards,
                                              const letter& asked, frozen_store& store) {
  const auto* const of = find_kind(kinds, asked.to.kind);
  const auto* const by = of == nullptr ? nullptr : of->index_named(asked.tag);
  const auto query = decode<index_query>(asked.body);
  if (by == nullptr || by->type != asked.table || !query)
    return query_failed(call_errc::not_found, fmt::format("{} keeps no index {} of that type",
                                                          printable(asked.to.kind), printable(asked.tag)));
  const auto keys = range_for(*by, *query);
  const auto left_out = keys.and_then([&](const auto&) { return require_filled(*of, *by, shards, store); });
  if (!left_out)
    return unexpected(left_out.error());
  auto entries = merge_shards(shards, *keys, query->limit + 1, store);
  if (!entries)
    return index_unreadable(entries.error());
  if (const auto latest = require_latest(*of, *by, store); !latest)
    return unexpected(latest.error());
  found_keys found{.left_out = *left_out};
  if (entries->size() > query->limit) {
    entries->pop_back();
    found.next = to_hex(as_bytes(entries->back().first));
  }
  std::set<std::string> seen; // An actor whose value has changed between two reads of its shard comes twice.
  for (const auto& [key, value] : *entries)
    if (const auto actor = indexed_actor(key, value); !actor)
      return query_failed(call_errc::failed, "an entry of the index is damaged: restore a backup");
    else if (seen.insert(*actor).second)
      found.keys.push_back(*actor);
  return found;
}

} // namespace troupe::durable
