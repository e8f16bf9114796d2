// SPDX-License-Identifier: BSD-3-Clause
// The signed records that simulated nodes share.
#include "tools/lab/venue/sim_venue.hpp"

#include <catch2/catch.hpp>

namespace troupe::lab::sim_venue_test {

TEST_CASE("sim venue: nodes share valid records, up to a limit", "[lab][overlay]") {
  sim_venue venue{random_stream{1}, {}, std::make_shared<census>()};
  const auto envelope = make_signed_peer_record(key_pair::from_seed(std::array<std::uint8_t, 32>{1}), 1, {});
  const auto first = venue.open_record(envelope).value();
  CHECK(venue.open_record(envelope).value() == first);
  auto forged = envelope;
  forged.back() ^= 1;
  CHECK_FALSE(venue.open_record(forged));

  const auto other = key_pair::from_seed(std::array<std::uint8_t, 32>{2});
  for (std::uint64_t number = 1; number <= sim_venue::records_max; ++number)
    REQUIRE(venue.open_record(make_signed_peer_record(other, number, {})));
  CHECK(first.use_count() == 1);
  CHECK(venue.open_record(envelope).value()->who == first->who);
}

} // namespace troupe::lab::sim_venue_test
