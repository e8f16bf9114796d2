// SPDX-License-Identifier: BSD-3-Clause
// The actor through which the shards and the keeper of the leases use the store. It puts all jobs that wait
// into one commit, so that many shards share one sync. The service's supervisor owns the actor. With
// PostgreSQL, further writers are actors of the same type, which only get groups of jobs (see job_queue.hpp).
//
// Calls of the store block, so the actor has a thread of its own, except in a simulation.
#include "actors/durable/worker_interface.hpp"

#include "actors/durable/flows/flow_records.hpp"
#include "actors/durable/indexes/index_records.hpp"
#include "actors/durable/store/bookmarks.hpp"
#include "actors/durable/store/guarded_store.hpp"
#include "actors/durable/store_identity.hpp"
#include "actors/durable/threads/handler_pool.hpp"

#include <fmt/format.h>
#include <pthread.h>

namespace troupe::durable {
namespace {

/// A group is committed as soon as its changes reach this size, so that one commit cannot grow without
/// bounds.
constexpr std::size_t group_bytes_max = 32U << 20U;
/// The jobs of a group are read and answered in parts of about so many records. Otherwise the threads of the
/// handlers would be idle until the last job of a large group has been read.
constexpr std::size_t part_loads_max = 256;

/// A full disk still takes some commits, so one that succeeds does not end the report.
constexpr std::chrono::seconds trouble_reported_for{15};
constexpr unsigned reported_failures = 5;

/// A further writer disconnects after so long without a group. After a failure, it takes no group for as
/// long, so that the first writer meets the trouble, too, and reports it to `cluster status`.
constexpr std::chrono::seconds further_writer_rest{5};

using store_inside = store_handle::extend<takes<resume>>;

class group_committer {
public:
  static inline const char* name = "durable-store";
  group_committer() = default;
  group_committer(const group_committer&) = delete;
  group_committer& operator=(const group_committer&) = delete;
  /// The first writer is the last of the service to stop, and has a thread that may block. Without the wait,
  /// the callbacks of the calls that have just been ended could run after node::stop() has returned.
  ~group_committer() {
    if (service_ && service_->handlers && writer_ == 0)
      service_->handlers->wait_until_idle(stop_patience);
  }

  void start(store_inside::pointer self, node_context context, worker_pointer service, std::size_t writer) {
    self_ = self;
    context_ = std::move(context);
    service_ = std::move(service);
    writer_ = writer;
    if (service_->handlers)
      ::pthread_setname_np(::pthread_self(), "troupe-writer");
    if (writer != 0)
      service_->store->jobs.set_idle(writer);
  }

  /// Takes a job that has not come through the job_queue. Such jobs keep their order.
  void add(job_order order) {
    gather(std::move(order));
    // The first job of a group schedules the commit with a message to this actor. That message queues
    // behind the jobs that are in the mailbox now, so they all join the group.
    if (waiting_.size() == 1)
      after_delay(true, [this] { commit(); });
  }

  void serve(const job_group& group) {
    if (writer_ == 0)
      return commit(group);
    has_failed_ = !connect();
    if (const std::scoped_lock lock{service_->store->further[writer_ - 1].has_group}; !has_failed_)
      commit(group);
    if (!has_failed_)
      service_->store->jobs.set_idle(writer_);
    if (groups_++ == 0)
      rest_later();
  }

  void serve(lease_order order) {
    after_delay(false, [this, order = std::move(order)] {
      // Commit the waiting jobs before their leases are released, or the store would refuse them as fenced.
      if (!order.job.release.empty()) {
        commit();
        await_further_writers();
      }
      answer(order.done, change_leases(order.job));
    });
  }

  void serve(const listing_order& order) {
    const std::scoped_lock lock{service_->store->guard};
    order.done(list_records(*service_->store->records, order.request));
  }

private:
  std::mutex& guard() const {
    return writer_ == 0 ? service_->store->guard : service_->store->further[writer_ - 1].guard;
  }
  actor_store& own_store() const {
    return writer_ == 0 ? *service_->store->records : *service_->store->further[writer_ - 1].records;
  }

  bool connect() const {
    const std::scoped_lock lock{guard()};
    return own_store().connect();
  }

