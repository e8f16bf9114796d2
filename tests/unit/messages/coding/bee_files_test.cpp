// SPDX-License-Identifier: BSD-3-Clause
// Files have the same addresses as in Swarm. The fixture has the expected values from the tests of Bee
// (github.com/ethersphere/bee, The Swarm Authors, BSD-3-Clause), each with its source.
#include "messages/codec/hex.hpp"
#include "messages/coding/file_tree.hpp"

#include <boost/json.hpp>
#include <catch2/catch.hpp>

#include <fstream>
#include <sstream>

namespace bee_files_test {

using namespace troupe;

/// Returns how many files it has checked.
std::size_t check_files(bool large) {
  std::stringstream text;
  text << std::ifstream{std::string{TROUPE_FIXTURES} + "/bee-files.json"}.rdbuf();
  const auto known = boost::json::parse(text.str());
  std::size_t checked = 0;
  for (const auto& file : known.at("vectors").as_array()) {
    const auto size = file.at("size").to_number<std::size_t>();
    if ((size > 1'000'000) != large)
      continue;
    bytes content(size);
    for (std::size_t i = 0; i < size; ++i)
      content[i] = static_cast<std::uint8_t>(i % 255);
    if (file.at("generator") == "text")
      content = to_bytes(as_bytes(file.at("text").as_string().c_str()));
    chunks::file_splitter cut{[](const digest&, const bytes&) {}};
    cut.add(content);
    CAPTURE(size);
    CHECK(to_hex(cut.finish()) == file.at("expected").as_string().c_str());
    ++checked;
  }
  return checked;
}

TEST_CASE("bee files: small files have the addresses that Bee gives them", "[unit][chunks]") {
  CHECK(check_files(false) == 21);
}

TEST_CASE("bee files: so have files of 64 MiB, whose trees get another level", "[.large][chunks]") {
  CHECK(check_files(true) == 2);
}

} // namespace bee_files_test
