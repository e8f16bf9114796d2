// SPDX-License-Identifier: BSD-3-Clause
// One round of a worker at the store: it changes its leases, and looks at the plan
// (docs/protocols/cluster.md, "A round"). The functions that take a store block, so in a worker only the
// store's actor calls them.
#pragma once

#include "actors/durable/catalog.hpp"
#include "actors/durable/leases/plan.hpp"

#include <functional>

namespace troupe::durable {

constexpr duration lease_term = std::chrono::seconds{3};
/// A worker whose store answers slowly takes longer terms, up to this one.
constexpr duration lease_term_max = std::chrono::seconds{20};

inline std::string member_lease(const std::string& name) {
  return std::string{member_lease_prefix} + name;
}

/// The lease by which crash_suspicion notices that a process has died soon after it claimed shards.
inline std::string newcomer_lease(const std::string& name) {
  return "newcomer/" + name;
}
/// Returns the names of all leases that this worker may hold.
std::vector<std::string> lease_names(const std::string& worker, std::size_t shards);

/// Returns the shard that this lease guards, or nullopt for any other lease.
std::optional<shard_id> shard_with_lease(std::string_view name);

/// run_lease_job() renews first, then does the other steps in the order of the members, and stops at the
/// first error.
struct lease_job {
  std::vector<std::string> release = {};
  std::vector<lease> renew = {};
  /// After a shard was claimed, the worker's kinds are entered in the catalog. That order keeps an older
  /// program out: a newer one has entered its kinds before its first commit, so the check cannot miss it. A
  /// check before the claim could.
  std::vector<std::string> claim = {};
  std::optional<member> note = std::nullopt; ///< Replaces the note on the worker's own lease.
  /// Not 0 if the worker is the controller. `plan` is then committed with this epoch, and the notes of the
  /// live workers are read.
  std::uint64_t controller_epoch = 0;
  std::optional<cluster_plan> plan = std::nullopt;
  std::uint64_t known_version = 0; ///< The plan is only read if the stored version is another one.
  /// The leases of shards, which come last in `renew` and in `claim`, have the term while_member instead.
  duration term = lease_term;
  /// If the store has another generation (see store/bookmarks.hpp), the round only reports that.
  std::uint64_t generation = 0;
  bool limits_leases = false; ///< See actor_store::limit_leases().
  /// The processes that the plan counts on. Only if one has no running lease are the other notes read.
  std::set<std::uint64_t> planned = {};
};

/// What the notes on the workers' leases say.
struct member_notes {
  std::vector<member> live = {};
  std::set<std::uint64_t> stopped = {};   ///< The processes that have released their names.
  std::set<std::uint64_t> long_lost = {}; ///< Those whose leases have the state long_expired.
};

struct lease_job_result {
  std::vector<bool> renewed = {};         ///< In the order of lease_job::renew.
  std::vector<claim_result> claimed = {}; ///< In the order of lease_job::claim.
  std::string refusal = {};               ///< Why the worker's kinds do not fit the store. Empty if they do.
  bool had_room = true;                   ///< False if the disk was too full for the plan.
  std::optional<cluster_plan> plan = std::nullopt;
  member_notes members = {};
  std::uint64_t generation = 0;
  std::string store_trouble = {}; ///< The store's actor fills this in. See member::store_trouble.
};

/// Calls `after_step` between the steps that follow the renewals. `fitting` is for enter_kinds().
actor_store::result<lease_job_result> run_lease_job(
  const lease_job& job, actor_store& store, const std::string& owner, const std::vector<kind>& kinds,
  const std::function<void()>& after_step = [] {}, catalog_records* fitting = nullptr);

/// Fails if a worker or node of another release of troupe has a running lease in the store.
expected<void, explained> check_releases(actor_store& store);

/// Returns an empty plan if there is none, or if it is damaged.
actor_store::result<cluster_plan> read_plan(actor_store& store);

} // namespace troupe::durable
