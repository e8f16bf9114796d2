// SPDX-License-Identifier: BSD-3-Clause
// Storage in a folder on disk. Blocking; owned by a promise_log, one thread at a time.
#pragma once

#include "actors/store/early_sync.hpp"
#include "actors/store/posix_file.hpp"
#include "actors/store/storage.hpp"

#include <filesystem>
#include <set>
#include <string>

namespace troupe::store {

constexpr std::size_t stored_file_max = 256u << 20; ///< size limit; longer files are not read

class folder_storage : public storage {
public:
  /// The folder must exist. Nothing is changed once another process has the lock of the directory `locked`.
  explicit folder_storage(std::filesystem::path folder, std::filesystem::path locked = {})
    : folder_(std::move(folder)), locked_(std::move(locked)) {}

  expected<std::vector<std::string>, store_errc> list() override;
  expected<bytes, store_errc> read(const std::string& name) override;
  expected<bytes, store_errc> read(const std::string& name, std::uint64_t offset, std::size_t size) override;
  expected<std::uint64_t, store_errc> size(const std::string& name) override;
  expected<void, store_errc> create(const std::string& name, byte_view content) override;
  expected<void, store_errc> begin(const std::string& name) override;
  expected<void, store_errc> append(const std::string& name, byte_view data) override;
  /// A file that grows gets its space on the disk at once, if the file system can do that.
  expected<void, store_errc> truncate(const std::string& name, std::size_t size) override;
  expected<void, store_errc> sync(const std::string& name) override;
  expected<void, store_errc> remove(const std::string& name) override;
  void evict(const std::string& name) override;

private:
  int keep_open(const std::string& name);

  std::filesystem::path folder_;
  std::filesystem::path locked_;
  std::set<std::string> listed_; // files whose names are durable
  std::string open_name_;        // the last file appended to stays open
  unique_fd open_file_;
  std::size_t written_ = 0; // bytes since the last sync began
  std::string read_name_;   // and so does the last one of which a part was read
  unique_fd read_file_;
  early_sync early_;
};

} // namespace troupe::store
