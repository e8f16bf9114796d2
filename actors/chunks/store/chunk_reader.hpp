// SPDX-License-Identifier: BSD-3-Clause
// Reads the chunks of a store. The functions that take a value_reader change nothing, so they can also run
// beside the store's thread, on a value_view. Blocking.
#pragma once

#include "actors/store/segments/value_store.hpp"

namespace troupe::chunks {

/// Reads whole data chunks, with one system call for neighbours on the disk. The result is empty for other
/// kinds of chunks, and for all chunks after an error. The caller has to read those one by one.
std::vector<bytes> read_together(store::value_reader values, std::span<const digest> addresses,
                                 const std::function<bool(const digest&)>& may_be_read);

/// Fails unless all of these chunks are intact. It also fails for an update of a feed, as only the store
/// knows whether an own update is durable yet, and so may be passed on.
expected<std::vector<bytes>, store::store_errc> read_intact(store::value_reader& values,
                                                            const std::vector<digest>& addresses);
/// Likewise for the store's writer, which forgets the chunks that are damaged.
expected<std::vector<bytes>, store::store_errc>
read_or_forget(store::value_store& values, const std::vector<digest>& addresses,
               const std::function<bool(const digest&)>& may_be_read);

} // namespace troupe::chunks
