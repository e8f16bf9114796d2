// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/key_in_text.hpp"

#include <catch2/catch.hpp>

namespace key_in_text_test {

using namespace troupe;

const std::string key(64, 'c');

TEST_CASE("key in text: is found however the address was typed", "[unit][folders]") {
  const auto address = GENERATE(std::string(64, 'a'), std::string{"zDvZRwzm"});
  CHECK(with_keys_hidden(address + "#" + key) == address + "#KEY");
  CHECK(with_keys_hidden(address + "/a b.txt#" + key + "\r") == address + "/a b.txt#KEY\r");
  CHECK(with_keys_hidden(address + "/#" + key.substr(1) + "/x") == address + "/#KEY/x");
  CHECK(with_keys_hidden("http://host/" + address + "%23" + key) == "http://host/" + address + "%KEY");
  CHECK(key_in(address + "#" + key + " and " + address + "#" + key) == key);
  CHECK(key_in(with_keys_hidden(address + "#" + key + " and " + address + "#" + key)).empty());
}

TEST_CASE("key in text: other hashes are no keys", "[unit][folders]") {
  CHECK(key_in("").empty());
  CHECK(key_in("build #" + key).empty());
  CHECK(key_in(key + " " + key).empty());
  CHECK(key_in(key + "/page.html#" + std::string(40, 'd')).empty());
}

} // namespace key_in_text_test