  /// A further writer gives its connection back once it has had no group for a while. On a server with few
  /// connections, it could otherwise lock out the first writer, or another worker.
  void rest_later() {
    send_after(self_, asker{self_}, further_writer_rest, resume{[this, before = groups_] {
                 if (groups_ != before)
                   return rest_later();
                 const std::scoped_lock lock{guard()};
                 own_store().disconnect();
                 groups_ = 0;
                 service_->store->jobs.set_idle(writer_);
               }});
  }

  /// The wait is short, as a writer that hangs must not keep the leases from being renewed.
  void await_further_writers() const {
    const auto until = std::chrono::sys_days{} + std::chrono::milliseconds{context_->clock->wall_ms() + 200};
    for (auto& each : service_->store->further)
      if (each.has_group.try_lock_until(until))
        each.has_group.unlock();
  }

  void commit(const job_group& group) {
    for (auto& each : service_->store->jobs.take(group))
      gather(std::move(each));
    commit();
  }

  void gather(job_order order) {
    for (const auto& [key, value] : order.job.commit.changes)
      waiting_bytes_ += key.size() + (value ? value->size() : 0);
    waiting_.push_back(std::move(order));
    if (waiting_bytes_ >= group_bytes_max)
      commit();
  }

  /// Runs `work` after a random delay in a simulation, to imitate the way to a remote store. Otherwise `work`
  /// runs at once or, with `as_message`, after the messages that are in the mailbox now.
  void after_delay(bool as_message, std::function<void()> work) {
    if (const auto& simulated = service_->settings.simulated) {
      const auto delay =
        duration{context_->rng.below(static_cast<std::uint64_t>(simulated->delay_max.count()) + 1)};
      send_after(self_, asker{self_}, delay, resume{std::move(work)});
    } else if (as_message) {
      send(self_, asker{self_}, resume{std::move(work)});
    } else {
      work();
    }
  }

  template <class T>
  void answer(const auto& done, actor_store::result<T> result) {
    if (service_->settings.simulated)
      after_delay(false, [done, result = std::move(result)] { done(result); });
    else
      done(std::move(result));
  }

  actor_store::result<lease_job_result> change_leases(const lease_job& job) {
    const std::scoped_lock lock{service_->store->guard};
    const renewal begun{{}, context_->clock->now(), job.term, job.generation};
    const auto watch = [&](const lease& held) {
      if (renewed_.leases.empty())
        renewed_ = begun;
      renewed_.term = std::max(renewed_.term, job.term); // An extension must shorten no lease.
      if (held.epoch != 0 && (held.name == controller_lease || held.name.starts_with(member_lease_prefix)))
        renewed_.leases.push_back(held);
    };
    if (!job.renew.empty())
      renewed_.leases.clear();
    std::ranges::for_each(job.renew, watch);
    auto result = run_lease_job(
      job, *service_->store->records, service_->settings.owner, service_->settings.kinds,
      [this] { extend_if_late(); }, &fitting_catalog_);
    for (std::size_t i = 0; result && i < result->claimed.size(); ++i)
      watch({job.claim[i], result->claimed[i].epoch});
    if (result && result->generation != job.generation && !is_same_store())
      return unexpected(store::store_errc::io_failed);
    if (result && context_->clock->now() < trouble_until_)
      result->store_trouble = trouble_;
    has_answered_ = has_answered_ || result;
    return result;
  }

  /// Extends the worker's leases once if their renewal is overdue. The keeper only asks for longer terms
  /// after a slow round has ended, and the leases could expire before its next round gets here.
  void extend_if_late() {
    auto& records = *service_->store->records;
    if (renewed_.leases.empty() || context_->clock->now() - renewed_.at < renewed_.term * 2 / 5)
      return;
    // In a store that has gone back in time, the same epochs may belong to another worker.
    if (records.history() == nullptr || records.history()->generation() == renewed_.generation)
      static_cast<void>(records.renew(renewed_.leases, std::min(2 * renewed_.term, lease_term_max)));
    renewed_.leases.clear();
  }

  /// Notes what `cluster status` says about the commits. A failure only counts if the store has answered
  /// since the last one, or each outage would be reported for some time after its end.
  void note_trouble(const std::vector<commit_outcome>& outcomes, time_point now) {
    const bool is_full = std::ranges::count(outcomes, commit_outcome::no_space) > 0;
    if (std::ranges::count(outcomes, commit_outcome::unknown) == 0)
      failures_ = 0;
    else if (std::exchange(has_answered_, false))
      ++failures_;
    if (is_full || failures_ >= reported_failures) {
      trouble_ = is_full ? store_full_text : "the store refuses commits (the logs of the workers say why)";
      trouble_until_ = now + trouble_reported_for;
    }
  }

