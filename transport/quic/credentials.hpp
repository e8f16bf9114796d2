// SPDX-License-Identifier: BSD-3-Clause
// What all QUIC sessions of a node share for TLS. ngtcp2 needs GnuTLS for the handshake, but the certificate
// is the one that OpenSSL has made for TCP, and OpenSSL also checks those of peers.
#pragma once

#include "messages/types/expected.hpp"
#include "transport/network.hpp"
#include "transport/tls/context.hpp"

#include <gnutls/gnutls.h>

#include <memory>

namespace troupe::transport::quic {

using tls_session = std::unique_ptr<gnutls_session_int, void (*)(gnutls_session_t)>;

class credentials {
public:
  /// `identity` must outlive the result.
  static expected<std::unique_ptr<credentials>, explained> make(const tls::context& identity);
  ~credentials();
  credentials(const credentials&) = delete;
  credentials& operator=(const credentials&) = delete;

  /// A session that demands the peer's certificate and never resumes. Null if there is no memory.
  tls_session begin_session(direction side) const;
  /// Returns the peer that the certificate of the session proves. It must be `wanted`, if that is given.
  expected<peer_id, transport_error> check_peer(gnutls_session_t session,
                                                const std::optional<peer_id>& wanted) const;

private:
  explicit credentials(const tls::context& identity) : identity_(identity) {}

  const tls::context& identity_;
  gnutls_certificate_credentials_t certificate_ = nullptr;
  gnutls_priority_t priorities_ = nullptr;
};

} // namespace troupe::transport::quic
