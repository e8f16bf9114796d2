// SPDX-License-Identifier: BSD-3-Clause
// Lets another thread read a value store on a disk while its owner writes (docs/protocols/segments.md,
// "Reading beside the writer"). The owner may move or delete a value in the middle of such a read. The read
// then fails, as the file is gone or the checksum is wrong. So only its successes count: after anything else,
// ask the owner. Blocking. Thread-safe.
#pragma once

#include "actors/store/segments/value_reader.hpp"

#include <filesystem>
#include <mutex>

namespace troupe::store {

class value_view {
public:
  /// From now on, reads see this store, until its index is destroyed. The index must allow reads of other
  /// threads.
  void show(std::filesystem::path log, std::weak_ptr<record_store> index);
  /// Waits for the read that is under way. Call it before the files of the index are opened again or
  /// replaced.
  void hide() { show({}, {}); }
  /// Does not call `work` while no store is shown.
  void read(const std::function<void(value_reader&)>& work);

private:
  std::mutex guard_;
  std::filesystem::path log_;
  std::weak_ptr<record_store> index_;
};

} // namespace troupe::store
