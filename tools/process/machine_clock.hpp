// SPDX-License-Identifier: BSD-3-Clause
// The clock for a command that opens a store without running a node.
#pragma once

#include "actors/runtime/node_context.hpp"

namespace troupe {

struct machine_clock final : node_clock {
  time_point now() const override { return time_point{std::chrono::steady_clock::now().time_since_epoch()}; }
  std::uint64_t wall_ms() const override {
    return static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() /
                                      std::chrono::milliseconds{1});
  }
};

} // namespace troupe
