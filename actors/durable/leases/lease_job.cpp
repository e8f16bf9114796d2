// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/leases/lease_job.hpp"

#include "actors/durable/catalog.hpp"
#include "actors/durable/store/bookmarks.hpp"
#include "actors/durable/store/records.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>

namespace troupe::durable {
namespace {

using job_step = actor_store::result<>;

constexpr auto plan_key = "plan";
/// The version has a record of its own, because all workers read it in each round. Reading the whole plan
/// that often would make the store's load grow with the square of the number of workers.
constexpr auto plan_version_key = "version";

actor_store::result<std::string> load_cluster_record(actor_store& store, const std::string& key) {
  return store.load(cluster_shard, {&key, 1}).map([](const auto& values) {
    return values.front().value_or("");
  });
}

/// Calls `change(leases, term)` for the leases before the first shard, and then for the shards.
template <class Lease, class Result>
job_step with_terms(const std::vector<Lease>& all, const auto& name_of, const lease_job& job,
                    std::vector<Result>& results, const auto& change) {
  const auto shards = std::ranges::find_if(
    all, [](const std::string& name) { return shard_with_lease(name).has_value(); }, name_of);
  const auto add = [&](const std::vector<Result>& more) {
    results.insert(results.end(), more.begin(), more.end());
  };
  return change(std::span{all.begin(), shards}, job.term).map(add).and_then([&] {
    return change(std::span{shards, all.end()}, while_member).map(add);
  });
}

job_step change_leases(const lease_job& job, actor_store& store, const std::string& owner,
                       lease_job_result& result, const std::function<void()>& after_step) {
  // The renewals come first. If the store has just become slow, each step before them uses up the old term.
  return with_terms(job.renew, &lease::name, job, result.renewed,
                    std::bind_front(&actor_store::renew, &store))
    .map(after_step)
    .and_then([&] {
      if (job.limits_leases)
        store.limit_leases(lease_term_max, job.term);
      return store.release(owner, job.release);
    })
    .map(after_step)
    .and_then([&] {
      return with_terms(job.claim, std::identity{}, job, result.claimed,
                        std::bind_front(&actor_store::claim, &store, owner));
    })
    .and_then([&] {
      return job.note ? store.annotate(owner, member_lease(job.note->name), encode(*job.note)) : job_step{};
    });
}

/// Enters the worker's kinds in the catalog if the round has claimed shards. If the catalog cannot be used,
/// the shards count as not claimed, since a newer program may have written them. The round goes on, or its
/// renewals would be lost, too.
void check_claimed_shards(const lease_job& job, actor_store& store, const std::string& owner,
                          const std::vector<kind>& kinds, catalog_records* fitting,
                          lease_job_result& result) {
  std::vector<claim_result*> shards;
  for (std::size_t i = 0; i < job.claim.size(); ++i)
    if (result.claimed[i].epoch != 0 && shard_with_lease(job.claim[i]))
      shards.push_back(&result.claimed[i]);
  const auto entered =
    shards.empty() ? expected<void, catalog_error>{} : enter_kinds(kinds, store, owner, fitting);
  if (!entered && entered.error().is_refusal)
    result.refusal = entered.error().text;
  else if (!entered)
    for (auto* each : shards)
      *each = {};
}

/// Writes the controller's new plan, and reads the stored one if its version has changed. A failed write is
/// no error: the controller then reads the old plan and makes the new one again, or finds its lease gone.
job_step exchange_plans(const lease_job& job, actor_store& store, lease_job_result& result) {
  if (job.plan) {
    const record_changes records{{plan_key, encode(*job.plan)},
                                 {plan_version_key, big_endian(job.plan->version)}};
    result.had_room =
      store.commit(std::array{shard_commit{cluster_shard, job.controller_epoch, records}}).front() !=
      commit_outcome::no_space;
  }
  return load_cluster_record(store, plan_version_key).and_then([&](const std::string& version) {
    if (number_in(version) == job.known_version)
      return job_step{};
    return read_plan(store).map([&](cluster_plan stored) { result.plan = std::move(stored); });
  });
}

job_step list_members(const lease_job& job, actor_store& store, member_notes& members) {
  const auto each_note = [&](lease_state state, const auto& take) {
    return store.notes(std::string{member_lease_prefix}, state)
      .map([&](const std::vector<std::string>& notes) {
        for (const auto& note : notes)
          if (auto worker = decode_member(note))
            take(*std::move(worker));
      });
  };
  const auto is_live = [&](std::uint64_t process) {
    return std::ranges::count(members.live, process, &member::process) > 0;
  };
  const auto listed =
    each_note(lease_state::running, [&](member live) { members.live.push_back(std::move(live)); });
  if (!listed || std::ranges::all_of(job.planned, is_live))
    return listed;
  return each_note(lease_state::released, [&](const member& gone) { members.stopped.insert(gone.process); })
    .and_then([&] {
      return each_note(lease_state::long_expired,
                       [&](const member& gone) { members.long_lost.insert(gone.process); });
    });
}

} // namespace

std::vector<std::string> lease_names(const std::string& worker, std::size_t shards) {
  std::vector<std::string> names{controller_lease, member_lease(worker), newcomer_lease(worker)};
  for (shard_id shard = 0; shard < static_cast<shard_id>(shards); ++shard)
    names.push_back(lease_of(shard));
  return names;
}

std::optional<shard_id> shard_with_lease(std::string_view name) {
  shard_id shard = 0;
  const auto digits = name.substr(name.find('-') + 1);
  std::from_chars(digits.data(), digits.data() + digits.size(), shard);
  return name == lease_of(shard) ? std::optional{shard} : std::nullopt;
}

expected<void, explained> check_releases(actor_store& store) {
  const auto notes = store.notes(std::string{member_lease_prefix}, lease_state::running);
  if (!notes)
    return unexpected(
      explained{fmt::format("the workers of the store cannot be listed: {}", describe(notes.error()))});
  for (const auto& note : *notes)
    if (const auto worker = decode_member(note); worker && worker->protocol != cluster_protocol)
      return unexpected(explained{
        fmt::format("{} still uses the store, and {} (a killed worker counts for up "
                    "to {} s)",
                    worker->name, mixed_releases_advice, lease_term_max / std::chrono::seconds{1})});
  return {};
}

actor_store::result<cluster_plan> read_plan(actor_store& store) {
  return load_cluster_record(store, plan_key).map([](const std::string& record) {
    return decode_plan(record).value_or(cluster_plan{});
  });
}

actor_store::result<lease_job_result> run_lease_job(const lease_job& job, actor_store& store,
                                                    const std::string& owner, const std::vector<kind>& kinds,
                                                    const std::function<void()>& after_step,
                                                    catalog_records* fitting) {
  lease_job_result result{.generation = store.history() != nullptr ? store.history()->generation() : 0};
  if (result.generation != job.generation)
    return result;
  return change_leases(job, store, owner, result, after_step)
    .map(after_step)
    .and_then([&] {
      check_claimed_shards(job, store, owner, kinds, fitting, result);
      return exchange_plans(job, store, result);
    })
    .map(after_step)
    .and_then(
      [&] { return job.controller_epoch != 0 ? list_members(job, store, result.members) : job_step{}; })
    .map(after_step)
    .map([&] { return std::move(result); });
}

} // namespace troupe::durable
