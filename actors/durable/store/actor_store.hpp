// SPDX-License-Identifier: BSD-3-Clause
// Where durable actors are stored: ordered records for each shard, and leases that say who may change them
// (docs/protocols/durable.md, "The store"). One contract test covers all implementations. Blocking. Used by
// one thread at a time.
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
/// Holds no actors, but what is known about their kinds.
constexpr shard_id catalog_shard = 0xfffe;
/// Holds no actors, but what the controller has decided.
constexpr shard_id cluster_shard = 0xfffc;
constexpr auto controller_lease = "controller";
/// The name of the lease that a commit for this shard needs.
inline std::string lease_of(shard_id shard) {
  return shard == cluster_shard ? controller_lease : "shard-" + std::to_string(shard);
}

struct lease {
  std::string name;
  std::uint64_t epoch;
};
struct claim_result {
  std::uint64_t epoch = 0;    ///< higher than all earlier ones of this lease; 0: another owner has it
  bool was_abandoned = false; ///< the owner before was another one, and has not released it
};

constexpr std::size_t record_key_max = 400;
/// By key. A value has at least one byte; nullopt erases the record.
using record_changes = std::map<std::string, std::optional<std::string>, std::less<>>;
struct shard_commit {
  shard_id shard = 0;
  std::uint64_t epoch = 0;
  record_changes changes = {}; ///< without any, only the epoch is checked
};
enum class commit_outcome : std::uint8_t {
  done,     ///< durable
  fenced,   ///< nothing was written, as the lease has another epoch or was released
  no_space, ///< nothing was written
  unknown,  ///< all or nothing was written, or still may be. That is settled once the lease has a new epoch
};

struct key_range {
  std::string from;
  std::string until;     ///< not included
  std::size_t bytes_max; ///< a page ends with the record that reaches this size, or earlier
};
struct record_page {
  std::vector<std::pair<std::string, std::string>> records; ///< ascending by key
  std::string next; ///< where the next page begins; `until` after the last one
};

struct shard_reads {
  shard_id shard;
  std::span<const std::string> loads;
  std::span<const key_range> scans;
};
struct read_records {
  std::vector<std::optional<std::string>> values = {};
  std::vector<record_page> pages = {};
};

struct shard_range {
  shard_id shard;
  key_range keys;
};

/// The records of all shards as they were at one moment, no later than the first scan. It may be used on
/// another thread than its store, which goes on committing. It must not outlive the store.
class frozen_store {
public:
  virtual ~frozen_store() = default;
  /// One page for each range. After an error it must not be called again.
  virtual expected<std::vector<record_page>, explained> scan(std::span<const shard_range> ranges) = 0;
};

class actor_store {
public:
  template <class T = void>
  using result = expected<T, store::store_errc>;

  virtual ~actor_store() = default;

  /// Takes the leases that are free, expired or the owner's own, and raises their epochs. `owner` is unique
  /// to one run of a process. After an error, any of them may have a new epoch.
  virtual result<std::vector<claim_result>> claim(const std::string& owner,
                                                  std::span<const std::string> names, duration term) = 0;
  /// Extends the leases that nobody has claimed or released meanwhile, even expired ones. Returns which these
  /// are.
  virtual result<std::vector<bool>> renew(std::span<const lease> leases, duration term) = 0;
  /// Leaves out those that the owner does not hold.
  virtual result<> release(const std::string& owner, std::span<const std::string> names) = 0;
  /// Replaces the note on a lease, if the owner holds it. A claim leaves the note as it is.
  virtual result<> annotate(const std::string& owner, const std::string& name, const std::string& note) = 0;
  /// The notes on the leases whose names begin with `prefix`, and that are neither released nor expired.
  virtual result<std::vector<std::string>> notes(const std::string& prefix) = 0;

  /// Nothing for a record that does not exist. Here and in a page, a damaged record has an empty value.
  virtual result<std::vector<std::optional<std::string>>> load(shard_id shard,
                                                               std::span<const std::string> keys) = 0;
  virtual result<record_page> scan(shard_id shard, const key_range& range) = 0;
  /// The loads and scans of several shards. A store on another machine makes them with few round trips.
  virtual std::vector<result<read_records>> read(std::span<const shard_reads> reads);

  /// Writes the changes of several shards, in this order and with as few syncs as it can.
  virtual std::vector<commit_outcome> commit(std::span<const shard_commit> commits) = 0;

  /// For snapshots. The one before must have been destroyed. By default, the store says that it cannot.
  virtual expected<std::unique_ptr<frozen_store>, explained> freeze();
};

} // namespace troupe::durable
