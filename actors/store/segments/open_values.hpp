// SPDX-License-Identifier: BSD-3-Clause
// Opens the value store of a service in the node's data directory. Blocking.
#pragma once

#include "actors/store/data_directory.hpp"
#include "actors/store/segments/value_store.hpp"
#include "actors/store/segments/value_view.hpp"
#include "messages/types/peer_id.hpp"

#include <filesystem>

namespace troupe::store {

constexpr std::uint64_t memory_quota_max = 1u << 30; ///< bytes, for nodes without a data directory

/// Makes a function that opens the values called `name`, each time with what was stored before. They are in
/// the storage that `logs` has under that name, or in the data directory, or else in memory. Both may be
/// null. Its error is one line for the user. `view`, unless it is null, shows the values in a data directory.
std::function<expected<value_store::opened, explained>()>
values_in(const data_directory* directory,
          const std::function<std::shared_ptr<storage>(const std::string&)>& logs, const std::string& name,
          const peer_id& identity, value_store::options how,
          const std::shared_ptr<value_view>& view = nullptr);

constexpr auto index_was_damaged = "the index of the store was damaged, and is made again (check the disk)";

/// For map_error(): makes a line for the user that begins with `task`, the step of opening that failed.
inline auto as_disk_error(std::string task) {
  return [task = std::move(task)](store_errc why) {
    return explained{task + ": " + std::string{describe(why)} + " (check the disk)"};
  };
}

} // namespace troupe::store
