// SPDX-License-Identifier: BSD-3-Clause
// `troupe put --only-hash` agrees with a real node.
#include "tests/system/api_node.hpp"

namespace only_hash_test {

using namespace troupe;
using namespace troupe::test;

namespace {

/// Returns the exit code of both.
int compare(const api_node& node, std::vector<std::string> words, const std::string& input = {}) {
  words.insert(words.begin(), "put");
  const auto stored = node.ask(words, input);
  words.insert(words.begin(), TROUPE_BINARY);
  words.insert(words.end(), {"--only-hash", "--api", "no node"});
  const auto hashed = run(words, input);
  INFO(stored.output << hashed.output);
  CHECK(hashed.code == stored.code);
  if (stored.code == 0)
    CHECK(hashed.output == stored.output);
  return hashed.code;
}

} // namespace

TEST_CASE("only-hash: files and pipes of each size, in both stores", "[system][files]") {
  const temporary_directory scratch;
  const api_node node{scratch.path() + "/node", ""};
  const auto file = scratch.path() + "/photo";
  for (const std::size_t size : {0u, 1u, 4'097u, 65'536u, 65'537u, 524'289u, 1'048'576u, 2'300'001u}) {
    INFO(size << " bytes");
    write_file(file, size, size);
    CHECK(compare(node, {file}) == (size == 0 ? 1 : 0));
    CHECK(compare(node, {"--json"}, text_of(file)) == (size == 0 ? 1 : 0));
    CHECK(compare(node, {"--overlay", "--copies", "0", file}) == 0);
    CHECK(compare(node, {"--overlay", "--copies", "0", "--json", "-"}, text_of(file)) == 0);
  }
}

TEST_CASE("only-hash: names and types that the node changes, drops or refuses", "[system][files]") {
  const temporary_directory scratch;
  const api_node node{scratch.path(), ""};
  const std::vector<std::string> texts{" a+b%20c&d/e ",
                                       "\t",
                                       "a\tb",
                                       "gr\xfc\xdf",
                                       "gr\u00fc\u00df",
                                       std::string(255, 'x'),
                                       std::string(256, 'x'),
                                       std::string(86, '\xff'), // too long when it is mended
                                       "text/plain; charset=utf-8",
                                       "application/octet-stream",
                                       " application/octet-stream\t",
                                       "Application/Octet-Stream",
                                       "application/octet-stream; a=b",
                                       "application/x-www-form-urlencoded; a=b",
                                       "Multipart/Form-Data; boundary=a"};
  for (const auto& text : texts)
    for (const auto* flag : {"--name", "--type"}) {
      INFO(flag << " " << text);
      compare(node, {flag, text}, "hello");
    }
  CHECK(compare(node, {"--name", "two\nlines"}, "hello") == 0);
}

} // namespace only_hash_test
