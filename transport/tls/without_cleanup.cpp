// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tls/without_cleanup.hpp"

#include <openssl/crypto.h>

namespace troupe::transport::tls {

void skip_cleanup_at_exit() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

} // namespace troupe::transport::tls
