// SPDX-License-Identifier: BSD-3-Clause
// `troupe put` and `troupe get` with a node that is slow, ends or starts again, and with unusual files.
#include "actors/runtime/served_file.hpp"
#include "tests/support/skip.hpp"
#include "tests/system/api_node.hpp"
#include "tests/system/shown_by.hpp"
#include "transport/http/http_server.hpp"

#include <csignal>
#include <functional>
#include <future>
#include <memory>
#include <thread>

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace file_commands_test {

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using transport::http_server;
namespace fs = std::filesystem;

namespace {

const std::string address(64, 'a');

/// Gives its content when `wait` returns true, and otherwise never.
class slow_body final : public http_body {
public:
  explicit slow_body(std::function<bool()> wait) : wait_(std::move(wait)) {}
  void next(taker take) override {
    if (wait_())
      take("hello");
  }

private:
  const std::function<bool()> wait_;
};

/// The API of a node with one file.
class fake_node {
public:
  explicit fake_node(
    std::function<bool()> wait = [] { return true; }, std::uint16_t port = 0) {
    const auto serve = [wait](const http_request&, const http_reply& reply) {
      reply(served_file(address, {5, [wait](auto, auto) { return std::make_shared<slow_body>(wait); }}));
    };
    server_ = http_server::listen("127.0.0.1", port, serve).value();
  }
  std::uint16_t port() const { return server_->port(); }
  std::string api() const { return "127.0.0.1:" + std::to_string(port()); }
  std::vector<std::string> get(const std::vector<std::string>& more = {}) const {
    std::vector<std::string> made{TROUPE_BINARY, "get", address, "--api", api()};
    made.insert(made.end(), more.begin(), more.end());
    return made;
  }

private:
  std::unique_ptr<http_server> server_;
};

/// The API of a light node that takes files for the overlay. `copy` answers when `put` waits for copies.
std::unique_ptr<http_server> overlay_node(const std::function<void(const http_reply&)>& copy) {
  const auto serve = [copy](const http_request& asked, const http_reply& reply) {
    if (asked.path.ends_with("/overlay"))
      return reply(json_response(R"({"role":"light"})"));
    if (asked.path.ends_with("/copies"))
      return copy(reply);
    read_whole(asked, [reply](const auto&) { reply(json_response(R"({"address":"0965"})")); });
  };
  return http_server::listen("127.0.0.1", 0, serve).value();
}

} // namespace

TEST_CASE("get: waits for a slow file", "[system][files]") {
  const fake_node node{[] {
    std::this_thread::sleep_for(13s);
    return true;
  }};
  CHECK(run(node.get()).output == "hello");
}

TEST_CASE("get: goes on when its node has started again, and tells when it has not", "[system][files]") {
  const bool starts_again = GENERATE(true, false);
  std::promise<void> asked;
  auto node = std::make_unique<fake_node>([&asked] {
    asked.set_value();
    return false;
  });
  const auto port = node->port();
  child_process get{node->get()};
  REQUIRE(asked.get_future().wait_for(10s) == std::future_status::ready);
  node.reset();
  if (starts_again) {
    std::this_thread::sleep_for(500ms);
    node = std::make_unique<fake_node>([] { return true; }, port);
  }
  const auto code = get.wait(30s);
  INFO(get.output());
  REQUIRE(code);
  CHECK(*code == (starts_again ? 0 : 1));
  CHECK(get.output().find(starts_again ? "hello" : "nothing listens on") != std::string::npos);
}

TEST_CASE("get: writes to files that the shell has opened", "[system][files]") {
  const temporary_directory scratch;
  const auto log = scratch.path() + "/log";
  const fake_node node;
  const auto shell = [&](const std::string& script) {
    return run({"/bin/sh", "-c", script, TROUPE_BINARY, address, node.api(), log}).output;
  };
  CHECK(shell("$0 get $1 --api $2 -o /dev/stdout | cat") == "hello");
  CHECK(shell("$0 get $1 --api $2 -o /dev/fd/3 3>&1 | cat") == "hello");
  CHECK(shell("echo before > $3; $0 get $1 --api $2 -o /dev/stdout >> $3").empty());
  CHECK(text_of(log) == "before\nhello");
  CHECK(shell("$0 get $1 --api $2 -o /dev/fd/9 9>&-").find("/dev/fd/9 cannot be written") !=
        std::string::npos);
}

TEST_CASE("get: keeps the mode of a file that it replaces", "[system][files]") {
  const temporary_directory scratch;
  const auto copy = scratch.path() + "/copy";
  std::ofstream{copy} << "secret";
  const auto mode = GENERATE(fs::perms{0600}, fs::perms{0444});
  fs::permissions(copy, mode);
  REQUIRE(run(fake_node{}.get({"-o", copy})).code == 0);
  CHECK(text_of(copy) == "hello");
  CHECK(fs::status(copy).permissions() == mode);
}

TEST_CASE("get: refuses wrong names and numbers in one line", "[system][files]") {
  const temporary_directory scratch;
  const fake_node node;
  const auto refusal = [&](const std::vector<std::string>& more, int code) {
    const auto done = run(node.get(more));
    INFO(done.output);
    CHECK(done.code == code);
    CHECK(done.output.starts_with("troupe: "));
    CHECK(done.output.find('\n') == done.output.size() - 1);
    return done.output;
  };
  const auto too_long = scratch.path() + "/" + std::string(300, 'x');
  CHECK(refusal({"-o", too_long}, 1).starts_with("troupe: get: " + too_long + " cannot be written: "));
  CHECK(refusal({"--offset", "-1"}, 2).find("cannot be negative") != std::string::npos);
  CHECK(refusal({"--length", "-2"}, 2).find("cannot be negative") != std::string::npos);
}

TEST_CASE("get: leaves a file alone that was made meanwhile", "[system][files]") {
  const temporary_directory scratch;
  const auto copy = scratch.path() + "/copy";
  const fake_node node{[&copy] {
    std::ofstream{copy} << "mine";
    return true;
  }};
  CHECK(run(node.get({"-o", copy})).code == 1);
  CHECK(text_of(copy) == "mine");
}

TEST_CASE("get: leaves a file alone that another get has finished meanwhile", "[system][files]") {
  const temporary_directory scratch;
  const auto copy = scratch.path() + "/copy";
  const auto partial = copy + ".range.part";
  std::ofstream{partial} << "finished";
  // With a lease, open() in another process finds the file, and then waits until the lease ends.
  const auto earlier = std::signal(SIGIO, SIG_IGN); // comes when somebody waits
  const int other = ::open(partial.c_str(), O_RDWR | O_CLOEXEC);
  REQUIRE(other >= 0);
  if (::fcntl(other, F_SETLEASE, F_WRLCK) == 0) {
    const fake_node node;
    child_process get{node.get({"--length", "2", "-o", copy})};
    for (int tries = 0; tries < 1'000 && ::fcntl(other, F_GETLEASE) == F_WRLCK; ++tries)
      std::this_thread::sleep_for(10ms);
    fs::rename(partial, scratch.path() + "/finished");
    ::fcntl(other, F_SETLEASE, F_UNLCK);
    CHECK(get.wait().value_or(-1) == 0);
    CHECK(text_of(scratch.path() + "/finished") == "finished");
    CHECK(text_of(copy) == "he");
  } else {
    report_skip("this file system has no leases");
  }
  ::close(other);
  std::signal(SIGIO, earlier);
}

TEST_CASE("get: keeps the old file if the disk does not take the new one", "[system][files]") {
  const temporary_directory scratch;
  const auto copy = scratch.path() + "/copy";
  std::ofstream{copy} << "old";
  const fake_node node;
  // fsync fails in this thread and in the programs that it starts.
  const auto get_on_bad_disk = [&]() -> std::optional<finished_process> {
    sock_filter steps[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                           BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 0, 1),
                           BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EIO),
                           BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const sock_fprog filter{std::size(steps), steps};
    if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
        ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0)
      return std::nullopt;
    return run(node.get({"-o", copy}));
  };
  const auto done = std::async(std::launch::async, get_on_bad_disk).get();
  if (!done)
    return report_skip("this kernel cannot make fsync fail");
  CHECK(done->code == 1);
  CHECK(done->output.find("cannot be written: Input/output error") != std::string::npos);
  CHECK(text_of(copy) == "old");
}

