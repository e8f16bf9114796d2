// SPDX-License-Identifier: BSD-3-Clause
// Callbacks that OpenSSL calls during a handshake: one checks the peer's certificate, one chooses the
// ALPN id, one takes the secrets for the records. The engine owns one peer_check per connection and attaches
// it to the SSL object. The callbacks store their result in it.
#pragma once

#include "messages/types/peer_id.hpp"
#include "transport/errors.hpp"
#include "transport/tls/traffic_key.hpp"

#include <optional>
#include <string>
#include <vector>

struct ssl_st;            // OpenSSL's SSL
struct x509_store_ctx_st; // OpenSSL's X509_STORE_CTX

namespace troupe::transport::tls {

class context;

/// The ALPN id for negotiating the muxer with multistream-select.
inline constexpr char alpn_classic[] = "libp2p";

struct peer_check {
  const context* with = nullptr;
  std::optional<peer_id> wanted;
  std::vector<std::string> muxers;
  peer_id remote; ///< set once the certificate is verified
  transport_errc verdict = transport_errc::none;
  std::string detail;
  secret client_secret;
  secret server_secret;
};

/// For SSL_CTX_set_cert_verify_callback. Returns 1 if the peer is accepted.
int check_certificate(x509_store_ctx_st* store, void* unused);
/// For SSL_CTX_set_alpn_select_cb. Chooses the first id in the client's list that we support. If there is
/// none, the handshake fails.
int select_alpn(ssl_st* ssl, const unsigned char** chosen, unsigned char* chosen_length,
                const unsigned char* offered, unsigned int offered_length, void* unused);
/// For SSL_CTX_set_keylog_callback, the only way in which OpenSSL hands out secrets. Nothing is logged.
void take_secret(const ssl_st* ssl, const char* line);

} // namespace troupe::transport::tls
