// SPDX-License-Identifier: BSD-3-Clause
// Calls a function whenever the process gets a signal, on a thread of its own. All threads must block that
// signal: repl::stop_signal does so for SIGUSR1, and for SIGHUP if that does not end the process.
#pragma once

#include <atomic>
#include <csignal>
#include <functional>
#include <thread>
#include <utility>

#include <pthread.h>

namespace troupe::cli {

class signal_watch {
public:
  signal_watch(int number, std::function<void()> act)
    : number_(number), act_(std::move(act)), thread_([this] { run(); }) {}
  ~signal_watch() {
    stopping_ = true;
    ::pthread_kill(thread_.native_handle(), number_);
    thread_.join();
  }
  signal_watch(const signal_watch&) = delete;
  signal_watch& operator=(const signal_watch&) = delete;

private:
  void run() const {
    sigset_t expected_signal;
    sigemptyset(&expected_signal);
    sigaddset(&expected_signal, number_);
    for (int came = 0; ::sigwait(&expected_signal, &came) == 0 && !stopping_;)
      act_();
  }

  const int number_;
  const std::function<void()> act_;
  std::atomic<bool> stopping_{false};
  std::thread thread_; // last: it uses the others
};

} // namespace troupe::cli
