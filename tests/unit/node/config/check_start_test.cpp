// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/check_start.hpp"

#include "actors/store/key_file.hpp"
#include "node/services.hpp"
#include "tests/support/scratch_folder.hpp"

#include <catch2/catch.hpp>

#include <fstream>

namespace check_start_test {

using namespace troupe;
using Catch::Contains;
namespace fs = std::filesystem;

namespace {

std::string problems_of(const node_config& config) {
  std::string lines;
  for (const auto& problem : check_start(config, services()))
    lines += problem.text + '\n';
  return lines;
}

} // namespace

TEST_CASE("check of a start: the mistakes of all services are reported together", "[unit][config]") {
  node_config config;
  CHECK(problems_of(config).empty());
  config.services = {{"pubsub.d_low", std::uint64_t{9}},
                     {"overlay.bootnode", true},
                     {"overlay.light", true},
                     {"broadcast.members", std::string{"/nonexistent/members"}},
                     {"trace.otlp", std::string{"https://collector:4318"}}};
  CHECK_THAT(problems_of(config), Contains("d_low = 9") && Contains("a bootnode cannot be a light node") &&
                                    Contains("/nonexistent/members cannot be read") &&
                                    Contains("no address of a collector"));
  config.services = {{"pubsub.direct_peers", std::vector<std::string>{"/ip4/192.0.2.1/tcp/1"}}};
  CHECK_THAT(problems_of(config), Contains("pubsub.direct_peers"));
  config.services = {{"broadcast.members", std::string{"Voting"}},
                     {"trace.otlp", std::string{"HTTP://collector:4318/v1/traces"}}};
  CHECK(problems_of(config).empty());
}

TEST_CASE("check of a start: malformed addresses of an embedding program are errors", "[unit][config]") {
  node_config config;
  config.listen = {"nowhere"};
  config.peers = {"nobody"};
  CHECK_THAT(problems_of(config), Contains("nowhere") && Contains("nobody"));
}

TEST_CASE("check of a start: the agent version has a limit", "[unit][config]") {
  node_config config;
  config.agent_version.assign(256, 'x');
  CHECK(problems_of(config).empty());
  config.agent_version += 'x';
  CHECK_THAT(problems_of(config), Contains("at most 256 bytes"));
}

TEST_CASE("check of a start: a data directory that can be made is not made", "[unit][config]") {
  const test::scratch_folder folder;
  node_config config;
  config.data = folder.path() / "a" / "b";
  CHECK(problems_of(config).empty());
  CHECK(fs::is_empty(folder.path()));

  std::ofstream{folder.path() / "a"} << "a file";
  CHECK_THAT(problems_of(config), Contains("it cannot be made"));
  config.data = folder.path() / "a";
  CHECK_THAT(problems_of(config), Contains("it cannot be made"));
  config.data = folder.path();
  CHECK_THAT(problems_of(config), Contains("it is not troupe's"));
}

TEST_CASE("check of a start: only a new group of accounts needs an opening balance", "[unit][config]") {
  const test::scratch_folder folder;
  node_config config;
  config.services = {{"agreement.type", std::string{"at2"}}};
  CHECK_THAT(problems_of(config), Contains("--opening-balance") && Contains("agreement.any_opening_balance"));
  config.data = folder.path() / "data";
  CHECK_THAT(problems_of(config), Contains("needs an opening balance"));
  config.services["agreement.any_opening_balance"] = true;
  CHECK(problems_of(config).empty());
  config.services["agreement.opening_balance"] = std::uint64_t{8};
  CHECK_THAT(problems_of(config), Contains("not both"));

  const std::string recorded = GENERATE("at2", "at2+approved", "at2-7", "at2-7+approved");
  REQUIRE(store::data_directory::open(config.data).value().record(store::purpose::type, recorded));
  config.services.erase("agreement.any_opening_balance");
  CHECK_THAT(problems_of(config),
             Contains(recorded.starts_with("at2-") ? "with --opening-balance 7" : "without"));
  config.services.erase("agreement.opening_balance");
  CHECK(problems_of(config).empty());
  config.services["agreement.approve_leaves"] = std::vector<std::string>{"x"};
  CHECK((problems_of(config).find("this group is open") == std::string::npos) ==
        recorded.ends_with("+approved"));
}

TEST_CASE("check of a start: a directory in use must fit network, type and key", "[unit][config]") {
  const test::scratch_folder folder;
  node_config config;
  config.data = folder.path() / "data";
  const auto in_use = store::data_directory::open(config.data).value();
  REQUIRE(in_use.record(store::purpose::network, "troupe"));
  REQUIRE(in_use.record(store::purpose::type, "orswot"));
  CHECK(problems_of(config).empty());

  SECTION("network") {
    config.network = "other";
    CHECK_THAT(problems_of(config), Contains("it holds data of the network troupe, not other"));
  }
  SECTION("type") {
    config.services = {{"agreement.type", std::string{"tree"}}};
    CHECK_THAT(problems_of(config), Contains("it holds data of the type orswot, not tree"));
  }
  SECTION("key") {
    config.key = "../other.key";
    CHECK_THAT(problems_of(config), Contains("other.key cannot be used"));
    REQUIRE(store::write_key_file(folder.path() / "other.key", key_pair::generate()));
    CHECK_THAT(problems_of(config), Contains("not to the given key"));
  }
}

std::string order_problem(const std::vector<std::string>& names) {
  std::vector<service> all;
  all.reserve(names.size());
  for (const auto& name : names)
    all.push_back({name, {}, nullptr});
  const auto checked = check_start({}, all);
  return checked.empty() ? "" : checked.front().text;
}

TEST_CASE("services: one that would miss another one is refused", "[services]") {
  CHECK(order_problem({"pubsub", "broadcast", "agreement", "overlay", "blocks", "chunks"}).empty());
  CHECK(order_problem({"blocks"}).empty());
  CHECK(order_problem({"broadcast"}).starts_with("service broadcast uses pubsub"));
  CHECK(order_problem({"broadcast", "pubsub"}).starts_with("service broadcast uses pubsub"));
  CHECK(order_problem({"chunks"}).starts_with("service chunks uses overlay"));
  CHECK(order_problem({"blocks", "overlay"}).starts_with("service blocks uses overlay"));
  CHECK(order_problem({"blocks", "agreement"}).starts_with("service blocks uses agreement"));
}

} // namespace check_start_test
