// SPDX-License-Identifier: BSD-3-Clause
// How frames are described in the log.
#include "actors/agreement/frame_texts.hpp"

#include "messages/codec/frame_writer.hpp"
#include "tests/support/crafted_votes.hpp"

#include <catch2/catch.hpp>

namespace frame_texts_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

namespace {

template <class Table>
std::vector<std::string> texts(const flat<Table>& table, std::size_t cut = 0) {
  frame_run run;
  run.owner = table.owner();
  run.items = {{frame_type_v<Table>, static_cast<std::uint32_t>(table.view().data() - run.owner->data()),
                static_cast<std::uint32_t>(table.view().size() - cut)}};
  return frame_texts(run, run.items.front(), {.self = {}, .network = std::string{cluster_network}});
}

const auto request = request_of(view_of(4), 0, 1, 3);
const auto dot = short_name(actor_number(0)) + ".1";

} // namespace

TEST_CASE("frame texts: an echo names its operation, whose content it lacks", "[unit][brb]") {
  CHECK(texts(encode(echo_message{generation{1}, request->header, {}})) ==
        std::vector<std::string>{"payload: BRB(SignedValidated { msg: Msg { gen: 1, op: .., dot: " + dot +
                                 " }, sig: sig:000000 }), sig: sig:000000"});
}

TEST_CASE("frame texts: a request names its first operation and counts the others", "[unit][brb]") {
  CHECK_THAT(texts(encode(*request)).at(0), Catch::Contains("op: Add(" + dot + ", [3]), dot: " + dot));
  auto header = request->header;
  header.operations = 3;
  CHECK(message_text({}, header, encode_batch(std::vector(3, request->payload)), data_types().front()) ==
        "Msg { gen: 0, op: Add(" + dot + ", [3]) and 2 more, dot: " + dot + " }");
}

TEST_CASE("frame texts: a certificate names its signers by their place", "[unit][brb]") {
  const certificate proof{{}, request->header, {}, {0b110}, std::vector<signature>(2), {}};
  CHECK_THAT(texts(encode(proof, false)).at(0), Catch::Contains("proof: {1: sig:000000, 2: sig:000000} })"));
}

TEST_CASE("frame texts: a page has one for each vote and certificate", "[unit][brb]") {
  const auto all = texts(encode(anti_entropy_page{
    {}, {crafted_votes{}.leave(1, 2)}, {certificate_of(view_of(4), request, {0, 1, 2})}, false, {}}));
  REQUIRE(all.size() == 2);
  CHECK_THAT(all[0], Catch::StartsWith("payload: Membership("));
  CHECK_THAT(all[1], Catch::StartsWith("payload: BRB(ProofOfAgreement"));
}

TEST_CASE("frame texts: damaged frames and delivered vectors have none", "[unit][brb]") {
  CHECK(texts(encode(echo_message{generation{1}, request->header, {}}), 60).empty());
  CHECK(texts(encode(delivered_message{})).empty());
}

} // namespace frame_texts_test
