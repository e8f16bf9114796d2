// SPDX-License-Identifier: BSD-3-Clause
// Reads the input of a fuzz target as a series of choices.
#pragma once

#include "messages/types/bytes.hpp"

#include <algorithm>

namespace troupe::test {

class fuzz_script {
public:
  explicit fuzz_script(byte_view input) : rest_(input) {}

  bool empty() const { return rest_.empty(); }
  /// 0 after the end.
  std::uint8_t next() { return rest_.empty() ? 0 : take(1).front(); }
  byte_view take(std::size_t most) {
    const auto piece = rest_.first(std::min(most, rest_.size()));
    rest_ = rest_.subspan(piece.size());
    return piece;
  }

private:
  byte_view rest_;
};

} // namespace troupe::test
