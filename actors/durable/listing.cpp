// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/listing.hpp"

#include "actors/durable/records.hpp"

namespace troupe::durable {

actor_store::result<listing> list_records(actor_store& store, std::size_t shards,
                                          const listing_request& request) {
  constexpr std::size_t page_bytes = 64U << 10U;
  constexpr std::size_t listing_bytes_max = 4U << 20U; // commits wait meanwhile
  listing found;
  std::size_t size = 0;
  for (auto shard = request.after ? request.after->shard : shard_id{0}; shard < static_cast<shard_id>(shards);
       ++shard) {
    auto rest = range_of(request.prefix, page_bytes);
    if (request.after && shard == request.after->shard)
      rest.from = std::max(rest.from, request.after->key + '\0');
    while (rest.from < rest.until) {
      auto page = store.scan(shard, rest);
      if (!page)
        return unexpected(page.error());
      for (auto& [key, value] : page->records) {
        found.has_more = found.records.size() >= request.count_max || size >= listing_bytes_max;
        if (found.has_more)
          return found;
        size += value.size();
        found.records.push_back({shard, std::move(key), std::move(value)});
      }
      rest.from = page->next;
    }
  }
  return found;
}

} // namespace troupe::durable
