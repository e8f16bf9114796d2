// SPDX-License-Identifier: BSD-3-Clause
// A group of two real nodes for each data type: each reads what the other writes. Also covers
// nodes with different types.
#include "tests/system/http_client.hpp"
#include "tests/system/node_processes.hpp"

#include <catch2/catch.hpp>

#include <chrono>
#include <thread>

namespace system_data_types_test {

using namespace troupe;
using namespace std::chrono_literals;
using test::node_process;

namespace {

struct pair_of_nodes {
  explicit pair_of_nodes(const std::string& type, const std::string& balance = "0")
    : a({"--in-memory", "--type", type, "--opening-balance", balance}),
      b({"--in-memory", "--type", type, "--opening-balance", balance}) {
    const auto name_a = a.actor();
    const auto name_b = b.actor();
    b.type("peer " + a.address());
    a.await("peers 2");
    b.await("peers 2");
    a.type("trust me");
    b.type("trust " + name_a);
    a.type("join " + name_b);
    a.await("voting 2");
    b.await("voting 2");
  }

  /// Repeats the question until the answer contains `part`, which may take a while on a busy machine.
  static void reads(node_process& at, const std::string& question, const std::string& part) {
    const auto until = std::chrono::steady_clock::now() + 20s;
    for (; std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(10ms)) {
      at.type(question);
      at.type("marker");
      for (;;) {
        const auto line = at.process().read_line(child_process::seconds{30});
        INFO(at.process().output());
        REQUIRE(line);
        if (line->find(part) != std::string::npos && !line->starts_with('['))
          return;
        if (line->starts_with("unknown command 'marker'"))
          break;
      }
    }
    INFO(at.process().output());
    FAIL(question + " does not print " + part);
  }

  node_process a;
  node_process b;
};

} // namespace

TEST_CASE("types: two nodes agree on a register", "[system][types]") {
  pair_of_nodes nodes("register");
  pair_of_nodes::reads(nodes.b, "get", "(unset)");
  nodes.a.type("set hello");
  pair_of_nodes::reads(nodes.b, "get", "hello");
  nodes.b.type("set 42");
  pair_of_nodes::reads(nodes.a, "get", "42");
}

TEST_CASE("types: two nodes agree on accounts", "[system][types]") {
  pair_of_nodes nodes("at2", "100");
  const auto b = nodes.b.actor();
  nodes.a.type("open 100");
  nodes.b.type("open 100");
  pair_of_nodes::reads(nodes.a, "balance " + b, "100");
  nodes.a.type("transfer " + b + " 60");
  REQUIRE(nodes.a.reply("transfer " + b + " 60", "[CLI]") ==
          "[CLI] Error executing datatype op: InsufficientFunds");
  pair_of_nodes::reads(nodes.b, "balance me", "160");
  pair_of_nodes::reads(nodes.a, "balance me", "40");
  pair_of_nodes::reads(nodes.b, "balance", b + ": 160");
}

TEST_CASE("types: two nodes agree on a tree", "[system][types]") {
  pair_of_nodes nodes("tree");
  nodes.a.type("move docs root");
  pair_of_nodes::reads(nodes.b, "show", "{root: {docs}}");
  nodes.b.type("move a docs draft");
  pair_of_nodes::reads(nodes.a, "show", "{root: {docs: {a [draft]}}}");
  REQUIRE(nodes.a.reply("move root a", "[CLI]") == "[CLI] Error executing datatype op: BelowItself");
}

TEST_CASE("types: a command of another type is refused with that type's name", "[system][types]") {
  node_process set;
  REQUIRE(set.reply("open 5", "[REPL]") ==
          "[REPL] open is a command of --type at2, and this node runs --type orswot");
  node_process tree({"--type", "tree"});
  REQUIRE(tree.reply("add 3", "[REPL]") ==
          "[REPL] add is a command of --type orswot, and this node runs --type tree");
}

TEST_CASE("types: nodes of different types stay connected and each agrees on its own data",
          "[system][types]") {
  node_process bank({"--in-memory", "--type", "at2", "--opening-balance", "5"});
  node_process set;
  set.type("peer " + bank.address());
  for (auto* each : {&bank, &set}) {
    each->await("peers 2");
    each->type("trust me");
    each->await("voting 1");
  }
  bank.type("open 5");
  set.type("add 3");
  REQUIRE(bank.reply("balance me", "5").find("5") != std::string::npos);
  REQUIRE(set.reply("read", "{3}") == "{3}");
  bank.await("peers 2");
  set.await("peers 2");
}

TEST_CASE("types: a join of a node of another type fails and says what to check", "[system][types]") {
  node_process set;
  node_process bank({"--in-memory", "--type", "at2", "--opening-balance", "5", "--peer", set.address()});
  set.await("peers 2");
  set.type("trust me");
  const auto join = "join " + bank.actor();
  set.type(join); // may only warn of the quorum
  CHECK(set.reply(join, "JoinWithoutConsent").find("have the --type") != std::string::npos);
}

TEST_CASE("types: trust warns of a node that can never vote", "[system][types]") {
  node_process other({"--type", "none"});
  node_process set({"--api", "127.0.0.1:18957"});
  set.type("peer " + other.address());
  set.await("peers 2");
  set.type("trust me");
  set.await("voting 1");
  // Identify says which protocols the other one speaks, and may come after the session.
  std::string peers;
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds{10};
  while (peers.find("\"agent\":\"troupe/") == std::string::npos && std::chrono::steady_clock::now() < until) {
    test::http_client api{18957};
    api.send("GET /api/v1/peers HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    peers = api.receive();
  }
  REQUIRE(set.reply("trust " + other.actor(), "would be reachable").find("1") != std::string::npos);
}

} // namespace system_data_types_test
