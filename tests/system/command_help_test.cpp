// SPDX-License-Identifier: BSD-3-Clause
// Completion in shells, and manual pages.
#include "tests/support/scratch_folder.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/source_tree.hpp"

#include <catch2/catch.hpp>

#include <filesystem>

namespace command_help_test {

using namespace troupe;

namespace {

/// The words that bash offers for a line that begins like this.
std::string completed(const std::string& line) {
  const auto typed = std::string{TROUPE_BINARY " "} + line;
  return run({"bash", "-c",
              "source <(\"$0\" completion bash) && COMP_LINE=$1 COMP_POINT=${#1} && _troupe troupe \"${1##* "
              "}\" && "
              "echo \"${COMPREPLY[*]}\"",
              TROUPE_BINARY, typed})
    .output;
}

} // namespace

TEST_CASE("completion: bash offers commands, flags, values and files", "[system][help]") {
  CHECK(completed("clu") == "cluster\n");
  CHECK(completed("cluster dr") == "drain\n");
  CHECK(completed("node --lo") == "--log\n");
  CHECK(completed("node --api 127.0.0.1:1 --log w") == "warn\n");
  CHECK(completed("lab run --mode ") == "sim local cluster\n");
  CHECK(completed("conform peer") == "peer-id\n");
  const auto file = in_source_tree("CONTRIBUTING.md");
  CHECK(completed("put --api 127.0.0.1:1 " + file.substr(0, file.size() - 4)) == file + "\n");
  CHECK(completed("nonsense --x ") == "\n");
}

TEST_CASE("completion: in bash, an escaped space does not end a word", "[system][help]") {
  CHECK(completed("lab run --mode a\\ --mode si") != "sim\n");
}

TEST_CASE("completion: the path of the program may begin with a tilde", "[system][help]") {
  const test::scratch_folder home;
  std::filesystem::create_symlink(TROUPE_BINARY, home.path() / "troupe");
  const auto offers = [&home](const std::string& shell, const std::string& commands) {
    const auto script = run({TROUPE_BINARY, "completion", shell}).output;
    return run({"env", "HOME=" + home.path().string(), shell, "-c", script + commands}).output;
  };
  const auto cluster = Catch::Matchers::Contains("cluster");
  CHECK_THAT(offers("bash", "COMP_LINE='~/troupe clu' COMP_POINT=12 _troupe; echo $COMPREPLY"), cluster);
  CHECK_THAT(offers("zsh", "_describe() { echo $found }; words=('~/troupe' clu); CURRENT=2 _troupe"),
             cluster);
  CHECK_THAT(offers("fish", "complete -C '~/troupe clu'"), cluster);
}

TEST_CASE("completion: the scripts are valid", "[system][help]") {
  for (const std::string shell : {"bash", "zsh", "fish"}) {
    const auto script = run({TROUPE_BINARY, "completion", shell});
    REQUIRE(script.code == 0);
    const auto checked = run({shell, "-n"}, script.output);
    INFO(shell << ": " << checked.output);
    CHECK((checked.code == 0 && checked.output.empty()));
  }
}

TEST_CASE("man: there is a page for each command, without warnings", "[system][help]") {
  const test::scratch_folder folder;
  REQUIRE(run({TROUPE_BINARY, "man", folder.path().string()}).output.empty());
  for (const std::string page : {"troupe.1", "troupe-node.1", "troupe-cluster.1", "troupe-put.1"})
    CHECK(std::filesystem::exists(folder.path() / page));
  REQUIRE(run({"man", "--version"}).code == 0);
  for (const auto& page : std::filesystem::directory_iterator{folder.path()}) {
    const auto shown =
      run({"sh", "-c", "LC_ALL=C.UTF-8 man --warnings -l \"$0\" 2>&1 > /dev/null", page.path()});
    INFO(page.path());
    CHECK(shown.output.empty());
  }
}

} // namespace command_help_test
