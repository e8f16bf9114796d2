// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/custody_codec.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/signing.hpp"

#include <bit>

namespace troupe::chunks::custody {
namespace {

static_assert(has_unique_types(retrieval_messages, stream_messages, feed_messages, custody_messages));

constexpr std::array objections{
  "agrees",
  "has not finished in time",
  "cannot get all chunks (put the file again)",
  "has no room (its disk is full, or insured chunks would exceed half of its chunks.quota_mb)",
  "does not insure for so long (see its chunks.insure_days_max, and both clocks)",
  "has another list in chunks.insurers",
  "has a proof that this node cheats",
  "cannot store it (see its log)"};

std::vector<wire::Digest32> wire_digests(const std::vector<digest>& hashes) {
  std::vector<wire::Digest32> field;
  field.reserve(hashes.size());
  for (const auto& hash : hashes)
    field.push_back(to_wire(hash));
  return field;
}

std::vector<digest> digests_in(const flatbuffers::Vector<const wire::Digest32*>* field) {
  std::vector<digest> hashes;
  for (const auto* hash : *field)
    hashes.push_back(from_wire(*hash));
  return hashes;
}

struct frame_maker {
  static chunk_ptr packed(auto create, const auto& record) {
    const auto field = pack(record);
    return make_frame(create, &field);
  }

  chunk_ptr operator()(const takeover& receipt) const {
    return packed(wire::CreateCustodyTakeoverDirect, receipt);
  }
  chunk_ptr operator()(const policy_terms& terms) const {
    return packed(wire::CreateCustodyApplicationDirect, terms);
  }
  chunk_ptr operator()(const challenge& question) const {
    const auto field = pack(question);
    return make_frame(wire::CreateCustodyChallengeDirect, &field,
                      question.parent.empty() ? nullptr : &question.parent);
  }
  chunk_ptr operator()(const testimony& answer) const {
    return packed(wire::CreateCustodyAnswerDirect, answer);
  }
  chunk_ptr operator()(const offer& leaves) const {
    flatbuffers::FlatBufferBuilder builder;
    std::vector<flatbuffers::Offset<wire::CustodyChunk>> chunks;
    chunks.reserve(leaves.chunks.size());
    for (const auto& content : leaves.chunks)
      chunks.push_back(wire::CreateCustodyChunkDirect(builder, &content));
    const auto signed_log = pack(leaves.handover);
    const auto peaks = wire_digests(leaves.peaks);
    const auto addresses = wire_digests(leaves.addresses);
    builder.Finish(
      wire::CreateCustodyOfferDirect(builder, &signed_log, &peaks, leaves.until, &addresses, &chunks));
    return single_frame<wire::CustodyOffer>(builder);
  }
  chunk_ptr operator()(const refusal& answer) const {
    const auto wanted = wire_digests(answer.wanted);
    return make_frame(wire::CreateCustodyRefusalDirect, static_cast<std::uint8_t>(answer.why), &wanted);
  }
  chunk_ptr operator()(const decision& answer) const {
    const auto terms = pack(answer.terms);
    const auto seal = to_wire(answer.seal);
    return make_frame(wire::CreateCustodyDecisionDirect, &terms, static_cast<std::uint8_t>(answer.why),
                      &seal);
  }
  chunk_ptr operator()(const accusation& charge) const {
    const auto cheat = key_of(charge.cheat);
    return make_frame(wire::CreateCustodyAccusationDirect, &cheat, &charge.proof);
  }
};

/// A later release may know more of them.
objection objection_in(const auto& table) {
  return table.why() < objections.size() ? objection{table.why()} : objection::failed;
}

} // namespace

const char* describe(objection why) {
  return objections.at(static_cast<std::size_t>(why));
}

std::pair<digest, signature*> seal_in(custody_message& message) {
  if (auto* const leaves = std::get_if<offer>(&message))
    return {digest_of(leaves->handover), &leaves->handover.seal};
  if (auto* const receipt = std::get_if<takeover>(&message))
    return {digest_of(*receipt), &receipt->seal};
  if (auto* const answer = std::get_if<testimony>(&message))
    return {digest_of(*answer), &answer->seal};
  if (auto* const answer = std::get_if<decision>(&message);
      answer != nullptr && answer->why == objection::none)
    return {digest_of(answer->terms), &answer->seal};
  return {};
}

chunk_ptr frame_of(const custody_message& message) {
  return std::visit(frame_maker{}, message);
}

std::optional<custody_message> message_in(const wire::CustodyOffer& table) {
  const auto signed_log = unpack<log_handover>(bytes_in(table.handover()));
  if (!signed_log || table.addresses()->size() > run_leaves_max || table.chunks()->size() > wanted_max)
    return std::nullopt;
  offer leaves{*signed_log, digests_in(table.peaks()), table.until(), digests_in(table.addresses())};
  for (const auto* content : *table.chunks()) {
    if (content->data()->size() > chunk_data_max)
      return std::nullopt;
    leaves.chunks.push_back(to_bytes(bytes_in(content->data())));
  }
  return leaves;
}

std::optional<custody_message> message_in(const wire::CustodyTakeover& table) {
  return unpack<takeover>(bytes_in(table.takeover()));
}

std::optional<custody_message> message_in(const wire::CustodyRefusal& table) {
  if (table.why() == 0 || table.wanted()->size() > wanted_max)
    return std::nullopt;
  return refusal{objection_in(table), digests_in(table.wanted())};
}

std::optional<custody_message> message_in(const wire::CustodyApplication& table) {
  return unpack<policy_terms>(bytes_in(table.terms()));
}

std::optional<custody_message> message_in(const wire::CustodyDecision& table) {
  const auto terms = unpack<policy_terms>(bytes_in(table.terms()));
  if (!terms)
    return std::nullopt;
  return decision{*terms, objection_in(table), from_wire(*table.seal())};
}

std::optional<custody_message> message_in(const wire::CustodyChallenge& table) {
  auto question = unpack<challenge>(bytes_in(table.challenge()));
  if (!question || bytes_in(table.parent()).size() > chunk_data_max)
    return std::nullopt;
  question->parent = to_bytes(bytes_in(table.parent()));
  return question;
}

std::optional<custody_message> message_in(const wire::CustodyAnswer& table) {
  auto answer = unpack<testimony>(bytes_in(table.answer()));
  if (!answer || answer->chunk.size() > chunk_data_max)
    return std::nullopt;
  if (const auto& next = answer->next;
      next && (!answer->chunk.empty() || std::ssize(next->path) > std::countr_zero(log_leaves_max)))
    return std::nullopt;
  return *std::move(answer);
}

std::optional<custody_message> message_in(const wire::CustodyAccusation& table) {
  return accusation{actor_of(*table.cheat()), to_bytes(bytes_in(table.verdict()))};
}

} // namespace troupe::chunks::custody
