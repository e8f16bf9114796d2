// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/check_config.hpp"
#include "node/config/config_loader.hpp"
#include "node/config/toml_text.hpp"
#include "tools/process/child_process.hpp"

#include <catch2/catch.hpp>

#include <fstream>

namespace config_test {

using namespace troupe;

namespace {

struct config_file {
  temporary_directory directory;
  std::string path = directory.path() + "/troupe.toml";
  explicit config_file(const std::string& text) { std::ofstream(path) << text; }
};

std::string first_problem(const config_sources& from) {
  const auto loaded = load_config(from);
  REQUIRE_FALSE(loaded);
  return loaded.error().front().text;
}

std::string repeated(std::string_view part, std::size_t times) {
  std::string all;
  while (times-- > 0)
    all += part;
  return all;
}

} // namespace

TEST_CASE("config: without sources every setting has its default", "[unit][config]") {
  const auto loaded = load_config({});
  REQUIRE(loaded);
  REQUIRE(loaded->config.listen ==
          std::vector<std::string>{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"});
  REQUIRE(loaded->config.idle_timeout_inbound_s == 300);
  for (const auto& each : settings())
    REQUIRE(loaded->origins.at(std::string{each.key}) == "default");
}

TEST_CASE("config: flags override variables and variables override the file", "[unit][config]") {
  const config_file file{"[node]\nlog = 'warn'\nnetwork = 'file'\n[agreement]\nanti_entropy = 'manual'\n"};
  config_sources from;
  from.file = file.path;
  from.variables = {{"TROUPE_NODE_LOG", "error"}, {"TROUPE_NODE_NETWORK", "variable"}};
  from.flags = {{"node.log", std::string{"trace"}}};
  const auto loaded = load_config(from);
  REQUIRE(loaded);
  REQUIRE(loaded->config.log == "trace");
  REQUIRE(loaded->config.network == "variable");
  REQUIRE(loaded->config.services.at("agreement.anti_entropy") == setting_value{std::string{"manual"}});
  REQUIRE(loaded->origins.at("node.log") == "--log");
  REQUIRE(loaded->origins.at("node.network") == "TROUPE_NODE_NETWORK");
  REQUIRE(loaded->origins.at("agreement.anti_entropy") == file.path + ":5");
}

TEST_CASE("config: nesting has one limit in each spelling", "[unit][config]") {
  const auto spellings = [](std::size_t levels) {
    const auto dots = repeated("a.", levels - 1) + "a";
    return std::vector<std::string>{dots + ".a = 1",
                                    repeated("'a' . ", levels) + "a = 1",
                                    "[" + dots + "]",
                                    "[[" + dots.substr(2) + "]]",
                                    "a = {" + dots + " = 1}",
                                    "a = " + repeated("[\n", levels) + repeated("]", levels),
                                    "a = " + repeated("{b = 1, a = ", levels) + "1" + repeated("}", levels),
                                    R"(a = {b = "\"#", c = '\', d = """x"""", e = ''''x''''', f = "", )" +
                                      dots + " = 1}"};
  };
  for (const auto& text : spellings(toml_levels_max))
    CHECK(parse_toml(text, "f").has_value());
  for (const auto levels : {toml_levels_max + 1, std::size_t{100'000}})
    for (const auto& text : spellings(levels)) {
      const config_file file{"# it's a comment\n" + text};
      CHECK_THAT(first_problem({file.path, {}, {}}), Catch::Contains("is nested more than 32 levels deep"));
    }
}

TEST_CASE("config: strings, comments and neighbours are no nesting", "[unit][config]") {
  const auto noise = repeated(".[{", 100);
  for (const auto& text : {"a = \"" + noise + '"', "a = '" + noise + "'", "a = '''\n'" + noise + "'''",
                           R"(a = """\""")" + noise + R"(""")", "# " + noise,
                           "a = [" + repeated("[1.5], {b.c = 1}, ", 100) + "]"})
    CHECK(parse_toml(text, "f").has_value());
}

TEST_CASE("config: a file has limits of bytes, entries and mistakes", "[unit][config]") {
  const auto problems_with = [](const std::string& text) {
    const config_file file{text};
    return load_config({file.path, {}, {}}).error();
  };
  CHECK_THAT(problems_with(std::string(toml_bytes_max + 1, '#')).at(0).text,
             Catch::Contains("is larger than 2097152 bytes"));
  CHECK_THAT(problems_with(repeated("[[a]]\n", toml_entries_max)).at(0).text,
             Catch::Contains("has more than 100000 keys"));
  std::string keys;
  for (int i = 0; i < 1'000; ++i)
    keys += "key" + std::to_string(i) + " = 1\n";
  for (const auto* section : {"", "[node]\n"})
    CHECK(problems_with(section + keys).size() == 51);
}

TEST_CASE("config: an unknown key is an error with its line and a hint", "[unit][config]") {
  const config_file file{"[node]\nlog = 'warn'\nlisen = ['/ip4/127.0.0.1/tcp/0']\n"};
  REQUIRE(first_problem({file.path, {}, {}}) ==
          file.path + ":3: unknown setting node.lisen: did you mean node.listen?");
}

TEST_CASE("config: the error about a long key is short", "[unit][config]") {
  const config_file file{std::string(1'000'000, 'k') + " = 1\n"};
  REQUIRE(first_problem({file.path, {}, {}}).size() < file.path.size() + 200);
}

TEST_CASE("config: a wrong type or an exceeded limit is an error with its line", "[unit][config]") {
  const config_file bound{"[transport]\nmax_connections = 0\n"};
  REQUIRE(first_problem({bound.path, {}, {}}) ==
          bound.path + ":2: transport.max_connections must be between 1 and 65536, not 0");
  const config_file type{"[node]\n\nlisten = 'x'\n"};
  REQUIRE(first_problem({type.path, {}, {}}) == type.path + ":3: node.listen expects a list of strings");
  const config_file choice{"[node]\nlog = 'loud'\n"};
  REQUIRE(first_problem({choice.path, {}, {}})
            .find("must be one of trace, debug, info, warn, error, off, not 'loud'") != std::string::npos);
  const config_file negative{"[transport]\nmax_connections = -1\n"};
  REQUIRE(first_problem({negative.path, {}, {}}).starts_with(negative.path + ":2: "));
}

TEST_CASE("config: invalid TOML and a missing file are reported", "[unit][config]") {
  const config_file broken{"[node]\nlog = \n"};
  REQUIRE(first_problem({broken.path, {}, {}}).starts_with(broken.path + ":2: is not valid TOML"));
  REQUIRE(first_problem({"/nonexistent/troupe.toml", {}, {}})
            .starts_with("/nonexistent/troupe.toml: cannot be read"));
}

TEST_CASE("config: a variable that looks misspelt gives a warning and is ignored", "[unit][config]") {
  const auto warned = [](const char* name) {
    const auto loaded = load_config({"", {{name, "x"}}, {}});
    REQUIRE(loaded);
    return loaded->warnings.empty() ? "" : loaded->warnings.front();
  };
  REQUIRE(warned("TROUPE_NODE_LISTNE") ==
          "TROUPE_NODE_LISTNE is no setting and is ignored: did you mean TROUPE_NODE_LISTEN?");
  REQUIRE(warned("TROUPE_DATA") ==
          "TROUPE_DATA is no setting and is ignored: did you mean TROUPE_NODE_DATA?");
  REQUIRE(warned("TROUPE_NODE_COLOUR") ==
          "TROUPE_NODE_COLOUR is no setting and is ignored: `troupe config show` lists all settings");
  REQUIRE(warned("troupe_node_data") ==
          "troupe_node_data is no setting and is ignored: did you mean TROUPE_NODE_DATA?");
  REQUIRE(warned("TROUPE_CONFIG") ==
          "TROUPE_CONFIG is no setting and is ignored: name the file with --config");
  REQUIRE(warned("TROUPE_VERSION") == "");
  REQUIRE(warned("TROUPE_") == "");
}

TEST_CASE("config: variables that Kubernetes sets for services called troupe are no settings",
          "[unit][config]") {
  config_sources from;
  for (const std::string service :
       {"TROUPE", "TROUPE_NODE", "TROUPE_NODE_API", "TROUPE_BRB", "TROUPE_TRANSPORT"})
    for (const auto* of_it :
         {"_SERVICE_HOST", "_SERVICE_PORT", "_SERVICE_PORT_HTTP", "_PORT", "_PORT_4001_TCP",
          "_PORT_4001_TCP_PROTO", "_PORT_4001_TCP_PORT", "_PORT_4001_TCP_ADDR", "_PORT_53_UDP"})
      from.variables.emplace_back(service + of_it, "tcp://10.96.0.12:4001");
  const auto loaded = load_config(from);
  REQUIRE(loaded);
  REQUIRE(loaded->warnings.empty());
  for (const auto& each : settings()) {
    INFO(each.key); // so no setting may get a name like these
    REQUIRE(loaded->origins.at(std::string{each.key}) == "default");
    REQUIRE(each.variable().find("_PORT") == std::string::npos);
    REQUIRE(each.variable().find("_SERVICE_") == std::string::npos);
  }
}

TEST_CASE("config: an empty variable counts as unset", "[unit][config]") {
  const config_file file{"[node]\ndata = '/srv/troupe'\n"};
  const auto loaded = load_config({file.path, {{"TROUPE_NODE_DATA", ""}, {"TROUPE_NODE_REPL", ""}}, {}});
  REQUIRE(loaded);
  REQUIRE(loaded->config.data == "/srv/troupe");
  REQUIRE(loaded->config.repl);
}

TEST_CASE("config: all problems are reported, not only the first", "[unit][config]") {
  const config_file file{"[node]\nlog = 'loud'\nfoo = 1\n[transport]\nmax_connections = 0\n"};
  const auto loaded = load_config({file.path, {}, {}});
  REQUIRE_FALSE(loaded);
  REQUIRE(loaded.error().size() == 3);
}

TEST_CASE("config: addresses are checked and their origin is reported", "[unit][config]") {
  config_sources from;
  from.flags = {{"node.listen", std::vector<std::string>{"/ip4/1.2.3.4.5/tcp/1"}}};
  REQUIRE(first_problem(from).starts_with("--listen: node.listen "));
  from.flags = {{"node.listen", std::vector<std::string>{"/ip4/127.0.0.1/udp/1"}}};
  REQUIRE(first_problem(from).find("a /tcp port, such as") != std::string::npos);
  from.flags = {{"node.listen", std::vector<std::string>{"/ip6/::ffff:127.0.0.1/tcp/1"}}};
  REQUIRE(first_problem(from).ends_with("write it with /ip4"));
  from.flags = {{"node.peers", std::vector<std::string>{"nonsense"}}};
  REQUIRE(first_problem(from).starts_with("--peer: node.peers "));
  from.flags = {{"node.api", std::string{"localhost"}}};
  REQUIRE(first_problem(from).starts_with("--api: node.api "));
  from.flags = {{"node.network", std::string(65, 'x')}};
  REQUIRE(first_problem(from).find("must have 1 to 64 bytes") != std::string::npos);
}

TEST_CASE("config: settings of services have types and limits, too", "[unit][config]") {
  REQUIRE(
    first_problem({"", {{"TROUPE_AGREEMENT_TYPE", "queue"}}, {}}) ==
    "TROUPE_AGREEMENT_TYPE: agreement.type must be one of orswot, register, at2, tree, none, not 'queue'");
  const config_file file{"[agreement]\nmembers_max = 33\n"};
  REQUIRE(first_problem({file.path, {}, {}}) ==
          file.path + ":2: agreement.members_max must be between 1 and 32, not 33");
}

TEST_CASE("config: an API on a public address needs a token", "[unit][config]") {
  config_sources from;
  from.flags = {{"node.api", std::string{"0.0.0.0:80"}}};
  REQUIRE(first_problem(from).find("set node.api_token") != std::string::npos);
  from.flags.emplace_back("node.api_token", std::string{"secret"});
  REQUIRE(first_problem(from).find("node.api_behind_proxy") != std::string::npos);
  from.flags.emplace_back("node.api_behind_proxy", true);
  REQUIRE(load_config(from));
}

TEST_CASE("config: variables can hold lists with commas, and booleans as words", "[unit][config]") {
  config_sources from;
  from.variables = {{"TROUPE_NODE_PEERS", "1.2.3.4:5,6.7.8.9:10"},
                    {"TROUPE_NODE_REPL", "false"},
                    {"TROUPE_TRANSPORT_MAX_CONNECTIONS", "12"}};
  const auto loaded = load_config(from);
  REQUIRE(loaded);
  REQUIRE(loaded->config.peers == std::vector<std::string>{"1.2.3.4:5", "6.7.8.9:10"});
  REQUIRE_FALSE(loaded->config.repl);
  REQUIRE(loaded->config.max_connections == 12);
  REQUIRE(first_problem({"", {{"TROUPE_NODE_REPL", "maybe"}}, {}}) ==
          "TROUPE_NODE_REPL: node.repl 'maybe' is not true or false");
}

TEST_CASE("config: values may have blanks around them, and capitals", "[unit][config]") {
  config_sources from;
  from.variables = {{"TROUPE_NODE_PEERS", "1.2.3.4:5, /IP4/6.7.8.9/TCP/10,\r"},
                    {"TROUPE_NODE_REPL", "No\r"},
                    {"TROUPE_NODE_LOG", " DEBUG"},
                    {"TROUPE_NODE_API", "http://127.0.0.1:80/"},
                    {"TROUPE_NODE_API_TOKEN", "Secret\n"},
                    {"TROUPE_NODE_NETWORK", "Ours\r"},
                    {"TROUPE_NODE_DATA", "\r"},
                    {"TROUPE_TRANSPORT_MAX_CONNECTIONS", "12 "}};
  const auto config = load_config(from).value().config;
  CHECK(config.peers == std::vector<std::string>{"1.2.3.4:5", "/ip4/6.7.8.9/tcp/10"});
  CHECK_FALSE(config.repl);
  CHECK(config.log == "debug");
  CHECK(config.api == "127.0.0.1:80");
  CHECK(config.api_token == "Secret");
  CHECK(config.network == "Ours");
  CHECK(config.data.empty());
  CHECK(config.max_connections == 12);
  const config_file blank{"[node]\napi_token = ' '\n"};
  CHECK_THAT(first_problem({blank.path, {}, {}}), Catch::Contains("has only blanks"));
}

TEST_CASE("config: quotes in a variable give a warning", "[unit][config]") {
  CHECK(load_config({"", {{"TROUPE_NODE_NETWORK", "'ours'"}}, {}}).value().warnings ==
        std::vector<std::string>{"TROUPE_NODE_NETWORK has quotes, which count as a part of its value"});
}

TEST_CASE("config: a data directory keeps a network with blanks", "[unit][config]") {
  const temporary_directory data;
  std::ofstream{data.path() + "/network"} << "troupe network ours \n";
  const config_sources from{"", {{"TROUPE_NODE_DATA", data.path()}, {"TROUPE_NODE_NETWORK", "ours "}}, {}};
  CHECK(load_config(from).value().config.network == "ours ");
}

TEST_CASE("config: every path may begin with the home folder", "[unit][config]") {
  for (const auto* key : {"node.data", "node.key", "broadcast.members", "trace.dump_folder"}) {
    INFO(key);
    const auto config = load_config({"", {{variable_of(key), "~/x"}}, {}}).value().config;
    CHECK(std::get<std::string>(find_setting(key)->get(config)).starts_with('/'));
  }
}

TEST_CASE("config: a port cannot be used twice", "[unit][config]") {
  config_sources from;
  from.variables = {{"TROUPE_NODE_LISTEN", "/ip4/0.0.0.0/tcp/4001,/ip6/::/tcp/4001"}};
  CHECK(load_config(from));
  from.flags = {{"node.api", std::string{"localhost:4001"}}};
  CHECK(first_problem(from).starts_with("--api: node.api wants port 4001"));
}

} // namespace config_test
