// SPDX-License-Identifier: BSD-3-Clause
#include "actors/folders/page_versions.hpp"

#include <catch2/catch.hpp>

namespace page_versions_test {

using namespace troupe;
using namespace troupe::folders;

browser with(const std::string& cookies, const std::string& name = "Firefox") {
  return browser::of({.method = "GET", .path = "/", .headers = {{"cookie", cookies}, {"user-agent", name}}});
}

TEST_CASE("page versions: a browser keeps the version of its page for a minute", "[unit][folders]") {
  const digest feed{1};
  page_versions versions;
  CHECK(versions.note_page(feed, with(""), 7, "seven", 1'000).starts_with("troupe-version=7;"));
  versions.note_page(feed, with(""), 8, "eight", 2'000);

  CHECK(versions.find(feed, with("theme=dark; troupe-version=7"), 61'000) == "seven");
  CHECK(versions.find(feed, with("theme=dark"), 61'000) == "eight");
  CHECK_FALSE(versions.find(feed, with("troupe-version=7"), 61'001));
  CHECK_FALSE(versions.find(feed, with("troupe-version=6"), 2'000));
  CHECK_FALSE(versions.find(feed, with("", "curl"), 2'000));
  CHECK_FALSE(versions.find(digest{2}, with("troupe-version=7"), 2'000));
}

} // namespace page_versions_test