  /// A store that lacks this process's commits may also be another one, or a restore that is under way.
  bool is_same_store() {
    const auto& own = service_->settings.identity;
    const auto found = own.id.empty() ? own : read_identity(*service_->store->records);
    if (found && *found != own)
      complain(
        fmt::format("the store is empty or another one now, so this process waits for the store {}", own.id));
    return found == own;
  }

  /// Commits the waiting jobs, and then makes the reads of those that have succeeded. The order matters: a
  /// shard relies on a job's reads seeing that job's changes.
  void commit() {
    if (waiting_.empty())
      return;
    auto orders = std::exchange(waiting_, {});
    waiting_bytes_ = 0;
    std::vector<shard_commit> commits;
    commits.reserve(orders.size());
    std::size_t changes = 0;
    for (auto& order : orders)
      changes +=
        commits.emplace_back(std::exchange(order.job.commit, {order.job.commit.shard})).changes.size();
    const std::scoped_lock lock{guard()};
    const auto begun = context_->clock->now();
    const auto outcomes = own_store().commit(commits);
    has_failed_ |= std::ranges::count(outcomes, commit_outcome::done) < std::ssize(outcomes);
    if (changes > 0) {
      count_commit(outcomes, changes, context_->clock->now() - begun);
      note_trouble(outcomes, begun);
    }
    std::vector<job_order*> readers;
    for (std::size_t i = 0; i < orders.size(); ++i)
      if (const auto& job = orders[i].job;
          outcomes[i] != commit_outcome::done || (job.loads.empty() && job.scans.empty()))
        answer<job_result>(orders[i].done, job_result{outcomes[i]});
      else
        readers.push_back(&orders[i]);
    if (std::ranges::count(outcomes, commit_outcome::done) > 0)
      extend_if_late();
    for (std::span rest{readers}; !rest.empty(); extend_if_late())
      rest = rest.subspan(read_part(rest));
  }

  /// Reads and answers the first of these jobs, and returns their number.
  std::size_t read_part(std::span<job_order* const> orders) {
    std::vector<shard_reads> reads;
    for (std::size_t loads = 0; reads.size() < orders.size() && loads < part_loads_max;) {
      const auto& job = orders[reads.size()]->job;
      reads.push_back({job.commit.shard, job.loads, job.scans, job_load_bytes_max});
      loads += job.loads.size() + job.scans.size();
    }
    auto found = own_store().read(reads);
    for (std::size_t i = 0; i < reads.size(); ++i) {
      if (!found[i] && found[i].error() == store::store_errc::record_damaged)
        found[i] = read_around_damage(reads[i]);
      answer<job_result>(orders[i]->done, found[i] ? result_of(orders[i]->job, *std::move(found[i]))
                                                   : unreadable(found[i].error()));
    }
    return reads.size();
  }

  /// Makes the reads one by one, so that a damaged record does not stop the whole shard. Nor does a scan of
  /// actors, entries, indexes or flows that meets damage.
  actor_store::result<read_records> read_around_damage(const shard_reads& wanted) const {
    auto& records = own_store();
    const auto stops_shard = [](const auto& read, const std::string& key) {
      return !read && (read.error() != store::store_errc::record_damaged ||
                       (key.front() != entry_prefix && key.front() != actor_prefix &&
                        key.front() != index_prefix && key.front() != flow_prefix));
    };
    read_records found;
    std::size_t size = 0;
    for (auto keys = wanted.loads; !keys.empty() && size < wanted.load_bytes_max; keys = keys.subspan(1)) {
      auto values = records.load(wanted.shard, keys.first(1));
      if (!values && values.error() != store::store_errc::record_damaged)
        return unexpected(values.error());
      const auto& value = found.values.emplace_back(values ? std::move(values->front()) : std::string{});
      size += value ? value->size() : 0;
    }
    for (const auto& range : wanted.scans) {
      auto page = records.scan(wanted.shard, range);
      if (stops_shard(page, range.from))
        return unexpected(page.error());
      found.pages.push_back(std::move(page).value_or(record_page{}));
    }
    return found;
  }

