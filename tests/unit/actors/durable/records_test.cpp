// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/records.hpp"

#include "actors/durable/store/record_builder.hpp"

#include <catch2/catch.hpp>

namespace records_test {

using namespace troupe;
using namespace troupe::durable;

std::optional<head_record> head_with(const bytes& senders,
                                     const std::vector<wire::DurableReceived>& old = {}) {
  record_builder out;
  const auto packed = out.CreateVector(senders);
  const auto structs = out.CreateVectorOfStructs(old);
  wire::DurableHeadBuilder head{out};
  head.add_senders(packed);
  head.add_received(structs);
  return decode<head_record>(out.finish(head.Finish()));
}

TEST_CASE("head: stays small when all shards have sent messages", "[unit][durable]") {
  head_record head{.received = {{3, 0}, {4, std::uint64_t{1} << 62U}, {UINT16_MAX, 1}}};
  CHECK(decode<head_record>(encode(head)).value().received == head.received);
  for (shard_id sender = 0; sender < 256; ++sender)
    head.received[sender] = 1'000U + sender;
  CHECK(decode<head_record>(encode(head)).value().received == head.received);
  CHECK(encode(head).size() < 1'000);
}

TEST_CASE("head: has the senders that the release 0.4.0 has written", "[unit][durable]") {
  CHECK(head_with({}, {{70, 2}, {9, 255}}).value().received ==
        decltype(head_record::received){{2, 70}, {255, 9}});
}

TEST_CASE("head: is damaged if its senders are malformed", "[unit][durable]") {
  CHECK(head_with({1, 5}));
  CHECK_FALSE(head_with({1}));
  CHECK_FALSE(head_with({1, 0x85}));
  CHECK_FALSE(head_with({0xff, 0xff, 3, 5, 1, 5}));
}

} // namespace records_test
