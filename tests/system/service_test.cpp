// SPDX-License-Identifier: BSD-3-Clause
// `troupe node` as a service: what systemd hears of it, when it hears nothing, and what a reload changes.
#include "messages/crypto/keys.hpp"
#include "node/node.hpp"
#include "tests/support/scratch_folder.hpp"
#include "tests/system/node_processes.hpp"
#include "tools/process/source_tree.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <fstream>
#include <future>
#include <sstream>
#include <thread>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace service_test {

using namespace troupe;
using namespace std::chrono_literals;
using Catch::Matchers::StartsWith;
using test::node_process;

namespace {

/// Listens in place of systemd.
class manager {
public:
  manager() {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    path().copy(at.sun_path, sizeof at.sun_path - 1);
    REQUIRE(::bind(socket_, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
  }
  ~manager() { ::close(socket_); }
  manager(const manager&) = delete;
  manager& operator=(const manager&) = delete;

  /// How it starts a node.
  std::vector<std::string> starts(const std::string& more = "TROUPE_AGREEMENT_TYPE=none") const {
    return {"env", "NOTIFY_SOCKET=" + path(), more, TROUPE_BINARY, "node"};
  }
  /// The next message, or nothing if none comes in time.
  std::string next(std::chrono::milliseconds within = 30s) const {
    pollfd one{socket_, POLLIN, 0};
    if (::poll(&one, 1, static_cast<int>(within.count())) <= 0)
      return {};
    char text[4'096];
    const auto size = ::recv(socket_, text, sizeof text, 0);
    return {text, static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
  }
  /// Leaves no room for another message.
  void fill() const {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    path().copy(at.sun_path, sizeof at.sun_path - 1);
    for (bool sent = true; sent;) {
      const int from = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0); // one alone has a limit of its own
      sent = ::sendto(from, "\n", 1, MSG_DONTWAIT, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 1;
      ::close(from);
    }
  }

private:
  std::string path() const { return (folder_.path() / "notify").string(); }

  const test::scratch_folder folder_;
  const int socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
};

/// Something that blocks a thread of a node until it is released.
struct obstacle {
  std::promise<void> begun;
  std::promise<void> released;
  // Made before another thread can use the promises.
  std::future<void> has_begun = begun.get_future();
  std::future<void> is_released = released.get_future();

  void block() {
    begun.set_value();
    is_released.wait_for(60s); // so that a failed test ends
  }
};

/// Blocks the network's thread when the stream is closed.
class blocking_stream final : public transport::lane_handler {
public:
  explicit blocking_stream(obstacle& by) : by_(by) {}
  void opened(const transport::lane_ptr&, std::string_view) override {}
  std::span<std::uint8_t> prepare(std::size_t) override { return buffer_; }
  void commit(std::size_t) override {}
  void closed(transport::transport_errc) override { by_.block(); }

private:
  obstacle& by_;
  std::uint8_t buffer_[1] = {};
};

} // namespace

TEST_CASE("service: a node says when it is ready, and when it ends", "[system][service]") {
  const manager systemd;
  node_process node{{}, systemd.starts()};
  CHECK(systemd.next().starts_with("READY=1\nSTATUS=listening on " + node.address() + " /ip4/127.0.0.1/udp/"));
  node.process().signal(SIGTERM);
  CHECK(systemd.next() == "STOPPING=1");
  REQUIRE(node.process().wait() == 0);
}

TEST_CASE("service: the watchdog hears nothing while an actor hangs", "[system][service]") {
  const manager systemd;
  node_process node{{"--type", "none"}, systemd.starts("WATCHDOG_USEC=400000")};
  CHECK_THAT(systemd.next(), StartsWith("READY=1\n"));
  for (int i = 0; i < 3; ++i)
    REQUIRE(systemd.next() == "WATCHDOG=1");
  node.reply("block echo/echo 4000", "does nothing for 4000 ms");
  int heard = 0;
  while (heard < 10 && !systemd.next(1500ms).empty())
    ++heard;
  CHECK(heard < 10);
  CHECK(systemd.next() == "WATCHDOG=1");
}

TEST_CASE("node: a watch is silent while the actors or the network's thread hang", "[system][service]") {
  std::atomic<int> calls{0};
  obstacle actors;
  obstacle network;
  runtime shared{1};
  const auto made = node::start(shared, {node_config{}, nullptr});
  REQUIRE(made);
  auto& running = **made;
  running.watch(10ms, [&calls] { ++calls; });
  const auto goes_on = [&calls] {
    const int before = calls;
    for (int i = 0; i < 3'000 && calls < before + 3; ++i)
      std::this_thread::sleep_for(10ms);
    return calls >= before + 3;
  };
  REQUIRE(goes_on());
  running.peers([&actors](const auto&) { actors.block(); });
  for (auto* const one : {&actors, &network}) {
    REQUIRE(one->has_begun.wait_for(30s) == std::future_status::ready);
    std::this_thread::sleep_for(200ms);
    const int before = calls;
    std::this_thread::sleep_for(500ms);
    CHECK(calls <= before + 1); // its answers may have been there already
    one->released.set_value();
    REQUIRE(goes_on());
    if (one == &actors)
      running.open_stream({key_pair::generate().id(), {}, "/nobody/1"},
                          std::make_unique<blocking_stream>(network));
  }
}

TEST_CASE("service: a reload changes the log and the peers, and names what needs a restart",
          "[system][service]") {
  const manager systemd;
  const test::scratch_folder folder;
  const auto file = (folder.path() / "troupe.toml").string();
  const auto write = [&file](const std::string& text) { std::ofstream{file} << "[node]\n" << text; };
  node_process other{{"--type", "none"}};
  write("log = 'error'\n");
  node_process node{{"--no-repl", "--config", file}, systemd.starts()};
  CHECK_THAT(systemd.next(), StartsWith("READY=1\n"));

  write("peers = ['" + other.address() + "']\nsigned_record = false\n[trace]\nslow_ms = 30\n");
  node.process().signal(SIGHUP);
  CHECK_THAT(systemd.next(), StartsWith("RELOADING=1\nMONOTONIC_USEC="));
  CHECK_THAT(systemd.next(), StartsWith("READY=1\n"));
  CHECK(node.process().read_until("[CONFIG] the settings have been read again"));
  CHECK(node.process().read_until("restart the node to change") ==
        "[CONFIG] restart the node to change node.signed_record, trace.slow_ms");
  other.await("peers 2");

  write("log = 'loud'\n");
  node.process().signal(SIGHUP);
  CHECK(node.process().read_until("[CONFIG] nothing is changed: " + file + ":2: node.log must be one of"));
  node.process().signal(SIGTERM);
  REQUIRE(node.process().wait() == 0);
}

TEST_CASE("service: a reload does not depend on files that only a start reads", "[system][service]") {
  const manager systemd;
  const test::scratch_folder folder;
  const auto data = folder.path() / "data";
  const auto settings = folder.path() / "troupe.toml";
  std::ofstream{settings} << "[node]\ndata = '" << data.string() << "'\n";
  node_process node{{"--no-repl", "--config", settings.string()}, systemd.starts()};
  CHECK_THAT(systemd.next(), StartsWith("READY=1\n"));

  std::ofstream{data / "identity.key"} << "not a key";
  REQUIRE(run({TROUPE_BINARY, "config", "check", "--config", settings.string()}).code == 2);
  node.process().signal(SIGHUP);
  CHECK(node.process().read_until("[CONFIG]") == "[CONFIG] the settings have been read again");
}

TEST_CASE("service: a node stops although its manager reads nothing", "[system][service]") {
  const manager systemd;
  node_process node{{"--no-repl"}, systemd.starts()};
  REQUIRE_THAT(systemd.next(), StartsWith("READY=1\n"));
  systemd.fill();
  node.process().signal(SIGTERM);
  REQUIRE(node.process().wait(child_process::seconds{30}) == 0);
}

TEST_CASE("service: a hangup ends a node that reads commands", "[system][service]") {
  node_process node{{"--type", "none"},
                    {"env", "--default-signal=HUP", TROUPE_BINARY, "node"}}; // despite nohup
  node.process().signal(SIGHUP);
  REQUIRE(node.process().wait(child_process::seconds{30}) == 0);
}

TEST_CASE("service: its settings are valid", "[system][service]") {
  const test::scratch_folder data; // only the service may write to its own
  const auto checked = run({TROUPE_BINARY, "config", "check", "--config",
                            in_source_tree("tools/systemd/troupe.toml"), "--data", data.path()});
  CHECK(checked.output == "the settings are valid\n");
}

TEST_CASE("service: the unit's reload fails for invalid settings", "[system][service]") {
  const test::scratch_folder folder;
  const auto file = (folder.path() / "troupe.toml").string();
  const auto valid = "[node]\ndata = '" + (folder.path() / "data").string() + "'\n";
  std::ofstream{file} << valid;
  node_process node{{"--no-repl", "--config", file}};
  REQUIRE(node.process().read_until("[API]"));
  const auto reload = [&] { // as systemd does it: up to the first command that fails
    const std::string key = "ExecReload=", installed = "/etc/troupe/troupe.toml";
    std::string script = "set -e; troupe() { '" TROUPE_BINARY "' \"$@\"; }\n";
    std::ifstream unit{in_source_tree("tools/systemd/troupe.service")};
    for (std::string line; std::getline(unit, line);)
      if (line.starts_with(key))
        script += line.substr(key.size()) + '\n';
    script.replace(script.find(installed), installed.size(), file);
    process_options options;
    options.environment["MAINPID"] = std::to_string(node.process().pid());
    return run({"sh", "-c", script}, "", options).code;
  };
  for (const auto* mistake : {"lgo = 'info'\n", "network = 'other'\n", "[pubsub]\nd_low = 60\n"}) {
    std::ofstream{file} << valid << mistake;
    CHECK(reload() == 2);
  }
  std::ofstream{file} << valid;
  CHECK(reload() == 0);
  CHECK(node.process().read_until("[CONFIG] the settings have been read again"));
}

TEST_CASE("service: systemd accepts the units, and finds them safe", "[system][service]") {
  REQUIRE(run({"systemd-analyze", "--version"}).code == 0);
  const test::scratch_folder folder;
  for (const std::string name : {"troupe.service", "troupe-worker@.service"}) {
    std::stringstream unit;
    unit << std::ifstream{in_source_tree("tools/systemd/" + name)}.rdbuf();
    auto text = unit.str();
    const std::string start = "\nExecStart=troupe ";
    REQUIRE(text.find(start) != std::string::npos);
    text.replace(text.find(start), start.size(), "\nExecStart=" TROUPE_BINARY " "); // it may not be installed
    const std::string reload = "\nExecReload=troupe ";
    if (const auto at = text.find(reload); at != std::string::npos)
      text.replace(at, reload.size(), "\nExecReload=" TROUPE_BINARY " ");
    const auto file = (folder.path() / name).string();
    std::ofstream{file} << text;
    for (const auto& asked : std::vector<std::vector<std::string>>{
           {"systemd-analyze", "verify", "--man=no", file},
           {"systemd-analyze", "security", "--offline=yes", "--threshold=20", "--no-pager", file}}) {
      const auto answer = run(asked);
      INFO(answer.output);
      CHECK(answer.code == 0);
    }
  }
}

} // namespace service_test