  void count_commit(const std::vector<commit_outcome>& outcomes, std::size_t changes, duration taken) {
    auto& counters = *service_->store;
    counters.commit_seconds.add(in_seconds(taken));
    counters.commit_records.add(static_cast<double>(changes));
    const auto failure =
      std::ranges::find_if(outcomes, [](auto outcome) { return outcome != commit_outcome::done; });
    if (failure == outcomes.end())
      return;
    ++counters.failed_commits;
    complain(*failure == commit_outcome::no_space ? "the disk is full: calls that change an actor are refused"
             : *failure == commit_outcome::fenced
               ? "a commit was refused, as its lease has ended"
               : "it is unknown whether a commit was written: its actors are loaded again");
  }

  static job_result result_of(store_job& job, read_records found) {
    job_result result{commit_outcome::done};
    for (std::size_t i = 0; i < job.loads.size(); ++i)
      if (i < found.values.size())
        result.loaded.emplace_back(std::move(job.loads[i]), std::move(found.values[i]));
      else
        result.left_out.push_back(std::move(job.loads[i]));
    for (std::size_t i = 0; i < job.scans.size(); ++i)
      result.pages.emplace_back(job.scans[i].from, std::move(found.pages[i]));
    return result;
  }

  /// Reports a failed read as an unknown outcome, which makes the shard claim a new epoch and load again.
  /// That would not help against damage.
  job_result unreadable(store::store_errc why) {
    if (why == store::store_errc::record_damaged)
      return {.outcome = commit_outcome::done, .is_damaged = true};
    complain(why == store::store_errc::io_failed
               ? "the store cannot be read"
               : fmt::format("the store cannot be read: {}", describe(why)));
    return {commit_outcome::unknown};
  }

  /// Logs each distinct warning at most once in 10 s. All shards meet the same trouble again and again, and
  /// would otherwise flood the log.
  void complain(const std::string& line) {
    constexpr std::chrono::seconds pause{10};
    const auto now = context_->clock->now();
    if (auto& quiet_until = complaints_[line]; now >= quiet_until) {
      quiet_until = now + pause;
      context_->line(log_level::warn, line);
    }
  }

  store_inside::pointer self_ = nullptr;
  std::optional<node_context> context_;
  worker_pointer service_;
  std::size_t writer_ = 0;
  std::uint64_t groups_ = 0;       // Those that a further writer was offered since it last disconnected.
  bool has_failed_ = false;        // The last group has met a failure.
  std::vector<job_order> waiting_; // A shard has one job at a time, which bounds this queue.
  std::size_t waiting_bytes_ = 0;
  struct renewal {
    std::vector<lease> leases; // Without those of the shards, which last as long as the worker's own.
    time_point at;
    duration term;
    std::uint64_t generation;
  };
  renewal renewed_{}; // The keeper's last renewal, and its claims since then.
  catalog_records fitting_catalog_;
  std::string trouble_;
  time_point trouble_until_{};
  unsigned failures_ = 0;     // How many commits in a row have failed.
  bool has_answered_ = false; // Whether a round of the leases has succeeded since the last of those.
  std::map<std::string, time_point> complaints_;
};

store_inside::behavior_type durable_store_actor(self_ptr<store_inside, group_committer> self,
                                                node_context context, const worker_pointer& service,
                                                std::size_t writer) {
  auto& state = self->state;
  state.start(self, std::move(context), service, writer);
  self->attach_functor([service, writer](const caf::error& reason) {
    if (reason != caf::exit_reason::user_shutdown || writer != 0)
      return;
    // On a clean stop, release the leases so that the next owner need not wait for them. The shards have
    // stopped already, so they need no more commits. If the release fails, the leases expire.
    const std::scoped_lock lock{service->store->guard};
    static_cast<void>(service->store->records->release(
      service->settings.owner, lease_names(service->settings.self.name, service->addresses.shards.size())));
  });
  return {[&state](job_order& order) { state.add(std::move(order)); },
          [&state](const jobs_waiting& jobs) { state.serve(jobs.group); },
          [&state](lease_order& order) { state.serve(std::move(order)); },
          [&state](const listing_order& order) { state.serve(order); }, resumes};
}

} // namespace

child make_store(const worker_pointer& service, std::size_t writer) {
  return make_child(
    {writer == 0 ? "store" : fmt::format("writer-{}", writer + 1)}, service->addresses.writers[writer],
    [service, writer](caf::actor_system& system, const node_context& context) {
      return service->settings.simulated
               ? spawn(system, context, durable_store_actor, service, writer)
               : spawn_at<caf::detached>(system, nullptr, context, durable_store_actor, service, writer);
    });
}

} // namespace troupe::durable
