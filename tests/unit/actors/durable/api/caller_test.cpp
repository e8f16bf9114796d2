// SPDX-License-Identifier: BSD-3-Clause
// Callers, and calls as a subject in the test kit. tests/durable/public_test.py covers the port itself.
#include "actors/durable/api/test_bed.hpp"
#include "tests/unit/actors/durable/shard/running_shard.hpp"

namespace caller_test {

using namespace shard_fixture;

TEST_CASE("caller: no two subjects own the same key", "[unit][durable]") {
  const std::vector<durable::caller> all{{"a"}, {"a/b"}, {"a%2Fb"}, {"%61"}, {"a.b@c"}, {"é"}, {"%"}};
  for (const auto& owner : all)
    for (const auto& other : all)
      for (const auto* rest : {"", "/", "/b"})
        CHECK(other.owns(owner.key() + rest) == (&owner == &other));
  CHECK(all[4].key() == "a.b%40c");
  CHECK_FALSE(durable::caller{}.owns("/a"));
}

TEST_CASE("caller: claims are texts, lists or scopes", "[unit][durable]") {
  const durable::caller ada{
    "ada",
    R"({"scope": "read write", "group": "former admin", "https://a/b": 7, "realm": {"roles": ["admin"]}})"};
  CHECK((ada.has("scope", "write") && ada.has("/realm/roles", "admin") && ada.has("group", "former admin")));
  CHECK_FALSE((ada.has("scope", "rea") || ada.has("group", "admin") || ada.has("none", "")));
  CHECK((ada.claim("https://a/b") == "7" && ada.claim("/none/0").empty() &&
         durable::caller::none().claim("a").empty()));
}

struct greeter : adder {
  using takes = messages<NoteT, PeekT>;
  using opens = messages<PeekT>;
  using adder::on;
  static bool allows(const durable::caller& who, std::string_view key) { return who.owns(key); }
  NoteT on(const PeekT&, turn& current) const {
    return {current.caller().subject, current.caller().is_public() ? 1 : 0};
  }
};

TEST_CASE("caller: the test kit applies opens and allows", "[unit][durable]") {
  troupe::test::actor<greeter> one{"ada"};
  CHECK(one.as({"ada"}).call(PeekT{}).text == "ada");
  CHECK_THROWS_AS(one.call(NoteT{}), refused);
  CHECK_THROWS_AS(one.as({"bob"}).call(PeekT{}), refused);
  CHECK(one.receive(PeekT{}, {"adder", "b"}).number == 0);
  CHECK(one.as(durable::caller::none()).call(PeekT{}).number == 0);
}

} // namespace caller_test
