// SPDX-License-Identifier: BSD-3-Clause
// A store that a command changes or copies by itself, while no node uses it. The command's thread owns the
// object, and all calls block.
#pragma once

#include "actors/durable/api/limits.hpp"
#include "actors/durable/leases/lease_job.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>

namespace troupe::durable {

/// Returns all shards that hold records, beginning with the catalog. Leases are not copied.
inline std::vector<shard_id> all_stored_shards() {
  std::vector<shard_id> shards{catalog_shard, cluster_shard};
  for (shard_id shard = 0; shard < static_cast<shard_id>(shard_count); ++shard)
    shards.push_back(shard);
  return shards;
}

/// From claim() until its destruction, this holds the leases of all shards of a store.
class claimed_store {
public:
  using step = expected<void, explained>;

  /// `role` names the store in errors, and `owner` names this run in the leases.
  claimed_store(actor_store& store, std::string role, std::string owner)
    : store_(store), role_(std::move(role)), owner_(std::move(owner)) {
    for (const auto shard : all_stored_shards())
      names_.push_back(lease_of(shard));
  }
  claimed_store(const claimed_store&) = delete;
  claimed_store& operator=(const claimed_store&) = delete;
  // If the release fails, the leases expire by themselves.
  ~claimed_store() { static_cast<void>(store_.release(owner_, names_)); }

  step claim() {
    const auto claimed = store_.claim(owner_, names_, lease_term);
    if (!claimed)
      return failure(describe(claimed.error()));
    for (std::size_t i = 0; i < names_.size(); ++i)
      leases_.push_back({names_[i], (*claimed)[i].epoch});
    // A lease that another process holds has come back with epoch 0, which makes renew() fail.
    return renew();
  }

  /// Extends all leases. Fails if another process has had a shard since claim(): that process may have
  /// changed records, and a copy would then mix two moments.
  step renew() {
    const auto renewed = store_.renew(leases_, lease_term);
    if (!renewed)
      return failure(describe(renewed.error()));
    return std::ranges::count(*renewed, false) == 0
             ? step{}
             : failure("another process uses it (stop that, and wait a few seconds)");
  }

  /// Passes all records of a shard to `take`, one page at a time, and stops at the first error.
  step each_page(shard_id shard, const std::function<step(record_changes)>& take) {
    constexpr std::size_t page_bytes = 1U << 20U;
    // Each key begins with a printable ASCII character, so this range covers them all.
    for (key_range rest{"", "\x7f", page_bytes}; rest.from != rest.until;) {
      auto page = store_.scan(shard, rest);
      if (!page)
        return failure(describe(page.error()));
      // A damaged record has an empty value, which the target could take for an erasure.
      if (std::ranges::any_of(page->records, [](const auto& record) { return record.second.empty(); }))
        return failure(fmt::format("a record of shard {} is damaged", shard));
      if (const auto taken =
            page->records.empty() ? step{} : take({page->records.begin(), page->records.end()});
          !taken)
        return taken;
      rest.from = page->next;
    }
    return {};
  }

  step commit(shard_id shard, record_changes changes, bool may_use_reserve = false) {
    const auto epoch = std::ranges::find(leases_, lease_of(shard), &lease::name)->epoch;
    const auto outcome =
      store_.commit(std::array{shard_commit{shard, epoch, std::move(changes), may_use_reserve}}).front();
    if (outcome == commit_outcome::done)
      return {};
    return failure(outcome == commit_outcome::no_space ? "its disk is full"
                   : outcome == commit_outcome::fenced ? "another process uses it"
                                                       : "a commit has failed");
  }

  expected<std::optional<std::string>, explained> load(shard_id shard, const std::string& key) {
    auto values = store_.load(shard, {&key, 1});
    if (!values)
      return failure(describe(values.error()));
    return std::move(values->front());
  }

  unexpected<explained> failure(std::string_view why) const {
    return unexpected(explained{fmt::format("the {} cannot be used: {}", role_, why)});
  }

private:
  actor_store& store_;
  std::string role_;
  std::string owner_;
  std::vector<std::string> names_;
  std::vector<lease> leases_;
};

} // namespace troupe::durable
