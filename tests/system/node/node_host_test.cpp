// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/node_host.hpp"
#include "tools/process/child_process.hpp"

#include <catch2/catch.hpp>

namespace node_host_test {

using namespace troupe;
using namespace troupe::cluster;
using std::chrono::steady_clock;

TEST_CASE("cluster: a node that is wanted again while it stops is started again", "[system][cluster]") {
  runtime shared{2};
  node_host host{shared, {[](const std::string&) { return node_config{}; }, nullptr, [] {}}};
  const auto runs = [&] {
    const auto all = host.report();
    return !all.empty() && all.front().state == node_state::running;
  };
  const auto soon = [](const auto& holds) {
    const auto until = steady_clock::now() + std::chrono::seconds{30};
    while (!holds() && steady_clock::now() < until)
      std::this_thread::yield();
    return holds();
  };
  for (int i = 0; i < 5; ++i) { // as it may have stopped before we look
    host.want({"a"}, {});
    REQUIRE(soon(runs));
    host.want({}, {});
    REQUIRE(soon([&] { return !runs(); }));
  }
  host.want({"a"}, {});
  REQUIRE(soon(runs));
}

TEST_CASE("cluster: a node waits until the last worker releases its data", "[system][cluster]") {
  const temporary_directory data;
  runtime shared{2};
  const auto config = [&](const std::string&) {
    node_config made;
    made.data = data.path() + "/a";
    return made;
  };
  const auto soon = [](const auto& holds) {
    const auto until = steady_clock::now() + std::chrono::seconds{30};
    while (!holds() && steady_clock::now() < until)
      std::this_thread::yield();
    return holds();
  };
  const auto runs = [](const node_host& at) {
    return !at.report().empty() && at.report().front().state == node_state::running;
  };
  auto first = std::make_unique<node_host>(shared, node_host::options{config, nullptr, [] {}});
  first->want({"a"}, {});
  REQUIRE(soon([&] { return runs(*first); }));
  node_host second{shared, {config, nullptr, [] {}}};
  second.want({"a"}, {});
  REQUIRE(soon([&] {
    return !second.report().empty() &&
           second.report().front().why == "it waits until its last worker releases its data";
  }));
  first.reset();
  REQUIRE(soon([&] { return runs(second); }));
  std::filesystem::remove(data.path() + "/a/lock"); // then it stops, and takes a new one
  REQUIRE(soon([&] { return std::filesystem::exists(data.path() + "/a/lock") && runs(second); }));
}

} // namespace node_host_test
