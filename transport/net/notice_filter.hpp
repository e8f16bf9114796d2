// SPDX-License-Identifier: BSD-3-Clause
// Keeps the lines about refused peers few. Strangers decide how often they are refused, and could otherwise
// fill the disk through the log. Pure.
#pragma once

#include "messages/types/time.hpp"

#include <map>
#include <string>

namespace troupe::transport {

class notice_filter {
public:
  static constexpr duration period = std::chrono::minutes{1};
  static constexpr std::size_t lines_max = 32; ///< different lines in one period

  bool admits(const std::string& line, time_point now) {
    std::erase_if(written_, [now](const auto& one) { return now - one.second >= period; });
    return written_.size() < lines_max && written_.emplace(line, now).second;
  }

private:
  std::map<std::string, time_point> written_;
};

} // namespace troupe::transport
