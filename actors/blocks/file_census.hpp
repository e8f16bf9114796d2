// SPDX-License-Identifier: BSD-3-Clause
// What a snapshot shows of the files of a node. Blocking; only used by the actor of the store.
#pragma once

#include "actors/blocks/library.hpp"
#include "messages/types/time.hpp"

#include <boost/json/object.hpp>

namespace troupe::blocks {

class file_census {
public:
  static constexpr std::size_t listed_max = 64;
  /// Counting reads the index of all files. A larger count is used again, and `counted_ms_ago` says so.
  static constexpr std::size_t always_counted_max = 1'000;
  static constexpr duration count_lasts = std::chrono::minutes{1};

  file_census() = default;
  explicit file_census(const std::shared_ptr<store::value_store>& values) : values_(values) {}

  /// `files` must be the library in these values. The entries of folders count as files.
  expected<boost::json::object, explained> take(library& files, time_point now);

private:
  std::weak_ptr<store::value_store> values_; // a restart must be able to close it
  std::vector<digest> first_;
  std::size_t count_ = 0;
  time_point counted_;
};

} // namespace troupe::blocks
