// SPDX-License-Identifier: BSD-3-Clause
#include "actors/folders/link_check.hpp"

#include <catch2/catch.hpp>

namespace link_check_test {

using namespace troupe;
using namespace troupe::folders;

std::string problem_of(const std::string& target) {
  const link_map entries{{"a", {entry_kind::folder, ""}},
                         {"a/link", {entry_kind::link, target}},
                         {"a/top", {entry_kind::link, ".."}},
                         {"page", {entry_kind::file, ""}}};
  const auto works = check_link(entries, "a/link");
  return works ? "" : works.error().text;
}

TEST_CASE("link check: follows links as a reader does", "[unit][folders]") {
  for (const auto* target : {"../page", "top/a/./top//page", "..", "../a/"})
    CHECK(problem_of(target).empty());
  for (const auto* target : {"/etc/hosts", "../../site/page", "top/../page"})
    CHECK(problem_of(target).starts_with("leads out of the folder"));
  for (const auto* target : {"page", "../page/..", "../gone/../page"})
    CHECK(problem_of(target).starts_with("leads nowhere"));
  CHECK(problem_of("link") == "leads through too many links");
}

} // namespace link_check_test
