// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/completion.hpp"

#include <CLI/CLI.hpp>
#include <catch2/catch.hpp>

namespace completion_test {

using namespace troupe::cli;

namespace {

/// A program with one command of each kind.
struct program {
  CLI::App app{"", "troupe"};
  std::string text;
  std::vector<std::string> texts;
  bool flag = false;

  program() {
    auto* get = app.add_subcommand("get", "get a file");
    get->add_option("id", text)->type_name("ID");
    get->add_option("files", texts)->type_name("FILE");
    get->add_option("-m,--mode", text, "how")->type_name("MODE")->check(CLI::IsMember({"fast", "far"}));
    get->add_option("--into", text)->type_name("DIR");
    get->add_flag("--json", flag, "print JSON");
    get->add_flag("--secret", flag)->group("");
    auto* group = app.add_subcommand("group", "more");
    group->add_subcommand("go", "start");
    app.add_subcommand("ghost", "")->group("");
  }
  std::string operator()(const std::vector<std::string>& words) const { return completions(app, words); }
};

} // namespace

TEST_CASE("completion: commands and flags come with their help, but not hidden ones", "[unit][cli]") {
  const program offers;
  CHECK(offers({"g"}) == "get\tget a file\ngroup\tmore\n");
  CHECK(offers({"group", ""}) == "go\tstart\n");
  CHECK(offers({"get", "--j"}) == "--json\tprint JSON\n");
  CHECK(offers({"get", "--s"}).empty());
  CHECK(offers({}) == offers({""}));
}

TEST_CASE("completion: a value follows its flag or has its place", "[unit][cli]") {
  const program offers;
  CHECK(offers({"get", "--mode", "fas"}) == "fast\n");
  CHECK(offers({"get", "-m", ""}) == "fast\nfar\n");
  CHECK(offers({"get", "--into", ""}) == ":folders\n");
  CHECK(offers({"get", "--json", ""}).empty()); // an id
  CHECK(offers({"get", "--json", "7", ""}) == ":files\n");
  CHECK(offers({"get", "--mode", "fast", "7", "a", "b", ""}) == ":files\n");
  CHECK(offers({"nothing", "--known", ""}).empty());
}

} // namespace completion_test
