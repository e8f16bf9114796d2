// SPDX-License-Identifier: BSD-3-Clause
// Errors of the store. Numbers are never reused.
#pragma once

#include <cstdint>

namespace troupe::store {

enum class store_errc : std::uint8_t {
  record_too_long = 1, ///< a record is empty or longer than record_size_max
  no_space = 2,        ///< the disk is full; the log is unchanged
  io_failed = 3,       ///< reading or writing failed; the log is unchanged
  /// An earlier sync or repair failed: the node must be restarted before it can promise anything.
  log_failed = 4,
  record_damaged = 5, ///< the stored data is damaged
  quota_exceeded = 6, ///< the values would take more space than allowed
  restarted = 7,      ///< the actor that owns the store has restarted, and the order is lost
  relied_on = 8,      ///< room can only be made by deleting copies that peers count on
};

/// A one-line explanation.
const char* describe(store_errc code);

} // namespace troupe::store
