// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/open_values.hpp"

#include "actors/store/folder_storage.hpp"
#include "actors/store/lmdb_record_store.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"

#include <fmt/format.h>

namespace troupe::store {
namespace {

namespace fs = std::filesystem;

unexpected<explained> cannot_open(const fs::path& folder, std::string_view why) {
  const auto name = folder.empty() ? "a store in memory" : folder.string();
  return unexpected(
    explained{fmt::format("{} cannot be opened: {} (check the disk and its permissions)", name, why)});
}

/// The index can be made again from the log, so a damaged one is replaced.
expected<std::shared_ptr<record_store>, explained> open_index(const fs::path& folder, const peer_id& identity,
                                                              bool& was_damaged) {
  if (auto opened = lmdb_record_store::open_intact(folder, identity))
    return *opened;
  std::error_code failed;
  was_damaged = fs::remove_all(folder, failed) > 0;
  return lmdb_record_store::make(folder, identity)
    .and_then([&] { return lmdb_record_store::open_intact(folder, identity); })
    .map([](auto made) -> std::shared_ptr<record_store> { return made; });
}

/// `log`: used in place of the folder, if it is not null.
expected<value_store::opened, explained> open_values(const fs::path& folder, std::shared_ptr<storage> log,
                                                     const peer_id& identity, value_store::options how,
                                                     value_view* view) {
  if (view != nullptr)
    view->hide();
  std::shared_ptr<record_store> index = std::make_shared<memory_record_store>();
  bool was_index_damaged = false;
  if (!log) {
    std::error_code failed;
    fs::create_directories(folder / "log", failed);
    if (failed)
      return cannot_open(folder, failed.message());
    auto opened = open_index(folder / "index", identity, was_index_damaged);
    if (!opened)
      return unexpected(opened.error());
    index = *std::move(opened);
    log = std::make_shared<folder_storage>(folder / "log", folder.parent_path());
    how.free_space = free_space_of(folder);
    how.punch_hole = holes_in(folder / "log");
  }
  auto opened = value_store::open(log, index, how);
  if (!opened)
    return cannot_open(folder, describe(opened.error()));
  if (view != nullptr)
    view->show(folder / "log", index);
  opened->was_index_damaged = was_index_damaged;
  return *std::move(opened);
}

} // namespace

std::function<expected<value_store::opened, explained>()>
values_in(const data_directory* directory,
          const std::function<std::shared_ptr<storage>(const std::string&)>& logs, const std::string& name,
          const peer_id& identity, value_store::options how, const std::shared_ptr<value_view>& view) {
  const auto folder = directory ? directory->path() / name : fs::path{};
  auto log = logs ? logs(name) : nullptr;
  if (!log && !directory) {
    log = std::make_shared<memory_storage>();
    how.quota = std::min(how.quota, memory_quota_max);
  }
  return [=] { return open_values(folder, log, identity, how, log ? nullptr : view.get()); };
}

} // namespace troupe::store
