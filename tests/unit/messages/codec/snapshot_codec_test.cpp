// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/snapshot_codec.hpp"

#include "messages/types/flat.hpp"
#include "tests/support/machine_driver.hpp"
#include "wire/snapshot_generated.h"

#include <catch2/catch.hpp>

namespace snapshot_codec_test {

using namespace troupe;
using namespace troupe::snapshot;

namespace {

const peer_id anna = test::actor_number(1);
const peer_id bert = test::actor_number(2);
const snapshot_id first{anna, 1'797'724'800'000'000};

template <class Table>
auto decoded(const message& what) {
  const auto frame = encode(what);
  const auto prefix = frame_prefix(frame_numbered);
  const auto table = flat<Table>::adopt(frame, frame->data() + prefix, frame->size() - prefix);
  REQUIRE(table);
  return decode(**table);
}

} // namespace

TEST_CASE("snapshot codec: markers survive encoding, and have a limited number of members",
          "[unit][messages]") {
  marker sent{first, keys_of(std::vector{anna, bert})};
  const auto same = decoded<wire::SnapshotMarker>(sent);
  REQUIRE(same);
  CHECK(same->id == first);
  CHECK(same->members == sent.members);
  sent.members.assign(members_max, 7);
  CHECK(decoded<wire::SnapshotMarker>(sent));
  sent.members.push_back(7);
  CHECK_FALSE(decoded<wire::SnapshotMarker>(sent));
  CHECK_FALSE(decoded<wire::SnapshotMarker>(marker{first, {2, 1}}));
}

TEST_CASE("snapshot codec: reports survive encoding", "[unit][messages]") {
  const channel from_bert{bert, 77,    4,
                          7,    1'200, {{8, 900, 1'100, 25, "transfer 25"}, {9, 950, 1'150, -3, ""}}};
  saved bank{"bank", R"({"balance": 998})", 1'000, 66, 998, 1'000, {{1, 5}, {2, 6}}, {from_bert}};
  const auto same = decoded<wire::SnapshotReport>(node_report{first, {bank, {"echo"}}});
  REQUIRE(same);
  REQUIRE(same->services.size() == 2);
  const auto& what = same->services[0];
  CHECK(what.service == "bank");
  CHECK(what.state == bank.state);
  CHECK(what.saved_us == 1'000);
  CHECK(what.run == 66);
  CHECK(what.balance == 998);
  CHECK(what.deposits == 1'000);
  CHECK(what.clock == bank.clock);
  REQUIRE(what.channels.size() == 1);
  const auto& from = what.channels[0];
  CHECK(from.peer == bert);
  CHECK(from.run == 77);
  CHECK(from.sent == 4);
  CHECK(from.received == 7);
  CHECK(from.marker_us == 1'200);
  REQUIRE(from.in_flight.size() == 2);
  CHECK(from.in_flight[0].text == "transfer 25");
  CHECK(from.in_flight[1].number == 9);
  CHECK(from.in_flight[1].amount == -3);

  bank.service.assign(service_name_max + 1, 'x');
  CHECK_FALSE(decoded<wire::SnapshotReport>(node_report{first, {bank}}));
  bank.service = "bank";
  bank.channels.assign(members_max + 1, from_bert);
  CHECK_FALSE(decoded<wire::SnapshotReport>(node_report{first, {bank}}));
  CHECK_FALSE(decoded<wire::SnapshotReport>(node_report{first, std::vector<saved>(services_max + 1)}));
}

TEST_CASE("snapshot codec: the largest report fits into a frame", "[unit][messages]") {
  saved most{"bank"};
  most.channels.assign(members_max, {bert});
  while (size_of(most) < 100'000)
    most.channels[0].in_flight.push_back({1, 2, 3, 4, "x"});
  CHECK(encode(node_report{first, {most}})->size() <= size_of(most) + 4096);
}

TEST_CASE("snapshot codec: a small frame cannot grow into a large report", "[unit][messages]") {
  flatbuffers::FlatBufferBuilder on;
  const std::vector<wire::SnapshotMessage> messages(10'000, wire::SnapshotMessage{1, 2, 3, 4, 0});
  const wire::SnapshotPeer peer{};
  const auto channel =
    wire::CreateSnapshotChannel(on, &peer, 1, 1, 1, 1, on.CreateVectorOfStructs(messages), 0);
  const auto name = on.CreateString("bank");
  const auto channels = on.CreateVector(std::vector(members_max, channel)); // all refer to the same one
  const auto service = wire::CreateSnapshotService(on, name, name, 0, 1, 0, 0, 0, channels);
  const wire::SnapshotId id{};
  on.Finish(wire::CreateSnapshotReport(on, &id, on.CreateVector(std::vector(services_max, service))));
  CHECK(on.GetSize() < 500'000);
  CHECK_FALSE(decode(*flatbuffers::GetRoot<wire::SnapshotReport>(on.GetBufferPointer())));
}

TEST_CASE("snapshot codec: a long reason is cut", "[unit][messages]") {
  CHECK(decoded<wire::SnapshotAbort>(aborted{first, std::string(2'000, 'x')})->why.size() == why_max);
  CHECK(decoded<wire::SnapshotAcknowledgement>(acknowledgement{first})->id == first);
}

} // namespace snapshot_codec_test
