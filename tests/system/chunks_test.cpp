// SPDX-License-Identifier: BSD-3-Clause
// Files in the overlay of real nodes, as users put and get them.
#include "tests/system/api_node.hpp"
#include "tests/system/node_processes.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <thread>

namespace chunks_system_test {

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
namespace fs = std::filesystem;

/// Repeats a question, as nodes need some time to meet and to exchange chunks.
template <class Question>
bool soon(Question holds) {
  const auto until = std::chrono::steady_clock::now() + 30s;
  for (; std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(20ms))
    if (holds())
      return true;
  return false;
}

class chunk_node : public api_node {
public:
  using api_node::api_node;

  std::string put(std::vector<std::string> arguments, const std::string& input = {}) const {
    arguments.insert(arguments.begin(), {"put", "--overlay"});
    const auto done = ask(std::move(arguments), input);
    INFO(done.output);
    const bool is_only_here = done.output.size() > 65; // behind the address is a warning then
    REQUIRE(done.code == (is_only_here ? 3 : 0));
    REQUIRE(done.output.find('\n') == 64);
    return done.output.substr(0, 64);
  }
  boost::json::value state() const {
    const auto told = fetch("GET", "/api/v1/chunks");
    INFO(told.body);
    REQUIRE(told.status == 200);
    return boost::json::parse(told.body);
  }
  bool has_pinned(const std::string& address) const {
    const auto now = state();
    return std::ranges::any_of(now.at("pinned").as_array(),
                               [&](const auto& one) { return one.as_string() == address; });
  }
};

TEST_CASE("chunks: a file moves to other nodes, and stays when the first one is gone", "[system][chunks]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  write_file(at / "photo", 3'000'001, 1);
  const auto whole = text_of(at / "photo");
  chunk_node first{at / "1", ""};
  const chunk_node second{at / "2", first.address()};
  REQUIRE(soon([&] { return !first.state().at("peers").as_array().empty(); }));
  const auto stored = first.ask({"put", "--overlay", at / "photo"});
  REQUIRE(stored.output.size() == 65); // no warning: other nodes have it
  const auto address = stored.output.substr(0, 64);
  first.kill();
  CHECK(second.ask({"get", address, "-o", at / "copy"}).code == 0);
  CHECK(text_of(at / "copy") == whole);
  CHECK(second.ask({"get", address, "--offset", "0001000000", "--length", "05000"}).output ==
        whole.substr(1'000'000, 5'000));
  const chunk_node third{at / "3", second.address()};
  CHECK(soon([&] { return third.ask({"get", address}).output == whole; }));
}

TEST_CASE("chunks: a light node gives its files to a full one, and reads those of others",
          "[system][chunks]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  write_file(at / "photo", 3'000'001, 4);
  const auto whole = text_of(at / "photo");
  const auto* const any_port = "/ip4/127.0.0.1/tcp/0";
  const chunk_node full{at / "1", ""};
  chunk_node light{at / "2", full.address(), any_port, {"--light"}};
  const auto address = light.put({(at / "photo").string()});
  light.kill();
  const chunk_node other{at / "3", full.address()};
  CHECK(soon([&] { return other.ask({"get", address}).output == whole; }));
  const chunk_node reader{at / "4", full.address(), any_port, {"--light"}};
  CHECK(soon([&] { return reader.ask({"get", address}).output == whole; }));
}

TEST_CASE("chunks: an interrupted get goes on where it stopped", "[system][chunks]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  write_file(at / "film", 2'000'000, 2);
  const auto whole = text_of(at / "film");
  const chunk_node node{at / "1", ""};
  const auto address = node.put({(at / "film").string()});
  const auto partial = (at / "copy").string() + "." + address.substr(56) + ".part";
  std::ofstream{partial, std::ios::binary} << whole.substr(0, 1'234'567);
  const auto resumed = node.ask({"get", address, "-o", at / "copy"});
  REQUIRE(resumed.code == 0);
  CHECK(resumed.output.find("goes on from 1.2 MiB") != std::string::npos);
  CHECK(text_of(at / "copy") == whole);
  CHECK_FALSE(fs::exists(partial));
  std::ofstream{partial, std::ios::binary} << std::string(1'000, 'x');
  const auto damaged = node.ask({"get", address, "-o", at / "copy"});
  CHECK(damaged.code == 1);
  CHECK(damaged.output.find("was damaged") != std::string::npos);
  // A part of a file has nothing to do with that.
  REQUIRE(node.ask({"get", address, "-o", at / "end", "--offset", "1999990"}).code == 0);
  CHECK(text_of(at / "end") == whole.substr(1'999'990));
}

TEST_CASE("chunks: pins, empty files and wrong addresses", "[system][chunks]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  const chunk_node node{at / "1", ""};
  const auto address = node.put({"--pin"}, "hello");
  CHECK(node.ask({"get", address}).output == "hello");
  CHECK(node.has_pinned(address));
  const auto pin = "/api/v1/chunks/" + address + "/pin";
  CHECK(node.fetch("DELETE", pin).status == 200);
  CHECK_FALSE(node.has_pinned(address));
  CHECK(node.fetch("POST", pin).status == 202);
  CHECK(soon([&] { return node.has_pinned(address); }));

  const auto nothing = node.ask({"get", node.put({}, "")});
  CHECK(nothing.code == 0);
  CHECK(nothing.output.empty());
  for (const auto& wrong : {std::string(64, '0'), std::string{"nonsense"}}) {
    const auto refused = node.ask({"get", wrong});
    INFO(refused.output);
    CHECK(refused.code == 1);
    CHECK(refused.output.starts_with("troupe: get: "));
    CHECK(refused.output.find('\n') == refused.output.size() - 1);
  }
  CHECK(node.ask({"rm", address + "0"}).output.find("64 hexadecimal digits") != std::string::npos);
  CHECK(node.ask({"get", address, "--offset", "6"}).code == 1);
  CHECK_THAT(node.ask({"stat", address}).output, Catch::Contains("pinned  yes\n"));
  CHECK(node.ask({"rm", "0x" + address}).code == 0);
  CHECK_FALSE(node.has_pinned(address));
  CHECK(node.ask({"rm", address}).output.starts_with("troupe: rm: this node does not keep the file"));
}

TEST_CASE("chunks: ranges and versions over HTTP", "[system][chunks]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  write_file(at / "data", 2'500'000, 3);
  const auto whole = text_of(at / "data");
  const chunk_node node{at / "1", ""};
  const auto address = node.put({(at / "data").string()});
  const auto path = "/api/v1/chunks/" + address;
  CHECK(node.fetch("GET", path).body == whole);
  const auto part = node.fetch("GET", path, {{"Range", "bytes=1000000-1999999"}});
  CHECK(part.status == 206);
  CHECK(part.body == whole.substr(1'000'000, 1'000'000));
  CHECK(node.fetch("GET", path, {{"Range", "bytes=2500000-"}}).status == 416);
  CHECK(node.fetch("GET", path, {{"If-None-Match", '"' + address + '"'}}).status == 304);
  CHECK(node.fetch("HEAD", path).status == 200);
  CHECK(node.fetch("GET", "/api/v1/chunks/nonsense").status == 400);
}

TEST_CASE("chunks: a file is found as soon as the node says that it is connected", "[system][chunks]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  std::ofstream{at / "settings"} << "[chunks]\nsync = false\n";
  const std::vector<std::string> flags{"--config", at / "settings"};
  const chunk_node holder{at / "1", "", "/ip4/127.0.0.1/tcp/0", flags};
  const auto address = holder.put({"--copies", "0"}, "hello");
  const chunk_node reader{at / "2", holder.address(), "/ip4/127.0.0.1/tcp/0", flags};
  REQUIRE(soon(
    [&] { return boost::json::parse(reader.fetch("GET", "/api/v1/overlay").body).at("connected") == 1; }));
  CHECK(reader.fetch("GET", "/api/v1/chunks/" + address).body == "hello");
}

TEST_CASE("chunks: put warns when no other node has the file", "[system][chunks]") {
  const temporary_directory scratch;
  const chunk_node node{fs::path{scratch.path()} / "1", ""};
  const auto done = node.ask({"put", "--overlay"}, "hello");
  CHECK(done.code == 3);
  CHECK(done.output.find('\n') == 64); // the address comes first
  CHECK_THAT(done.output, Catch::Contains("lacks copies") && Catch::Contains("none is connected"));
  CHECK(node.state().at("only_here").to_number<std::uint64_t>() == 1);
}

TEST_CASE("chunks: put and get say that a node runs without them", "[system][chunks]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  std::ofstream{at / "settings"} << "[chunks]\nenabled = false\n";
  const chunk_node node{at / "1", "", "/ip4/127.0.0.1/tcp/0", {"--config", at / "settings"}};
  for (const auto& done :
       {node.ask({"put", "--overlay"}, "hello"), node.ask({"get", std::string(64, '0')})}) {
    CHECK(done.code == 1);
    CHECK(done.output.find("the node runs without chunks") != std::string::npos);
  }
}

TEST_CASE("chunks: the command sync", "[system][chunks]") {
  node_process first{{"--type", "none"}};
  node_process second{{"--type", "none", "--peer", first.address()}};
  CHECK(soon([&] {
    return second.reply("sync", "this node ").find("this node has everything") != std::string::npos;
  }));
}

} // namespace chunks_system_test
