// SPDX-License-Identifier: BSD-3-Clause
// Implements the store in memory. Only the walker that freeze() returns runs on another thread than the
// store.
#include "actors/durable/store/memory_store.hpp"

namespace troupe::durable {

actor_store::result<> memory_store::walk(walked_keys keys, const record_visitor& visit) {
  const auto visit_all = [&](auto at, auto end) {
    while (at != end && visit(at->first, at->second))
      ++at;
  };
  if (keys.is_backward)
    visit_all(std::reverse_iterator{table_.lower_bound(keys.until)}, table_.rend());
  else
    visit_all(table_.lower_bound(keys.from), table_.end());
  return {};
}

actor_store::result<> memory_store::write(std::span<const shard_commit* const> commits) {
  // The quota also counts about this much for the map's node, or many tiny records would take far more
  // memory.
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
  const auto reserve = may_use_reserve(commits) ? quota_ / 16 : 0;
  if (used > quota_ + reserve && used > used_)
    return unexpected(store::store_errc::no_space);
  used_ = used;
  const auto undo = undo_;
  const auto lock = undo ? std::unique_lock{undo->guard} : std::unique_lock<std::mutex>{};
  // If only `undo_` and the local copy are left, the view is gone, and the log would grow for nobody.
  if (undo.use_count() == 2) {
    undo_ = nullptr;
  } else if (undo) {
    for (const auto& [key, value] : all) {
      const auto old = table_.find(key);
      // try_emplace() keeps the first old value of a record, which is the one from the moment of freeze().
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
  return frozen([this, undo = undo_](walked_keys keys, const record_visitor& visit) {
    const std::scoped_lock lock{undo->guard};
    return walk_changed(std::bind_front(&memory_store::walk, this), undo->replaced, keys, visit);
  });
}

} // namespace troupe::durable
