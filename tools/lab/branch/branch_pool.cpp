// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/branch/branch_pool.hpp"

#include "messages/codec/utf8.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <iomanip>
#include <list>
#include <sstream>
#include <system_error>

namespace troupe::lab {
namespace {

constexpr int interrupt_noticed_ms = 100;
/// A run that blocks uses no CPU time. It is ended after so many times its limit.
constexpr int blocked_after_limits = 10;

/// One line from a child to its parent.
std::string outcome_line(const branch_player& player, const branch_order& order) {
  run_journal journal;
  run_record run;
  std::string failure;
  try {
    run = player(order.seed, order.path, journal);
  } catch (const std::exception& error) {
    failure = fmt::format("the run broke off: {}", error.what());
  }
  std::ostringstream line;
  line << !failure.empty() << ' ';
  if (const auto* const first = first_failed(run))
    failure = first->name + ": " + first->detail;
  const auto operations = count(run);
  line << std::quoted(printable(failure)) << ' ' << run.events << ' ' << run.messages << ' '
       << run.checks.size() << ' ' << operations.ok << ' ' << operations.failed << ' ' << operations.unknown
       << ' ' << operations.refused << ' ' << journal.marks.size();
  for (const auto& [name, event] : journal.marks)
    line << ' ' << std::quoted(name) << ' ' << event;
  for (const auto& check : run.checks)
    if (!check.passed)
      line << ' ' << std::quoted(printable(check.name));
  return line.str();
}

/// The code under test runs in the child, and may have written to its pipe. Nothing: this is no outcome.
std::optional<branch_outcome> outcome_in(const std::string& text) {
  std::istringstream line{text};
  branch_outcome outcome;
  std::size_t marks = 0;
  line >> outcome.broke_off >> std::quoted(outcome.failure) >> outcome.events >> outcome.messages >>
    outcome.checks >> outcome.operations.ok >> outcome.operations.failed >> outcome.operations.unknown >>
    outcome.operations.refused >> marks;
  if (!line || marks > text.size())
    return std::nullopt;
  outcome.marks.resize(marks);
  for (auto& [name, event] : outcome.marks)
    line >> std::quoted(name) >> event;
  while (line.good() && line.peek() != EOF)
    line >> std::quoted(outcome.failed_checks.emplace_back());
  return line ? std::optional{std::move(outcome)} : std::nullopt;
}

/// A child that plays every `jobs`-th order from `first` on.
class branch_process {
public:
  branch_process(const branch_pool& pool, const std::vector<branch_order>& orders, std::size_t first)
    : pool_(pool), orders_(orders), next_(first) {
    start();
  }
  ~branch_process() {
    if (pipe_ >= 0)
      end();
  }
  branch_process(const branch_process&) = delete;
  branch_process& operator=(const branch_process&) = delete;

  int pipe() const { return pipe_; }
  bool is_done() const { return next_ >= orders_.size(); }

  /// Call it when the pipe is readable.
  void read(std::vector<branch_outcome>& outcomes) {
    const auto take = [&](branch_outcome outcome) {
      outcomes[std::exchange(next_, next_ + pool_.jobs)] = std::move(outcome);
      pool_.after_each();
    };
    const auto break_off = [&](const std::string& reason) {
      take({"the run broke off: " + reason, true});
      if (!is_done())
        start();
    };
    std::array<char, 4096> buffer;
    const auto size = ::read(pipe_, buffer.data(), buffer.size());
    if (size > 0) {
      unread_.append(buffer.data(), static_cast<std::size_t>(size));
      for (auto length = unread_.find('\n'); length != unread_.npos && !is_done();
           length = unread_.find('\n')) {
        auto outcome = outcome_in(unread_.substr(0, length));
        if (!outcome) {
          end();
          return break_off("its process sent a result that cannot be read");
        }
        take(*std::move(outcome));
        unread_.erase(0, length + 1);
      }
    } else if (size == 0 || errno != EINTR) {
      break_off(end());
    }
  }

private:
  void start() {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0)
      throw std::system_error{errno, std::generic_category(), "no pipe for a branch"};
    process_ = ::fork();
    if (process_ == 0)
      serve(ends[1]);
    const auto error = errno;
    ::close(ends[1]);
    if (process_ < 0) {
      ::close(ends[0]);
      throw std::system_error{error, std::generic_category(), "no process for a branch"};
    }
    pipe_ = ends[0];
    unread_.clear();
  }

  /// No exception may reach the callers, which belong to the parent.
  [[noreturn]] void serve(int parent) const noexcept {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const rlimit no_core{};
    ::setrlimit(RLIMIT_CORE, &no_core);
    std::signal(SIGPROF, SIG_DFL);
    std::signal(SIGALRM, SIG_DFL);
    if (const int nowhere = ::open("/dev/null", O_WRONLY); nowhere >= 0) {
      ::dup2(nowhere, STDOUT_FILENO);
      ::dup2(nowhere, STDERR_FILENO);
    }
    for (auto index = next_; index < orders_.size(); index += pool_.jobs) {
      const itimerval limit{{}, {pool_.run_limit.count(), 0}};
      ::setitimer(ITIMER_PROF, &limit, nullptr);
      ::alarm(static_cast<unsigned>(blocked_after_limits * pool_.run_limit.count()));
      if (::dprintf(parent, "%s\n", outcome_line(pool_.player, orders_[index]).c_str()) < 0)
        ::_exit(1);
    }
    ::_exit(0);
  }

  /// Returns how the child has ended.
  std::string end() {
    int status = 0;
    ::kill(process_, SIGKILL);
    ::close(std::exchange(pipe_, -1));
    while (::waitpid(process_, &status, 0) < 0)
      if (errno != EINTR)
        return "its process ended, but the system does not say how: " +
               std::generic_category().message(errno);
    return reason_of(status);
  }

  std::string reason_of(int status) const {
    if (!WIFSIGNALED(status))
      return fmt::format("its process exited with {}", WEXITSTATUS(status));
    if (WTERMSIG(status) == SIGPROF)
      return fmt::format("it did not end within {} s of CPU time", pool_.run_limit.count());
    if (WTERMSIG(status) == SIGALRM)
      return fmt::format("it was blocked, and did not end within {} s",
                         blocked_after_limits * pool_.run_limit.count());
    if (WTERMSIG(status) == SIGKILL)
      return "its process was killed, perhaps for lack of memory";
    return fmt::format("its process crashed ({})", ::strsignal(WTERMSIG(status)));
  }

  const branch_pool& pool_;
  const std::vector<branch_order>& orders_;
  std::size_t next_;
  pid_t process_ = -1;
  int pipe_ = -1;
  std::string unread_;
};

} // namespace

std::optional<std::vector<branch_outcome>> branch_pool::play(const std::vector<branch_order>& orders) const {
  std::vector<branch_outcome> outcomes(orders.size());
  std::list<branch_process> children;
  while (children.size() < std::min<std::size_t>(jobs, orders.size()))
    children.emplace_back(*this, orders, children.size());
  while (!children.empty()) {
    std::vector<pollfd> pipes;
    for (const auto& child : children)
      pipes.push_back({child.pipe(), POLLIN, 0});
    if (::poll(pipes.data(), pipes.size(), interrupt_noticed_ms) < 0 && errno != EINTR)
      throw std::system_error{errno, std::generic_category(), "cannot wait for branches"};
    if (interrupted())
      return std::nullopt;
    for (auto polled = pipes.begin(); auto& child : children)
      if (polled++->revents != 0)
        child.read(outcomes);
    children.remove_if([](const branch_process& child) { return child.is_done(); });
  }
  return outcomes;
}

} // namespace troupe::lab
