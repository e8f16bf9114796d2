// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/survey_codec.hpp"

#include "messages/codec/frame_writer.hpp"
#include "messages/codec/nested_table.hpp"
#include "wire/survey_generated.h"

namespace troupe::survey {
namespace {

using flatbuffers::FlatBufferBuilder;
using node_offset = flatbuffers::Offset<flatbuffers::String>;

constexpr std::size_t terms_bytes_max = 2 * question_bytes_max; // with room for the keys
constexpr std::size_t signature_bytes = 64;

node_offset add_node(FlatBufferBuilder& builder, const peer_id& node) {
  return builder.CreateString(as_text(node.multihash()));
}

auto add_nodes(FlatBufferBuilder& builder, const std::vector<peer_id>& nodes) {
  std::vector<node_offset> offsets;
  offsets.reserve(nodes.size());
  for (const auto& node : nodes)
    offsets.push_back(add_node(builder, node));
  return builder.CreateVector(offsets);
}

std::optional<peer_id> read_node(const flatbuffers::String* multihash) {
  return peer_id::from_multihash(as_bytes(multihash->string_view()));
}

bool read_nodes(const flatbuffers::Vector<node_offset>& encoded, std::vector<peer_id>& nodes) {
  for (const auto* multihash : encoded) {
    const auto node = read_node(multihash);
    if (!node || nodes.size() == nodes_max)
      return false;
    nodes.push_back(*node);
  }
  return true;
}

std::optional<snapshot::member_keys> read_keys(const flatbuffers::Vector<std::uint64_t>& encoded) {
  auto keys = numbers_of(encoded);
  if (keys.size() > nodes_max || !std::ranges::is_sorted(keys))
    return std::nullopt;
  return keys;
}

} // namespace

bytes encode(const terms& content) {
  FlatBufferBuilder builder;
  const auto origin = add_node(builder, content.id.origin);
  const auto service = builder.CreateString(content.service);
  const auto body = builder.CreateVector(content.body);
  const auto only = builder.CreateVector(content.only);
  return nested_bytes(builder,
                      wire::CreateSurveyTerms(builder, origin, content.id.number, service, body, only));
}

bytes encode(const node_reply& reply) {
  FlatBufferBuilder builder;
  const auto node = add_node(builder, reply.node);
  const auto body = builder.CreateVector(reply.body);
  const auto neighbours = add_nodes(builder, reply.neighbours);
  const auto outdated = add_nodes(builder, reply.outdated);
  return nested_bytes(
    builder, wire::CreateSurveyReply(builder, node, reply.number, static_cast<std::uint8_t>(reply.result),
                                     body, reply.asked_ns, reply.answered_ns, neighbours, outdated));
}

chunk_ptr encode(const question& message) {
  FlatBufferBuilder builder;
  builder.Finish(wire::CreateSurveyQuestionDirect(builder, &message.signed_terms, &message.signature,
                                                  &message.asked, message.is_local));
  return single_frame<wire::SurveyQuestion>(builder);
}

chunk_ptr encode(const answer& message) {
  FlatBufferBuilder builder;
  const auto origin = add_node(builder, message.id.origin);
  const auto node = add_node(builder, message.node);
  const auto content = builder.CreateVector(message.content);
  builder.Finish(wire::CreateSurveyAnswer(builder, origin, message.id.number, node, content));
  return single_frame<wire::SurveyAnswer>(builder);
}

std::optional<terms> decode_terms(byte_view encoded) {
  const auto table = nested_table<wire::SurveyTerms>(encoded);
  if (!table || table->service()->size() > snapshot::service_name_max ||
      table->body()->size() > question_bytes_max)
    return std::nullopt;
  const auto origin = read_node(table->origin());
  auto only = read_keys(*table->only());
  if (!origin || !only)
    return std::nullopt;
  return terms{
    {*origin, table->number()}, table->service()->str(), numbers_of(*table->body()), *std::move(only)};
}

std::optional<node_reply> decode_reply(byte_view encoded) {
  const auto table = nested_table<wire::SurveyReply>(encoded);
  if (!table || outcome{table->outcome()} > outcome::busy || table->body()->size() > answer_bytes_max)
    return std::nullopt;
  node_reply reply{read_node(table->node()).value_or(peer_id{}),
                   table->number(),
                   outcome{table->outcome()},
                   numbers_of(*table->body()),
                   table->asked_ns(),
                   table->answered_ns()};
  if (reply.node.empty() || !read_nodes(*table->neighbours(), reply.neighbours) ||
      !read_nodes(*table->outdated(), reply.outdated))
    return std::nullopt;
  return reply;
}

std::optional<question> decode(const wire::SurveyQuestion& frame) {
  auto asked = read_keys(*frame.asked());
  if (!asked || frame.terms()->size() > terms_bytes_max || frame.signature()->size() != signature_bytes)
    return std::nullopt;
  return question{numbers_of(*frame.terms()), numbers_of(*frame.signature()), *std::move(asked),
                  frame.is_local()};
}

std::optional<answer> decode(const wire::SurveyAnswer& frame) {
  const auto origin = read_node(frame.origin());
  const auto node = read_node(frame.node());
  if (!origin || !node)
    return std::nullopt;
  return answer{{*origin, frame.number()}, *node, numbers_of(*frame.reply())};
}

} // namespace troupe::survey
