// SPDX-License-Identifier: BSD-3-Clause
// Syncs a file on another thread while its writer goes on, so that the writer's own sync has little left to
// do. It never replaces that sync. Owned by a folder_storage, one thread at a time.
#pragma once

#include <future>
#include <map>
#include <string>

namespace troupe::store {

class early_sync {
public:
  /// Returns false, and does nothing, while another sync runs or if the system has no thread or descriptor
  /// for it.
  bool start(const std::string& name, int file);
  /// Waits for a sync of this file. Returns the errno of one that has failed since the last call, or 0. The
  /// system reports a failure only once, so the writer's own sync would not learn of it.
  int finish(const std::string& name);

private:
  void collect();

  std::string name_;
  std::future<int> running_; // its destructor waits
  std::map<std::string, int> failures_;
};

} // namespace troupe::store
