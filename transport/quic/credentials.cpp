// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/credentials.hpp"

#include "transport/secure_channel.hpp"

#include <ngtcp2/ngtcp2_crypto_gnutls.h>

#include <array>

namespace troupe::transport::quic {
namespace {

// The same suites and groups as over TCP. QUIC forbids the mode for old middleboxes.
constexpr const char* priority_text =
  "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:"
  "-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1:%DISABLE_TLS13_COMPAT_MODE";

gnutls_datum_t datum_of(std::span<std::uint8_t> data) {
  return {data.data(), static_cast<unsigned>(data.size())};
}

} // namespace

expected<std::unique_ptr<credentials>, explained> credentials::make(const tls::context& identity) {
  std::unique_ptr<credentials> fresh{new credentials{identity}};
  auto certificate_der = identity.certificate_der();
  auto key_der = identity.key_der();
  const auto certificate = datum_of(certificate_der);
  const auto key = datum_of(key_der);
  int code = gnutls_certificate_allocate_credentials(&fresh->certificate_);
  if (code == 0)
    code = gnutls_certificate_set_x509_key_mem(fresh->certificate_, &certificate, &key, GNUTLS_X509_FMT_DER);
  if (code == 0)
    code = gnutls_priority_init(&fresh->priorities_, priority_text, nullptr);
  gnutls_memset(key_der.data(), 0, key_der.size());
  if (code != 0)
    return unexpected{explained{std::string{"cannot set up TLS for QUIC: "} + gnutls_strerror(code) +
                                " (check the GnuTLS configuration of this machine)"}};
  return fresh;
}

credentials::~credentials() {
  if (priorities_)
    gnutls_priority_deinit(priorities_);
  if (certificate_)
    gnutls_certificate_free_credentials(certificate_);
}

tls_session credentials::begin_session(direction side) const {
  const bool is_server = side == direction::inbound;
  gnutls_session_t raw = nullptr;
  const unsigned role = is_server ? GNUTLS_SERVER : GNUTLS_CLIENT | GNUTLS_FORCE_CLIENT_CERT;
  // By default a dialler makes keys for two groups, although all peers have the first.
  if (gnutls_init(&raw, role | GNUTLS_NO_TICKETS | GNUTLS_KEY_SHARE_TOP) != 0)
    return {nullptr, gnutls_deinit};
  tls_session session{raw, gnutls_deinit};
  auto name = to_bytes(as_bytes("libp2p"));
  const auto alpn = datum_of(name);
  if (gnutls_priority_set(raw, priorities_) != 0 ||
      (is_server ? ngtcp2_crypto_gnutls_configure_server_session(raw)
                 : ngtcp2_crypto_gnutls_configure_client_session(raw)) != 0 ||
      gnutls_credentials_set(raw, GNUTLS_CRD_CERTIFICATE, certificate_) != 0 ||
      gnutls_alpn_set_protocols(raw, &alpn, 1, GNUTLS_ALPN_MANDATORY) != 0)
    return {nullptr, gnutls_deinit};
  if (is_server)
    gnutls_certificate_server_set_request(raw, GNUTLS_CERT_REQUIRE);
  return session;
}

expected<peer_id, transport_error> credentials::check_peer(gnutls_session_t session,
                                                           const std::optional<peer_id>& wanted) const {
  unsigned count = 0;
  const auto* chain = gnutls_certificate_get_peers(session, &count);
  if (count != 1)
    return unexpected{transport_error{transport_errc::certificate_refused,
                                      "certificate refused: the peer sent not exactly one"}};
  const auto proved = tls::verify_certificate(byte_view{chain->data, chain->size}, identity_.wall_ms());
  if (!proved)
    return unexpected{transport_error{transport_errc::certificate_refused, proved.error().text}};
  if (wanted && *wanted != *proved)
    return unexpected{transport_error{transport_errc::wrong_peer, explain_wrong_peer(*proved, *wanted)}};
  return *proved;
}

} // namespace troupe::transport::quic
