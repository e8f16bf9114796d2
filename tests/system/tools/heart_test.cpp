// SPDX-License-Identifier: BSD-3-Clause
#include "tools/process/heart.hpp"

#include <catch2/catch.hpp>

#include <csignal>

#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace heart_test {

using namespace troupe;

TEST_CASE("heart: a program that crashes or freezes is started again", "[system][heart]") {
  const temporary_directory directory;
  // The first run crashes, the second one freezes, and the third one ends by itself.
  const std::string script =
    "; echo >> runs; "
    "case $(wc -l < runs) in 1) kill -9 $$;; 2) echo >&0; kill -STOP $$;; esac; exit 7";
  int never[2];
  REQUIRE(::pipe(never) == 0);
  std::vector<std::string> said;
  const int code = keep_alive({"sh", "-c", "cd " + directory.path() + script}, never[0],
                              [&](const std::string& line) { said.push_back(line); });
  ::close(never[0]);
  ::close(never[1]);
  REQUIRE(code == 7);
  REQUIRE(said == std::vector<std::string>{"starts the worker again: signal 9 has ended it",
                                           "starts the worker again: it was frozen"});
}

TEST_CASE("heart: a program may only ask for another try after it has run", "[system][heart]") {
  const temporary_directory directory;
  const auto code_of = [&](const std::string& script) {
    return keep_alive({"sh", "-c", "cd " + directory.path() + "; " + script}, -1, [](const std::string&) {});
  };
  REQUIRE(code_of("exit 75") == exit_try_again);
  REQUIRE(code_of("test -e ran && exit 7; touch ran; echo >&0; exit 75") == 7);
}

TEST_CASE("heart: a program says when it begins to end, as that may take long", "[system][heart]") {
  int ends[2];
  int told[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
  REQUIRE(::pipe(told) == 0);
  const auto program = ::fork();
  if (program == 0) {
    ::dup2(ends[1], STDIN_FILENO);
    beat_until_stopped(told[0]);
    for (;;)
      ::pause(); // it has much to do before it has ended
  }
  ::close(ends[1]);
  char beat = 0;
  REQUIRE(::read(ends[0], &beat, 1) == 1);
  REQUIRE(::write(told[1], "x", 1) == 1);
  pollfd closed{ends[0], POLLRDHUP, 0};
  const int seen = ::poll(&closed, 1, static_cast<int>(heart_silence_max.count()));
  const int lives = ::waitpid(program, nullptr, WNOHANG);
  ::kill(program, SIGKILL);
  ::waitpid(program, nullptr, 0);
  for (const int each : {ends[0], told[0], told[1]})
    ::close(each);
  REQUIRE(seen == 1);
  REQUIRE(lives == 0);
}

TEST_CASE("heart: a program that starts slowly is not killed", "[system][heart]") {
  REQUIRE(keep_alive({"sh", "-c", "sleep 3; exit 7"}, -1, [](const std::string& line) { FAIL(line); }) == 7);
}

TEST_CASE("heart: a program that is not well does not beat", "[system][heart]") {
  int ends[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
  const auto program = ::fork();
  REQUIRE(program >= 0);
  if (program == 0) {
    ::dup2(ends[1], STDIN_FILENO);
    beat_until_stopped(-1, [asked = 0]() mutable {
      if (++asked == 3)
        ::_exit(0);
      return false;
    });
    ::_exit(1);
  }
  ::close(ends[1]);
  char beat = 0;
  CHECK(::read(ends[0], &beat, 1) == 0);
  ::kill(program, SIGKILL);
  ::waitpid(program, nullptr, 0);
  ::close(ends[0]);
}

} // namespace heart_test
