// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/types/simple_data_type.hpp"

#include "tests/support/machine_driver.hpp"
#include "tests/support/tally.hpp"
#include "tests/support/typed_group.hpp"

#include <catch2/catch.hpp>

namespace simple_data_type_test {

using namespace troupe;
using namespace troupe::test;

namespace {

const auto a = actor_number(0);
const bytes add_3{'c', 1, 3, 0, 'a', 'd', 'd', 1, 0, '3'};

} // namespace

TEST_CASE("simple type: all replicas carry out all commands", "[unit][datatype]") {
  typed_group group{3, [] { return std::make_unique<tally>(); }};
  REQUIRE(group.execute(0, {"add", {"3"}}).empty());
  REQUIRE(group.execute(1, {"add", {"4"}}).empty());
  REQUIRE(group.execute(1, {"add", {"5"}}).empty());
  group.deliver_all();
  REQUIRE(group.agrees());
  REQUIRE(group.at(2).read() == "12");
}

TEST_CASE("simple type: an operation is its command", "[unit][datatype]") {
  const tally type;
  REQUIRE(type.look_ahead(a)->prepare({"add", {"3"}}) == add_3);
  REQUIRE(describe_command(add_3) == "add(3)");
  REQUIRE(describe_command({}) == "Malformed");
}

TEST_CASE("simple type: every refusal has its name", "[unit][datatype]") {
  const tally type;
  const auto judge = type.look_ahead(a);
  REQUIRE(judge->prepare({"steal"}).error() == "UnknownAction");
  REQUIRE(judge->prepare({"add", {"many"}}).error() == "UnknownAction");
  REQUIRE(judge->prepare({"add", std::vector<std::string>(17, "1")}).error() == "CommandTooLong");
  REQUIRE(judge->prepare({"add", {std::string(65'533, '1')}}).error() == "CommandTooLong");
}

TEST_CASE("simple type: what is no command of the type changes nothing", "[unit][datatype]") {
  tally type;
  type.apply(a, add_3);
  auto longer = add_3;
  longer.push_back(0);
  auto foreign = add_3;
  foreign[0] = 'r';
  auto unknown = add_3;
  unknown.back() = 'x';
  require_unmoved(type, a, {{}, {'c'}, {'c', 0, 0, 0}, bytes(4, 'c'), longer, foreign, unknown});
}

TEST_CASE("simple type: the value is saved and loaded", "[unit][datatype]") {
  tally full;
  full.apply(a, add_3);
  tally fresh;
  REQUIRE(fresh.load(full.save()));
  REQUIRE(fresh.read() == "3");
  REQUIRE(fresh.save() == full.save());
}

} // namespace simple_data_type_test
