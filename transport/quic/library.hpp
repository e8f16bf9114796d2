// SPDX-License-Identifier: BSD-3-Clause
// ngtcp2 0.12 (Debian 12) and 1.x (Debian 13) under one set of names. No other file asks for the version.
#pragma once

#include "messages/types/bytes.hpp"
#include "messages/types/time.hpp"

#include <ngtcp2/ngtcp2.h>
#include <ngtcp2/ngtcp2_crypto.h>

namespace troupe::transport::quic {

constexpr std::size_t id_size = 8;       ///< of our connection ids
constexpr std::size_t packet_max = 1452; ///< what fits into Ethernet with IPv6

inline ngtcp2_duration nanoseconds_of(duration span) {
  return static_cast<ngtcp2_duration>(std::chrono::nanoseconds{span}.count());
}

inline ngtcp2_tstamp timestamp_of(time_point at) {
  return nanoseconds_of(at.time_since_epoch());
}

inline byte_view view_of(const ngtcp2_cid& id) {
  return {id.data, id.datalen};
}

#if NGTCP2_VERSION_NUM >= 0x010000

using close_reason = ngtcp2_ccerr;
using path_statistics = ngtcp2_conn_info;
constexpr auto application_close = NGTCP2_CCERR_TYPE_APPLICATION;
constexpr auto transport_close = NGTCP2_CCERR_TYPE_TRANSPORT;
constexpr auto application_level = NGTCP2_ENCRYPTION_LEVEL_1RTT;

inline close_reason peer_close_reason(ngtcp2_conn* conn) {
  return *ngtcp2_conn_get_ccerr(conn);
}

inline path_statistics statistics_of(ngtcp2_conn* conn) {
  path_statistics statistics{};
  ngtcp2_conn_get_conn_info(conn, &statistics);
  return statistics;
}

inline void shut_down_stream(ngtcp2_conn* conn, std::int64_t id, std::uint64_t code) {
  ngtcp2_conn_shutdown_stream(conn, 0, id, code);
}

inline byte_view token_of(const ngtcp2_pkt_hd& header) {
  return {header.token, header.tokenlen};
}

inline void note_retry(const ngtcp2_pkt_hd& header, ngtcp2_settings& settings,
                       ngtcp2_transport_params& ours) {
  settings.token = header.token;
  settings.tokenlen = header.tokenlen;
  settings.token_type = NGTCP2_TOKEN_TYPE_RETRY;
  ours.original_dcid_present = 1;
}

#else

using close_reason = ngtcp2_connection_close_error;
using path_statistics = ngtcp2_conn_stat;
constexpr auto application_close = NGTCP2_CONNECTION_CLOSE_ERROR_CODE_TYPE_APPLICATION;
constexpr auto transport_close = NGTCP2_CONNECTION_CLOSE_ERROR_CODE_TYPE_TRANSPORT;
constexpr auto application_level = NGTCP2_CRYPTO_LEVEL_APPLICATION;

inline close_reason peer_close_reason(ngtcp2_conn* conn) {
  close_reason reason{};
  ngtcp2_conn_get_connection_close_error(conn, &reason);
  return reason;
}

inline path_statistics statistics_of(ngtcp2_conn* conn) {
  path_statistics statistics{};
  ngtcp2_conn_get_conn_stat(conn, &statistics);
  return statistics;
}

// The later frame is sent first. A peer with this version would never answer for a stream of which it first
// hears by RESET_STREAM.
inline void shut_down_stream(ngtcp2_conn* conn, std::int64_t id, std::uint64_t code) {
  ngtcp2_conn_shutdown_stream_write(conn, id, code);
  ngtcp2_conn_shutdown_stream_read(conn, id, code);
}

inline byte_view token_of(const ngtcp2_pkt_hd& header) {
  return {header.token.base, header.token.len};
}

inline void note_retry(const ngtcp2_pkt_hd& header, ngtcp2_settings& settings, ngtcp2_transport_params&) {
  settings.token = header.token;
}

#endif

} // namespace troupe::transport::quic
