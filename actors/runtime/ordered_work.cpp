// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/ordered_work.hpp"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <vector>

namespace troupe {

struct ordered_work::bell {
  std::mutex guard;
  step wake; ///< null when the owner is gone
  std::shared_ptr<const node_clock> clock;

  /// Nothing when the owner is gone, as its clock may no longer work.
  std::optional<time_point> now() {
    const std::scoped_lock lock{guard};
    return wake ? std::optional{clock->now()} : std::nullopt;
  }
};

struct ordered_work::task {
  slices work;
  std::shared_ptr<bell> owner;
  std::exception_ptr failure;
  std::atomic<bool> is_done = false;

  void run(courtesy& turns) {
    try {
      // The system would let a thread that wakes up wait for up to 4 ms, and a request wakes a dozen.
      for (auto begun = owner->now(); begun && work();) {
        const auto paused = owner->now().value_or(*begun);
        turns.worked(paused - *begun);
        if (turns.gives_way())
          std::this_thread::yield();
        begun = owner->now();
        turns.waited(begun.value_or(paused) - paused);
      }
    } catch (...) {
      failure = std::current_exception();
    }
    is_done = true;
    const std::scoped_lock lock{owner->guard};
    if (owner->wake)
      owner->wake();
  }
};

class ordered_work::threads {
public:
  /// Null if the system refuses to start any.
  static std::shared_ptr<threads> of_process() {
    static std::mutex guard;
    static std::weak_ptr<threads> current;
    const std::scoped_lock lock{guard};
    auto running = current.lock();
    if (!running)
      current = running = std::make_shared<threads>();
    return running->running_.empty() ? nullptr : running;
  }

  threads() {
    constexpr unsigned threads_max = 4; // they hash faster than the thread of a store can write
    while (running_.size() < std::clamp(std::thread::hardware_concurrency(), 1U, threads_max))
      try {
        running_.emplace_back([this](const std::stop_token& stop) { serve(stop); });
      } catch (const std::system_error&) {
        break;
      }
  }

  void add(std::weak_ptr<task> work) {
    {
      const std::scoped_lock lock{guard_};
      waiting_.push_back(std::move(work));
    }
    has_work_.notify_one();
  }

private:
  void serve(const std::stop_token& stop) {
    ::pthread_setname_np(::pthread_self(), "troupe-work");
    // The system then prefers this core for threads that wake up. If it refuses, requests only take longer.
    const sched_param none{};
    ::pthread_setschedparam(::pthread_self(), SCHED_BATCH, &none);
    [[maybe_unused]] const int niceness = ::nice(5); // On Linux, this only concerns the calling thread.
    courtesy turns;
    for (std::unique_lock lock{guard_}; has_work_.wait(lock, stop, [this] { return !waiting_.empty(); });) {
      const auto next = std::move(waiting_.front());
      waiting_.pop_front();
      lock.unlock();
      if (const auto wanted = next.lock())
        wanted->run(turns);
      lock.lock();
    }
  }

  std::mutex guard_;
  std::condition_variable_any has_work_;
  fifo<std::weak_ptr<task>> waiting_;
  std::vector<std::jthread> running_; // These end before the other members.
};

ordered_work::ordered_work(step wake, std::shared_ptr<const node_clock> clock)
  : bell_(wake ? std::make_shared<bell>() : nullptr) {
  if (!bell_)
    return;
  bell_->wake = std::move(wake);
  bell_->clock = std::move(clock);
}

ordered_work::~ordered_work() {
  if (!bell_)
    return;
  const std::scoped_lock lock{bell_->guard};
  bell_->wake = nullptr;
}

bool ordered_work::add(slices work, step then) {
  if (jobs_.size() == jobs_max)
    return false;
  if (work && bell_ && !threads_)
    threads_ = threads::of_process();
  while (work && !threads_)
    if (!work())
      work = nullptr;
  if (!work) {
    jobs_.empty() ? then() : jobs_.push_back({nullptr, std::move(then)});
    return true;
  }
  const auto added = std::make_shared<task>();
  added->work = std::move(work);
  added->owner = bell_;
  jobs_.push_back({added, std::move(then)});
  threads_->add(added);
  return true;
}

void ordered_work::go_on() {
  while (!jobs_.empty() && (!jobs_.front().work || jobs_.front().work->is_done)) {
    const auto next = std::move(jobs_.front());
    jobs_.pop_front();
    if (next.work && next.work->failure)
      std::rethrow_exception(next.work->failure);
    next.then();
  }
}

} // namespace troupe
