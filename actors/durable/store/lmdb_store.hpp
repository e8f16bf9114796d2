// SPDX-License-Identifier: BSD-3-Clause
// The store of format 1, on LMDB. The workers of one machine share such a store. A single process only uses
// one that the release 0.3.0 has left, until that is migrated. embedded_store.hpp opens the folder, and says
// who owns the store.
#pragma once

#include "actors/durable/store/table.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/store/posix_file.hpp"

#include <memory>

namespace troupe::durable {

/// Holds an exclusive lock on a folder, which keeps other processes out. The system releases the lock if its
/// process dies. With a closed descriptor, the object does nothing.
class folder_lock {
public:
  explicit folder_lock(const store::unique_fd& folder);
  folder_lock(const folder_lock&) = delete;
  folder_lock& operator=(const folder_lock&) = delete;
  ~folder_lock();

private:
  int folder_;
};

/// `shared_lock` is the folder that all processes lock to use the store, or closed for a single process.
table_result<std::shared_ptr<actor_store>> open_lmdb_store(const std::filesystem::path& folder,
                                                           store::unique_fd shared_lock,
                                                           std::shared_ptr<const node_clock> clock,
                                                           std::function<table_result<>()> raise_format);
/// Returns the records as they were after some commit. Another process may be using the store, but this
/// process must not have it open: LMDB's locks break if one process opens the same files twice.
table_result<table_walker> view_lmdb_store(const std::filesystem::path& folder);

} // namespace troupe::durable
