// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/broadcast_codec.hpp"

#include "messages/codec/finished_table.hpp"
#include "messages/codec/frame_writer.hpp"
#include "messages/codec/signing.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

#include <algorithm>
#include <array>

namespace troupe {
namespace {

template <class Bytes>
byte_view view_of_vector(const Bytes& data) {
  return {data.data(), data.size()};
}

bytes bytes_of(const flatbuffers::FlatBufferBuilder& built) {
  return to_bytes({built.GetBufferPointer(), built.GetSize()});
}

constexpr std::size_t table_alignment = 8;

/// Aligns the bytes, so that the receiver can read the table in them without a copy.
auto add_nested(flatbuffers::FlatBufferBuilder& builder, byte_view table) {
  builder.ForceVectorAlignment(table.size(), 1, table_alignment);
  return builder.CreateVector(table.data(), table.size());
}

} // namespace

namespace raintree {

message decode(const wire::RainTreeMessage& frame) {
  return {frame.hand_over(),
          frame.epoch(),
          from_wire(*frame.members()),
          frame.origin(),
          frame.end(),
          frame.level(),
          std::make_shared<const bytes>(to_bytes(view_of_vector(*frame.data())))};
}

acknowledgement decode(const wire::RainTreeAck& frame) {
  return {frame.hand_over(), frame.taken()};
}

chunk_ptr encode(const message& what) {
  flatbuffers::FlatBufferBuilder builder{what.data->size() + 256};
  const auto data = add_nested(builder, *what.data);
  const auto members = to_wire(what.members);
  builder.Finish(wire::CreateRainTreeMessage(builder, what.hand_over, what.epoch, &members, what.origin,
                                             what.end, what.level, data));
  return single_frame<wire::RainTreeMessage>(builder);
}

chunk_ptr encode(const acknowledgement& what) {
  flatbuffers::FlatBufferBuilder builder;
  builder.Finish(wire::CreateRainTreeAck(builder, what.hand_over, what.taken));
  return single_frame<wire::RainTreeAck>(builder);
}

} // namespace raintree

namespace broadcast {
namespace {

wire::BroadcastHeader header_of(const envelope& what) {
  return {key_of(what.origin), what.to ? key_of(*what.to) : wire::Key32{}, what.sent_ms, what.nonce,
          to_wire(what.content_hash)};
}

/// A message with a type is signed under another label, so adding or removing a type breaks the signature.
digest digest_to_sign(std::string_view network, const wire::BroadcastHeader& header, std::string_view type) {
  if (type.empty())
    return signing_digest("troupe/broadcast/v1", network, view_of(header));
  auto body = to_bytes(view_of(header));
  body.insert(body.end(), type.begin(), type.end());
  return signing_digest("troupe/broadcast/v2", network, body);
}

flatbuffers::FlatBufferBuilder background_of(byte_view encoded_envelope) {
  flatbuffers::FlatBufferBuilder builder{encoded_envelope.size() + 64};
  builder.Finish(wire::CreateBackgroundMessage(builder, add_nested(builder, encoded_envelope)));
  return builder;
}

} // namespace

bool is_type_name(std::string_view type) {
  return !type.empty() && type.size() <= type_max &&
         std::ranges::all_of(type, [](char each) { return each >= '!' && each <= '~'; });
}

digest signed_part(std::string_view network, const envelope& what) {
  return digest_to_sign(network, header_of(what), what.type);
}

digest signed_part(std::string_view network, const wire::BroadcastEnvelope& received) {
  return digest_to_sign(network, *received.header(), type_of(received));
}

bytes encode(const envelope& what) {
  flatbuffers::FlatBufferBuilder builder{what.content.size() + 512};
  const auto content = builder.CreateVector(what.content);
  flatbuffers::Offset<flatbuffers::Vector<std::uint8_t>> trace;
  if (what.trace.valid()) {
    std::array<std::uint8_t, trace_context_size> written{};
    write_trace(what.trace, written.data());
    trace = builder.CreateVector(written.data(), written.size());
  }
  const auto type = what.type.empty() ? 0 : builder.CreateString(what.type);
  const auto header = header_of(what);
  const auto seal = to_wire(what.signed_by);
  builder.Finish(wire::CreateBroadcastEnvelope(builder, &header, &seal, content, trace, type));
  return bytes_of(builder);
}

flat<wire::BroadcastEnvelope> open_envelope(const chunk_ptr& owner, byte_view encoded) {
  auto table = flat<wire::BroadcastEnvelope>::adopt(owner, encoded.data(), encoded.size());
  if (!table && table.error() == flat_errc::misaligned) { // as nodes of 01d6d71 may send it
    const auto copy = chunk::copy_of(encoded);
    table = flat<wire::BroadcastEnvelope>::adopt(copy, copy->data(), copy->size());
  }
  if (!table)
    return {};
  const auto& received = **table;
  const bool is_valid = received.header()->nonce() != 0 && content_of(received).size() <= content_max &&
                        (type_of(received).empty() || is_type_name(type_of(received))) &&
                        sha256(content_of(received)) == from_wire(received.header()->content());
  return is_valid ? *table : flat<wire::BroadcastEnvelope>{};
}

peer_id origin_of(const wire::BroadcastEnvelope& received) {
  return actor_of(received.header()->origin());
}

std::optional<peer_id> receiver_of(const wire::BroadcastEnvelope& received) {
  const auto& to = received.header()->to();
  if (std::ranges::all_of(view_of(to), [](auto byte) { return byte == 0; }))
    return std::nullopt;
  return actor_of(to);
}

byte_view content_of(const wire::BroadcastEnvelope& received) {
  return view_of_vector(*received.content());
}

std::string_view type_of(const wire::BroadcastEnvelope& received) {
  const auto* type = received.type();
  return type ? std::string_view{type->data(), type->size()} : std::string_view{};
}

trace_context trace_of(const wire::BroadcastEnvelope& received) {
  const auto* trace = received.trace();
  return trace && trace->size() == trace_context_size ? read_trace(trace->data()) : trace_context{};
}

bytes encode_background(byte_view encoded_envelope) {
  return bytes_of(background_of(encoded_envelope));
}

chunk_ptr background_frame(byte_view encoded_envelope) {
  return single_frame<wire::BackgroundMessage>(background_of(encoded_envelope));
}

} // namespace broadcast

} // namespace troupe
