// SPDX-License-Identifier: BSD-3-Clause
// Gathers the jobs of the shards into groups, each of which becomes one commit (docs/protocols/durable.md,
// "Writers"). Only a group's first job costs a message. A shard has one job at a time, which bounds the
// queue, and lets groups be committed in any order. Thread-safe.
//
// The first writer is told of every group. A large group is also offered to an idle further writer, and the
// writer that comes first takes it. So no job ever waits for a further writer to connect.
#pragma once

#include "actors/durable/shard/store_view.hpp"

#include <mutex>
#include <set>

namespace troupe::durable {

struct job_order {
  store_job job;
  /// Runs on a writer's thread. Like a store_promise, it must report a lost job if it is dropped unused.
  std::function<void(actor_store::result<job_result>)> done;
};

/// Only the messages to the writers own a group. So its jobs are reported as lost if those writers stop.
using job_group = std::shared_ptr<std::vector<job_order>>;

class job_queue {
public:
  /// A commit costs PostgreSQL as much as 30 rows do, so smaller groups are not worth a commit of their own.
  static constexpr std::size_t offered_from = 64;

  /// Calls `tell` with the number of each writer that has to get a group now, and with that group.
  void add(job_order order, const auto& tell) {
    std::unique_lock lock{guard_};
    auto group = open_.lock();
    const bool is_new = !group;
    if (is_new) {
      open_ = group = std::make_shared<std::vector<job_order>>();
      records_ = 0;
    }
    records_ += order.job.commit.changes.size() + order.job.loads.size();
    group->push_back(std::move(order));
    const auto helper = records_ >= offered_from && !idle_.empty() ? idle_.extract(idle_.begin()).value() : 0;
    if (helper != 0)
      open_.reset();
    lock.unlock();
    if (helper != 0)
      tell(helper, group);
    if (is_new)
      tell(std::size_t{0}, group);
  }

  /// Returns no jobs if another writer has taken the group.
  std::vector<job_order> take(const job_group& group) {
    const std::scoped_lock lock{guard_};
    if (open_.lock() == group)
      open_.reset();
    return std::exchange(*group, {});
  }

  /// A further writer gets one offer for each call of this function.
  void set_idle(std::size_t writer) {
    const std::scoped_lock lock{guard_};
    idle_.insert(writer);
  }

private:
  std::mutex guard_;          // Also protects the jobs of all groups.
  job_group::weak_type open_; // The group that takes further jobs.
  std::size_t records_ = 0;   // How many records that group writes or loads.
  std::set<std::size_t> idle_;
};

} // namespace troupe::durable
