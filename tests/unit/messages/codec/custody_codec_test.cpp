// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/custody_codec.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/hex.hpp"
#include "tests/unit/actors/chunks/custody_world.hpp"

#include <catch2/catch.hpp>

namespace custody_codec_test {

using namespace custody_world;

const peer_id owner = public_key::from_ed25519({1}).id();
const log_name name{{2}, owner, 3, 4};
const takeover receipt{name, public_key::from_ed25519({5}).id(), 6, {7, {8}}, {9}};
const log_handover signed_log{name, {10, {11}}, {12, {13}}, {14}};
const policy_terms terms{{15}, {16}, 17, {18}};
const challenge question{{19}, {20}, 21, {22}, {23}, true};
const testimony answer{{24}, 25, {}, pointer{26, 27, {digest{28}}, receipt}, {29}};
const verdict trial{{terms, {"net", {owner}}, owner, {30}}, {31}, true, 32, {33, 34, 35, 36},
                    {{{37}, {bytes{38}}, {answer}, 39}}};

bool passes(const custody_message& message) {
  const auto decoded = decode_frame(frame_of(message));
  REQUIRE((!decoded || wire_bytes(*decoded) == wire_bytes(message)));
  return decoded.has_value();
}

// Policies and receipts last for years, so these must never change.
TEST_CASE("custody records: the encoding and what is signed are fixed", "[custody]") {
  CHECK(to_hex(pack(terms)) == "0f00000000000000000000000000000000000000000000000000000000000000"
                               "1000000000000000000000000000000000000000000000000000000000000000"
                               "1100000000000000"
                               "1200000000000000000000000000000000000000000000000000000000000000");
  CHECK(to_hex(digest_of(terms)) == "ee3a88c6c1ba04996d80f7567001021ca762fccfadf881dbce282778a3e0705f");
  CHECK(to_hex(digest_of(signed_log)) == "72927efe41676c501d8a6ea583d02bac88816278f6435989ced02edb5e2847fa");
  CHECK(to_hex(digest_of(receipt)) == "05266d5eb37f01bd17264d3589aeb3ac002dfbd3684d61c78b12103c7e229ecc");
  CHECK(to_hex(digest_of(question)) == "df43bd9a22088d0b04402e21e9b99890d6b5b8f7f53020f536b1471090adf8e5");
  CHECK(to_hex(digest_of(answer)) == "6e3157ec38b95bc8bce11d2a39f3443139832eace6b4d0dd88f42596304149d2");
  CHECK(to_hex(trial.insured.insurers.hash()) ==
        "7891bef0ad6ad328c68b1420821600f9586c88d395f1ba260b6b499cf8aa259e");
  CHECK(to_hex(leaf_of({1}, 2)) == "5802386040db26c2674be833f8c9d963207bac8ff1edfe120b217ae1eccf953e");
  CHECK(to_hex(sha256(encode_evidence(trial))) ==
        "3bcffaf20e850fe379ad4ade383aa238b7a1ec7534414e942efa81c096809463");
}

TEST_CASE("custody records: each has one encoding", "[custody]") {
  auto packed = pack(answer);
  const auto size = packed.size();
  packed.push_back(0);
  for (std::size_t cut = 0; cut <= packed.size(); ++cut)
    CHECK(unpack<testimony>(byte_view{packed}.first(cut)).has_value() == (cut == size));
  packed = pack(question);
  packed.back() = 2; // another "true"
  CHECK(!unpack<challenge>(packed));
}

TEST_CASE("custody records: a verdict file must be whole, and not too large", "[custody]") {
  for (const auto& file : {encode_evidence(trial), encode_evidence(log_fork{signed_log, signed_log})}) {
    CHECK(encode_evidence(decode_evidence(file).value()) == file);
    for (byte_view cut{file}; !cut.empty();) {
      cut = cut.first(cut.size() - 1);
      REQUIRE(!(decode_evidence(cut) || decode_evidence(with_new_checksum(cut))));
    }
  }
  auto large = trial;
  auto& parents = large.findings.front().parents;
  parents.assign(verdict_size_max / 30'000, bytes(30'000));
  parents.back().resize(30'000 + verdict_size_max - encode_evidence(large).size());
  CHECK(decode_evidence(encode_evidence(large)));
  parents.back().push_back(0);
  CHECK(!decode_evidence(encode_evidence(large)));
}

TEST_CASE("custody codec: each message comes back as it was", "[custody]") {
  const std::vector<custody_message> all{offer{signed_log, {digest{1}}, 2, {digest{3}}, {bytes{4}}},
                                         receipt,
                                         refusal{objection::busy, {digest{5}}},
                                         terms,
                                         decision{terms, objection::no_room, {6}},
                                         question,
                                         answer,
                                         accusation{owner, {7}}};
  for (const auto& message : all) {
    CHECK(frames_in(frame_of(message)).items.at(0).type == 0x0b11 + message.index());
    CHECK(passes(message));
  }
}

TEST_CASE("custody codec: the limits", "[custody]") {
  for (const std::size_t over : {0U, 1U}) {
    const bool fits = over == 0;
    CHECK(passes(offer{signed_log, {}, 1, addresses(run_leaves_max + over)}) == fits);
    CHECK(passes(offer{signed_log, {}, 1, {}, std::vector<bytes>(wanted_max + over)}) == fits);
    CHECK(passes(offer{signed_log, {}, 1, {}, {bytes(chunk_data_max + over)}}) == fits);
    CHECK(passes(refusal{objection::busy, addresses(wanted_max + over)}) == fits);
    CHECK(passes(testimony{{}, 1, bytes(chunk_data_max + over)}) == fits);
    CHECK(passes(testimony{{}, 1, {}, pointer{1, 1, addresses(20 + over), receipt}}) == fits);
    CHECK(passes(testimony{{}, 1, bytes(over), answer.next}) == fits);
  }
  CHECK(!passes(refusal{objection::none}));
}

TEST_CASE("custody codec: an objection is never signed, and an unknown one is a failure", "[custody]") {
  const auto key = key_pair::from_seed({});
  const auto refused = std::get<decision>(sent_with(key, decision{terms, objection{200}}));
  CHECK(refused.why == objection::failed);
  CHECK(refused.seal == signature{});
  CHECK(std::get<decision>(sent_with(key, decision{terms})).seal == key.sign(digest_of(terms)));
}

} // namespace custody_codec_test
