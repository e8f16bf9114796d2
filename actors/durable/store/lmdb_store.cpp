// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/lmdb_store.hpp"

#include "actors/durable/store/lmdb_table.hpp"
#include "actors/durable/store/local_store.hpp"
#include "actors/durable/store/old_journal.hpp"
#include "messages/types/assert.hpp"

#include <fmt/format.h>
#include <sys/file.h>

#include <cerrno>

namespace troupe::durable {
namespace {

/// Returns the room that a commit of handlers needs in a shared store. That includes a reserve: on a full
/// disk, a worker could otherwise store no leases and no plan, and so would not even answer reads.
std::size_t room_for(const record_changes& changes) {
  constexpr std::size_t copied_for_each_record = 16U << 10U; // with its witness
  std::size_t size = 2U << 20U;
  for (const auto& [key, value] : changes)
    size += copied_for_each_record + (value ? value->size() : 0);
  return size;
}

/// Each group of commits is a transaction of LMDB.
///
/// A commit first checks its epoch and then writes. The lock covers both steps, or another process could
/// claim the shard in between. Loads and scans need no lock, as each read sees one committed state of LMDB.
class lmdb_store final : public local_store {
public:
  lmdb_store(lmdb_table table, record_changes unwritten, store::unique_fd lock,
             std::shared_ptr<const node_clock> clock, std::function<table_result<>()> raise)
    : local_store(std::move(clock), static_cast<bool>(lock)), table_(std::move(table)),
      unwritten_(std::move(unwritten)), lock_(std::move(lock)), raise_format_(std::move(raise)) {}

  result<std::vector<claim_result>> claim(const std::string& owner, std::span<const std::string> names,
                                          duration term) override {
    if (names.empty())
      return {};
    const auto lock = take_turn();
    return local_store::claim(owner, names, term);
  }
  result<std::vector<bool>> renew(std::span<const lease> leases, duration term) override {
    if (leases.empty())
      return {};
    const auto lock = take_turn();
    return local_store::renew(leases, term);
  }
  result<> release(const std::string& owner, std::span<const std::string> names) override {
    if (names.empty())
      return {};
    const auto lock = take_turn();
    return local_store::release(owner, names);
  }
  result<> annotate(const std::string& owner, const std::string& name, const std::string& note) override {
    const auto lock = take_turn();
    return local_store::annotate(owner, name, note);
  }
  result<std::vector<std::string>> notes(const std::string& prefix, lease_state state) override {
    const auto lock = take_turn();
    return local_store::notes(prefix, state);
  }
  std::vector<commit_outcome> commit(std::span<const shard_commit> commits) override {
    const auto lock = take_turn();
    return local_store::commit(commits);
  }
  expected<std::unique_ptr<frozen_store>, explained> freeze() override {
    return table_.freeze().map(
      [this](const table_walker& table) { return frozen(std::bind_front(walk_changed, table, unwritten_)); });
  }
  result<> raise_format() override {
    const auto lock = take_turn();
    return raise_format_().map_error([](const table_error& why) { return why.code; });
  }

private:
  /// Locks out the other processes, and drops the cached leases, which those processes may have changed.
  folder_lock take_turn() {
    if (lock_)
      forget_leases();
    return folder_lock{lock_};
  }
  result<> walk(walked_keys keys, const record_visitor& visit) override {
    return walk_changed(std::bind_front(&lmdb_table::walk, &table_), unwritten_, keys, visit);
  }
  result<> write(std::span<const shard_commit* const> commits) override {
    auto changes = unwritten_;
    for (const auto* each : commits)
      for (const auto& [key, value] : each->changes)
        changes.insert_or_assign(table_key(each->shard, key), value);
    const bool is_plan = commits.size() == 1 && commits.front()->shard == cluster_shard;
    if (lock_ && !table_.reserve(room_for(changes)) && !may_use_reserve(commits) && !is_plan)
      return unexpected(store::store_errc::no_space);
    return table_.write(changes).map([this] { unwritten_.clear(); });
  }

  lmdb_table table_;
  record_changes unwritten_; // The changes of the old journal, as long as the disk has no room for them.
  store::unique_fd lock_;
  std::function<table_result<>()> raise_format_;
};

} // namespace

folder_lock::folder_lock(const store::unique_fd& folder) : folder_(folder.get()) {
  while (folder_ >= 0 && ::flock(folder_, LOCK_EX) != 0)
    TROUPE_ASSERT(errno == EINTR);
}

folder_lock::~folder_lock() {
  if (folder_ >= 0)
    ::flock(folder_, LOCK_UN);
}

table_result<std::shared_ptr<actor_store>> open_lmdb_store(const std::filesystem::path& folder,
                                                           store::unique_fd shared_lock,
                                                           std::shared_ptr<const node_clock> clock,
                                                           std::function<table_result<>()> raise_format) {
  // This reads the whole table. Under the lock, it could let the leases of the other processes expire.
  auto table = lmdb_table::open(folder);
  if (!table)
    return unexpected(table.error());
  const folder_lock lock{shared_lock};
  if (const auto marked = table->open_mark(); !marked)
    return unexpected(marked.error());
  auto recent = replay_old_journal(read_old_journal(folder), std::bind_front(&lmdb_table::walk, &*table));
  if (!recent)
    return unexpected(recent.error());
  // A single process can keep the changes in memory, and still answer reads. Other processes would not see
  // them.
  if (const auto written = recent->empty() ? actor_store::result<>{} : table->write(*recent); written)
    recent->clear();
  else if (shared_lock || written.error() != store::store_errc::no_space)
    return unexpected(
      table_error{written.error(), fmt::format("cannot be written: {}", describe(written.error()))});
  return std::make_shared<lmdb_store>(*std::move(table), *std::move(recent), std::move(shared_lock),
                                      std::move(clock), std::move(raise_format));
}

table_result<table_walker> view_lmdb_store(const std::filesystem::path& folder) {
  const auto journal = read_old_journal(folder);
  const auto table = lmdb_table::view(folder);
  if (!table)
    return unexpected(table.error());
  return replay_old_journal(journal, *table).map([&](record_changes recent) -> table_walker {
    return std::bind_front(walk_changed, *table, std::move(recent));
  });
}

} // namespace troupe::durable
