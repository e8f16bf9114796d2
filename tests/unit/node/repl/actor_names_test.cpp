// SPDX-License-Identifier: BSD-3-Clause
#include "node/repl/actor_names.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/keys.hpp"

#include <catch2/catch.hpp>

namespace actor_names_test {

using namespace troupe;

namespace {

peer_id with_key(std::initializer_list<std::uint8_t> first_bytes) {
  std::array<std::uint8_t, 32> key{};
  std::copy(first_bytes.begin(), first_bytes.end(), key.begin());
  return public_key::from_ed25519(key).id();
}

} // namespace

TEST_CASE("actor names: me is this node", "[unit][repl]") {
  const auto self = with_key({1});
  REQUIRE(*repl::resolve("me", self, {self}) == self);
}

TEST_CASE("actor names: a prefix of one peer finds it", "[unit][repl]") {
  const auto a = with_key({0x87, 0x7d, 0xca});
  const auto b = with_key({0x34, 0x97, 0xd6});
  REQUIRE(*repl::resolve("i:877dca", a, {a, b}) == a);
  REQUIRE(*repl::resolve("i:3", a, {a, b}) == b);
  REQUIRE(*repl::resolve(to_base58(b), a, {a, b}) == b);
}

TEST_CASE("actor names: an id can be written as in the help texts", "[unit][repl]") {
  const auto a = with_key({0x87, 0x7d, 0xca});
  const auto b = with_key({0x34, 0x97, 0xd6});
  REQUIRE(*repl::resolve("id:877dca", a, {a, b}) == a);
  REQUIRE(*repl::resolve("id:3", a, {a, b}) == b);
  REQUIRE(*repl::resolve("ID:3497D6", a, {a, b}) == b);
  REQUIRE_FALSE(repl::resolve("id:ff", a, {a, b}));
}

TEST_CASE("actor names: a name without a match is refused", "[unit][repl]") {
  const auto a = with_key({1});
  for (const auto* unknown : {"i:ff", "", "0c8b"}) {
    const auto text = repl::resolve(unknown, a, {a}).error().text;
    CHECK(text.starts_with("No actors with that actor id"));
    CHECK(text.find("12D3KooW..") != std::string::npos); // what to give instead
  }
}

TEST_CASE("actor names: what a node tells of its peers is enough to find a whole id", "[unit][repl]") {
  const auto a = with_key({0x87, 0x7d, 0xca});
  const auto b = with_key({0x34, 0x97, 0xd6});
  const auto stranger = to_base58(with_key({0x55}));
  const std::vector<peer_status> known{{to_base58(a), "", "", true, false, false, "", {}},
                                       {to_base58(b), "", "", false, true, true, "", {}}};
  CHECK(repl::resolve("me", known).value() == to_base58(a));
  CHECK(repl::resolve("i:3497d6", known).value() == to_base58(b));
  CHECK(repl::resolve(stranger, known).value() == stranger);
  CHECK_FALSE(repl::resolve("i:55", known));
}

TEST_CASE("actor names: an ambiguous prefix lists all matches in one line", "[unit][repl]") {
  const auto a = with_key({0x87, 1});
  const auto b = with_key({0x87, 2});
  const auto text = repl::resolve("i:87", a, {a, b}).error().text;
  REQUIRE(text.starts_with("Ambiguous actor id, more than one actor matches: i:8701"));
  REQUIRE(text.find("i:8702") != std::string::npos);
  REQUIRE(text.find('\n') == std::string::npos);
}

TEST_CASE("actor names: keys with the same first three bytes can be given with a longer prefix",
          "[unit][repl]") {
  const auto a = with_key({0x87, 0x7d, 0xca, 1});
  const auto b = with_key({0x87, 0x7d, 0xca, 2});
  REQUIRE_FALSE(repl::resolve("i:877dca", a, {a, b}));
  REQUIRE(*repl::resolve("i:877dca02", a, {a, b}) == b);
  REQUIRE(*repl::resolve(repl::full_name(a), b, {a, b}) == a);
}

} // namespace actor_names_test
