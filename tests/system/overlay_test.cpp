// SPDX-License-Identifier: BSD-3-Clause
#include "actors/overlay/overlay_interface.hpp"
#include "actors/peer/peer_records.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "node/node.hpp"
#include "tests/system/api_node.hpp"
#include "tests/system/node_processes.hpp"
#include "tests/system/support/tcp_nodes.hpp"

#include <catch2/catch.hpp>

#include <chrono>
#include <memory>
#include <thread>

namespace overlay_test {

using namespace troupe::test;
using namespace std::chrono_literals;

/// Repeats the question until the answer contains `part`. Nodes greet each other only after
/// they have connected.
bool answers(node_process& at, const std::string& question, const std::string& part) {
  const auto until = std::chrono::steady_clock::now() + 30s;
  for (; std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(10ms)) {
    at.type(question);
    at.type("marker");
    for (auto line = at.process().read_line(30s); line; line = at.process().read_line(30s))
      if (line->starts_with("unknown command 'marker'"))
        break;
      else if (line->find(part) != std::string::npos)
        return true;
  }
  return false;
}

TEST_CASE("overlay: five nodes with one bootnode, and one finds another by its id", "[system][overlay]") {
  node_process boot{{"--type", "none", "--bootnode"}};
  std::vector<std::unique_ptr<node_process>> all;
  for (int i = 0; i < 5; ++i)
    all.push_back(
      std::make_unique<node_process>(std::vector<std::string>{"--type", "none", "--peer", boot.address()}));
  for (const auto& one : all)
    CHECK(answers(*one, "table", "population: 4 (4)"));
  const auto address = all[4]->address();
  const auto id = address.substr(address.rfind('/') + 1);
  CHECK(answers(*all[1], "find " + id, "/ip4/127.0.0.1/tcp/"));
  CHECK(all[1]->reply("find me", "that is") == "that is this node");
  CHECK(all[1]->reply("health", "depth").find("healthy") != std::string::npos);
}

TEST_CASE("overlay: a bootnode that has lost its key connects old and new nodes again", "[system][overlay]") {
  const std::vector<std::string> flags{"--type", "none", "--bootnode"};
  auto boot = std::make_unique<node_process>(flags);
  const auto at = boot->address().substr(0, boot->address().find("/p2p/"));
  const std::vector<std::string> joins{"--type", "none", "--peer", at};
  node_process old{joins};
  old.await("peers 2");
  boot.reset();
  auto again = flags;
  again.insert(again.end(), {"--listen", at});
  boot = std::make_unique<node_process>(again);
  node_process young{joins};
  young.await("peers 3");
}

TEST_CASE("overlay: the command line and the API take the short id of a known node", "[system][overlay]") {
  const troupe::temporary_directory scratch;
  const api_node first{scratch.path() + "/1", ""};
  const api_node second{scratch.path() + "/2", first.address()};
  const auto whole = first.address().substr(first.address().rfind('/') + 1);
  const auto brief = troupe::short_name(troupe::parse_peer_id(whole).value());
  const auto until = std::chrono::steady_clock::now() + 30s;
  while (second.ask({"peer", "find", brief}).code != 0 && std::chrono::steady_clock::now() < until)
    std::this_thread::sleep_for(10ms);
  CHECK(second.ask({"peer", "find", brief}).output.starts_with("/ip4/127.0.0.1/tcp/"));
  CHECK(second.ask({"peer", "find", first.address()}).code == 0); // its id is at the end
  CHECK(second.ask({"peer", "info", ""}).code == 2);              // as if a shell variable was unset
  const auto about = second.ask({"peer", "info", brief}).output;
  INFO(about);
  CHECK(about.find(whole) != std::string::npos);
  CHECK(about.find("overlay ") != std::string::npos);
  CHECK(about.find("addresses  /ip4/127.0.0.1/tcp/") != std::string::npos);
  CHECK(about.find('[') == std::string::npos); // no JSON
  CHECK(second.fetch("GET", "/api/v1/overlay/nodes/0c8b").status == 404);
}

TEST_CASE("overlay: a node is found at its new address, although its clock was ahead before",
          "[system][overlay]") {
  constexpr std::uint64_t ahead = 4'102'444'800'000; // the year 2100
  const troupe::temporary_directory scratch;
  {
    const auto data = troupe::store::data_directory::open(scratch.path()).value();
    const auto records = data.open_records(false).value();
    troupe::peer::next_seq(*records, ahead);
    REQUIRE(records->sync());
  }
  troupe::runtime threads;
  const auto other = troupe::node::start(threads, {}).value();
  for (int start = 0; start < 2; ++start) {
    troupe::node::options options;
    options.config.data = scratch.path();
    const auto one = troupe::node::start(threads, std::move(options)).value();
    one->connect(other->listen_addresses().front(), [](const auto&) {});
    auto at = one->listen_addresses();
    std::ranges::transform(at, at.begin(), &troupe::multiaddr::without_peer);
    CHECK(wait_for([&] {
      using answer = troupe::expected<troupe::overlay::lookup::found, troupe::explained>;
      const auto found = troupe::ask<answer>(
        [&](auto done) { troupe::overlay::nodes{*other}.find(one->self(), std::move(done)); });
      return found && found->nodes.front()->number > ahead &&
             std::ranges::is_permutation(found->nodes.front()->addresses, at);
    }));
  }
}

} // namespace overlay_test
