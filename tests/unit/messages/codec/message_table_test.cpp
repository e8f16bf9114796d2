// SPDX-License-Identifier: BSD-3-Clause
// The table from which a protocol gets its frame types.
#include "messages/codec/message_table.hpp"

#include "messages/codec/blocks_codec.hpp"
#include "messages/codec/chunks_codec.hpp"

#include <catch2/catch.hpp>

namespace message_table_test {

using namespace troupe;

struct first;
struct second;

constexpr auto table_with(std::uint16_t one, std::uint16_t other) {
  return message_table{message_row<flat<first>>{{one, "first"}},
                       message_row<batch<second>>{{other, "second"}}};
}

TEST_CASE("message table: knows the types of its own messages only", "[unit][messages]") {
  CHECK(table_with(5, 9).type_of<first>() == 5);
  CHECK(table_with(5, 9).type_of<second>() == 9);
  CHECK(table_with(5, 9).type_of<wire::BlocksWant>() == 0);
}

TEST_CASE("message table: finds a type that is used twice, also across tables", "[unit][messages]") {
  CHECK(has_unique_types(table_with(1, 2), table_with(3, 4)));
  CHECK_FALSE(has_unique_types(table_with(1, 1)));
  CHECK_FALSE(has_unique_types(table_with(1, 2), table_with(3, 3)));
  CHECK_FALSE(has_unique_types(table_with(1, 2), table_with(3, 4), table_with(5, 2)));
  CHECK(has_unique_types(blocks::exchange_messages, chunks::retrieval_messages, chunks::stream_messages));
}

} // namespace message_table_test
