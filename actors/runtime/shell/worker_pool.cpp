// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/worker_pool.hpp"

#include "actors/runtime/shell/alarm_clock.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/execution_unit.hpp>
#include <caf/logger.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <pthread.h>
#include <semaphore.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <thread>
#include <utility>
#include <vector>

namespace troupe {
namespace {

/// Actors that are ready to run, first in, first out. Thread-safe.
///
/// While a job waits and a worker sleeps, exactly one worker is waking up. That one wakes the next if it
/// leaves jobs behind. So a burst costs its sender one system call, and no job waits for a busy worker.
class job_queue {
public:
  job_queue() { ::sem_init(&wake_up_, 0, 0); }
  job_queue(const job_queue&) = delete;
  job_queue& operator=(const job_queue&) = delete;
  ~job_queue() { ::sem_destroy(&wake_up_); }

  void push(caf::resumable* job) {
    std::unique_lock lock{guard_};
    jobs_.push_back(job);
    unlock_and_wake(lock);
  }

  /// Waits for a job.
  caf::resumable* pop() {
    std::unique_lock lock{guard_};
    while (jobs_.empty()) {
      ++sleepers_;
      lock.unlock();
      while (::sem_wait(&wake_up_) != 0) // a signal has interrupted it
        continue;
      lock.lock();
      --sleepers_;
      is_waking_ = false;
    }
    auto* const job = jobs_.front();
    jobs_.pop_front();
    unlock_and_wake(lock);
    return job;
  }

  std::deque<caf::resumable*> take_all() {
    const std::scoped_lock lock{guard_};
    return std::exchange(jobs_, {});
  }

private:
  /// Unlocks first, as the woken worker often takes over this core at once, and would wait for the lock.
  void unlock_and_wake(std::unique_lock<std::mutex>& lock) {
    const bool wakes = !jobs_.empty() && sleepers_ > 0 && !std::exchange(is_waking_, true);
    lock.unlock();
    if (wakes)
      ::sem_post(&wake_up_);
  }

  // Not a condition variable: before 2.41, glibc can lose its signal (bug 25847), and none would follow.
  sem_t wake_up_{};
  std::mutex guard_;                 // for the members below
  std::deque<caf::resumable*> jobs_; // each actor is in it at most once
  std::size_t sleepers_ = 0;
  bool is_waking_ = false;
};

class pool_worker final : public caf::execution_unit {
public:
  pool_worker(caf::actor_system& system, job_queue& ready) : execution_unit(&system), ready_(ready) {}

  void exec_later(caf::resumable* job) override { ready_.push(job); }

  /// Returns when it gets null as a job.
  void run(std::size_t messages_per_turn) {
    while (auto* const job = ready_.pop())
      if (job->resume(this, messages_per_turn) == caf::resumable::resume_later)
        ready_.push(job);
      else
        caf::intrusive_ptr_release(job);
  }

private:
  job_queue& ready_;
};

class worker_pool final : public caf::scheduler::abstract_coordinator {
public:
  using abstract_coordinator::abstract_coordinator;

  void enqueue(caf::resumable* job) override { ready_.push(job); }
  caf::actor_clock& clock() noexcept override { return clock_; }

  void start() override {
    for (std::size_t i = 0; i < num_workers(); ++i) {
      auto& worker = workers_.emplace_back(system(), ready_);
      threads_.push_back(start_thread("troupe-worker", [this, &worker] { worker.run(max_throughput()); }));
    }
    clock_thread_ = start_thread("troupe-clock", [this] { clock_.run(); });
    abstract_coordinator::start();
  }

  void stop() override {
    for (std::size_t i = 0; i < threads_.size(); ++i)
      ready_.push(nullptr);
    for (auto& thread : threads_)
      thread.join();
    stop_actors();
    clock_.stop();
    clock_thread_.join();
    for (auto left = ready_.take_all(); !left.empty(); left = ready_.take_all())
      std::ranges::for_each(left, cleanup_and_release);
  }

private:
  std::thread start_thread(const char* name, std::function<void()> work) {
    return std::thread{[this, name, work = std::move(work)] {
      CAF_SET_LOGGER_SYS(&system());
      ::pthread_setname_np(::pthread_self(), name);
      system().thread_started();
      work();
      system().thread_terminates();
    }};
  }

  job_queue ready_;
  alarm_clock clock_;
  std::deque<pool_worker> workers_; // they outlive their threads, as an actor points to the last that ran it
  std::vector<std::thread> threads_;
  std::thread clock_thread_;
};

} // namespace

void use_worker_pool(caf::actor_system_config& config) {
  if (caf::get_or(config, "scheduler.policy", caf::atom("")) != caf::atom("sharing") ||
      caf::get_or(config, "scheduler.enable-profiling", false))
    return;
  // At the front, as a scheduler that the program loads itself replaces the earlier one.
  config.module_factories.insert(config.module_factories.begin(),
                                 [](caf::actor_system& system) { return new worker_pool{system}; });
}

} // namespace troupe
