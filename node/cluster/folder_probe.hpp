// SPDX-License-Identifier: BSD-3-Clause
// Each process of a cluster keeps a file with a random name locked in FOLDER/probes. Another process that
// finds it locked has proved that both see the same files and the same locks. Blocking.
#pragma once

#include "actors/store/posix_file.hpp"

#include <set>

namespace troupe::cluster {

class folder_probe {
public:
  /// `owner` is "controller", or the name of a worker. Removes the probes of its earlier processes.
  folder_probe(const std::filesystem::path& folder, const std::string& owner);
  ~folder_probe();
  folder_probe(const folder_probe&) = delete;
  folder_probe& operator=(const folder_probe&) = delete;

  /// If the folder cannot be written to, nobody finds it.
  const std::string& name() const { return name_; }
  bool is_in_place() const { return static_cast<bool>(lock_); }

private:
  std::string name_;
  std::filesystem::path file_;
  store::unique_fd lock_;
};

bool is_probe_locked(const std::filesystem::path& folder, const std::string& probe);
/// The owners of all locked probes: the processes that run on this folder.
std::set<std::string> probing_processes(const std::filesystem::path& folder);

} // namespace troupe::cluster
