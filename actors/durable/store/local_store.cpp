// SPDX-License-Identifier: BSD-3-Clause
// Implements leases, fencing and pages for the stores on this machine. It runs on the thread that uses the
// store, except for the scans of a frozen view, which run on the thread of a snapshot.
#include "actors/durable/store/local_store.hpp"

#include "actors/durable/store/records.hpp"

#include <algorithm>

namespace troupe::durable {
namespace {

/// The records of this shard are the leases, by name. A value is the epoch in 8 bytes, and a byte that says
/// whether the lease is held. In a shared store, the time of its end, its owner, a zero byte and its note
/// follow.
constexpr shard_id leases_shard = 0xffff;
constexpr std::size_t lease_size = 9;
constexpr std::size_t lease_owner_at = lease_size + 8;
/// A shared lease that ends further in the future than this was written before the clock was set back. It
/// counts as expired, or the shards of a dead worker would stay blocked until the clock has caught up.
constexpr duration shared_term_max = std::chrono::minutes{5};

} // namespace

// ---- leases

/// Processes that share a store compare the ends of each other's leases, also after a reboot, so they need
/// the wall clock. A single process uses the steady clock, which cannot jump.
time_point local_store::now() const {
  return is_shared_ ? time_point{std::chrono::milliseconds{clock_->wall_ms()}} : clock_->now();
}

actor_store::result<local_store::held_lease*> local_store::find_lease(const std::string& name) {
  if (const auto known = leases_.find(name); known != leases_.end())
    return &known->second;
  const auto values = local_store::load(leases_shard, {&name, 1});
  if (!values)
    return unexpected(values.error());
  const auto value = values->front().value_or("");
  // A damaged lease has lost its epoch. In a shared store that is an error, as starting again at 0 could give
  // out an epoch that a living process still uses. A single process may start again, as all processes that
  // knew the old epochs have ended.
  if (is_shared_ && values->front() && value.size() < lease_size)
    return unexpected(store::store_errc::record_damaged);
  auto& state = leases_[name];
  if (value.size() >= lease_size)
    state = {number_in(value), value[lease_size - 1] != 0};
  if (const auto zero = value.find('\0', lease_owner_at); is_shared_ && zero != std::string::npos) {
    state.until = time_point{duration{number_in(value.substr(lease_size))}};
    state.owner = value.substr(lease_owner_at, zero - lease_owner_at);
    state.note = value.substr(zero + 1);
  }
  return &state;
}

/// Writes these leases from the cache to the table. For a single process, a full disk is not an error here:
/// the epochs in its memory are enough for fencing, and without leases its actors could not even be read.
actor_store::result<> local_store::save_leases(std::span<const std::string> names) {
  shard_commit changed{.shard = leases_shard, .may_use_reserve = true};
  for (const auto& name : names) {
    const auto& state = leases_.at(name);
    auto value = big_endian(state.epoch) + static_cast<char>(state.is_held);
    if (is_shared_)
      value += big_endian(static_cast<std::uint64_t>(state.until.time_since_epoch().count())) + state.owner +
               '\0' + state.note;
    changed.changes[name] = std::move(value);
  }
  const auto* const only = &changed;
  const auto written = names.empty() ? result<>{} : write({&only, 1});
  return !written && written.error() == store::store_errc::no_space && !is_shared_ ? result<>{} : written;
}

actor_store::result<bool> local_store::is_current(const std::string& name, std::uint64_t epoch) {
  return find_lease(name).map(
    [&](const held_lease* state) { return !state->owner.empty() && state->epoch == epoch; });
}

bool local_store::is_running(const held_lease& state) const {
  if (state.owner.empty())
    return false;
  if (state.until != time_point{})
    return state.until > now() && (!is_shared_ || state.until < now() + shared_term_max);
  for (auto at = leases_.lower_bound(member_lease_prefix);
       at != leases_.end() && at->first.starts_with(member_lease_prefix); ++at)
    if (at->second.owner == state.owner && at->second.until != time_point{} && is_running(at->second))
      return true;
  return false;
}

actor_store::result<std::vector<claim_result>>
local_store::claim(const std::string& owner, std::span<const std::string> names, duration term) {
  if (const auto members = find_leases(std::string{member_lease_prefix}); !members)
    return unexpected(members.error());
  std::vector<claim_result> results;
  std::vector<std::string> taken;
  for (const auto& name : names) {
    const auto found = find_lease(name);
    if (!found)
      return unexpected(found.error());
    auto& state = **found;
    if (state.owner != owner && is_running(state)) {
      results.emplace_back();
      continue;
    }
    results.push_back({state.epoch + 1, state.is_held && state.owner != owner});
    state = {state.epoch + 1, true, owner, end_of(term), state.note};
    taken.push_back(name);
  }
  return save_leases(taken).map([&] { return std::move(results); });
}

actor_store::result<std::vector<bool>> local_store::renew(std::span<const lease> leases, duration term) {
  std::vector<bool> renewed;
  std::vector<std::string> changed;
  for (const auto& [name, epoch] : leases) {
    const auto is_own = is_current(name, epoch);
    if (!is_own)
      return unexpected(is_own.error());
    renewed.push_back(*is_own);
    if (const auto until = end_of(term);
        *is_own && std::exchange(leases_.at(name).until, until) != until && is_shared_)
      changed.push_back(name);
  }
  return save_leases(changed).map([&] { return std::move(renewed); });
}

actor_store::result<> local_store::release(const std::string& owner, std::span<const std::string> names) {
  std::vector<std::string> released;
  for (const auto& name : names) {
    const auto found = find_lease(name);
    if (!found)
      return unexpected(found.error());
    if (auto& state = **found; state.owner == owner) {
      state = {.epoch = state.epoch, .note = state.note};
      released.push_back(name);
    }
  }
  return save_leases(released);
}

actor_store::result<> local_store::annotate(const std::string& owner, const std::string& name,
                                            const std::string& note) {
  return find_lease(name).and_then([&](held_lease* state) {
    if (state->owner != owner)
      return result<>{};
    state->note = note;
    return is_shared_ ? save_leases({&name, 1}) : result<>{};
  });
}

actor_store::result<> local_store::find_leases(const std::string& prefix) {
  const auto stored =
    is_shared_ ? local_store::scan(leases_shard, range_of(prefix, SIZE_MAX)) : record_page{};
  if (!stored)
    return unexpected(stored.error());
  for (const auto& [name, value] : stored->records)
    // A damaged lease, which has an empty value, is skipped. Otherwise it would hide the notes of all others.
    if (const auto found = find_lease(name); !found && !value.empty())
      return unexpected(found.error());
  return {};
}

actor_store::result<std::vector<std::string>> local_store::notes(const std::string& prefix,
                                                                 lease_state state) {
  if (const auto loaded = find_leases(prefix); !loaded)
    return unexpected(loaded.error());
  std::vector<std::string> found;
  const auto has_state = [&](const held_lease& each) {
    return state == lease_state::running    ? is_running(each)
           : state == lease_state::released ? !each.is_held
                                            : !each.owner.empty() && each.until + awaited_for < now();
  };
  for (auto at = leases_.lower_bound(prefix); at != leases_.end() && at->first.starts_with(prefix); ++at)
    if (has_state(at->second) && !at->second.note.empty())
      found.push_back(at->second.note);
  return found;
}

// ---- records

actor_store::result<std::vector<std::optional<std::string>>>
local_store::load(shard_id shard, std::span<const std::string> keys) {
  std::vector<std::optional<std::string>> values;
  for (const auto& key : keys) {
    auto value = find(table_key(shard, key));
    if (!value)
      return unexpected(value.error());
    values.push_back(*std::move(value));
  }
  return values;
}

actor_store::result<std::optional<std::string>> local_store::find(const std::string& key) {
  std::optional<std::string> value;
  const auto take = [&](std::string_view found, std::string_view content) {
    if (found == key)
      value = content;
    return false;
  };
  return walk({key, all_keys.until}, take).map([&] { return std::move(value); });
}

actor_store::result<record_page> local_store::scan(shard_id shard, const key_range& range) {
  return scan_table([this](auto keys, const auto& visit) { return walk(keys, visit); }, shard, range);
}

actor_store::result<record_page> local_store::scan_table(const table_walker& table, shard_id shard,
                                                         const key_range& range) {
  const auto from = table_key(shard, range.from);
  const auto until = table_key(shard, range.until);
  record_page page{{}, range.is_backward ? range.from : range.until};
  std::size_t size = 0;
  const auto take = [&](std::string_view key, std::string_view value) {
    if (range.is_backward ? key < from : key >= until)
      return false;
    key.remove_prefix(sizeof(shard_id));
    // A page takes at least one record, however large, or the scan would never get past that record.
    if (size > 0 && (size >= range.bytes_max || page.records.size() >= range.count_max)) {
      page.next = range.is_backward ? page.records.back().first : page.records.back().first + '\0';
      return false;
    }
    page.records.emplace_back(key, value);
    size += key.size() + value.size();
    return true;
  };
  return table({from, until, range.is_backward}, take).map([&] { return std::move(page); });
}

std::unique_ptr<frozen_store> local_store::frozen(table_walker table) {
  struct frozen_table final : frozen_store {
    explicit frozen_table(table_walker source) : records(std::move(source)) {}

    expected<std::vector<record_page>, explained> scan(std::span<const shard_range> ranges) override {
      std::vector<record_page> pages;
      for (const auto& [shard, keys] : ranges) {
        auto page = scan_table(records, shard, keys);
        is_spoiled = !page;
        if (!page)
          return unexpected(explained{page.error() == store::store_errc::restarted
                                        ? "the store has grown too much meanwhile, or a commit has failed"
                                        : describe(page.error())});
        pages.push_back(*std::move(page));
      }
      return pages;
    }

    bool has_failed() const override { return is_spoiled; }

    table_walker records;
    bool is_spoiled = false;
  };
  return std::make_unique<frozen_table>(std::move(table));
}

std::vector<commit_outcome> local_store::commit(std::span<const shard_commit> commits) {
  std::vector<commit_outcome> outcomes;
  std::vector<const shard_commit*> accepted;
  for (const auto& each : commits) {
    const auto is_owner = is_current(lease_of(each.shard), each.epoch);
    outcomes.push_back(!is_owner   ? commit_outcome::unknown
                       : *is_owner ? commit_outcome::done
                                   : commit_outcome::fenced);
    if (outcomes.back() == commit_outcome::done && !each.changes.empty())
      accepted.push_back(&each);
  }
  // One write, and so one sync, serves all commits. A commit without changes stays `done` even if that write
  // fails, so that reads are still answered on a full disk.
  const auto write_accepted = [&] {
    const auto written = accepted.empty() ? result<>{} : write(accepted);
    const auto outcome = written                                          ? commit_outcome::done
                         : written.error() == store::store_errc::no_space ? commit_outcome::no_space
                                                                          : commit_outcome::unknown;
    for (const auto* each : accepted)
      outcomes[static_cast<std::size_t>(each - commits.data())] = outcome;
    return outcome;
  };
  if (write_accepted() == commit_outcome::no_space &&
      std::erase_if(accepted, [](const auto* each) { return !each->may_use_reserve; }) > 0)
    write_accepted();
  return outcomes;
}

bool local_store::may_use_reserve(std::span<const shard_commit* const> commits) {
  return std::ranges::all_of(commits, &shard_commit::may_use_reserve);
}

} // namespace troupe::durable