TEST_CASE("get: does not write through a link that somebody has made", "[system][files]") {
  const temporary_directory scratch;
  const auto copy = scratch.path() + "/copy";
  const auto other = scratch.path() + "/other";
  std::ofstream{other} << "mine";
  fs::create_symlink(other, copy + ".range.part");
  CHECK(run(fake_node{}.get({"--length", "2", "-o", copy})).code == 1);
  CHECK(text_of(other) == "mine");
}

TEST_CASE("put: refuses a file that is changed meanwhile", "[system][files]") {
  const temporary_directory scratch;
  const auto file = scratch.path() + "/file";
  std::ofstream{file}.close();
  constexpr std::size_t size = 64u << 20; // more than fits into the buffers of a connection
  fs::resize_file(file, size);
  const auto cut = [&file](const http_request& asked, const http_reply& reply) {
    fs::resize_file(file, 1'000);
    read_whole(
      asked, [reply](const auto&) { reply(json_response(R"({"cid":"zDv"})")); }, size);
  };
  const auto node = http_server::listen("127.0.0.1", 0, cut).value();
  const auto done = run({TROUPE_BINARY, "put", file, "--api", "127.0.0.1:" + std::to_string(node->port())});
  CHECK(done.code == 1);
  CHECK(done.output.find("was changed meanwhile") != std::string::npos);
}

TEST_CASE("put: says on a terminal that a full node has to store the file", "[system][files]") {
  const temporary_directory scratch;
  const auto file = scratch.path() + "/file";
  std::ofstream{file} << "hello";
  const auto node = overlay_node([](const http_reply& reply) { reply(json_response(R"({"result":{}})")); });
  const auto shown =
    shown_by({TROUPE_BINARY, "put", "--overlay", file, "--api", "127.0.0.1:" + std::to_string(node->port())});
  INFO(shown);
  CHECK(shown.find("put 5 B: waiting for a full node to store the file") != std::string::npos);
}

TEST_CASE("put: Ctrl-C while others copy the file says that the node is still needed", "[system][files]") {
  std::promise<void> counted;
  const auto node = overlay_node([&](const http_reply& reply) {
    reply({.stream = std::make_shared<slow_body>([] { return false; })});
    counted.set_value();
  });
  child_process put{
    {TROUPE_BINARY, "put", "--overlay", "--api", "127.0.0.1:" + std::to_string(node->port())}};
  put.write("hello");
  put.close_input();
  REQUIRE(counted.get_future().wait_for(10s) == std::future_status::ready);
  put.signal(SIGINT);
  CHECK(put.wait().value_or(-1) == 128 + SIGINT);
  CHECK(put.output().starts_with("0965\n"));
  CHECK(put.output().find("do not stop it yet") != std::string::npos);
}

TEST_CASE("get: Ctrl-C says where the same command goes on", "[system][files]") {
  const temporary_directory scratch;
  const auto copy = scratch.path() + "/copy";
  std::ofstream{copy + ".aaaaaaaa.part"} << "he";
  std::promise<void> asked;
  const fake_node node{[&asked] {
    asked.set_value();
    return false;
  }};
  child_process get{node.get({"-o", copy})};
  REQUIRE(asked.get_future().wait_for(10s) == std::future_status::ready);
  get.signal(SIGINT);
  CHECK(get.wait().value_or(-1) == 128 + SIGINT);
  CHECK(get.output().find("get: interrupted (the same command goes on from 2 B)\n") != std::string::npos);
}

} // namespace file_commands_test
