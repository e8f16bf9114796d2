// SPDX-License-Identifier: BSD-3-Clause
// A data type that an embedding program brings, on a real node.
#include "actors/agreement/agreement_interface.hpp"
#include "node/node.hpp"
#include "tests/support/scratch_folder.hpp"
#include "tests/support/tally.hpp"

#include <catch2/catch.hpp>

namespace own_type_test {

using namespace troupe;
using outcome = node::outcome;

namespace {

std::string total_of(const agreement::group& group) {
  return ask<expected<std::string, explained>>([&](auto done) { group.ask({"read"}, done); }).value();
}

} // namespace

TEST_CASE("own type: a node replicates it, and has it after a restart", "[system][types]") {
  const test::scratch_folder folder;
  node::options with;
  with.config.data = (folder.path() / "node").string();
  with.data_type = data_type_named<test::tally>("tally");
  {
    runtime threads;
    const auto self = node::start(threads, with).value();
    const agreement::group group{*self};
    CHECK(group.type() == "tally");
    REQUIRE(ask<outcome>([&](auto done) { group.trust(self->self(), done); }));
    const auto add = [&](const std::string& what) {
      return ask<outcome>([&](auto done) {
        group.execute({"add", {what}}, done, brb::answer_when::delivered);
      });
    };
    REQUIRE(add("3"));
    REQUIRE(add("4"));
    CHECK(add("many").error().text == "UnknownAction");
    CHECK(total_of(group) == "7");
  }
  {
    runtime threads;
    const auto again = node::start(threads, with).value();
    CHECK(total_of(agreement::group{*again}) == "7");
  }
  with.data_type.reset();
  runtime threads;
  CHECK_FALSE(node::start(threads, with)); // the folder belongs to a group of another type
}

} // namespace own_type_test
