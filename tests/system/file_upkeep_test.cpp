// SPDX-License-Identifier: BSD-3-Clause
// `troupe pin`, `unpin`, `ls`, `stat`, `gc`, `check` and `put --copies` with real nodes.
#include "tests/system/api_node.hpp"

#include <boost/json.hpp>

#include <thread>

namespace file_upkeep_test {

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
namespace fs = std::filesystem;
namespace json = boost::json;

namespace {

template <class Question>
bool soon(Question holds) {
  const auto until = std::chrono::steady_clock::now() + 30s;
  for (; std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(50ms))
    if (holds())
      return true;
  return false;
}

/// The output of a command that must succeed.
std::string output_of(const api_node& node, std::vector<std::string> words) {
  const auto done = node.ask(std::move(words));
  INFO(done.output);
  REQUIRE(done.code == 0);
  return done.output;
}

json::value json_of(const api_node& node, std::vector<std::string> words) {
  words.emplace_back("--json");
  return json::parse(output_of(node, std::move(words)));
}

bool has_peers(const api_node& node, std::size_t count) {
  return soon([&] {
    const auto state = node.fetch("GET", "/api/v1/chunks");
    return state.status == 200 && json::parse(state.body).at("peers").as_array().size() == count;
  });
}

/// Two connected nodes, and a file to put.
struct two_nodes {
  two_nodes() {
    write_file(photo, size, 1);
    REQUIRE(has_peers(first, 1));
    REQUIRE(has_peers(second, 1));
  }

  /// On the first node. Returns the address.
  std::string put(std::vector<std::string> flags = {}) const {
    flags.insert(flags.begin(), {"put", photo});
    const auto line = output_of(first, std::move(flags));
    return line.substr(0, line.size() - 1);
  }
  bool delivers(const api_node& node, const std::string& address) const {
    return node.ask({"get", address}).output == text_of(photo);
  }

