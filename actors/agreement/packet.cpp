// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/packet.hpp"

#include "actors/agreement/types/data_types.hpp"
#include "messages/codec/frame_writer.hpp"

namespace troupe::brb {

namespace {

template <class Table>
constexpr std::uint16_t type_of(const flat<Table>&) {
  return frame_type_v<Table>;
}

/// Large messages are shared, not copied.
template <class Message>
packet wrapped(Message what) {
  using shared = std::shared_ptr<const Message>;
  if constexpr (std::same_as<Message, certificate>)
    return certificate_packet{std::make_shared<const certificate>(std::move(what))};
  else if constexpr (std::constructible_from<packet, shared>)
    return std::make_shared<const Message>(std::move(what));
  else
    return what;
}

template <std::size_t Kind = 0>
std::optional<frame> read_kind(const frame_run& run, const frame_run::item& at) {
  if constexpr (Kind == std::variant_size_v<frame>) {
    return std::nullopt;
  } else {
    using candidate = std::variant_alternative_t<Kind, frame>;
    if (at.type != type_of(candidate{}))
      return read_kind<Kind + 1>(run, at);
    auto verified = candidate::adopt(run.owner, run.payload(at).data(), at.length);
    return verified ? std::optional<frame>{*std::move(verified)} : std::nullopt;
  }
}

} // namespace

bool is_voting(const packet& what) {
  using namespace membership;
  return std::holds_alternative<signed_vote_ptr>(what) || std::holds_alternative<consent_request>(what) ||
         std::holds_alternative<consent_answer>(what) || std::holds_alternative<open_approvals>(what);
}

std::string lane_name(std::string_view protocol, std::string_view data_type) {
  std::string name{protocol};
  data_type =
    data_type.substr(0, data_type.find(first_value_infix)); // The name of a lane has no room for it.
  return data_type == default_data_type ? name : name.append("/").append(data_type);
}

frame to_frame(const packet& what) {
  const auto encoded = []<class Message>(const Message& one) -> frame {
    if constexpr (std::same_as<Message, certificate_packet>)
      return encode(*one.what, one.with_payload);
    else if constexpr (requires { *one; })
      return encode(*one);
    else
      return encode(one);
  };
  return std::visit(encoded, what);
}

expected<packet, agreement_codec_errc> to_packet(const frame& what, std::string_view network) {
  const auto decoded = [&](const auto& table) -> expected<packet, agreement_codec_errc> {
    using brb::decode;
    using membership::decode;
    const auto wrap = [](auto message) { return wrapped(std::move(message)); };
    if constexpr (requires { decode(*table, network); })
      return decode(*table, network).map(wrap);
    else if constexpr (requires { decode(*table).error(); })
      return decode(*table).map(wrap);
    else
      return packet{decode(*table)};
  };
  return std::visit(decoded, what);
}

chunk_ptr write_frames(std::span<const frame> all) {
  std::size_t size = 0;
  for (const auto& one : all)
    size += frame_prefix(frame_numbered) + padded(std::visit([](auto& f) { return f.view().size(); }, one));
  frame_writer writer{frame_numbered, size};
  for (const auto& one : all)
    std::visit([&](const auto& table) { writer.append(type_of(table), table.view()); }, one);
  return writer.take();
}

std::optional<frame> read_frame(const frame_run& run, const frame_run::item& at) {
  return read_kind(run, at);
}

} // namespace troupe::brb
