// SPDX-License-Identifier: BSD-3-Clause
// The typed handles of the store. A machine's shell sends persist_order{persist{ticket, records}, who}. Once
// the records are synced, `who` gets persisted{ticket, stored}. If `stored` is false, the message that
// depends on the promise must not be sent. Answers have the order of the orders. promise_log::open reads the
// promises of earlier runs. Orders about records (record_store.hpp) use the same queue.
#pragma once

#include "actors/runtime/shell/tickets.hpp"
#include "actors/store/promise_log.hpp"
#include "actors/store/record_store.hpp"

#include <functional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::store {

/// Changes records that may be lost. Written after the promises that were ordered before.
struct record_order {
  std::vector<record_change> records;
  bool synced = false; ///< make the change durable at once, for rare writes; otherwise with the next sync
  /// Gets the result of the write. It runs on the store's thread, so it may only send a message. May be null.
  std::function<void(bool is_written)> done = nullptr;
};

/// Replaces promises by records. The store syncs the records, appends `says` to the log, and then
/// removes the promises for which `live` is false. `who` gets persisted{id, stored}: true if the records
/// are durable, false if nothing was changed. If the log cannot be compacted, that is logged and the
/// next such order tries again. A store with a thread of its own answers while the compaction still runs.
struct supersede_order {
  ticket id;
  persist_taker who;
  std::vector<record_change> records;
  live_test live; ///< called on any thread with every promise in the log; must not be null
  bytes says;     ///< the record that the log keeps instead; empty = none
};

/// Request: the state of the store.
struct get_status {};
struct status {
  std::uint64_t records = 0;     ///< synced since the log was made
  std::uint64_t commits = 0;     ///< syncs since the actor started
  std::uint64_t refused = 0;     ///< orders answered with stored == false since the actor started
  std::uint64_t compactions = 0; ///< compactions of the log since the actor started
  std::string refusing;          ///< the reason why nothing can be promised, or empty
};

/// The interface of a store: the production one, or one that is slow or fails. Converts to persist_handle,
/// which is enough for most users.
using orders_handle = handle<takes<persist_order>, takes<record_order>, takes<supersede_order>>;
/// Any of these orders, for actors that pass them on.
using any_order = std::variant<persist_order, record_order, supersede_order>;
using store_handle = orders_handle::extend<answers<status, get_status>>;

} // namespace troupe::store