  static constexpr std::int64_t size = 2'500'000;
  const temporary_directory scratch;
  const std::string photo = scratch.path() + "/photo";
  api_node first{scratch.path() + "/1", ""};
  api_node second{scratch.path() + "/2", first.address()};
};

/// Changes a byte of this content wherever a node has stored it. Returns whether it was found.
bool damage(const fs::path& folder, const std::string& content) {
  bool is_found = false;
  for (const auto& entry : fs::recursive_directory_iterator{folder}) {
    const auto at = entry.is_regular_file() ? text_of(entry.path()).find(content) : std::string::npos;
    if (at == std::string::npos)
      continue;
    std::fstream file{entry.path(), std::ios::in | std::ios::out | std::ios::binary};
    file.seekp(static_cast<std::streamoff>(at)).put(static_cast<char>(~content.front()));
    is_found = true;
  }
  return is_found;
}

} // namespace

TEST_CASE("upkeep: gc deletes a cached file, and leaves pinned ones", "[system][files]") {
  const two_nodes at;
  const auto cid = at.put();
  CHECK_THAT(output_of(at.first, {"ls"}), Contains("100%  photo  [pinned]\n"));
  CHECK_THAT(output_of(at.first, {"stat", cid}), Contains("pinned  yes\nexpires never\n"));
  CHECK(json_of(at.first, {"gc", "--all"}).at("freed").as_int64() == 0);
  REQUIRE(at.delivers(at.second, cid));
  CHECK_THAT(output_of(at.second, {"ls"}), Contains("100%  photo  [expires "));
  CHECK_FALSE(json_of(at.second, {"stat", cid}).at("pinned").as_bool());
  CHECK(json_of(at.second, {"gc"}).at("freed").as_int64() >= two_nodes::size);
  CHECK(at.second.ask({"stat", cid}).code == 1);
  CHECK(at.delivers(at.second, cid));
}

TEST_CASE("upkeep: a pinned file stays without other nodes, until it is unpinned", "[system][files]") {
  const bool in_overlay = GENERATE(false, true);
  two_nodes at;
  const auto address = in_overlay ? at.put({"--overlay"}) : at.put();
  CHECK(output_of(at.second, {"pin", address}) == "pinned " + address + "\n");
  at.first.kill();
  CHECK_THAT(output_of(at.second, {"stat", address}), Contains("pinned  yes\nexpires never\n"));
  CHECK_THAT(output_of(at.second, {"ls"}), Contains(address + "    2.4 MiB  100%  ") && Contains("[pinned"));
  output_of(at.second, {"gc", "--all"});
  CHECK(at.delivers(at.second, address));
  CHECK(output_of(at.second, {"unpin", address}) == "unpinned " + address + "\n");
  CHECK_THAT(output_of(at.second, {"ls"}), !Contains("[pinned"));
  CHECK(at.second.ask({"unpin", address}).code == 0); // so a script can be run again
  CHECK(json_of(at.second, {"gc", "--all"}).at("freed").as_int64() >= two_nodes::size);
}

TEST_CASE("upkeep: gc keeps the last copy of a chunk unless --all is given", "[system][files]") {
  two_nodes at;
  const auto address = at.put({"--overlay"});
  at.first.kill();
  REQUIRE(has_peers(at.second, 0));
  CHECK(json_of(at.second, {"gc"}).at("freed").as_int64() == 0);
  CHECK(at.delivers(at.second, address));
  CHECK(json_of(at.second, {"gc", "--all"}).at("freed").as_int64() >= two_nodes::size);
}

TEST_CASE("upkeep: a file that no node has cannot be pinned", "[system][files]") {
  const two_nodes at;
  const auto address = GENERATE(false, true) ? at.put({"--only-hash", "--overlay"}) : at.put({"--only-hash"});
  CHECK(at.second.ask({"pin", address}).code == 1);
}

TEST_CASE("upkeep: check ADDRESS does not count the node's own copy", "[system][files]") {
  two_nodes at;
  const auto address = GENERATE(false, true) ? at.put({"--overlay", "--pin"}) : at.put();
  output_of(at.second, {"pin", address});
  CHECK(output_of(at.first, {"check", address}) == "other nodes can deliver the whole file\n");
  at.second.kill();
  const auto alone = at.first.ask({"check", address});
  CHECK(alone.code == 1);
  CHECK_THAT(alone.output, Contains("other nodes cannot deliver the file"));
  CHECK(at.delivers(at.first, address));
}

TEST_CASE("upkeep: check finds damage, and the node repairs it", "[system][files]") {
  const bool in_overlay = GENERATE(false, true);
  const two_nodes at;
  const auto address = in_overlay ? at.put({"--overlay", "--pin"}) : at.put();
  output_of(at.second, {"pin", address});
  const auto* const store = in_overlay ? "overlay" : "blocks";
  const auto whole = json_of(at.first, {"check"}).at(store);
  CHECK(whole.at("checked").as_int64() >= 3);
  REQUIRE(damage(at.scratch.path() + "/1", text_of(at.photo).substr(1'200'200, 32)));
  const auto found = at.first.ask({"check", "--json"});
  CHECK(found.code == 1);
  CHECK(json::parse(found.output).at(store).at("damaged").as_int64() == 1);
  CHECK(soon([&] { return json_of(at.first, {"check"}).at(store) == whole; }));
  CHECK(at.delivers(at.first, address));
}

TEST_CASE("upkeep: put waits for as many copies as it is told to", "[system][files]") {
  two_nodes at;
  const auto too_many = at.first.ask({"put", "--overlay", "--copies", "2", at.photo});
  CHECK(too_many.code == 3);
  CHECK_THAT(too_many.output, Contains("do not stop the node"));
  const api_node third{at.scratch.path() + "/3", at.first.address()};
  REQUIRE(has_peers(at.first, 2));
  const auto address = at.put({"--overlay", "--copies", "2"});
  CHECK(json_of(at.first, {"stat", address}).at("only_here").as_int64() == 0);
  at.first.kill();
  at.second.kill();
  CHECK(at.delivers(third, address));
}

TEST_CASE("upkeep: ls and stat tell of chunks that are only on this node", "[system][files]") {
  const temporary_directory scratch;
  const api_node node{scratch.path(), ""};
  const auto put = node.ask({"put", "--overlay", "--copies", "0"}, "hello");
  REQUIRE(put.code == 0);
  const auto address = put.output.substr(0, 64);
  CHECK_THAT(output_of(node, {"ls"}),
             Contains(address + "        5 B     -  [not pinned, 1 chunks only here]\n"));
  CHECK_THAT(output_of(node, {"stat", address}), Contains("1 chunks are only on this node"));
  const auto all = json_of(node, {"ls"});
  CHECK(all.at("files").as_array().empty());
  CHECK(all.at("overlay").at("files").at(0) == json_of(node, {"stat", address}));
}

TEST_CASE("upkeep: the commands work on a node without chunks", "[system][files]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  std::ofstream{at / "settings"} << "[chunks]\nenabled = false\n";
  const api_node node{at / "1", "", "/ip4/127.0.0.1/tcp/0", {"--config", at / "settings"}};
  for (const auto* command : {"ls", "gc", "check"})
    CHECK(json_of(node, {command}).at("overlay").is_null());
  for (const auto* command : {"pin", "unpin", "stat", "check"})
    CHECK_THAT(node.ask({command, std::string(64, '0')}).output, Contains("the node runs without chunks"));
}

} // namespace file_upkeep_test
