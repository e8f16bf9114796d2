// SPDX-License-Identifier: BSD-3-Clause
// What a peer_context with a price does besides serving.
#include "actors/blocks/peer_context.hpp"
#include "tests/support/only_frame.hpp"

#include <catch2/catch.hpp>

namespace priced_context_test {

using namespace troupe;
using namespace troupe::blocks;

// GCC 14 cannot evaluate this frame type if its first use is a comparison within a template.
constexpr auto refusal_type = frame_type_v<wire::BlocksRefusal>;

struct selling {
  peer_context machine{2};

  /// Returns the effects that are about money.
  std::string give(const auto& input) {
    machine.handle(input, {});
    std::string told;
    while (const auto effect = machine.poll())
      if (std::holds_alternative<peer_context::reserve>(*effect))
        told += "reserve;";
      else if (std::holds_alternative<peer_context::read_part>(*effect))
        told += "read;";
      else if (const auto* unsent = std::get_if<peer_context::release>(&*effect))
        told += "sent " + std::to_string(part_size - unsent->bytes) + ";";
      else if (const auto* sent = std::get_if<peer_context::send>(&*effect);
               sent && frames_in(sent->what).items.at(0).type == refusal_type)
        told += "refuse " + std::to_string(test::only_frame<wire::BlocksRefusal>(sent->what)->why()) + ";";
    return told;
  }
  std::string request(std::uint32_t parts, std::uint64_t price) {
    give(peer_context::credit{12U << 20});
    return give(test::only_frame<wire::BlocksGet>(get_frame({}, {{0, parts}}, price)));
  }
};

TEST_CASE("a seller refuses other prices and buyers without credit", "[payments]") {
  selling seller;
  CHECK(seller.request(1, 0) == "refuse 1;");
  CHECK(seller.request(1, 1) == "refuse 3;");
  CHECK(seller.request(1, 2) == "reserve;");
  CHECK(seller.give(peer_context::reserved{false}) == "refuse 3;");
}

TEST_CASE("only bytes that were sent use up an allowance", "[payments]") {
  selling seller;
  CHECK(seller.request(3, 2) == "reserve;reserve;reserve;");
  CHECK(seller.give(peer_context::reserved{true}) == "read;");
  CHECK(seller.give(peer_context::reserved{true}) == "read;");
  CHECK(seller.give(peer_context::part_read{{}, 0, file_part{bytes(7), {}}}) == "sent 7;");
  seller.give(test::only_frame<wire::BlocksCancel>(cancel_frame({})));
  CHECK(seller.give(peer_context::part_read{{}, 1, file_part{bytes(7), {}}}) == "sent 0;");
  CHECK(seller.give(peer_context::reserved{true}) == "sent 0;");
}

} // namespace priced_context_test
