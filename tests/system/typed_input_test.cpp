// SPDX-License-Identifier: BSD-3-Clause
// What people type, on its whole way through the program: paths, flags, piped commands and URLs.
#include "tests/support/scratch_folder.hpp"
#include "tests/system/api_node.hpp"
#include "tests/system/http_client.hpp"
#include "tests/system/node_processes.hpp"

#include <catch2/catch.hpp>
#include <unistd.h>

namespace typed_input_test {

using namespace troupe;
using Catch::Contains;
namespace fs = std::filesystem;

TEST_CASE("typed input: ~ is the home folder, unless the data is in a folder of that name",
          "[system][typed]") {
  const test::scratch_folder folder;
  const auto home = folder.path() / "home";
  fs::create_directory(home);
  std::ofstream{home / "troupe.toml"} << "[node]\ndata = '~/data'\napi = 'off'\n";
  const auto start = [&] {
    return run({TROUPE_BINARY, "node", "--config=~/troupe.toml"}, "",
               {.environment = {{"HOME", home}}, .directory = folder.path()});
  };
  REQUIRE(start().code == 0);
  CHECK(fs::exists(home / "data" / "identity.key"));
  REQUIRE(fs::create_directory(folder.path() / "~"));

  fs::rename(home / "data", folder.path() / "~" / "data");
  CHECK_THAT(start().output, Contains("node.data means ./~/data"));
  CHECK_FALSE(fs::exists(home / "data"));
}

TEST_CASE("typed input: a script may be saved on Windows, and have capitals", "[system][typed]") {
  const auto ended = run({TROUPE_BINARY, "node", "--api", "OFF", "--type", "Orswot", "--no-repl=false"},
                         "\ufeffTRUST Me\r\nWait Voting 1 60\r\n# a comment\radd 2\r\nAdd 3\r\n"
                         "wait read {3} 60\r\nread 4\r\nQUIT\r\n");
  INFO(ended.output);
  CHECK(ended.code == 0);
  CHECK_THAT(ended.output, Contains("{3}\n") && Contains("read runs without '4'"));
}

TEST_CASE("typed input: a URL is decoded once, and its values are checked", "[system][typed]") {
  test::node_process node{{"--in-memory", "--type", "none", "--api", "127.0.0.1:0"}};
  const auto url = node.process().read_until("[API] ").value().substr(6);
  const auto port = static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
  const auto ask = [port](const std::string& line) {
    test::http_client client{port};
    client.send(line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 4\r\n\r\ntext");
    return client.receive();
  };
  CHECK_THAT(ask("GET /api/v1/trace?limit=abc"), Contains("limit must be a whole number"));
  CHECK_THAT(ask("POST /api/v1/chunks?pin=maybe"), Contains("write pin=true or pin=false"));
  CHECK_THAT(ask("POST /api/v1/chunks?pinned=true"), Contains("no parameter pinned"));
  CHECK_THAT(ask("GET /api/v1/chunks"), Contains(R"("pinned":[])"));
  CHECK_THAT(ask("POST /api/v1/chunks?Pin=Yes"), Contains("200 OK"));
  CHECK_THAT(ask("GET /api/v1/chunks"), Contains(R"("pinned":[")"));

  CHECK_THAT(ask("PUT /api/v1/blocks/100%2525"), Contains("200 OK"));
  CHECK_THAT(run({TROUPE_BINARY, "ls", "--api", url + "/"}).output, Contains("100%25"));

  test::node_process reader{{"--type", "none", "--api", "off", "--peer", node.address()}};
  for (const std::string topic : {"a/b", "a%2Fb"}) {
    reader.type("subscribe " + topic);
    node.await("topic " + topic + " 25");
  }
  for (const auto& [escaped, topic] : {std::pair{"a%252Fb", "[a%2Fb]"}, std::pair{"a%2Fb", "[a/b]"}}) {
    CHECK_THAT(ask(std::string{"POST /api/v1/pubsub/"} + escaped), Contains("200 OK"));
    CHECK_THAT(reader.process().read_until(": text", child_process::seconds{30}).value(), Contains(topic));
  }
}

TEST_CASE("typed input: a flag names exactly the file that the shell has passed", "[system][typed]") {
  const test::scratch_folder folder;
  for (const std::string name : {"key", "key ", "~$key", "$KEY", "'key'"}) {
    const auto ended =
      run({TROUPE_BINARY, "keygen", name}, "", {.environment = {}, .directory = folder.path()});
    INFO(ended.output);
    CHECK(ended.code == 0);
    CHECK(fs::exists(folder.path() / name));
  }
}

TEST_CASE("typed input: a number in a flag is decimal, and has no sign", "[system][typed]") {
  CHECK_THAT(run({TROUPE_BINARY, "testbed", "--peers", "0100000"}).output, Contains("100000 not in range"));
  CHECK_THAT(run({TROUPE_BINARY, "testbed", "--seed", "-1"}).output, Contains("cannot be negative"));
}

TEST_CASE("config: the check and the node refuse the same settings with the same code", "[system][config]") {
  for (const auto& [variable, value] :
       std::map<std::string, std::string>{{"TROUPE_PUBSUB_D_LOW", "60"},
                                          {"TROUPE_BROADCAST_MEMBERS", "/nonexistent"},
                                          {"TROUPE_NODE_KEY", "/nonexistent"},
                                          {"TROUPE_NODE_DATA", "/dev/null"}}) {
    INFO(variable);
    process_options options;
    options.environment[variable] = value;
    const auto check = run({TROUPE_BINARY, "config", "check"}, "", options);
    const auto node = run({TROUPE_BINARY, "node", "--api", "off"}, "", options);
    CHECK(check.code == 2);
    CHECK(node.code == 2);
    CHECK(check.output == node.output);
    CHECK(run({TROUPE_BINARY, "config", "show"}, "", options).code == 0);
  }
}

TEST_CASE("config: the check finds a part of the data that may not be written", "[system][config]") {
  const test::scratch_folder folder;
  const auto data = folder.path() / "data";
  // Root may write everywhere, unless it gives that up.
  const auto run_troupe = [&](std::vector<std::string> words) {
    words.insert(words.begin(), TROUPE_BINARY);
    if (::geteuid() == 0)
      words.insert(words.begin(), {"/usr/bin/setpriv", "--bounding-set=-dac_override", "--inh-caps=-all"});
    words.insert(words.end(), {"--api", "off", "--data", data.string()});
    return run(words);
  };
  REQUIRE(run_troupe({"node"}).code == 0);
  REQUIRE(run_troupe({"config", "check"}).code == 0);
  for (const std::string part : {"lock", "promises", "records", "files/index", "chunks/index/data.mdb"}) {
    fs::permissions(data / part, fs::perms::owner_write, fs::perm_options::remove);
    for (const auto& ended : {run_troupe({"config", "check"}), run_troupe({"node"})}) {
      CHECK(ended.code == 2);
      CHECK_THAT(ended.output, Contains(part) && Contains("Permission denied"));
    }
    fs::permissions(data / part, fs::perms::owner_write, fs::perm_options::add);
  }
}

TEST_CASE("config: the check refuses an address that this machine lacks", "[system][config]") {
  const auto check = run({TROUPE_BINARY, "config", "check", "--listen", "/ip4/192.0.2.1/tcp/4001"});
  CHECK(check.code == 2);
  CHECK_THAT(check.output, Contains("node.listen: cannot listen on 192.0.2.1"));
}

} // namespace typed_input_test
