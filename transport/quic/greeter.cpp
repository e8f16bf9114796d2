// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/greeter.hpp"

#include "messages/crypto/random.hpp"
#include "messages/crypto/sha256.hpp"

#include <algorithm>

namespace troupe::transport::quic {
namespace {

constexpr std::size_t initial_size_min = 1200; // RFC 9000, 14.1
// A shorter reset could not be taken for an ordinary packet, and a longer one is of no use (RFC 9000, 10.3).
constexpr std::size_t reset_size_min = 21, reset_size_max = 43;

bool has_long_header(byte_view datagram) {
  return (datagram.front() & 0x80) != 0;
}

std::optional<ngtcp2_version_cid> decode_ids(byte_view datagram) {
  if (datagram.empty()) // ngtcp2 would abort the process
    return std::nullopt;
  ngtcp2_version_cid ids{};
  const int code = ngtcp2_pkt_decode_version_cid(&ids, datagram.data(), datagram.size(), id_size);
  return code == 0 || code == NGTCP2_ERR_VERSION_NEGOTIATION ? std::optional{ids} : std::nullopt;
}

/// Calls `write` with room for a packet. Returns the packet, or an empty one after an error.
template <class Write>
bytes written_by(Write write) {
  bytes packet(initial_size_min);
  packet.resize(static_cast<std::size_t>(std::max<ngtcp2_ssize>(write(packet.data(), packet.size()), 0)));
  return packet;
}

bytes version_negotiation(const ngtcp2_version_cid& ids) {
  const std::uint32_t supported = NGTCP2_PROTO_VER_V1;
  return written_by([&](std::uint8_t* out, std::size_t room) {
    return ngtcp2_pkt_write_version_negotiation(out, room, 0, ids.scid, ids.scidlen, ids.dcid, ids.dcidlen,
                                                &supported, 1);
  });
}

} // namespace

std::optional<byte_view> destination_of(byte_view datagram) {
  const auto ids = decode_ids(datagram);
  return ids ? std::optional{byte_view{ids->dcid, ids->dcidlen}} : std::nullopt;
}

ngtcp2_cid random_connection_id() {
  ngtcp2_cid id{};
  id.datalen = id_size;
  fill_from_system({id.data, id_size});
  return id;
}

greeter::greeter(const key_pair& host)
  : reset_secret_(sha256({as_bytes("troupe quic stateless reset"), host.to_protobuf()})) {
  fill_from_system(retry_secret_);
}

std::variant<proven_initial, bytes> greeter::greet(byte_view datagram, const socket_address& from,
                                                   time_point now) const {
  const auto ids = decode_ids(datagram);
  if (!ids)
    return bytes{};
  if (!has_long_header(datagram))
    return stateless_reset({ids->dcid, ids->dcidlen}, datagram.size());
  if (datagram.size() < initial_size_min || ids->version == 0) // 0 is a version negotiation itself
    return bytes{};
  if (ids->version != NGTCP2_PROTO_VER_V1)
    return version_negotiation(*ids);
  proven_initial initial{};
  const auto& header = initial.header;
  if (ngtcp2_accept(&initial.header, datagram.data(), datagram.size()) != 0 ||
      header.type != NGTCP2_PKT_INITIAL)
    return bytes{};
  const auto token = token_of(header);
  if (token.empty() || token.front() != NGTCP2_CRYPTO_TOKEN_MAGIC_RETRY)
    return retry(header, from, now);
  // A dialler ignores a second Retry, and would wait for its time limit (RFC 9000, 8.1.2).
  if (ngtcp2_crypto_verify_retry_token(&initial.first_id, token.data(), token.size(), retry_secret_.data(),
                                       retry_secret_.size(), header.version, from.data(), from.size(),
                                       &header.dcid, nanoseconds_of(token_lifetime), timestamp_of(now)) != 0)
    return refusal(initial, NGTCP2_INVALID_TOKEN);
  return initial;
}

bytes greeter::retry(const ngtcp2_pkt_hd& header, const socket_address& from, time_point now) const {
  const auto id = random_connection_id();
  const auto token = written_by([&](std::uint8_t* out, std::size_t) {
    return ngtcp2_crypto_generate_retry_token(out, retry_secret_.data(), retry_secret_.size(), header.version,
                                              from.data(), from.size(), &id, &header.dcid, timestamp_of(now));
  });
  if (token.empty())
    return {};
  return written_by([&](std::uint8_t* out, std::size_t room) {
    return ngtcp2_crypto_write_retry(out, room, header.version, &header.scid, &id, &header.dcid, token.data(),
                                     token.size());
  });
}

bytes greeter::refusal(const proven_initial& initial, std::uint64_t code) {
  const auto& header = initial.header;
  return written_by([&](std::uint8_t* out, std::size_t room) {
    return ngtcp2_crypto_write_connection_close(out, room, header.version, &header.scid, &header.dcid, code,
                                                nullptr, 0);
  });
}

reset_token greeter::token_for(const ngtcp2_cid& id) const {
  const auto hash = sha256({reset_secret_, view_of(id)});
  reset_token token{};
  std::copy_n(hash.begin(), token.size(), token.begin());
  return token;
}

// It is shorter than what was received, so two nodes cannot answer each other for ever.
bytes greeter::stateless_reset(byte_view id, std::size_t received) const {
  if (received <= reset_size_min)
    return {};
  ngtcp2_cid unknown{};
  ngtcp2_cid_init(&unknown, id.data(), id.size());
  const auto token = token_for(unknown);
  bytes filler(std::min(received - 1, reset_size_max) - token.size());
  fill_from_system(filler);
  return written_by([&](std::uint8_t* out, std::size_t room) {
    return ngtcp2_pkt_write_stateless_reset(out, room, token.data(), filler.data(), filler.size());
  });
}

} // namespace troupe::transport::quic
