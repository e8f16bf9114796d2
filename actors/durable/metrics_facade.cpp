// SPDX-License-Identifier: BSD-3-Clause
// The metrics of the service (docs/reference/metrics.md). Any thread may collect them, and none waits for a
// shard or a handler to do so.
#include "actors/durable/worker_interface.hpp"

#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/leases/shared_membership.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/store/bookmarks.hpp"
#include "actors/durable/store/guarded_store.hpp"
#include "actors/durable/threads/turn_loop.hpp"

namespace troupe::durable {
namespace {

/// In the order of outcome_index(). Only tasks can be stopped.
constexpr std::array outcome_labels{"done", "refused", "failed", "stopped"};

// The series of one metric have to follow each other, so each metric has a loop of its own over the kinds.

void add_turns_by_kind(worker_state& service, std::vector<metric>& all) {
  const auto& kinds = service.code->kinds;
  std::vector<turn_counts> sums(kinds.size());
  for (auto& shared : service.statuses) {
    const std::scoped_lock lock{shared.guard};
    for (std::size_t i = 0; i < shared.by_kind.size(); ++i) {
      std::ranges::transform(sums[i].ended, shared.by_kind[i].ended, sums[i].ended.begin(), std::plus{});
      sums[i].time += shared.by_kind[i].time;
    }
  }
  for (std::size_t i = 0; i < kinds.size(); ++i)
    for (std::size_t outcome = 0; outcome < sums[i].ended.size(); ++outcome)
      all.push_back(counter("kind_turns_total", "runs of handlers by kind, and by how they ended",
                            sums[i].ended.at(outcome),
                            {{"kind", std::string{kinds[i].name}}, {"outcome", outcome_labels.at(outcome)}}));
  for (std::size_t i = 0; i < kinds.size(); ++i)
    all.push_back({"kind_turn_seconds_total",
                   "time that the handlers of a kind have taken",
                   metric::kind::counter,
                   {{"kind", std::string{kinds[i].name}}},
                   in_seconds(sums[i].time)});
}

void add_tasks_by_kind(const user_code& code, std::vector<metric>& all) {
  std::vector<metric> running;
  for (const auto& each : code.kinds) {
    if (each.tasks.empty())
      continue;
    const auto& counts = code.tasks.at(code.index_of(each));
    for (std::size_t outcome = 0; outcome < counts.ended.size(); ++outcome)
      all.push_back(counter("kind_tasks_total", "runs of tasks by kind, and by how they ended",
                            counts.ended.at(outcome),
                            {{"kind", std::string{each.name}}, {"outcome", outcome_labels.at(outcome)}}));
    running.push_back(gauge("kind_running_tasks", "tasks of a kind that hold a thread now", counts.running));
    running.back().labels = {{"kind", std::string{each.name}}};
  }
  all.insert(all.end(), running.begin(), running.end());
}

void add_parallelism(const thread_counts& threads, std::vector<metric>& all) {
  for (const auto& [setting, value] : {std::pair{"http_threads", threads.http},
                                       {"handler_threads", threads.handlers},
                                       {"store_connections", threads.writers},
                                       {"routers", threads.routers}}) {
    all.push_back(gauge("parallelism", "values in effect of the settings that follow the cores", value));
    all.back().labels = {{"setting", setting}};
  }
}

} // namespace

std::vector<metric> metrics_of(worker_state& service) {
  shard_status sum;
  std::uint64_t held = 0;
  std::uint64_t turns = 0;
  std::uint64_t failed_turns = 0;
  std::uint64_t blocked_turns = 0;
  for (auto& shared : service.statuses) {
    const std::scoped_lock lock{shared.guard};
    held += shared.status.epoch != 0 ? 1 : 0;
    turns += shared.turns;
    for (const auto& each : shared.by_kind)
      failed_turns += each.ended[1] + each.ended[2];
    blocked_turns += shared.blocked_turns;
    sum.loaded += shared.status.loaded;
    sum.messages += shared.status.messages;
    sum.tasks += shared.status.tasks;
    sum.dead_letters += shared.status.dead_letters;
    sum.keys += shared.status.keys;
    sum.flows += shared.status.flows;
    sum.stuck_flows += shared.status.stuck_flows;
  }
  const auto& stored = *service.store;
  const auto* const history = stored.records->history();
  const auto& calls = service.client->counters();
  const auto place = service.cluster->latest();
  std::vector<metric> all{
    gauge("workers", "processes that share the store, as far as this one knows",
          static_cast<std::uint64_t>(std::ranges::count(place.plan->members, false, &member::is_gone))),
    gauge("controller", "1 if this process decides where the shards are",
          place.controller_epoch != 0 ? 1U : 0U),
    gauge("shards", "shards whose lease this node holds", held),
    gauge("loaded_actors", "actors in memory", sum.loaded),
    gauge("waiting_messages", "messages between actors that wait in an outbox or a mailbox", sum.messages),
    gauge("waiting_tasks", "tasks that run or wait", sum.tasks),
    gauge("dead_letters", "dead letters in the store", sum.dead_letters),
    gauge("idempotency_keys", "idempotency keys in the store, except those of the release 0.3.0", sum.keys),
    gauge("open_flows", "flows that have begun and not ended, including stuck ones", sum.flows),
    gauge("stuck_flows", "flows that wait for another build or for an operator", sum.stuck_flows),
    gauge("log_watches", "places in logs at which readers of this process wait",
          service.client->feeds().watches()),
    gauge("waiting_call_bytes", "memory of the calls that have no answer yet",
          service.client->calls().waiting_bytes()),
    counter("turns_total", "messages that handlers were given", turns),
    counter("undone_turns_total", "turns whose handler has refused or thrown", failed_turns),
    counter("blocked_handlers_total", "handlers that have run for more than a second", blocked_turns),
    gauge("blocked_threads", "threads that a slow handler or callback holds now",
          service.handlers ? service.handlers->blocked_threads() : 0),
    counter("failed_commits_total", "commits that a shard could not count on", stored.failed_commits),
    counter("store_rollbacks_total", "times that the store was found to have lost confirmed commits",
            history != nullptr ? history->generation() : 0),
    calls.seconds.as_metric("call_seconds", "time from a call to its answer"),
    stored.commit_seconds.as_metric("commit_seconds", "time that a commit takes in the store"),
    stored.commit_records.as_metric("commit_records", "records that one commit writes or erases")};
  for (std::size_t i = 0; i < call_endings.size(); ++i)
    all.push_back(counter("calls_total", "calls by how they ended",
                          calls.endings.sum([i](const auto& each) { return each.at(i).load(); }),
                          {{"outcome", call_endings.at(i).name}}));
  add_turns_by_kind(service, all);
  add_tasks_by_kind(*service.code, all);
  add_parallelism(service.settings.threads, all);
  return all;
}

} // namespace troupe::durable
