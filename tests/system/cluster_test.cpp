// SPDX-License-Identifier: BSD-3-Clause
// A controller and workers as processes, with the commands of docs/guides/clusters.md.
#include "actors/durable/leases/plan.hpp"
#include "actors/runtime/shell/clock.hpp"
#include "actors/store/posix_file.hpp"
#include "node/cluster/cluster_client.hpp"
#include "node/cluster/node_calls.hpp"
#include "node/cluster/plane.hpp"
#include "node/node.hpp"
#include "tools/lab/processes/link_proxy.hpp"
#include "tools/process/child_process.hpp"

#include <boost/asio/use_future.hpp>
#include <boost/json.hpp>
#include <caf/function_view.hpp>
#include <catch2/catch.hpp>
#include <fmt/format.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <set>
#include <sstream>
#include <thread>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/wait.h>

namespace cluster_test {

using namespace troupe;
using std::chrono::steady_clock;
namespace json = boost::json;
using words = std::vector<std::string>;

bool soon(const std::function<bool()>& holds) {
  const auto until = steady_clock::now() + std::chrono::seconds{30};
  while (!holds()) {
    if (steady_clock::now() > until)
      return false;
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
  return true;
}

struct test_cluster {
  temporary_directory directory;
  std::string folder = directory.path() + "/c";

  test_cluster(std::size_t nodes, std::size_t workers, words init = {}) {
    init.insert(init.begin(), {"init", "--nodes", std::to_string(nodes)});
    REQUIRE(cluster(init).code == 0);
    const auto up = cluster({"up", "--workers", std::to_string(workers), "--listen", "127.0.0.1:0"});
    INFO(up.output);
    REQUIRE(up.code == 0);
  }
  ~test_cluster() { cluster({"down"}); }

  finished_process cluster(words what) const {
    what.insert(what.begin(), {TROUPE_BINARY, "cluster"});
    what.insert(what.begin() + 3, {"--folder", folder});
    return run(what, {}, {}, child_process::seconds{100});
  }
  finished_process call(const std::string& node, words what) const {
    what.insert(what.begin(), {"call", node});
    return cluster(std::move(what));
  }
  json::object status() const {
    const auto told = cluster({"status", "--json"});
    return told.output.starts_with('{') ? json::parse(told.output).as_object() : json::object{};
  }
  json::object node(const std::string& name) const {
    const auto now = status();
    if (const auto* all = now.if_contains("nodes"))
      for (const auto& each : all->as_array())
        if (each.at("name").as_string() == name)
          return each.as_object();
    return {};
  }
  std::string worker_of(const std::string& name) const { return node(name).at("worker").as_string().c_str(); }
  json::object file(const std::string& name) const {
    std::ifstream in{folder + "/" + name};
    std::stringstream text;
    text << in.rdbuf();
    return json::parse(text.str()).as_object();
  }
  std::string state_of(const std::string& worker) const {
    const auto now = status();
    if (const auto* all = now.if_contains("workers"))
      for (const auto& each : all->as_array())
        if (each.at("name").as_string() == worker)
          return each.at("state").as_string().c_str();
    return {};
  }
  std::string controller_address() const {
    return std::string{file("controller.json").at("listen").as_string()};
  }
  /// Kills the controller, and starts another one, by default at its address.
  std::unique_ptr<child_process> replace_controller(const std::string& elsewhere = {}) const {
    const auto listen = elsewhere.empty() ? controller_address() : elsewhere;
    ::kill(process("controller"), SIGKILL);
    REQUIRE(soon([&] { return cluster({"status"}).code == 1; }));
    auto next = std::make_unique<child_process>(
      words{TROUPE_BINARY, "cluster", "controller", "--folder", folder, "--listen", listen});
    REQUIRE(next->read_until("[API]"));
    return next;
  }
  /// The process that `up` has started.
  pid_t process(const std::string& name) const {
    const auto started = file("processes.json");
    for (const auto& each : started.at("processes").as_array())
      if (each.at("name").as_string() == name)
        return each.at("pid").to_number<pid_t>();
    FAIL("no process " << name);
    return 0;
  }
  /// The process below it, which runs the nodes.
  pid_t process_with_nodes(const std::string& worker) const {
    const auto keeper = std::to_string(process(worker));
    std::ifstream children{"/proc/" + keeper + "/task/" + keeper + "/children"};
    pid_t child = 0;
    children >> child;
    return child;
  }
  std::unique_ptr<troupe::cluster::client> connect(runtime& on) const {
    auto made = troupe::cluster::client::connect(on, folder + "/certificates",
                                                 file("controller.json").at("listen").as_string().c_str());
    REQUIRE(made);
    return std::move(*made);
  }
};

TEST_CASE("cluster: the nodes of a killed worker go on elsewhere with their data", "[system][cluster]") {
  const test_cluster on{3, 2};
  REQUIRE(on.call("node-1", {"trust", "me"}).code == 0);
  REQUIRE(on.call("node-1", {"add", "3"}).code == 0);
  const auto before = on.worker_of("node-1");
  REQUIRE(on.cluster({"kill", before}).code == 0);
  REQUIRE(on.call("node-1", {"read"}).output == "{3}\n");
  REQUIRE(on.worker_of("node-1") != before);
  REQUIRE(on.node("node-1").at("moved_why").as_string() == before + " was lost");
  // It is started again, and can take nodes back.
  REQUIRE(soon([&] { return on.cluster({"drain", on.worker_of("node-1")}).code == 0; }));
  REQUIRE(soon([&] { return on.worker_of("node-1") == before; }));
  REQUIRE(soon([&] { return on.call("node-1", {"read"}).output == "{3}\n"; }));
}

TEST_CASE("cluster: a frozen worker is killed before its nodes start elsewhere", "[system][cluster]") {
  const test_cluster on{1, 2};
  REQUIRE(on.call("node-1", {"trust", "me"}).code == 0);
  REQUIRE(on.call("node-1", {"add", "5"}).code == 0);
  const auto before = on.worker_of("node-1");
  const auto frozen = on.process_with_nodes(before);
  REQUIRE(frozen > 0);
  REQUIRE(::kill(frozen, SIGSTOP) == 0);
  REQUIRE(
    soon([&] { return on.worker_of("node-1") != before && on.call("node-1", {"read"}).output == "{5}\n"; }));
  REQUIRE(::kill(frozen, 0) != 0);
}

TEST_CASE("cluster: workers keep their nodes while the controller is away", "[system][cluster]") {
  const test_cluster on{2, 2};
  const auto before = on.node("node-1");
  const auto next = on.replace_controller();
  REQUIRE(soon([&] { return on.cluster({"status"}).code == 0; }));
  REQUIRE(on.node("node-1") == before); // the same address: it was not restarted
  next->signal(SIGTERM);
  REQUIRE(next->wait() == 0);
}

TEST_CASE("cluster: workers find a controller at another address, which down ends", "[system][cluster]") {
  const test_cluster on{1, 1};
  const auto before = on.node("node-1");
  const auto next = on.replace_controller("127.0.0.1:0");
  REQUIRE(soon([&] { return on.node("node-1") == before; }));
  REQUIRE(on.cluster({"down", "--join", on.controller_address()}).code == 0);
  REQUIRE(next->wait() == 0);
}

TEST_CASE("cluster: a signal that comes while the controller exits leaves its code at 0",
          "[system][cluster]") {
  const test_cluster on{1, 1};
  const auto next = on.replace_controller();
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds{30};
  for (siginfo_t ended{}; ended.si_pid == 0 && std::chrono::steady_clock::now() < until;) {
    next->signal(SIGTERM);
    ::waitid(P_PID, static_cast<id_t>(next->pid()), &ended, WEXITED | WNOHANG | WNOWAIT);
  }
  REQUIRE(next->wait().value_or(-1) == 0);
}

TEST_CASE("cluster: a worker that is cut off gives its nodes up", "[system][cluster]") {
  const test_cluster on{1, 1};
  REQUIRE(on.cluster({"init", "--workers", "2"}).code == 0);
  lab::link_proxy link{transport::parse_http_address(on.controller_address()).value().port};
  const child_process far{{TROUPE_BINARY, "cluster", "worker", "--folder", on.folder, "--name", "worker-2",
                           "--join", fmt::format("127.0.0.1:{}", link.port())}};
  REQUIRE(soon([&] { return on.cluster({"drain", "worker-1"}).code == 0; }));
  REQUIRE(on.cluster({"resume", "worker-1"}).code == 0);
  REQUIRE(on.call("node-1", {"trust", "me"}).code == 0);
  REQUIRE(on.call("node-1", {"add", "3"}).code == 0);
  link.set({.held = true});
  REQUIRE(soon([&] { return on.worker_of("node-1") == "worker-1"; }));
  REQUIRE(soon([&] { return on.call("node-1", {"read"}).output == "{3}\n"; }));
}

TEST_CASE("cluster: a runtime ends although a dial succeeds while it is ending", "[system][cluster]") {
  const test_cluster on{1, 1};
  lab::link_proxy link{transport::parse_http_address(on.controller_address()).value().port};
  link.set({.held = true});
  // The runtime lives on another thread. If its destructor hangs, this test then fails instead of hanging.
  std::packaged_task<void()> dial_and_end{[certificates = on.folder + "/certificates", port = link.port()] {
    runtime here{2, cluster::configure};
    const auto is_controller = [](std::string_view name) { return name == "controller"; };
    const auto plane = cluster::plane::open(here, certificates, "service", is_controller, nullptr).value();
    const auto middleman = plane->new_middleman();
    caf::anon_send(middleman, caf::connect_atom_v, std::string{"127.0.0.1"}, port);
    caf::anon_send_exit(middleman, caf::exit_reason::kill);
  }};
  auto ended = dial_and_end.get_future();
  std::thread{std::move(dial_and_end)}.detach();
  std::this_thread::sleep_for(std::chrono::seconds{1}); // The runtime stops its network meanwhile.
  link.set({});
  REQUIRE(ended.wait_for(std::chrono::seconds{30}) == std::future_status::ready);
  ended.get();
}

TEST_CASE("cluster: a worker that only the controller has lost joins again", "[system][cluster]") {
  const test_cluster on{1, 1};
  const auto worker = [&] { return on.status().at("workers").at(0); };
  const auto process = std::stoull(worker().at("process").as_string().c_str(), nullptr, 16);
  { // This takes the place of the worker and ends, while the worker keeps its connection.
    runtime here{2, cluster::configure};
    const auto is_controller = [](std::string_view name) { return name == "controller"; };
    const auto plane =
      cluster::plane::open(here, on.folder + "/certificates", "worker-1", is_controller, nullptr).value();
    const auto address = transport::parse_http_address(on.controller_address()).value();
    const auto middleman = plane->new_middleman();
    const auto found = caf::make_function_view(middleman)(caf::connect_atom_v, address.host, address.port);
    caf::anon_send_exit(middleman, caf::exit_reason::kill);
    REQUIRE(found);
    const auto controller = caf::actor_cast<cluster::controller_handle>(std::get<1>(*found));
    const auto join = [&](const std::string& probe) {
      flatbuffers::FlatBufferBuilder b;
      return caf::make_function_view(controller)(cluster::finished(
        b,
        wire::CreateClusterJoinDirect(b, plane->cluster().c_str(), "", "worker-1", process, nullptr, nullptr,
                                      durable::cluster_protocol, durable::cluster_protocol, nullptr, nullptr,
                                      nullptr, probe.empty() ? nullptr : probe.c_str())));
    };
    const auto challenge = join("");
    REQUIRE(challenge);
    const auto welcome = join(cluster::text_of((*challenge)->probe()));
    REQUIRE(welcome);
    REQUIRE(cluster::text_of((*welcome)->refused()).empty());
  }
  REQUIRE(soon([&] { return worker().at("host") != "" && worker().at("state") == "connected"; }));
  REQUIRE(soon([&] { return on.call("node-1", {"trust", "me"}).code == 0; }));
}

TEST_CASE("cluster: a worker with a copy of the folder is not let in", "[system][cluster]") {
  const test_cluster on{1, 1};
  REQUIRE(on.cluster({"init", "--workers", "2"}).code == 0);
  const temporary_directory copy;
  std::filesystem::copy(on.folder, copy.path(), std::filesystem::copy_options::recursive);
  child_process stranger{{TROUPE_BINARY, "cluster", "worker", "--folder", copy.path(), "--name", "worker-2",
                          "--join", on.controller_address()}};
  REQUIRE(stranger.read_until("is not the folder of the controller", child_process::seconds{30}));
  REQUIRE(on.state_of("worker-2").empty());
}

TEST_CASE("cluster: a node does not start without its data, until it is removed and added",
          "[system][cluster]") {
  const test_cluster on{1, 1};
  const auto peer = on.node("node-1").at("peer");
  REQUIRE(on.cluster({"down"}).code == 0);
  std::filesystem::remove_all(on.folder + "/nodes/node-1");
  const auto up = on.cluster({"up", "--workers", "1", "--listen", "127.0.0.1:0"});
  REQUIRE(up.code == 3);
  REQUIRE_THAT(up.output, Catch::Contains("it has run before"));
  REQUIRE(on.cluster({"remove", "node-1"}).code == 0);
  REQUIRE(on.node("node-1").empty());
  REQUIRE(on.cluster({"add", "node-1"}).code == 0);
  REQUIRE(on.node("node-1").at("peer") != peer);
  REQUIRE(on.cluster({"add", "../node"}).code == 2);
}

TEST_CASE("cluster: the voters of a group get different workers", "[system][cluster]") {
  const test_cluster on{3, 2};
  REQUIRE(on.worker_of("node-1") == on.worker_of("node-3"));
  const auto id = [&](const char* node) { return std::string{on.node(node).at("peer").as_string()}; };
  REQUIRE(on.call("node-1", {"trust", "me"}).code == 0);
  REQUIRE(on.call("node-3", {"trust", id("node-1")}).code == 0);
  REQUIRE(on.call("node-1", {"join", id("node-3")}).code == 0);
  REQUIRE(soon([&] { return on.worker_of("node-1") != on.worker_of("node-3"); }));
}

TEST_CASE("cluster: a node acknowledges nothing once another process has its lock", "[system][cluster]") {
  const temporary_directory data;
  const words command{TROUPE_BINARY, "node", "--data", data.path(), "--api", "off"};
  child_process first{command};
  first.write("trust me\nadd 1\nwait read {1}\nread\n");
  REQUIRE(first.read_until("{1}", child_process::seconds{30}));
  std::filesystem::remove(data.path() + "/lock");
  child_process second{command};
  second.write("add 2\nwait read {1, 2}\nread\n");
  REQUIRE(second.read_until("{1, 2}", child_process::seconds{30}));
  first.write("add 3\n");
  first.close_input();
  REQUIRE(first.wait(child_process::seconds{30}) == 1);
  second.close_input();
  REQUIRE(second.wait(child_process::seconds{30}) == 0);
  REQUIRE_THAT(run(command, "read\n").output, Catch::Contains("{1, 2}"));
}

TEST_CASE("cluster: a drained worker stays drained until an operator resumes it", "[system][cluster]") {
  const test_cluster on{1, 2};
  REQUIRE(on.cluster({"drain", "worker-1"}).code == 0);
  const auto before = on.process_with_nodes("worker-1");
  REQUIRE(before > 0);
  ::kill(before, SIGKILL);
  REQUIRE(soon([&] {
    const auto now = on.process_with_nodes("worker-1");
    return now > 0 && now != before;
  }));
  REQUIRE(soon([&] { return on.state_of("worker-1") == "drained"; }));
  const auto next = on.replace_controller();
  REQUIRE(soon([&] { return on.state_of("worker-1") == "drained"; }));
  REQUIRE(on.cluster({"resume", "worker-1"}).code == 0);
  REQUIRE(on.state_of("worker-1") == "connected");
}

TEST_CASE("cluster: a second controller is refused, and disturbs nobody", "[system][cluster]") {
  const test_cluster on{1, 1};
  const auto second =
    run({TROUPE_BINARY, "cluster", "controller", "--folder", on.folder, "--listen", "127.0.0.1:0"});
  REQUIRE(second.code == 1);
  REQUIRE(second.output.find("another controller") != std::string::npos);
  std::filesystem::remove(on.folder + "/processes.json"); // as if the first one had not been started by `up`
  REQUIRE(on.cluster({"up", "--workers", "0", "--listen", "127.0.0.1:0"}).code == 1);
  REQUIRE(on.cluster({"status"}).code == 0);
}

TEST_CASE("cluster: a service connects again after a restart of the controller", "[system][cluster]") {
  const test_cluster on{1, 1};
  const auto listen = std::string{on.file("controller.json").at("listen").as_string()};
  runtime shared{2, cluster::configure};
  const auto client = cluster::client::connect(shared, on.folder + "/certificates", listen);
  REQUIRE(client);
  const auto works = [&] {
    return ask<expected<std::string, explained>>(
             [&](auto done) { (*client)->execute("node-1", {"help"}, done); })
      .has_value();
  };
  REQUIRE(works());
  const auto next = on.replace_controller();
  REQUIRE(soon(works));
}

TEST_CASE("cluster: the calls of a service take completion tokens", "[system][cluster]") {
  using boost::asio::use_future;
  const test_cluster on{1, 1};
  runtime shared{2, cluster::configure};
  const auto client = on.connect(shared);
  CHECK(client->execute("node-1", {"help"}, use_future).get());
  const auto cid = client->put("node-1", as_bytes("hello"), "a", "text/plain", use_future).get().value();
  CHECK(client->get("node-1", cid, use_future, 1, 3).get().value() == "ell");
  CHECK_FALSE(client->publish("no-such-node", "news", as_bytes("a"), use_future).get());
}

TEST_CASE("cluster: foreign workers are refused, and disturb nobody", "[system][cluster]") {
  const test_cluster on{1, 1};
  const auto listen = std::string{on.file("controller.json").at("listen").as_string()};
  const temporary_directory other;
  REQUIRE(run({TROUPE_BINARY, "cluster", "init", "--folder", other.path() + "/c"}).code == 0);
  child_process stranger{{TROUPE_BINARY, "cluster", "worker", "--folder", other.path() + "/c", "--join",
                          listen, "--name", "worker-1"}};
  REQUIRE(stranger.read_until("refuses the certificate"));
  // One with a certificate, but the name of another that is connected.
  child_process twin{
    {TROUPE_BINARY, "cluster", "worker", "--folder", on.folder, "--join", listen, "--name", "worker-1"}};
  REQUIRE(twin.read_until("worker-1 is connected already"));
  const auto now = on.status();
  REQUIRE(now.at("connections_refused").to_number<int>() > 0);
  REQUIRE(now.at("workers").as_array().size() == 1);
  REQUIRE(on.cluster({"status"}).code == 0);
}

TEST_CASE("cluster: a worker needs an address of its own machine", "[system][cluster]") {
  const temporary_directory empty;
  const auto worker = [&](const char* address) {
    return run({TROUPE_BINARY, "cluster", "worker", "--folder", empty.path(), "--join", "127.0.0.1:1",
                "--name", "worker-1", "--address", address})
      .output;
  };
  CHECK_THAT(worker("203.0.113.77"), Catch::Contains("choose an address of this machine"));
  CHECK_THAT(worker("127.0.0.1"), Catch::Contains("no usable certificate")); // the next step
}

TEST_CASE("cluster: an error of the storage at failover ends no other worker", "[system][cluster]") {
  const test_cluster on{1, 2};
  REQUIRE(
    soon([&] { return on.state_of("worker-1") == "connected" && on.state_of("worker-2") == "connected"; }));
  std::filesystem::create_symlink("node.toml", on.folder + "/node.toml"); // a loop, so stat fails
  REQUIRE(on.cluster({"kill", on.worker_of("node-1")}).code == 0);
  REQUIRE(soon([&] { return on.cluster({"status"}).output.find("node.toml") != std::string::npos; }));
  std::filesystem::remove(on.folder + "/node.toml");
  REQUIRE(soon([&] { return on.cluster({"status"}).code == 0; }));
}

TEST_CASE("cluster: down in a copy of the folder does not end the original", "[system][cluster]") {
  const test_cluster on{1, 1};
  const temporary_directory copy;
  for (const std::string name : {"/cluster.json", "/controller.json", "/processes.json"})
    std::filesystem::copy_file(on.folder + name, copy.path() + name);
  CHECK(run({TROUPE_BINARY, "cluster", "down", "--folder", copy.path()}).code == 1);
  CHECK(on.cluster({"status"}).code == 0);
  const auto link = copy.path() + "/link"; // another path is no copy
  std::filesystem::create_symlink(on.folder, link);
  CHECK(run({TROUPE_BINARY, "cluster", "status", "--folder", link}).code == 0);
}

TEST_CASE("cluster: only one up runs at a time", "[system][cluster]") {
  const test_cluster on{1, 1};
  const auto lock = store::open_file(on.folder + "/up.lock", O_RDWR | O_CREAT);
  REQUIRE(lock);
  REQUIRE(::flock(lock->get(), LOCK_EX | LOCK_NB) == 0); // the processes have not inherited it
  CHECK_THAT(on.cluster({"up"}).output, Catch::Contains("is being started already"));
}

TEST_CASE("cluster: a service calls nodes from another process", "[system][cluster]") {
  const test_cluster on{2, 1};
  const auto listen = std::string{on.file("controller.json").at("listen").as_string()};
  runtime shared{2, cluster::configure};
  auto client = cluster::client::connect(shared, on.folder + "/certificates", listen);
  REQUIRE(client);
  using answer = expected<std::string, explained>;
  const std::string text(200'000, 'x');
  const auto cid =
    ask<answer>([&](auto done) { (*client)->put("node-1", as_bytes(text), "a", "text/plain", done); });
  REQUIRE(cid);
  REQUIRE(ask<answer>([&](auto done) { (*client)->get("node-1", *cid, done); }) == text);
  REQUIRE(ask<answer>([&](auto done) { (*client)->get("node-2", *cid, done, 199'999); }) == "x");
  REQUIRE(ask<answer>([&](auto done) { (*client)->execute("node-2", {"subscribe", "news"}, done); }));
  REQUIRE(soon([&] {
    return ask<answer>([&](auto done) { (*client)->publish("node-1", "news", as_bytes("hello"), done); })
      .has_value();
  }));
  const std::string largest(cluster::call_bytes_max, 'y');
  const auto whole =
    ask<answer>([&](auto done) { (*client)->put("node-1", as_bytes(largest), "b", "text/plain", done); });
  REQUIRE(whole);
  REQUIRE(ask<answer>([&](auto done) { (*client)->get("node-1", *whole, done); }).value_or("").size() ==
          largest.size());
  const auto missing = ask<answer>([&](auto done) { (*client)->execute("node-7", {"read"}, done); });
  REQUIRE(missing.error().text == "there is no node node-7 (see troupe cluster status)");
  const auto unknown = ask<answer>([&](auto done) { (*client)->execute("node-1", {"nonsense"}, done); });
  REQUIRE(unknown.error().text == "unknown command 'nonsense': help lists them");

  const std::string nobody = "127.0.0.1:1";
  REQUIRE_FALSE(cluster::client::connect(shared, on.folder + "/certificates", nobody));
}

TEST_CASE("cluster: the commands of the node itself can be called, too", "[system][cluster]") {
  const test_cluster on{2, 1};
  const std::string address{on.node("node-2").at("address").as_string()};
  REQUIRE(on.call("node-1", {"peer", address}).code == 0);
  const auto peers = on.call("node-1", {"peers"});
  INFO(peers.output);
  REQUIRE(peers.output.find(address.substr(0, address.find("/p2p/"))) != std::string::npos);
}

TEST_CASE("cluster: a locked data directory only keeps its own node down", "[system][cluster]") {
  const test_cluster on{2, 2};
  REQUIRE(on.cluster({"down"}).code == 0);
  {
    const auto lock = store::open_file(on.folder + "/nodes/node-1/lock", O_RDWR);
    REQUIRE(lock);
    REQUIRE(::flock(lock->get(), LOCK_EX) == 0);
    const auto up = on.cluster({"up", "--listen", "127.0.0.1:0"});
    REQUIRE(up.code == 3);
    REQUIRE_THAT(up.output, Catch::Contains("releases its data"));
    REQUIRE(on.cluster({"drain", on.worker_of("node-2")}).code == 0);
  }
  REQUIRE(soon([&] { return on.cluster({"status"}).code == 0; }));
}

TEST_CASE("cluster: a node that cannot write at failover stays down, and says why", "[system][cluster]") {
  const test_cluster on{2, 2};
  const auto data = on.folder + "/nodes/node-1";
  std::filesystem::rename(data, data + ".away");
  std::ofstream{data} << "no directory";
  REQUIRE(on.cluster({"kill", on.worker_of("node-1")}).code == 0);
  REQUIRE(soon([&] { return !on.node("node-1").at("why").as_string().empty(); }));
  REQUIRE(on.cluster({"status"}).code == 3);
  REQUIRE(on.call("node-2", {"peers"}).code == 0);
}

TEST_CASE("cluster: a node whose supervisor gives up starts again with its data", "[system][cluster]") {
  const test_cluster on{1, 1};
  REQUIRE(on.call("node-1", {"trust", "me"}).code == 0);
  REQUIRE(on.call("node-1", {"add", "3"}).code == 0);
  runtime shared{2, cluster::configure};
  const auto client = on.connect(shared);
  const auto before = on.node("node-1").at("address");
  REQUIRE(soon([&] {
    for (const auto& each :
         {words{"crash", "peers"}, words{"peers"}, words{"crash", "store"}, words{"add", "3"}})
      client->execute("node-1", each, [](const auto&) {});
    return on.node("node-1").at("address") != before;
  }));
  REQUIRE(soon([&] { return on.call("node-1", {"read"}).output == "{3}\n"; }));
}

TEST_CASE("cluster: a client that ends answers the calls that wait", "[system][cluster]") {
  const test_cluster on{1, 1};
  runtime shared{2, cluster::configure};
  std::atomic<int> answered{0};
  auto client = on.connect(shared);
  for (int i = 0; i < 100; ++i)
    client->execute("node-1", {"help"}, [&](const auto&) { ++answered; });
  client.reset();
  REQUIRE(answered == 100);
}

/// Adds numbers to a node while its worker is killed again and again. TROUPE_KILLS sets how often.
void add_during_kills(std::size_t kills) {
  const test_cluster on{1, 3};
  REQUIRE(on.call("node-1", {"trust", "me"}).code == 0);
  runtime shared{2, cluster::configure};
  const auto listen = std::string{on.file("controller.json").at("listen").as_string()};
  const auto client = cluster::client::connect(shared, on.folder + "/certificates", listen);
  REQUIRE(client);
  using answer = expected<std::string, explained>;
  std::vector<std::uint64_t> acknowledged;
  std::uint64_t next = 1;
  for (std::size_t i = 0; i < kills; ++i) {
    const auto wanted = acknowledged.size() + 5;
    REQUIRE(soon([&] {
      const auto number = next++;
      if (ask<answer>([&](auto done) {
            (*client)->execute("node-1", {"add", std::to_string(number)}, done);
          }))
        acknowledged.push_back(number);
      return acknowledged.size() >= wanted;
    }));
    pid_t victim = 0;
    REQUIRE(soon([&] { return (victim = on.process_with_nodes(on.worker_of("node-1"))) > 0; }));
    std::map<std::uint64_t, std::future<bool>> in_flight;
    for (; in_flight.size() < 50; ++next) {
      const auto added = std::make_shared<std::promise<bool>>();
      in_flight[next] = added->get_future();
      (*client)->execute("node-1", {"add", std::to_string(next)},
                         [added](const auto& told) { added->set_value(told.has_value()); });
    }
    in_flight.begin()->second.wait();
    ::kill(victim, SIGKILL);
    for (auto& [number, added] : in_flight)
      if (added.get())
        acknowledged.push_back(number);
  }
  std::string all;
  REQUIRE(soon([&] {
    const auto read = ask<answer>([&](auto done) { (*client)->execute("node-1", {"read"}, done); });
    all = read.value_or("");
    return read.has_value();
  }));
  std::replace_if(
    all.begin(), all.end(), [](char one) { return one < '0' || one > '9'; }, ' ');
  std::istringstream numbers{all};
  std::set<std::uint64_t> present;
  for (std::uint64_t number = 0; numbers >> number;)
    present.insert(number);
  for (const auto number : acknowledged)
    REQUIRE(present.contains(number));
}

TEST_CASE("cluster: kills lose nothing that was acknowledged", "[system][cluster]") {
  const char* const wanted = std::getenv("TROUPE_KILLS");
  add_during_kills(wanted ? std::strtoul(wanted, nullptr, 10) : 5);
}

TEST_CASE("cluster: init founds a group, and a node that moves keeps its subscriptions",
          "[system][cluster]") {
  const test_cluster at{4, 2, {"--group-changes", "approved"}};
  CHECK(at.cluster({"init", "--group-changes", "open"}).code != 0);
  REQUIRE(soon([&] { return at.call("node-1", {"add", "3"}).code == 0; }));
  CHECK(at.call("node-1", {"health"}).output.contains("healthy"));
  REQUIRE(at.call("node-1", {"subscribe", "news"}).code == 0);
  REQUIRE(at.call("node-1", {"subscribe", "ads"}).code == 0);
  REQUIRE(at.call("node-1", {"unsubscribe", "ads"}).code == 0);
  const auto first = at.worker_of("node-1");
  REQUIRE(at.cluster({"drain", first}).code == 0);
  REQUIRE(soon([&] {
    return at.call("node-1", {"topics"}).output.contains("news: subscribed") &&
           at.worker_of("node-1") != first;
  }));
  CHECK_FALSE(at.call("node-1", {"topics"}).output.contains("ads: subscribed"));
  CHECK(soon([&] { return at.call("node-4", {"read"}).output == "{3}\n"; }));
}

TEST_CASE("cluster: a call confirms a leave with --force", "[system][cluster]") {
  const test_cluster at{1, 1, {"--group-changes", "approved"}};
  REQUIRE(soon([&] { return at.call("node-1", {"add", "3"}).code == 0; }));
  CHECK(at.call("node-1", {"add", "4", "--force"}).output.contains("add takes no --force"));
  CHECK(at.call("node-1", {"leave", "me"}).output.contains("QuorumAtRisk"));
  CHECK(at.call("node-1", {"leave", "me", "--force"}).code == 0);
  CHECK(soon([&] { return at.call("node-1", {"health"}).output.contains("has left"); }));
}

} // namespace cluster_test
