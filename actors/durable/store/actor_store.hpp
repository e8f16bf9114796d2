// SPDX-License-Identifier: BSD-3-Clause
// The interface of the stores that hold durable actors (docs/protocols/durable.md, "The store"). A store has
// ordered records for each shard, and leases that say which process may change those records.
//
// A lease alone cannot keep two processes apart, as a process may freeze and wake up after its lease has
// expired. So each claim raises the lease's epoch, each commit names the epoch that its process got, and the
// store refuses a commit with an older one. This is called fencing. The expiry of a lease only decides when
// another process may claim it.
//
// The service owns the store, and mostly uses it on the thread of the store's actor. All calls block, and
// only one thread may make them at a time. Each implementation must pass tests/system/actor_store_test.cpp.
#pragma once

#include "actors/store/store_errc.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/time.hpp"

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace troupe::durable {

using shard_id = std::uint16_t;
/// This shard holds no actors, but the versions and schemas of their kinds (see catalog.hpp).
constexpr shard_id catalog_shard = 0xfffe;
/// This shard holds no actors, but the decisions of the cluster's controller, such as the plan.
constexpr shard_id cluster_shard = 0xfffc;
constexpr auto controller_lease = "controller";
/// Returns the name of the lease whose epoch a commit for this shard must have.
inline std::string lease_of(shard_id shard) {
  return shard == cluster_shard ? controller_lease : "shard-" + std::to_string(shard);
}

/// Each worker holds the lease with this prefix and its name. The notes on these leases are the list of
/// workers.
constexpr std::string_view member_lease_prefix = "worker/";
/// A lease with this term runs for as long as its owner's lease with member_lease_prefix does, and renewing
/// it writes nothing. An idle cluster would otherwise replace a row for each shard in each second.
constexpr duration while_member = duration::zero();

/// For so long after its lease has expired, a worker may just be restarting.
constexpr duration awaited_for = std::chrono::minutes{10};
enum class lease_state : std::uint8_t {
  running = 0,
  released = 1,
  long_expired = 2, ///< The lease has expired more than awaited_for ago.
};

struct lease {
  std::string name;
  std::uint64_t epoch;
};
struct claim_result {
  /// The new epoch, which is higher than all earlier epochs of this lease. It is 0 if the claim has failed
  /// because another owner holds the lease.
  std::uint64_t epoch = 0;
  /// True if the lease was taken from another owner that had not released it, and so may have crashed.
  bool was_abandoned = false;
};

constexpr std::size_t record_key_max = 400;
/// New values by the keys of their records; nullopt erases a record. A value must have at least one byte, as
/// the stores use the empty value to mark erased and damaged records.
using record_changes = std::map<std::string, std::optional<std::string>, std::less<>>;
/// The changes of one shard, which are written all or not at all.
struct shard_commit {
  shard_id shard = 0;
  std::uint64_t epoch = 0;
  record_changes changes = {}; ///< If there are no changes, the commit only checks the epoch.
  /// The changes only erase or move records, apart from small ones. A store that keeps a reserve takes such a
  /// commit on a full disk, as nobody could make room otherwise.
  bool may_use_reserve = false;
};
enum class commit_outcome : std::uint8_t {
  done,     ///< The changes are written, and survive a crash.
  fenced,   ///< Nothing was written, because the lease has another epoch or was released.
  no_space, ///< Nothing was written, because the store is full.
  /// All changes or none were written, and the write may even happen later. That is only settled once the
  /// lease has a new epoch, so the shard must not trust what it loads before then.
  unknown,
};

struct key_range {
  std::string from;
  std::string until;                ///< The first key behind the range.
  std::size_t bytes_max;            ///< A page ends at the latest with the record that reaches this size.
  std::size_t count_max = SIZE_MAX; ///< The most records of a page. It must not be 0.
  bool is_backward = false;         ///< The page begins with the last key of the range, and descends.
};
struct record_page {
  std::vector<std::pair<std::string, std::string>> records; ///< Keys and values, in the order of the scan.
  /// The `from` of the next page. After the last page, it equals the range's `until`. In a backward scan,
  /// `from` and `until` change roles.
  std::string next;
};

struct shard_reads {
  shard_id shard;
  std::span<const std::string> loads;
  std::span<const key_range> scans;
  /// Once the values have this size, the store may leave the remaining loads out. It reads at most three
  /// more.
  std::size_t load_bytes_max = SIZE_MAX;
};
/// The answer to a shard_reads: one value for each load that was made, and one page for each scan, in the
/// same order.
struct read_records {
  std::vector<std::optional<std::string>> values = {};
  std::vector<record_page> pages = {};
};

struct shard_range {
  shard_id shard;
  key_range keys;
};

/// A view of the records of all shards as they were at one moment, which lies between freeze() and the end of
/// the first scan. The view may be used on another thread while its store goes on committing. It must not
/// outlive the store.
class frozen_store {
public:
  virtual ~frozen_store() = default;
  /// Returns one page for each range. Do not call it again after an error: the view may have lost its moment,
  /// and would then return later records.
  virtual expected<std::vector<record_page>, explained> scan(std::span<const shard_range> ranges) = 0;
  /// Whether a reader from actor_store::open_reader() has to be replaced.
  virtual bool has_failed() const { return false; }
};

class bookmarks;

class actor_store {
public:
  template <class T = void>
  using result = expected<T, store::store_errc>;

  virtual ~actor_store() = default;

  /// Takes each of these leases that is free, expired or already held by `owner`, for the time `term`, and
  /// raises its epoch. Returns one result for each name. After an error, any of the leases may have a new
  /// epoch.
  ///
  /// `owner` must be unique to one run of a process. Two processes with the same name would keep taking each
  /// other's leases.
  virtual result<std::vector<claim_result>> claim(const std::string& owner,
                                                  std::span<const std::string> names, duration term) = 0;
  /// Extends each lease that still has the given epoch and was not released, and returns for each one whether
  /// it was extended. An expired lease can be renewed, too, as its epoch shows that nobody else has had it.
  virtual result<std::vector<bool>> renew(std::span<const lease> leases, duration term) = 0;
  /// Gives up leases, so that others can claim them without waiting for their expiry. Skips the leases that
  /// `owner` does not hold.
  virtual result<> release(const std::string& owner, std::span<const std::string> names) = 0;
  /// Replaces the note on a lease, if `owner` holds that lease. A claim leaves the note as it is. Workers use
  /// notes to describe themselves to the controller.
  virtual result<> annotate(const std::string& owner, const std::string& name, const std::string& note) = 0;
  /// Returns the notes on the leases that have this state, and whose names begin with `prefix`.
  virtual result<std::vector<std::string>> notes(const std::string& prefix, lease_state state) = 0;
  /// Shortens the leases that end more than `longest` from now to `term`. If the store's clock goes back, as
  /// in a failover, the leases of a dead worker would otherwise last until that clock has caught up. A
  /// failure is ignored.
  virtual void limit_leases(duration /*longest*/, duration /*term*/) {}

  /// Returns one value for each key, or nullopt if there is no such record. A damaged record has an empty
  /// value, here and in a page, so that it is not mistaken for a missing one.
  virtual result<std::vector<std::optional<std::string>>> load(shard_id shard,
                                                               std::span<const std::string> keys) = 0;
  /// Returns the first page of a range of keys. To read on, scan again from the page's `next`.
  virtual result<record_page> scan(shard_id shard, const key_range& range) = 0;
  /// Makes the loads and scans of several shards, and returns one result for each shard. By default it calls
  /// load() and scan(). A store on another machine overrides it to save round trips.
  virtual std::vector<result<read_records>> read(std::span<const shard_reads> reads);

  /// Writes the commits in this order, with as few syncs as possible, and returns one outcome for each. Each
  /// commit is atomic, but the group is not: one commit may fail while the others succeed.
  virtual std::vector<commit_outcome> commit(std::span<const shard_commit> commits) = 0;

  /// Returns a view for a snapshot. The previous view must have been destroyed. The default implementation
  /// returns an error, so a store that cannot keep a moment offers no snapshots.
  virtual expected<std::unique_ptr<frozen_store>, explained> freeze();
  /// Returns a reader that queries use on their own thread while the store commits. Unlike a frozen view,
  /// each scan sees the latest commits. The previous reader may fail from now on. If a store returns null,
  /// its queries take turns with its commits.
  virtual std::unique_ptr<frozen_store> open_reader() { return nullptr; }

  /// Returns a store with the same records and epochs, whose commit() and read() another thread may use at
  /// the same time. Each needs its own number, from 1 and below bookmarks::writers_max. Returns null if the
  /// store has only one writer.
  virtual std::unique_ptr<actor_store> open_writer(std::size_t /*number*/) { return nullptr; }
  /// Returns false if a store from open_writer() cannot be used now, as when the server has no room for it.
  virtual bool connect() { return true; }
  virtual void disconnect() {}

  /// Locks out the earlier releases, which would misread the records. Needs no room on the disk.
  virtual result<> raise_format() { return {}; }

  /// Returns null if the store cannot go back in time while this process has it open. Any thread may call
  /// this function.
  virtual bookmarks* history() { return nullptr; }
};

} // namespace troupe::durable
