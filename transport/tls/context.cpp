// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tls/context.hpp"

#include "transport/tls/handshake_library.hpp"
#include "transport/tls/peer_check.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace troupe::transport::tls {
namespace {

// AES-128 first: 8 % faster than AES-256, and strong enough.
constexpr char suites[] = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

bool configure(SSL_CTX* made) {
  SSL_CTX_set_session_cache_mode(made, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(made, SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_NO_COMPRESSION |
                              SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_mode(made, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(made, static_cast<long>(certificate_size_max));
  SSL_CTX_set_keylog_callback(made, take_secret);
  SSL_CTX_set_verify(made, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  // Replaces OpenSSL's chain building. A normal verify callback would have to accept the errors about
  // self-signed certificates.
  SSL_CTX_set_cert_verify_callback(made, check_certificate, nullptr);
  SSL_CTX_set_alpn_select_cb(made, select_alpn, nullptr);
  // Some systems prefer slower groups, which make a handshake cost ten times as much.
  return SSL_CTX_set1_groups_list(made, "X25519:P-256:P-384") &&
         SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) && SSL_CTX_set_num_tickets(made, 0) &&
         SSL_CTX_set_ciphersuites(made, suites);
}

bool install_certificate(SSL_CTX* made, const key_pair& host) {
  EVP_PKEY* key = EVP_PKEY_Q_keygen(handshake_library(), nullptr, "EC", "P-256");
  X509* certificate = key ? make_certificate(key, host) : nullptr;
  const bool good =
    certificate && SSL_CTX_use_certificate(made, certificate) == 1 && SSL_CTX_use_PrivateKey(made, key) == 1;
  X509_free(certificate);
  EVP_PKEY_free(key);
  return good;
}

template <class T>
bytes to_der(int (*encode)(const T*, unsigned char**), const T* object) {
  bytes der(static_cast<std::size_t>(std::max(encode(object, nullptr), 0)));
  auto* end = der.data();
  encode(object, &end);
  return der;
}

} // namespace

context::context(ssl_ctx_st* native, wall_clock wall_ms) : native_(native), wall_ms_(std::move(wall_ms)) {
  // nop
}

context::~context() {
  SSL_CTX_free(native_);
}

bytes context::certificate_der() const {
  return to_der(i2d_X509, SSL_CTX_get0_certificate(native_));
}

bytes context::key_der() const {
  return to_der(i2d_PrivateKey, SSL_CTX_get0_privatekey(native_));
}

expected<std::unique_ptr<context>, explained> context::make(const key_pair& host, wall_clock wall_ms) {
  ERR_clear_error();
  std::unique_ptr<context> made{
    new context(SSL_CTX_new_ex(handshake_library(), nullptr, TLS_method()), std::move(wall_ms))};
  if (made->native_ && configure(made->native_) && install_certificate(made->native_, host))
    return made;
  const auto* reason = ERR_reason_error_string(ERR_peek_last_error());
  explained why{std::string{"cannot set up TLS: "} + (reason ? reason : "OpenSSL gives no reason") +
                " (check the OpenSSL configuration of this machine)"};
  ERR_clear_error();
  return unexpected(std::move(why));
}

} // namespace troupe::transport::tls
