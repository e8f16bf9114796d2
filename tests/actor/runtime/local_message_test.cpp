// SPDX-License-Identifier: BSD-3-Clause
// Messages that never leave the process behave like CAF's own.
#include "actors/runtime/shell/spawn.hpp"

#include "tests/support/stage.hpp"

#include <caf/scoped_actor.hpp>
#include <catch2/catch.hpp>

namespace local_message_test {

using namespace troupe;

struct parcel {
  std::shared_ptr<int> content;
};
using parcel_taker = handle<answers<int, parcel>>;

caf::mailbox_element_ptr message_with(parcel first, const std::string& second) {
  return local_message::make(
    nullptr, caf::make_message_id(),
    {local_message::pass<parcel>(first), local_message::pass<const std::string&>(second)});
}

TEST_CASE("local message: it owns its parts, and has the types of CAF's message", "[actor][runtime]") {
  const auto content = std::make_shared<int>(7);
  const std::string text(100, 'x');
  auto element = message_with({content}, text);
  CHECK(content.use_count() == 2);
  REQUIRE(element->content().match_elements<parcel, std::string>());
  CHECK(element->content().type_token() == caf::make_message(parcel{}, text).type_token());
  CHECK(element->content().get_as<std::string>(1) == text);
  CHECK_THAT(element->content().stringify(), Catch::Contains("parcel"));
  element.reset();
  CHECK(content.use_count() == 1);
}

TEST_CASE("local message: copies are independent of each other", "[actor][runtime]") {
  const auto content = std::make_shared<int>(7);
  auto element = message_with({content}, "first");
  const auto copied = element->copy_content_to_message();
  const auto moved = element->move_content_to_message();
  element.reset();
  CHECK(content.use_count() == 3);

  auto changed = moved;
  changed.get_mutable_as<std::string>(1) = "second";
  const auto part_by_part = caf::message::copy(changed.content());
  changed = {};
  CHECK(copied.get_as<std::string>(1) == "first");
  CHECK(moved.get_as<std::string>(1) == "first");
  REQUIRE(part_by_part.match_elements<parcel, std::string>());
  CHECK(part_by_part.get_as<parcel>(0).content == content);
  CHECK(part_by_part.get_as<std::string>(1) == "second");
}

TEST_CASE("local message: a request to nobody is answered with an error", "[actor][runtime]") {
  test::stage stage;
  const caf::scoped_actor self{stage.system()};
  caf::error failure;
  request(self.ptr(), parcel_taker{}, std::chrono::seconds{1}, parcel{})
    .receive([](int) { FAIL("nobody can have answered"); },
             [&](const caf::error& error) { failure = error; });
  CHECK(failure == caf::sec::invalid_argument);
}

} // namespace local_message_test
