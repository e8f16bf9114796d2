// SPDX-License-Identifier: BSD-3-Clause
// The monitor counts ticks, and the workers compare ticks instead of reading a clock for each job.
//
// Lock order: the pool's lock comes before that of a worker. No job runs or is destroyed under either.
#include "actors/durable/threads/handler_pool.hpp"

#include "actors/durable/threads/crash_watch.hpp"

#include <pthread.h>
#include <semaphore.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <condition_variable>
#include <deque>
#include <list>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace troupe::durable {
namespace {

/// A worker goes on with the jobs that follow each other until the tick changes. Then they go to the end of
/// the queue, so that a shard with a backlog cannot keep its thread from the other shards.
constexpr std::chrono::milliseconds monitor_tick{2};
constexpr std::uint64_t blocked_after_ticks = 5;
/// A job that has run for about a second loses priority. Otherwise a few handlers in endless loops would take
/// most of the cores from all others.
constexpr std::uint64_t lowered_after_ticks = 500;
constexpr int lowered_by = 10;
/// The monitor sleeps once no job has run for so long, so an idle node has no thread that wakes up.
constexpr std::uint64_t monitor_idle_ticks = 25;

} // namespace

class handler_pool::state : public std::enable_shared_from_this<state> {
public:
  explicit state(options with) : options_(std::move(with)) { ::sem_init(&wake_up_, 0, 0); }
  state(const state&) = delete;
  state& operator=(const state&) = delete;
  ~state() { ::sem_destroy(&wake_up_); }

  void post(job work) {
    std::unique_lock lock{guard_};
    queue_.push_back(std::move(work));
    unlock_and_staff(lock);
  }

  void follow(job work) {
    if (current == nullptr || current->pool != this)
      return post(std::move(work));
    std::unique_lock lock{current->guard};
    // The monitor has already taken the followers of a blocked worker, and does not come back for more.
    if (!current->is_blocked)
      return current->followers.push_back(std::move(work));
    lock.unlock();
    post(std::move(work));
  }

  bool wait_until_idle(std::chrono::milliseconds patience) {
    const std::size_t own = current != nullptr && current->pool == this ? 1 : 0;
    std::unique_lock lock{guard_};
    ++idle_waiters_;
    const bool is_idle = changed_.wait_for(lock, patience, [&] { return queue_.empty() && busy_ == own; });
    --idle_waiters_;
    return is_idle;
  }

  void stop() {
    // If no job needs it, this ends here. On a detached thread it could end during exit().
    std::shared_ptr<void> unused;
    const std::scoped_lock lock{guard_};
    if (queue_.empty() && busy_ == 0)
      unused = std::move(options_.used_by_jobs);
    is_stopped_ = true;
    options_.report = nullptr;
    for (std::size_t i = 0; i < sleepers_; ++i)
      ::sem_post(&wake_up_);
    changed_.notify_all();
  }

  std::size_t blocked_threads() {
    const std::scoped_lock lock{guard_};
    return blocked_;
  }
  bool is_exhausted() {
    const std::scoped_lock lock{guard_};
    return workers_.size() == blocked_ && (is_out_of_threads_ || blocked_ >= options_.blocked_max);
  }

private:
  struct worker {
    explicit worker(const state* of) : pool(of) {}

    const state* const pool;
    pid_t thread_id = 0;           // The pool's lock protects this member and the next three.
    std::uint64_t slice_begun = 0; // A slice takes no further job after this tick, so it also dates the job.
    bool is_busy = false;
    bool is_lowered = false;
    std::mutex guard;
    std::deque<job> followers;
    bool is_blocked = false; // Changes under both locks, so either is enough to read it.
  };

  /// Makes sure that a thread is on its way to the queue. Only one is woken at a time, and that one wakes the
  /// next, so a burst of jobs costs its sender one system call.
  void unlock_and_staff(std::unique_lock<std::mutex>& lock) {
    const bool needs_thread = !queue_.empty() && !is_waking_ && busy_ - blocked_ < options_.threads;
    const bool wakes = needs_thread && sleepers_ > 0;
    if (wakes)
      is_waking_ = true;
    else if (needs_thread && workers_.size() - blocked_ < options_.threads && blocked_ < options_.blocked_max)
      start_worker();
    lock.unlock();
    if (wakes)
      ::sem_post(&wake_up_);
  }

  void start_worker() {
    // A new thread inherits its priority, so a thread with a lower one leaves this to the monitor.
    wake_monitor();
    if (current != nullptr && current->pool == this && current->is_lowered)
      return;
    const auto self = workers_.emplace(workers_.end(), this);
    try {
      if (!has_monitor_)
        std::thread{&state::monitor, shared_from_this()}.detach();
      has_monitor_ = true;
      std::thread{&state::work, shared_from_this(), self}.detach();
      is_waking_ = true;
      is_out_of_threads_ = false;
    } catch (const std::system_error&) {
      // The system has no more threads. The monitor tries again with each tick.
      workers_.erase(self);
      is_out_of_threads_ = true;
    }
  }

  void work(std::list<worker>::iterator self) {
    ::pthread_setname_np(::pthread_self(), "troupe-handler");
    const crash_stack stack;
    current = &*self;
    std::unique_lock lock{guard_};
    self->thread_id = ::gettid();
    is_waking_ = false;
    while (wait_for_job(*self, lock)) {
      auto first = std::move(queue_.front());
      queue_.pop_front();
      self->is_busy = true;
      const auto begun = self->slice_begun = tick_;
      ++busy_;
      wake_monitor();
      unlock_and_staff(lock);
      run_slice(*self, std::move(first), begun);
      lock.lock();
      end_slice(*self);
    }
    current = nullptr;
    workers_.erase(self);
    unlock_and_staff(lock);
  }

