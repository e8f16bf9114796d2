// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tls/handshake_library.hpp"

#include <openssl/core_dispatch.h>
#include <openssl/evp.h>
#include <openssl/provider.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

namespace troupe::transport::tls {
namespace {

constexpr unsigned long first_version_with_cache = 0x30200000;

bool is_needed(int operation, const OSSL_ALGORITHM& algorithm) {
  const std::string_view names = algorithm.algorithm_names;
  const auto is_among = [&](std::initializer_list<std::string_view> wanted) {
    return std::ranges::count(wanted, names.substr(0, names.find(':'))) > 0;
  };
  const bool signs = is_among({"EC", "RSA", "RSA-PSS", "ED25519", "ED448"}); // TLS 1.3 allows no others.
  switch (operation) {
  case OSSL_OP_DECODER:
    return signs && std::string_view{algorithm.property_definition}.ends_with("=SubjectPublicKeyInfo");
  case OSSL_OP_KEYMGMT:
    return signs || is_among({"X25519", "X448", "DH", "HMAC"});
  default:
    return is_among({"AES-128-GCM", "AES-256-GCM", "ChaCha20-Poly1305"});
  }
}

/// Returns null unless OpenSSL takes its algorithms from its default provider alone.
OSSL_PROVIDER* only_provider() {
  const auto is_built_in = [](OSSL_PROVIDER* provider, void*) {
    const std::string_view name = OSSL_PROVIDER_get0_name(provider);
    return name == "default" || name == "legacy" || name == "base" ? 1 : 0;
  };
  static OSSL_PROVIDER* const provider = OSSL_PROVIDER_do_all(nullptr, is_built_in, nullptr) == 1 &&
                                             EVP_default_properties_is_fips_enabled(nullptr) == 0 &&
                                             OSSL_PROVIDER_available(nullptr, "default") == 1
                                           ? OSSL_PROVIDER_try_load(nullptr, "default", 1)
                                           : nullptr;
  return provider;
}

template <int Operation>
const OSSL_ALGORITHM* needed_algorithms() {
  // OpenSSL may read the list while the process exits, so it is never destroyed.
  static const auto* const list = [] {
    auto* needed = new std::vector<OSSL_ALGORITHM>;
    int is_volatile = 0;
    for (const auto* next = OSSL_PROVIDER_query_operation(only_provider(), Operation, &is_volatile);
         next && next->algorithm_names; ++next)
      if (is_needed(Operation, *next))
        needed->push_back(*next);
    needed->emplace_back(); // This marks the end.
    return needed;
  }();
  return list->data();
}

const OSSL_ALGORITHM* list_algorithms(void*, int operation, int* is_volatile) {
  *is_volatile = 0;
  switch (operation) {
  case OSSL_OP_DECODER:
    return needed_algorithms<OSSL_OP_DECODER>();
  case OSSL_OP_KEYMGMT:
    return needed_algorithms<OSSL_OP_KEYMGMT>();
  case OSSL_OP_CIPHER:
    return needed_algorithms<OSSL_OP_CIPHER>();
  default:
    return OSSL_PROVIDER_query_operation(only_provider(), operation, is_volatile);
  }
}

int list_capabilities(void*, const char* capability, OSSL_CALLBACK* callback, void* argument) {
  return OSSL_PROVIDER_get_capabilities(only_provider(), capability, callback, argument);
}

int start_provider(const OSSL_CORE_HANDLE*, const OSSL_DISPATCH*, const OSSL_DISPATCH** out, void** state) {
  static const std::array<OSSL_DISPATCH, 3> functions{
    {{OSSL_FUNC_PROVIDER_QUERY_OPERATION, reinterpret_cast<void (*)()>(list_algorithms)},
     {OSSL_FUNC_PROVIDER_GET_CAPABILITIES, reinterpret_cast<void (*)()>(list_capabilities)},
     {0, nullptr}}};
  *out = functions.data();
  *state = OSSL_PROVIDER_get0_provider_ctx(only_provider());
  return 1;
}

OSSL_LIB_CTX* make_library() {
  if (OpenSSL_version_num() >= first_version_with_cache || !only_provider())
    return nullptr;
  auto* library = OSSL_LIB_CTX_new();
  if (library && OSSL_PROVIDER_add_builtin(library, "troupe", start_provider) == 1 &&
      OSSL_PROVIDER_load(library, "troupe"))
    return library;
  OSSL_LIB_CTX_free(library);
  return nullptr;
}

} // namespace

ossl_lib_ctx_st* handshake_library() {
  static OSSL_LIB_CTX* const library = make_library();
  return library;
}

} // namespace troupe::transport::tls
