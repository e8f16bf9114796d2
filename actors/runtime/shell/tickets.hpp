// SPDX-License-Identifier: BSD-3-Clause
// The handles for the slow work that machines request with tickets: the store persists, crypto workers verify
// and sign. The requesting actor gets the result as a message with its ticket. After a restart it
// gets no results for its old tickets.
#pragma once

#include "actors/runtime/crypto_job.hpp"
#include "actors/runtime/shell/typed.hpp"

namespace troupe {

using persist_taker = handle<takes<persisted>>;
struct persist_order {
  persist what;
  persist_taker who;
};
struct verify_order {
  verify what;
  ticket_taker who;
};
struct sign_order {
  sign what;
  ticket_taker who;
};

struct crypto_order {
  crypto_job what;
  handle<takes<crypto_result>> who;
};

/// What a promise store must handle. It may handle more.
using persist_handle = handle<takes<persist_order>>;
/// A crypto worker. Shells reach it through the crypto_desk.
using crypto_handle = handle<takes<verify_order>, takes<sign_order>, takes<crypto_order>>;

} // namespace troupe
