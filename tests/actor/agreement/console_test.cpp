// SPDX-License-Identifier: BSD-3-Clause
// Checks which lines the console accepts for agreement's commands. No actor answers here.
#include "actors/agreement/agreement_interface.hpp"
#include "node/repl/repl_command.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <sstream>

namespace console_actor_test {

using namespace troupe;

namespace {

const std::vector<console_command>& commands_of(const std::string& type) {
  static std::map<std::string, std::vector<console_command>> all;
  if (!all.contains(type))
    all[type] = agreement::console_commands({}, agreement::group{service_links{}, {{}, type, nullptr}}, {}, {});
  return all[type];
}

/// The error of the line, or an empty text.
std::string refused(const std::string& line, const std::string& type = "orswot") {
  const auto words = repl::words_of(line).value();
  const auto& all = commands_of(type);
  const auto known = std::ranges::find(all, words.front(), &console_command::name);
  REQUIRE(known != all.end());
  const auto outcome = repl::arguments_of(*known, words);
  return outcome ? "" : outcome.error().text;
}

} // namespace

TEST_CASE("agreement: a wrong number of arguments prints the usage", "[actor][agreement]") {
  REQUIRE(refused("trust") == "help: trust id:8sdkgalsd | trust me");
  REQUIRE(refused("untrust") == "help: untrust id:8f4e");
  REQUIRE(refused("add") == "help: add <v>");
  REQUIRE(refused("remove 1 2") == "help: remove <v>");
  REQUIRE(refused("open") == "help: open <balance>");
  REQUIRE(refused("open x") == "[REPL] bad arg: 'x'");
  REQUIRE(refused("transfer me") == "help: transfer id:8f4e <amount>");
  REQUIRE(refused("transfer me -1") == "[REPL] bad arg: '-1'");
  REQUIRE(refused("balance me you") == "help: balance | balance id:8f4e | balance me");
  REQUIRE(refused("move a") == "help: move <child> <parent> [<meta>]");
  REQUIRE(refused("move a b c d") == "help: move <child> <parent> [<meta>]");
  REQUIRE(refused("show all") == "help: show expects no arguments");
  REQUIRE(refused("set two words") == "help: set <value>");
  REQUIRE(refused("get it") == "help: get expects no arguments");
}

TEST_CASE("agreement: retry, read and dbg ignore additional arguments", "[actor][agreement]") {
  for (const auto* line : {"read now", "retry all", "dbg x y", "balance", "move a b", "move a b c"})
    REQUIRE(refused(line).empty());
}

TEST_CASE("agreement: a command of another data type is refused with the type's name", "[actor][agreement]") {
  const auto answer = [](const std::string& name, const std::string& type) {
    const auto& all = commands_of(type);
    std::string got;
    std::ranges::find(all, name, &console_command::name)->run({"5"}, [&](const auto& told) {
      got = told ? "" : told.error().text;
    });
    return got;
  };
  REQUIRE(answer("open", "orswot") ==
          "[REPL] open is a command of --type at2, and this node runs --type orswot");
  REQUIRE(answer("add", "tree") ==
          "[REPL] add is a command of --type orswot, and this node runs --type tree");
}

TEST_CASE("agreement: a malformed set or number is an invalid condition", "[actor][agreement]") {
  const auto all = agreement::console_conditions(agreement::group{service_links{}, {}});
  for (const auto& [name, wanted] : std::vector<std::pair<std::string, std::string>>{
         {"voting", "x"}, {"voting", "-1"}, {"read", "3"}, {"read", "{a}"}, {"read", "{1 2x}"}}) {
    INFO(name << " " << wanted);
    bool malformed = false;
    std::ranges::find(all, name, &console_condition::name)->holds(wanted, [&](const auto& now) {
      malformed = !now;
    });
    CHECK(malformed);
  }
}

} // namespace console_actor_test