  /// When a blocked thread comes back, there is one too many, and the youngest ends. If the old one ended,
  /// the actors would move from one thread's heap to the next, and each heap would keep its largest size.
  bool is_surplus(const worker& self) const {
    std::size_t older = 0;
    for (auto each = workers_.begin(); workers_.size() - blocked_ > options_.threads && &*each != &self;
         ++each)
      older += each->is_blocked ? 0U : 1U;
    return older >= options_.threads;
  }

  /// Returns false if the thread has to end. One with a lower priority always does, because a process may not
  /// raise its priority again.
  bool wait_for_job(const worker& self, std::unique_lock<std::mutex>& lock) {
    while (!self.is_lowered && !is_surplus(self)) {
      if (!queue_.empty() && (is_stopped_ || busy_ - blocked_ < options_.threads))
        return true;
      if (is_stopped_)
        break;
      ++sleepers_;
      lock.unlock();
      while (::sem_wait(&wake_up_) != 0) // A signal has interrupted the wait.
        continue;
      lock.lock();
      --sleepers_;
      is_waking_ = false;
    }
    return false;
  }

  void run_slice(worker& self, job next, std::uint64_t begun) {
    for (;;) {
      run(std::exchange(next, nullptr));
      const std::scoped_lock lock{self.guard};
      if (self.followers.empty() || tick_.load(std::memory_order_relaxed) != begun)
        return;
      next = std::move(self.followers.front());
      self.followers.pop_front();
    }
  }

  void run(const job& work) {
    std::string failure;
    try {
      return work();
    } catch (const std::exception& thrown) {
      failure = thrown.what();
    } catch (...) {
      failure = "an exception of unknown type";
    }
    const std::scoped_lock lock{guard_};
    if (options_.report)
      options_.report(failure);
  }

  void end_slice(worker& self) {
    const std::scoped_lock lock{self.guard};
    queue_followers(self);
    blocked_ -= std::exchange(self.is_blocked, false) ? 1U : 0U;
    self.is_busy = false;
    --busy_;
    if (idle_waiters_ > 0)
      changed_.notify_all();
  }

  /// Needs both locks.
  void queue_followers(worker& of) {
    for (auto& each : of.followers)
      queue_.push_back(std::move(each));
    of.followers.clear();
  }

  void wake_monitor() {
    if (std::exchange(idle_ticks_, 0) >= monitor_idle_ticks)
      changed_.notify_all();
  }

  void monitor() {
    ::pthread_setname_np(::pthread_self(), "troupe-monitor");
    std::unique_lock lock{guard_};
    while (!is_stopped_) {
      changed_.wait(lock, [this] { return is_stopped_ || idle_ticks_ < monitor_idle_ticks; });
      changed_.wait_for(lock, monitor_tick, [this] { return is_stopped_; });
      ++tick_;
      bool has_work = !queue_.empty();
      for (auto& each : workers_)
        if (each.is_busy && !each.is_lowered) {
          has_work = true;
          look_at(each);
        }
      idle_ticks_ = has_work ? 0 : idle_ticks_ + 1;
      unlock_and_staff(lock);
      lock.lock();
    }
  }

  void look_at(worker& busy) {
    const auto ticks = tick_ - busy.slice_begun;
    if (ticks >= blocked_after_ticks && !busy.is_blocked) {
      const std::scoped_lock lock{busy.guard};
      busy.is_blocked = true;
      ++blocked_;
      queue_followers(busy);
    } else if (ticks >= lowered_after_ticks) {
      const auto thread = static_cast<id_t>(busy.thread_id);
      ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + lowered_by);
      busy.is_lowered = true;
    }
  }

  static inline thread_local worker* current = nullptr;

  // Not a condition variable: before 2.41, glibc can lose the signal for one of several waiters (bug 25847).
  sem_t wake_up_{};
  std::atomic<std::uint64_t> tick_{0};
  std::mutex guard_; // Protects all members below.
  options options_;
  std::condition_variable changed_;
  std::deque<job> queue_;
  std::list<worker> workers_;
  std::size_t sleepers_ = 0;
  std::size_t busy_ = 0;
  std::size_t blocked_ = 0;
  std::size_t idle_waiters_ = 0;
  std::uint64_t idle_ticks_ = 0;
  bool is_waking_ = false; // A thread has been woken or started, and has not yet looked at the queue.
  bool has_monitor_ = false;
  bool is_out_of_threads_ = false;
  bool is_stopped_ = false;
};

handler_pool::handler_pool(options with) : state_(std::make_shared<state>(std::move(with))) {}

handler_pool::~handler_pool() {
  state_->stop();
}

void handler_pool::post(job work) {
  state_->post(std::move(work));
}

void handler_pool::follow(job work) {
  state_->follow(std::move(work));
}

bool handler_pool::wait_until_idle(std::chrono::milliseconds patience) {
  return state_->wait_until_idle(patience);
}

std::size_t handler_pool::blocked_threads() const {
  return state_->blocked_threads();
}

bool handler_pool::is_exhausted() const {
  return state_->is_exhausted();
}

} // namespace troupe::durable
