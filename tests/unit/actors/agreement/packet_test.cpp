// SPDX-License-Identifier: BSD-3-Clause
// Packets on their way through frames and back, and the lanes that they take.
#include "actors/agreement/packet.hpp"

#include "actors/agreement/broadcast/coded_payload.hpp"
#include "messages/codec/frame_writer.hpp"
#include "tests/support/machine_driver.hpp"

#include <catch2/catch.hpp>

namespace packet_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

const auto four = view_of(4);
const auto request = request_of(four, 0, 1, 1);
const auto proof = certificate_of(four, request, {0, 1, 2});

/// In the order of the variant.
std::vector<packet> one_of_each() {
  const auto& [gen, header, seal, payload] = *request;
  const auto other = request_of(four, 0, 1, 2);
  const auto& group = header.group;
  const delivered_vector vector{{header.source, 3}};
  const checkpoint_statement statement{group, gen, vector, digest{1}, 1};
  const auto vote = std::make_shared<const membership::signed_vote>(
    membership::make_proposal(cluster_network, group, generation{1}, actor_number(0),
                              {membership::change_kind::leave, actor_number(1)}));
  return {
    request,
    cut(header, seal, payload, 4)[1],
    echo_message{gen, header, seal},
    certificate_packet{proof},
    delivered_message{group, vector},
    anti_entropy_request{group, gen, vector, true},
    anti_entropy_page{group, {vote}, {proof}, true, {}},
    checkpoint_vote{statement, seal, true},
    std::make_shared<const checkpoint>(checkpoint{statement, {1}, {seal}}),
    state_request{digest{2}, 5},
    state_page{digest{2}, 5, {1, 2, 3}},
    equivocation{header, seal, other->header, other->seal},
    lock_query{group, header.source, generation{1}},
    std::make_shared<const lock_answer>(lock_answer{group, header.source, gen, 0, {{header, seal}}, {}, {}}),
    ids_query{group, 3, {1}},
    ids_page{{1}, {{{2}, {3}}}},
    vote,
    membership::consent_request{group, generation{1}, generation{2}},
    membership::consent_answer{group, membership::join_consent{generation{1}, generation{2}, seal}},
    membership::open_approvals{group,
                               {{{membership::change_kind::leave, test::actor_number(1)},
                                 test::actor_number(0),
                                 generation{1},
                                 generation{2},
                                 seal}}}};
}

bytes bytes_of(const frame& what) {
  return std::visit([](const auto& one) { return to_bytes(one.view()); }, what);
}

} // namespace

TEST_CASE("packet: all kinds come out of one chunk as they went in", "[unit][brb]") {
  const auto packets = one_of_each();
  REQUIRE(packets.size() == std::variant_size_v<packet>);
  std::vector<frame> frames;
  for (const auto& one : packets)
    frames.push_back(to_frame(one));
  const auto run = frames_in(write_frames(frames));
  REQUIRE(run.items.size() == frames.size());
  for (std::size_t kind = 0; kind < frames.size(); ++kind) {
    INFO("kind " << kind);
    const auto read = read_frame(run, run.items[kind]);
    REQUIRE(read);
    const auto back = to_packet(*read, cluster_network);
    REQUIRE(back);
    CHECK(back->index() == kind);
    CHECK(bytes_of(to_frame(*back)) == bytes_of(frames[kind]));
  }
}

TEST_CASE("packet: a certificate can leave its payload behind", "[unit][brb]") {
  const auto back = to_packet(to_frame(certificate_packet{proof, false}), cluster_network);
  REQUIRE(back);
  const auto& got = *std::get<certificate_packet>(*back).what;
  CHECK(got.payload.empty());
  CHECK(got.header == proof->header);
  CHECK(got.seals == proof->seals);
}

TEST_CASE("packet: a frame with wrong content gives the error of its codec", "[unit][brb]") {
  auto wrong = *request;
  wrong.payload[0] ^= 1;
  CHECK(to_packet(encode(wrong), cluster_network).error() == agreement_codec_errc::digest_mismatch);
}

TEST_CASE("packet: frames of unknown types and invalid tables are not read", "[unit][brb]") {
  const auto unknown = frames_in(single_frame(0x7fff, encode(*request).view()));
  CHECK_FALSE(read_frame(unknown, unknown.items.at(0)));
  const auto invalid = frames_in(single_frame(frame_type_v<wire::BrbSend>, bytes(64, 0xff)));
  CHECK_FALSE(read_frame(invalid, invalid.items.at(0)));
}

TEST_CASE("packet: only votes, consents and approvals take the voting lane", "[unit][brb]") {
  const auto packets = one_of_each();
  for (std::size_t kind = 0; kind < packets.size(); ++kind)
    CHECK(is_voting(packets[kind]) == (kind >= packets.size() - 4));
}

TEST_CASE("packet: the name of a lane has the data type unless it is the default", "[unit][brb]") {
  CHECK(lane_name(protocol_id, "orswot") == "/troupe/brb/2");
  CHECK(lane_name(protocol_id, "tree") == "/troupe/brb/2/tree");
  CHECK(lane_name(voting_protocol_id, "tree") == "/troupe/membership/1/tree");
}

} // namespace packet_test
