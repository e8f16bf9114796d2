// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/value_view.hpp"

#include "actors/store/folder_storage.hpp"

namespace troupe::store {

void value_view::show(std::filesystem::path log, std::weak_ptr<record_store> index) {
  const std::scoped_lock lock{guard_};
  log_ = std::move(log);
  index_ = std::move(index);
}

void value_view::read(const std::function<void(value_reader&)>& work) {
  const std::scoped_lock lock{guard_};
  auto records = index_.lock();
  if (!records)
    return;
  // The log and the index are opened anew for each read. A segment that stayed open would keep its space on
  // the disk after compaction, and an index that stayed open would remember new values as missing.
  value_log log{std::make_shared<folder_storage>(log_), 0};
  value_index index{std::move(records)};
  value_reader reader{log, index};
  work(reader);
}

} // namespace troupe::store
