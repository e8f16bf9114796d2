// SPDX-License-Identifier: BSD-3-Clause
// The programs of the documentation are those of examples/, and print what the pages say. The commands of the
// pages are run by tests/docs.
#include "tools/process/child_process.hpp"
#include "tools/process/source_tree.hpp"

#include <catch2/catch.hpp>

#include <fstream>
#include <sstream>

namespace examples_test {

using namespace troupe;

namespace {

struct example {
  std::string page;
  std::string source;
  std::string output = {}; ///< empty: another test runs it
};

const example examples[] = {
  {"docs/guides/embedding.md", "first_node/main.cpp"},
  {"docs/guides/embedding.md", "counter/main.cpp"},
  {"docs/guides/embedding.md", "counter/visits.hpp"},
  {"docs/guides/embedding.md", "counter/counter_test.cpp"},
  {"docs/guides/embedding.md", "form_group.hpp"},
  {"docs/guides/own-protocols.md", "custom_protocol/main.cpp", "hello\n"},
  {"docs/guides/files.md", "files/main.cpp", "hello.txt: 18 bytes\n"},
  {"docs/guides/files.md", "chunks/main.cpp", "some file contents\n"},
  {"docs/guides/files.md", "site/main.cpp", "sunny\n"},
  {"docs/guides/messages.md", "chat/main.cpp"},
  {"docs/guides/testing.md", "protocol_under_faults/high_score_test.cpp"},
};

std::string text_of(const std::string& file) {
  std::ifstream in{troupe::in_source_tree(file)};
  std::stringstream all;
  all << in.rdbuf();
  return all.str();
}

} // namespace

TEST_CASE("examples: a page shows the program that is built", "[system][examples]") {
  for (const auto& each : examples) {
    INFO(each.source);
    const auto program = text_of("examples/" + each.source);
    const auto line = program.find("// ----\n");
    REQUIRE(line != std::string::npos);
    CHECK(text_of(each.page).find("```cpp\n" + program.substr(line + 8) + "```") != std::string::npos);
  }
}

TEST_CASE("examples: the programs print what the pages say", "[system][examples]") {
  for (const auto& each : examples) {
    INFO(each.source);
    if (each.output.empty())
      continue;
    const auto done = run({TROUPE_PROGRAMS "/" + each.source.substr(0, each.source.find('/'))});
    CHECK(done.code == 0);
    CHECK(done.output == each.output);
  }
}

} // namespace examples_test
