// SPDX-License-Identifier: BSD-3-Clause
// The plan says which worker should have which shard (docs/protocols/cluster.md, "The plan"). The controller
// makes it from the notes on the workers' leases. A wrong or outdated plan only delays calls: a worker still
// needs a shard's lease to change it. Pure.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/store/actor_store.hpp"

#include <set>

namespace troupe::durable {

/// The protocol between the processes of a cluster. Each release has its own, as workers of different
/// releases never share a cluster: 5 is that of 0.5.x.
constexpr std::uint32_t cluster_protocol = 5;
/// What an operator must do about workers of different releases.
constexpr auto mixed_releases_advice =
  "workers of different releases of troupe cannot share a cluster: stop all workers, and then start them "
  "with one release";

/// A plan with so many members forgets the workers that are gone. Otherwise it would grow with every new
/// name.
constexpr std::size_t plan_members_max = 1'000;

constexpr auto store_full_text = "the disk of the store is full, so calls that change an actor are refused";

/// What the controller thinks of a worker. The numbers are stored, and code compares their order.
enum class standing : std::uint8_t {
  active = 0,
  other_build = 1, ///< The worker passes calls on, but its kinds are not those in use.
  cut_off = 2,     ///< The worker reaches the store, but not all other workers.
  leaving = 3,
  incompatible = 4, ///< The worker runs another release of troupe than the controller.
  lost = 5,         ///< The worker's lease has ended without a warning.
  ended = 6,        ///< The worker has said that it leaves, and is gone.
};

/// A worker, as its own note describes it, or as the plan lists it.
struct member {
  std::string name;
  std::uint64_t process = 0; ///< Random. It tells a restarted worker from its predecessor.
  std::string address = {};  ///< Empty for a node that runs alone.
  std::string host = {};
  std::string machine = {}; ///< Equal for processes that share a loopback interface.
  std::uint32_t protocol = cluster_protocol;
  /// A hash of the worker's kinds, their versions and their messages. It is 0 if the worker has no kinds.
  std::uint64_t build = 0;
  std::string kinds = {};     ///< For people, such as "account 2, order 1".
  std::uint64_t versions = 0; ///< The sum of the kinds' versions. It orders builds by age.
  // The next five are only in the note. They change often, and each change would otherwise make a new plan.
  bool is_leaving = false;
  bool is_refused = false;                     ///< The worker's kinds do not fit the store.
  std::uint64_t shards = 0;                    ///< How many leases of shards the worker holds.
  std::vector<std::uint64_t> unreachable = {}; ///< The `process` of each worker that it cannot reach.
  std::string store_trouble = {}; ///< Why the store has lately refused this worker's commits, if it has.
  // The next five are only in the plan.
  durable::standing standing = standing::active;
  /// The worker's build was replaced while it ran. It gets no shards again, as it may not know the messages
  /// that the other build has stored.
  bool is_retired = false;
  /// The worker is retired by `cluster upgrade --now`, and keeps its share of the shards that it already has.
  bool keeps_shards = false;
  bool is_given_up = false; ///< The worker has been lost for so long that it no longer holds up an upgrade.
  bool is_unstable = false; ///< The worker keeps being lost, so it only gets shards if no other one can.

  bool is_gone() const { return standing >= standing::lost; }
  bool has_loopback_address() const;
  friend bool operator==(const member&, const member&) = default;
};

/// Sets `build`, `kinds` and `versions`.
void describe_kinds(const std::vector<kind>& kinds, member& of);

struct cluster_plan {
  std::uint64_t version = 0; ///< Grows with each change.
  std::string controller = {};
  std::uint64_t build = 0;          ///< The build in use. Only workers with this build are given shards.
  std::vector<member> members = {}; ///< Sorted by name, which find() relies on.
  /// For each shard, the index of its owner in `members`. Any larger number means that it has no owner.
  std::vector<std::uint16_t> owners = {};
  std::set<std::string> drained = {};

  /// find() and owner_of() return null if there is no such worker.
  const member* find(std::string_view name) const;
  const member* owner_of(shard_id shard) const {
    return shard < owners.size() && owners[shard] < members.size() ? &members[owners[shard]] : nullptr;
  }
  std::size_t shards_of(std::string_view name) const;
  /// Returns the worker with the highest versions among those that wait for their build, or null.
  const member* find_upgraded() const;
  /// Whether the worker has to stop, be drained or be removed before another build can come into use.
  bool holds_build(const member& worker) const;
  friend bool operator==(const cluster_plan&, const cluster_plan&) = default;
};

struct plan_inputs {
  std::size_t shards;
  std::string controller;   ///< Must be the name of one of `live`.
  std::vector<member> live; ///< The workers whose leases have not expired.
  std::set<std::string> drained = {};
  std::set<std::string> forgotten = {}; ///< Workers to leave out if they are gone.
  std::set<std::uint64_t> stopped = {}; ///< The processes that have released the leases on their names.
  std::set<std::string> given_up = {};  ///< See member::is_given_up.
  std::set<std::string> unstable = {};  ///< See member::is_unstable.
  std::uint64_t forced_build = 0;       ///< Comes into use although workers with the old one remain.
};
/// Spreads the shards evenly, and moves as few as it can, because each move stalls the shard's calls. The
/// result has the version of `before`, so it equals `before` if nothing has to change.
cluster_plan next_plan(const cluster_plan& before, plan_inputs now);

std::string encode(const member& note);
std::string encode(const cluster_plan& plan);
/// Both decoders return nullopt if the bytes are damaged.
std::optional<member> decode_member(std::string_view note);
std::optional<cluster_plan> decode_plan(std::string_view record);

} // namespace troupe::durable
