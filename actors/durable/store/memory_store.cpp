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
  const auto undo = undo_;
  const auto lock = undo ? std::unique_lock{undo->guard} : std::unique_lock<std::mutex>{};
  if (undo.use_count() == 2) { // its frozen_store is gone
    undo_ = nullptr;
  } else if (undo) {
    for (const auto& [key, value] : all) {
      const auto old = table_.find(key);
      undo->replaced.try_emplace(key, old == table_.end() ? std::nullopt : std::optional{old->second});
    }
  }
  for (auto& [key, value] : all)
    if (value)
      table_[key] = *std::move(value);
    else
      table_.erase(key);
  return {};
}

expected<std::unique_ptr<frozen_store>, explained> memory_store::freeze() {
  undo_ = std::make_shared<undo_log>();
  return frozen([this, undo = undo_](std::string_view from, const visitor& visit) {
    const std::scoped_lock lock{undo->guard};
    return walk_changed(std::bind_front(&memory_store::walk, this), undo->replaced, from, visit);
  });
}

} // namespace troupe::durable
