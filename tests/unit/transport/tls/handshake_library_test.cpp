// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tls/handshake_library.hpp"

#include <catch2/catch.hpp>

#include <openssl/x509.h>

namespace handshake_library_test {

// The tests of the records have whole handshakes with EC and RSA.
TEST_CASE("handshake library: checks certificates with the rarer keys of TLS 1.3", "[unit][tls]") {
  const auto kind = GENERATE(as<std::string>{}, "ED25519", "ED448", "RSA-PSS");
  auto* generator = EVP_PKEY_CTX_new_from_name(nullptr, kind.c_str(), nullptr);
  EVP_PKEY* key = nullptr;
  REQUIRE(EVP_PKEY_keygen_init(generator) == 1);
  REQUIRE(EVP_PKEY_generate(generator, &key) == 1);
  auto* original = X509_new();
  ASN1_TIME_set(X509_getm_notBefore(original), 0);
  ASN1_TIME_set(X509_getm_notAfter(original), 1);
  REQUIRE(X509_set_pubkey(original, key) == 1);
  REQUIRE(X509_sign(original, key, kind == "RSA-PSS" ? EVP_sha256() : nullptr) > 0);
  unsigned char* der = nullptr;
  const auto size = i2d_X509(original, &der);

  auto* parsed = X509_new_ex(troupe::transport::tls::handshake_library(), nullptr);
  const auto* next = der;
  REQUIRE(d2i_X509(&parsed, &next, size));
  CHECK(X509_verify(parsed, X509_get0_pubkey(parsed)) == 1);

  X509_free(parsed);
  OPENSSL_free(der);
  X509_free(original);
  EVP_PKEY_free(key);
  EVP_PKEY_CTX_free(generator);
}

} // namespace handshake_library_test
