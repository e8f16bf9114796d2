// SPDX-License-Identifier: BSD-3-Clause
#include "node/repl/repl_command.hpp"

#include "node/repl/line_source.hpp"

#include <catch2/catch.hpp>

namespace repl_command_test {

using namespace troupe;
using lines = std::vector<std::string>;

namespace {

/// `say [<name>] <number>`, as a service would declare it.
console_command say() {
  console_command made{"say", "help: say <word> [<n>]", "say it"};
  made.arguments = {console_command::argument::text, console_command::argument::number};
  made.arguments_min = 1;
  return made;
}

std::string refused(const console_command& what, const lines& words) {
  const auto outcome = repl::arguments_of(what, words);
  REQUIRE_FALSE(outcome);
  return outcome.error().text;
}

} // namespace

TEST_CASE("repl: a line is split into words, and empty lines and comments have none", "[unit][repl]") {
  REQUIRE(repl::words_of("  peer   1.2.3.4:5\t\r") == lines{"peer", "1.2.3.4:5"});
  for (const auto* line : {"", "   ", "\t", "# a remark", "\r"})
    REQUIRE(repl::words_of(line) == lines{});
  REQUIRE(repl::words_of(std::string(repl::line_source::line_size_max + 1, 'x')).error().text ==
          "a line is longer than 65536 bytes: nothing of it was run");
}

TEST_CASE("repl: a line may have a byte order mark, but must be UTF-8", "[unit][repl]") {
  CHECK(repl::words_of("\ufeffpeers") == lines{"peers"});
  CHECK(repl::words_of("\ufeff# a remark") == lines{});
  CHECK_THAT(repl::words_of({"#\0 \0", 4}).error().text, Catch::Contains("UTF-16"));
}

TEST_CASE("repl: a command is found in capitals, unless another has that name", "[unit][repl]") {
  const std::vector<console_command> commands{say(), {"Say", "", ""}};
  CHECK(repl::find_command(commands, "SAY") == &commands.front());
  CHECK(repl::find_command(commands, "Say") == &commands.back());
  CHECK_FALSE(repl::find_command(commands, "sa"));
}

TEST_CASE("repl: words that a command leaves out are named", "[unit][repl]") {
  auto command = say();
  command.ignores_more = true;
  CHECK_FALSE(repl::surplus_warning(command, {"say", "a", "1"}));
  CHECK(repl::surplus_warning(command, {"say", "a", "1", "b"}).value() ==
        "[REPL] too many arguments: say runs without 'b'");
}

TEST_CASE("repl: invalid arguments print the usage", "[unit][repl]") {
  REQUIRE(repl::arguments_of(say(), {"say", "a"}) == lines{"a"});
  REQUIRE(repl::arguments_of(say(), {"say", "a", "5"}) == lines{"a", "5"});
  REQUIRE(refused(say(), {"say"}) == "help: say <word> [<n>]");
  REQUIRE(refused(say(), {"say", "a", "5", "6"}) == "help: say <word> [<n>]");
}

TEST_CASE("repl: a command may ignore additional arguments", "[unit][repl]") {
  auto lenient = say();
  lenient.ignores_more = true;
  REQUIRE(repl::arguments_of(lenient, {"say", "a", "5", "6"}) == lines{"a", "5"});
}

TEST_CASE("repl: a last argument may take the rest of the line", "[unit][repl]") {
  auto talkative = say();
  talkative.arguments = {console_command::argument::text, console_command::argument::rest};
  REQUIRE(repl::arguments_of(talkative, {"say", "a", "b", "c", "d"}) == lines{"a", "b c d"});
}

TEST_CASE("repl: numbers are unsigned and have 64 bits", "[unit][repl]") {
  REQUIRE(repl::arguments_of(say(), {"say", "a", "18446744073709551615"}));
  for (const auto* word : {"18446744073709551616", "-1", "three", "3x"})
    REQUIRE(refused(say(), {"say", "a", word}) == "[REPL] bad arg: '" + std::string{word} + "'");
}

TEST_CASE("repl: wait takes a condition with a word or a set and optional seconds", "[unit][repl]") {
  const auto order = [](std::string_view line) { return repl::wait_in(line).value(); };
  REQUIRE(order("wait peers 2").condition == "peers");
  REQUIRE(order("wait peers 2").argument == "2");
  REQUIRE(order("wait peers 2").limit == std::chrono::seconds{10});
  REQUIRE(order("wait voting 3 60").limit == std::chrono::seconds{60});
  REQUIRE(order("wait read {}").argument == "{}");
  REQUIRE(order("wait read {3, 1} 5").argument == "{3, 1}");
  REQUIRE(order("wait read {3, 1} 5").limit == std::chrono::seconds{5});
  for (const auto* line : {"wait", "wait peers", "wait read {3", "wait peers 2 x", "wait peers 2 3 4",
                           "wait peers 2 99999999999", "wait read 3 {4}"})
    REQUIRE_FALSE(repl::wait_in(line));
}

TEST_CASE("repl: control characters and long words are not printed", "[unit][repl]") {
  REQUIRE(repl::shown("\x1b[2J") == "?[2J");
  REQUIRE(repl::shown(std::string(100, 'x')) == std::string(64, 'x') + "...");
}

} // namespace repl_command_test
