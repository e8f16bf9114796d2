// SPDX-License-Identifier: BSD-3-Clause
// The crashed thread may hold any lock, also that of malloc(). So the signal handler only writes to a buffer
// on its stack and uses semaphores, and a thread of its own tells the shards. If that thread gets stuck, the
// handler gives up waiting, and the process ends all the same.
#include "actors/durable/threads/crash_watch.hpp"

#include "actors/durable/api/kind.hpp"

#include <execinfo.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <thread>

namespace troupe::durable {
namespace {

constexpr std::array fatal_signals{SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP};
constexpr std::time_t crash_hold_seconds = 2;
constexpr std::size_t crash_stack_bytes = 128U << 10U;

thread_local const crash_scope* current_crash_scope = nullptr;

/// This is never destroyed, as the reporting thread waits on it until the process ends.
struct crash_state {
  std::array<struct sigaction, NSIG> previous;
  std::atomic<const crash_scope*> first_crash;
  sem_t has_crashed;
  sem_t is_recorded;
} crashes;

/// A line that needs no allocation. Control characters become '?', so a key cannot forge a line of the log.
class crash_line {
public:
  crash_line& operator<<(std::string_view text) {
    for (const char each : text)
      if (size_ + 1 < letters_.size())
        letters_[size_++] = static_cast<unsigned char>(each) < ' ' || each == '\x7f' ? '?' : each;
    return *this;
  }
  void write() {
    letters_[size_++] = '\n';
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, letters_.data(), size_);
  }

private:
  std::array<char, 1'024> letters_{};
  std::size_t size_ = 0;
};

void log_crash(const letter& work) {
  crash_line line;
  if (work.role == letter_role::task)
    line << "the task " << short_name_of(work.table) << " of " << work.to.kind << " " << work.to.key;
  else if (work.table == flow_table)
    line << (work.reason.empty() ? "a flow" : std::string_view{work.reason}) << " of " << work.to.kind << " "
         << work.to.key;
  else if (work.table.empty())
    line << "migrating or indexing the state of " << work.to.kind << " " << work.to.key;
  else
    line << "the handler of " << work.to.kind << " " << work.to.key << " for " << short_name_of(work.table);
  (line << " has crashed the process").write();
}

/// backtrace() allocates at its first call, so watch_for_crashes() has made that one.
void log_stack() {
  std::array<void*, 64> frames{};
  const int count = ::backtrace(frames.data(), frames.size());
  (crash_line{} << "its stack follows (`addr2line -Cfie FILE OFFSET` names the function and the line):")
    .write();
  ::backtrace_symbols_fd(frames.data(), count, STDERR_FILENO);
}

/// Only the first crash is reported. A later one waits, too, or it would end the process before the report.
void hold_crashed_thread(const crash_scope& scope) {
  if (const crash_scope* none = nullptr; crashes.first_crash.compare_exchange_strong(none, &scope))
    ::sem_post(&crashes.has_crashed);
  timespec until{};
  ::clock_gettime(CLOCK_MONOTONIC, &until);
  until.tv_sec += crash_hold_seconds;
  while (::sem_clockwait(&crashes.is_recorded, CLOCK_MONOTONIC, &until) != 0 && errno == EINTR)
    continue;
}

void blame_current_work() {
  const auto* const scope = current_crash_scope;
  if (scope == nullptr)
    return;
  log_crash(scope->work());
  if (scope->listener() != nullptr)
    hold_crashed_thread(*scope);
  log_stack(); // This comes last, as a smashed stack may crash the unwinder.
}

/// Notices a handler or task that calls exit(), as some libraries do after an error. exit() first destroys
/// the objects of the calling thread. A function for atexit() would come too late, when statics that the
/// shards need may be gone.
struct exit_watch {
  exit_watch() = default;
  exit_watch(const exit_watch&) = delete;
  exit_watch& operator=(const exit_watch&) = delete;
  ~exit_watch() {
    // In a child that the task has forked, exit() is no crash.
    if (::getpid() == process)
      blame_current_work();
  }

  const pid_t process = ::getpid();
};

void on_fatal_signal(int number, siginfo_t* info, void* context) {
  // A signal from another process, as from `kill -ABRT`, can hit any thread, and says nothing about its work.
  if (info->si_code > 0 || info->si_pid == ::getpid())
    blame_current_work();
  const auto& previous = crashes.previous[static_cast<std::size_t>(number)];
  if (previous.sa_handler == SIG_DFL || previous.sa_handler == SIG_IGN) {
    // The signal is blocked here, so it arrives again when this function returns.
    ::sigaction(number, &previous, nullptr);
    static_cast<void>(::raise(number));
    return;
  }
  if ((static_cast<unsigned>(previous.sa_flags) & SA_RESETHAND) != 0)
    static_cast<void>(::signal(number, SIG_DFL));
  if ((previous.sa_flags & SA_SIGINFO) != 0)
    previous.sa_sigaction(number, info, context);
  else
    previous.sa_handler(number);
}

void report_first_crash() {
  ::pthread_setname_np(::pthread_self(), "troupe-crashes");
  while (::sem_wait(&crashes.has_crashed) != 0)
    continue;
  const auto& scope = *crashes.first_crash.load();
  const auto release = [](void*) { ::sem_post(&crashes.is_recorded); };
  scope.listener()->notify(scope.work(), std::shared_ptr<void>{&crashes, release});
}

} // namespace

void watch_for_crashes() {
  static std::once_flag once;
  std::call_once(once, [] {
    void* frame = nullptr;
    ::backtrace(&frame, 1);
    ::sem_init(&crashes.has_crashed, 0, 0);
    ::sem_init(&crashes.is_recorded, 0, 0);
    struct sigaction action{};
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    for (const int number : fatal_signals)
      ::sigaction(number, &action, &crashes.previous[static_cast<std::size_t>(number)]);
  });
}

void crash_listener::set(receiver to) {
  // The thread only starts with the first listener, so a simulation has none, and may fork.
  static std::once_flag once;
  watch_for_crashes();
  std::call_once(once, [] { std::thread{report_first_crash}.detach(); });
  const std::scoped_lock lock{guard_};
  receiver_ = std::move(to);
}

crash_scope::crash_scope(const letter& work, crash_listener* listener) : work_(work), listener_(listener) {
  current_crash_scope = this;
}

crash_scope::~crash_scope() {
  current_crash_scope = nullptr;
}

crash_stack::crash_stack() {
  static thread_local const exit_watch watch;
  stack_t stack{};
  if (::sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0)
    return;
  stack = {};
  stack.ss_size = crash_stack_bytes;
  stack.ss_sp = ::mmap(nullptr, stack.ss_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (stack.ss_sp == MAP_FAILED)
    return;
  memory_ = stack.ss_sp;
  ::sigaltstack(&stack, nullptr);
}

crash_stack::~crash_stack() {
  if (memory_ == nullptr)
    return;
  stack_t none{};
  none.ss_flags = SS_DISABLE;
  ::sigaltstack(&none, nullptr);
  ::munmap(memory_, crash_stack_bytes);
}

} // namespace troupe::durable
