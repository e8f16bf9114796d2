// SPDX-License-Identifier: BSD-3-Clause
// By default OpenSSL frees its state when the process exits. CAF does not join the threads of detached
// actors, so one of them may still be freeing its own part of that state then.
#pragma once

namespace troupe::transport::tls {

/// Leaves the state of OpenSSL to the system. It has no effect once the process has used OpenSSL.
void skip_cleanup_at_exit();

} // namespace troupe::transport::tls
