// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/relay_codec.hpp"

#include "messages/codec/peer_record.hpp"
#include "messages/codec/protobuf.hpp"

namespace troupe {
namespace {

/// The numbers in which the two protobuf messages differ. A StopMessage has no reservation, and no type
/// RESERVE.
struct relay_numbers {
  explicit relay_numbers(relay_protocol on)
    : first_type(on == relay_protocol::hop ? 0 : 1), limit(4 - first_type), status(5 - first_type) {}

  static constexpr std::uint32_t type = 1, peer = 2, reservation = 3;
  std::uint32_t first_type, limit, status;
};

/// Calls `number` or `text` with the tag and the value of each field. Returns false for malformed bytes.
bool read_relay_fields(byte_view encoded, const auto& number, const auto& text) {
  return for_each_field(encoded, [&](protozero::pbf_reader& reader) {
    const auto tag = reader.tag();
    if (reader.wire_type() == protozero::pbf_wire_type::varint)
      number(tag, reader.get_uint64());
    else if (reader.wire_type() == protozero::pbf_wire_type::length_delimited)
      text(tag, view_of(reader));
    else
      reader.skip();
  });
}

/// Reads the nested message in the field `part`: a Peer, a Limit or a Reservation.
bool read_relay_part(const relay_numbers& field, std::uint32_t part, byte_view encoded, relay_message& into) {
  const bool is_reservation = part == relay_numbers::reservation && part != field.limit;
  const auto number = [&](std::uint32_t tag, std::uint64_t value) {
    if (part == field.limit && tag == 1)
      into.seconds_max = static_cast<std::uint32_t>(value);
    else if (part == field.limit && tag == 2)
      into.bytes_max = value;
    else if (is_reservation && tag == 1)
      into.expires = value;
  };
  const auto text = [&](std::uint32_t tag, byte_view value) {
    if (part == relay_numbers::peer && tag == 1)
      into.peer = peer_id::from_multihash(value).value_or(peer_id{});
    else if (is_reservation && tag == 3)
      into.voucher = to_bytes(value);
    else if (is_reservation && tag == 2 && into.addresses.size() < relay_addresses_max)
      if (auto address = multiaddr::from_binary(value))
        into.addresses.push_back(*std::move(address));
  };
  return part < relay_numbers::peer || part > field.limit || read_relay_fields(encoded, number, text);
}

} // namespace

std::string_view describe(relay_status status) {
  switch (status) {
  case relay_status::reservation_refused:
    return "the relay has no room for another reservation";
  case relay_status::resource_limit_exceeded:
    return "the relay has no room for another circuit";
  case relay_status::permission_denied:
    return "the relay does not serve this node";
  case relay_status::connection_failed:
    return "the relay cannot reach the peer";
  case relay_status::no_reservation:
    return "the peer has no reservation at the relay";
  default:
    return "the relay and this node do not understand each other";
  }
}

std::string describe_limits(const relay_message& message) {
  auto text = message.seconds_max == 0 ? "" : std::to_string(message.seconds_max) + " s";
  if (message.bytes_max != 0)
    text += (text.empty() ? "" : " or ") + std::to_string(message.bytes_max) + " bytes";
  return text.empty() ? text : "ends each connection after " + text;
}

bytes encode_relay_message(relay_protocol on, const relay_message& message) {
  const relay_numbers field{on};
  std::string out;
  protozero::pbf_writer writer{out};
  writer.add_uint32(relay_numbers::type, static_cast<std::uint32_t>(message.is) - field.first_type);
  if (!message.peer.empty()) {
    protozero::pbf_writer peer{writer, relay_numbers::peer};
    add_bytes(peer, 1, message.peer.multihash());
  }
  if (message.expires != 0 || !message.addresses.empty() || !message.voucher.empty()) {
    protozero::pbf_writer reservation{writer, relay_numbers::reservation};
    reservation.add_uint64(1, message.expires);
    for (const auto& address : message.addresses)
      add_bytes(reservation, 2, address.binary());
    if (!message.voucher.empty())
      add_bytes(reservation, 3, message.voucher);
  }
  // go-libp2p opens no ordinary streams on a circuit that has a Limit, even one of zeros.
  if (message.seconds_max != 0 || message.bytes_max != 0) {
    protozero::pbf_writer limit{writer, field.limit};
    limit.add_uint32(1, message.seconds_max);
    limit.add_uint64(2, message.bytes_max);
  }
  if (message.status != relay_status::none)
    writer.add_uint32(field.status, static_cast<std::uint32_t>(message.status));
  return to_bytes(as_bytes(out));
}

std::optional<relay_message> decode_relay_message(relay_protocol on, byte_view encoded) {
  const relay_numbers field{on};
  relay_message message;
  std::uint64_t type = 0;
  bool has_whole_parts = true;
  const auto number = [&](std::uint32_t tag, std::uint64_t value) {
    if (tag == relay_numbers::type)
      type = value;
    else if (tag == field.status)
      message.status = static_cast<relay_status>(std::min<std::uint64_t>(value, UINT16_MAX));
  };
  const auto part = [&](std::uint32_t tag, byte_view value) {
    has_whole_parts = has_whole_parts && read_relay_part(field, tag, value, message);
  };
  if (!read_relay_fields(encoded, number, part) || !has_whole_parts || type > 2 - field.first_type)
    return std::nullopt;
  message.is = static_cast<relay_message::type>(type + field.first_type);
  if (message.is == relay_message::type::connect && message.peer.empty())
    return std::nullopt;
  return message;
}

bytes make_relay_voucher(const key_pair& relay, const peer_id& peer, std::uint64_t expires) {
  std::string out;
  protozero::pbf_writer writer{out};
  add_bytes(writer, 1, relay.id().multihash());
  add_bytes(writer, 2, peer.multihash());
  writer.add_uint64(3, expires);
  return seal_envelope(relay, {"libp2p-relay-rsvp", "\x03\x02"}, as_bytes(out));
}

} // namespace troupe
