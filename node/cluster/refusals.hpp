// SPDX-License-Identifier: BSD-3-Clause
// Counts the connections and workers that a process refuses, and logs each reason once. Shared by the plane
// and the controller's actor. Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <set>
#include <string>

namespace troupe::cluster {

class refusals {
public:
  static constexpr std::size_t lines_max = 1'000; ///< so that strangers fill neither memory nor the log

  explicit refusals(std::function<void(const std::string&)> say = {}) : say_(std::move(say)) {}

  void add(const std::string& who, const std::string& why) {
    const auto line = "refused " + who + ": " + why;
    const std::lock_guard hold{guard_};
    ++count_;
    if (say_ && said_.size() < lines_max && said_.insert(line).second)
      say_(said_.size() < lines_max ? line : line + " (further refusals are only counted)");
  }
  std::uint64_t count() const {
    const std::lock_guard hold{guard_};
    return count_;
  }

private:
  std::function<void(const std::string&)> say_;
  mutable std::mutex guard_;
  std::set<std::string> said_;
  std::uint64_t count_ = 0;
};

} // namespace troupe::cluster
