// SPDX-License-Identifier: BSD-3-Clause
// The rules of supervision, as in Erlang/OTP: which children are restarted together, and how many restarts
// are allowed (docs/concepts.md, "Supervision").
#pragma once

#include "messages/types/fifo.hpp"
#include "messages/types/peer_id.hpp"
#include "messages/types/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe {

enum class strategy : std::uint8_t {
  one_for_one,  ///< only the child that ended is restarted
  one_for_all,  ///< all children are stopped and restarted
  rest_for_one, ///< the child and those started after it are restarted
};

enum class restart : std::uint8_t {
  permanent, ///< always restarted
  transient, ///< restarted unless it ended normally
  temporary, ///< never restarted, not even together with a sibling
};

/// How a child ended.
struct child_exit {
  bool abnormal = false;
  std::string why;
  std::optional<peer_id> charged; ///< the peer whose input crashed it
};

constexpr bool wants_restart(restart kind, bool abnormal) {
  return kind == restart::permanent || (kind == restart::transient && abnormal);
}

/// Limits restarts within a sliding period: at most `intensity` within `period`.
class restart_window {
public:
  restart_window(std::size_t intensity, duration period) : intensity_(intensity), period_(period) {}

  /// Counts one restart. Returns false if it exceeds the limit.
  bool count(time_point now);
  std::size_t counted() const { return at_.size(); }

private:
  std::size_t intensity_;
  duration period_;
  fifo<time_point> at_;
};

} // namespace troupe
