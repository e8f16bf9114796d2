// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/lmdb/environment.hpp"

#include "actors/store/posix_file.hpp"

#include <fcntl.h>

#include <cerrno>

namespace troupe::store::lmdb {

expected<environment, int> open(const std::filesystem::path& folder, unsigned flags, std::size_t map_size,
                                unsigned databases) {
  hold_standard_descriptors(); // LMDB opens its files itself
  MDB_env* created = nullptr;
  if (const int failed = ::mdb_env_create(&created))
    return unexpected(failed);
  environment opened{created, ::mdb_env_close};
  int failed = ::mdb_env_set_maxdbs(created, databases);
  if (failed == 0)
    failed = ::mdb_env_set_mapsize(created, map_size);
  // NOTLS, as the actor of a store may change threads. NORDAHEAD, as reads are scattered.
  if (failed == 0)
    failed = ::mdb_env_open(created, folder.c_str(), flags | MDB_NOTLS | MDB_NORDAHEAD, 0600);
  // LMDB leaves the data file open in programs that this process starts.
  if (int data = -1;
      failed == 0 && ::mdb_env_get_fd(created, &data) == 0 && ::fcntl(data, F_SETFD, FD_CLOEXEC) != 0)
    failed = errno;
  if (failed != 0)
    return unexpected(failed);
  return opened;
}

expected<transaction, int> begin(MDB_env* in, unsigned flags) {
  MDB_txn* begun = nullptr;
  if (const int failed = ::mdb_txn_begin(in, nullptr, flags, &begun))
    return unexpected(failed);
  return transaction{begun};
}

expected<cursor, int> open_cursor(MDB_txn* in, MDB_dbi database) {
  MDB_cursor* opened = nullptr;
  if (const int failed = ::mdb_cursor_open(in, database, &opened))
    return unexpected(failed);
  return cursor{opened};
}

bool grow(MDB_env* in, std::size_t size_max) {
  MDB_envinfo now{};
  return ::mdb_env_info(in, &now) == 0 && now.me_mapsize < size_max &&
         ::mdb_env_set_mapsize(in, 2 * now.me_mapsize) == 0;
}

std::optional<extent> extent_of(MDB_env* in) {
  MDB_envinfo now{};
  MDB_stat page{};
  if (::mdb_env_info(in, &now) != 0 || ::mdb_env_stat(in, &page) != 0)
    return std::nullopt;
  return extent{now.me_last_pgno + 1, page.ms_psize};
}

bool is_disk_full(int code) {
  return code == ENOSPC || code == EDQUOT || code == EFBIG;
}

bool is_damage(int code) {
  return code == MDB_CORRUPTED || code == MDB_PAGE_NOTFOUND;
}

} // namespace troupe::store::lmdb
