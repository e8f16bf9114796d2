// SPDX-License-Identifier: BSD-3-Clause
// For each certificate that it parses, OpenSSL before 3.2 compares the names of all its decoders with each
// other, which costs more than the signatures do. So handshakes use a library context that lists fewer of
// the same algorithms (docs/decisions/0040-tls-records.md).
#pragma once

struct ossl_lib_ctx_st; // OpenSSL's OSSL_LIB_CTX

namespace troupe::transport::tls {

/// Returns null, which means the default context, if OpenSSL is newer or is configured to use another
/// provider, as for FIPS. The context never changes, and lives as long as the process.
ossl_lib_ctx_st* handshake_library();

} // namespace troupe::transport::tls
