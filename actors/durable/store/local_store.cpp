// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/local_store.hpp"

#include "actors/durable/records.hpp"

namespace troupe::durable {
namespace {

/// Its records are the leases: the epoch, and a byte that says whether the lease is held.
constexpr shard_id leases_shard = 0xffff;
constexpr std::size_t lease_size = 9;

} // namespace

std::string local_store::table_key(shard_id shard, std::string_view key) {
  std::string joined{static_cast<char>(shard >> 8U), static_cast<char>(shard & 0xffU)};
  return joined.append(key);
}

// ---- leases

actor_store::result<local_store::lease_state*> local_store::find_lease(const std::string& name) {
  if (const auto known = leases_.find(name); known != leases_.end())
    return &known->second;
  return load(leases_shard, {&name, 1}).map([&](const auto& values) {
    // A damaged lease begins anew. That is safe, as all who knew its epochs have ended with their process.
    const auto value = values.front().value_or("");
    return &(leases_[name] =
               value.size() == lease_size ? lease_state{number_in(value), value.back() != 0} : lease_state{});
  });
}

/// A full disk is no error, so that the actors can still be read. Within this process the epochs in memory
/// count.
actor_store::result<> local_store::save_leases(std::span<const std::string> names) {
  shard_commit changed{leases_shard};
  for (const auto& name : names) {
    const auto& state = leases_.at(name);
    changed.changes[name] = big_endian(state.epoch) + static_cast<char>(state.is_held);
  }
  const auto* const only = &changed;
  const auto written = names.empty() ? result<>{} : write({&only, 1});
  return written || written.error() == store::store_errc::no_space ? result<>{} : written;
}

bool local_store::is_current(const std::string& name, std::uint64_t epoch) const {
  const auto known = leases_.find(name);
  return known != leases_.end() && !known->second.owner.empty() && known->second.epoch == epoch;
}

actor_store::result<std::vector<claim_result>>
local_store::claim(const std::string& owner, std::span<const std::string> names, duration term) {
  const auto now = clock_->now();
  std::vector<claim_result> results;
  std::vector<std::string> taken;
  for (const auto& name : names) {
    const auto found = find_lease(name);
    if (!found)
      return unexpected(found.error());
    auto& state = **found;
    if (!state.owner.empty() && state.owner != owner && state.until > now) {
      results.emplace_back();
      continue;
    }
    results.push_back({state.epoch + 1, state.is_held && state.owner != owner});
    state = {state.epoch + 1, true, owner, now + term};
    taken.push_back(name);
  }
  return save_leases(taken).map([&] { return std::move(results); });
}

actor_store::result<std::vector<bool>> local_store::renew(std::span<const lease> leases, duration term) {
  std::vector<bool> renewed;
  for (const auto& [name, epoch] : leases) {
    renewed.push_back(is_current(name, epoch));
    if (renewed.back())
      leases_.at(name).until = clock_->now() + term;
  }
  return renewed;
}

actor_store::result<> local_store::release(const std::string& owner, std::span<const std::string> names) {
  std::vector<std::string> released;
  for (const auto& name : names)
    if (const auto known = leases_.find(name); known != leases_.end() && known->second.owner == owner) {
      known->second = {known->second.epoch};
      released.push_back(name);
    }
  return save_leases(released);
}

// ---- records

actor_store::result<std::vector<std::optional<std::string>>>
local_store::load(shard_id shard, std::span<const std::string> keys) {
  std::vector<std::optional<std::string>> values;
  for (const auto& key : keys) {
    const auto wanted = table_key(shard, key);
    auto& value = values.emplace_back();
    const auto walked = walk(wanted, [&](std::string_view found, std::string_view content) {
      if (found == wanted)
        value = content;
      return false;
    });
    if (!walked)
      return unexpected(walked.error());
  }
  return values;
}

actor_store::result<record_page> local_store::scan(shard_id shard, const key_range& range) {
  const auto until = table_key(shard, range.until);
  record_page page{{}, range.until};
  std::size_t size = 0;
  const auto take = [&](std::string_view key, std::string_view value) {
    if (key >= until)
      return false;
    key.remove_prefix(sizeof(shard_id));
    if (size > 0 && size >= range.bytes_max) {
      page.next = page.records.back().first + '\0';
      return false;
    }
    page.records.emplace_back(key, value);
    size += key.size() + value.size();
    return true;
  };
  return walk(table_key(shard, range.from), take).map([&] { return std::move(page); });
}

std::vector<commit_outcome> local_store::commit(std::span<const shard_commit> commits) {
  std::vector<commit_outcome> outcomes;
  std::vector<const shard_commit*> accepted;
  for (const auto& each : commits) {
    const bool is_owner = is_current(lease_of(each.shard), each.epoch);
    outcomes.push_back(is_owner ? commit_outcome::done : commit_outcome::fenced);
    if (is_owner && !each.changes.empty())
      accepted.push_back(&each);
  }
  if (const auto written = accepted.empty() ? result<>{} : write(accepted); !written)
    for (const auto* each : accepted)
      outcomes[static_cast<std::size_t>(each - commits.data())] =
        written.error() == store::store_errc::no_space ? commit_outcome::no_space : commit_outcome::unknown;
  return outcomes;
}

} // namespace troupe::durable
