// SPDX-License-Identifier: BSD-3-Clause
#include "tools/process/heart.hpp"

#include "actors/runtime/backoff.hpp"
#include "messages/crypto/random.hpp"
#include "tools/process/pause.hpp"
#include "tools/process/service_manager.hpp"

#include <fmt/format.h>

#include <csignal>
#include <utility>

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe {
namespace {

constexpr int exec_has_failed = 127; ///< The exit code of a child whose program cannot be run.

constexpr std::chrono::seconds orderly_end_max{15}; // many nodes may have to stop

struct beating_program {
  pid_t pid = -1;
  int socket = -1;
};

beating_program start_beating(const std::vector<std::string>& arguments,
                              const std::map<std::string, std::string>& environment) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return {};
  process_options options;
  options.merge_stderr = false;
  options.environment = environment;
  beating_program made{::fork(), ends[0]};
  if (made.pid == 0)
    exec_program(arguments, options, ends[1], STDOUT_FILENO);
  ::close(ends[1]);
  return made;
}

/// The reason why the program has to be started again, or its exit code.
struct program_end {
  std::string crash;
  int code = 0;
};

/// Waits for the end of a program that no longer beats, and kills it after `limit`.
program_end wait_for_end(pid_t pid, std::chrono::seconds limit) {
  const auto until = std::chrono::steady_clock::now() + limit;
  int status = 0;
  while (::waitpid(pid, &status, WNOHANG) == 0) {
    if (std::chrono::steady_clock::now() >= until) {
      ::kill(pid, SIGKILL);
      ::waitpid(pid, &status, 0);
      return {{}, 1}; // it was ending anyway, so it is not started again
    }
    pause(std::chrono::milliseconds{5});
  }
  if (WIFSIGNALED(status))
    return {fmt::format("signal {} has ended it", WTERMSIG(status))};
  return {{}, WEXITSTATUS(status)};
}

/// Returns true if the descriptor became readable.
bool wait_readable(int descriptor, std::chrono::milliseconds within) {
  pollfd one{descriptor, POLLIN, 0};
  return ::poll(&one, 1, static_cast<int>(within.count())) > 0;
}

/// Follows the program until it ends or freezes. Returns nothing if this process should stop.
std::optional<program_end> follow(const beating_program& one, int stop_descriptor,
                                  std::chrono::seconds end_max, bool& has_beaten) {
  auto limit = heart_start_max;
  for (;;) {
    pollfd both[2]{{one.socket, POLLIN, 0}, {stop_descriptor, POLLIN, 0}};
    const int ready = ::poll(both, 2, static_cast<int>(limit.count()));
    if (ready < 0)
      continue; // a signal
    if (both[1].revents != 0)
      return std::nullopt;
    limit = heart_silence_max;
    char beats[64];
    if (ready > 0 && ::read(one.socket, beats, sizeof beats) > 0) {
      tell_service_manager(std::exchange(has_beaten, true) ? "WATCHDOG=1" : "READY=1");
      continue;
    }
    if (ready > 0)
      return wait_for_end(one.pid, end_max);
    wait_for_end(one.pid, std::chrono::seconds{0});
    return program_end{"it was frozen"};
  }
}

} // namespace

int keep_alive(const std::vector<std::string>& arguments, int stop_descriptor,
               const std::function<void(const std::string&)>& say,
               const std::map<std::string, std::string>& environment, std::chrono::seconds stop_delay,
               const std::vector<std::string>& at_first) {
  const auto end_max = orderly_end_max + stop_delay;
  bool has_beaten = false;
  backoff pause{{.min = std::chrono::milliseconds{100}}, random_stream{seed_from_system()}};
  for (;;) {
    const auto begun = std::chrono::steady_clock::now();
    auto words = arguments;
    if (!has_beaten)
      words.insert(words.end(), at_first.begin(), at_first.end());
    const auto program = start_beating(words, environment);
    if (program.pid <= 0)
      return 1;
    auto end = follow(program, stop_descriptor, end_max, has_beaten);
    if (!end)
      tell_service_manager("STOPPING=1");
    else if (has_beaten && end->code == exit_try_again)
      end->crash = "it could not start";
    else if (has_beaten && end->code == exec_has_failed) // an upgrade may be replacing the file just now
      end->crash = fmt::format("{} cannot be run", arguments.front());
    ::close(program.socket); // tells it to end, if it has not
    if (!end)
      wait_for_end(program.pid, end_max);
    if (!end)
      return 0;
    if (end->crash.empty())
      return end->code;
    say(fmt::format("starts the worker again: {}", end->crash));
    const auto wait = pause.failed_after(std::chrono::steady_clock::now() - begun);
    if (wait_readable(stop_descriptor, std::chrono::duration_cast<std::chrono::milliseconds>(wait)))
      return 0;
  }
}

bool is_stopped_soon(int stop_descriptor) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  pollfd both[2]{{STDIN_FILENO, POLLIN, 0}, {stop_descriptor, POLLIN, 0}};
  return ::poll(both, 2, static_cast<int>(heart_beat_every.count())) > 0;
}

void beat_until_stopped(int stop_descriptor, const std::function<bool()>& is_well) {
  do
    if ((!is_well || is_well()) && ::send(STDIN_FILENO, ".", 1, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 &&
        errno != EAGAIN && errno != EINTR)
      break;
  while (!is_stopped_soon(stop_descriptor));
  ::shutdown(STDIN_FILENO, SHUT_WR); // it ends now, and is not frozen
}

} // namespace troupe
