// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/memory_store.hpp"

namespace troupe::durable {

actor_store::result<> memory_store::walk(std::string_view from, const visitor& visit) {
  for (auto at = table_.lower_bound(from); at != table_.end() && visit(at->first, at->second);)
    ++at;
  return {};
}

actor_store::result<> memory_store::write(std::span<const shard_commit* const> commits) {
  constexpr std::size_t entry_overhead = 128;
  record_changes all;
  for (const auto* each : commits)
    for (const auto& [key, value] : each->changes)
      all[table_key(each->shard, key)] = value;
  auto used = used_;
  for (const auto& [key, value] : all) {
    if (const auto old = table_.find(key); old != table_.end())
      used -= entry_overhead + key.size() + old->second.size();
    if (value)
      used += entry_overhead + key.size() + value->size();
  }
  if (used > quota_ && used > used_)
    return unexpected(store::store_errc::no_space);
  used_ = used;
  for (auto& [key, value] : all)
    if (value)
      table_[key] = *std::move(value);
    else
      table_.erase(key);
  return {};
}

} // namespace troupe::durable
