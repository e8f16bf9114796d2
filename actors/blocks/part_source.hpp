// SPDX-License-Identifier: BSD-3-Clause
// What a download knows of one peer: its parts, what it was asked for, and how fast it is. Pure.
#pragma once

#include "actors/blocks/library.hpp"
#include "actors/runtime/machine.hpp"

#include <algorithm>
#include <deque>

namespace troupe::blocks {

struct part_source {
  static constexpr std::size_t window_max = 16;
  static constexpr std::size_t latencies_max = 20;
  // A peer gets more requests if a part takes less than `quick`, or less than twice its best time, up to
  // half of `slow`. It gets fewer if a part takes longer than `slow`.
  static constexpr duration quick = std::chrono::milliseconds{200};
  static constexpr duration slow = std::chrono::seconds{1};

  struct request {
    std::uint32_t number;
    time_point at;
  };
  struct arrival {
    std::uint32_t number;
    file_part what; ///< what has come of it
    time_point begun_at;
  };

  std::vector<bool> has;       ///< empty: nothing
  std::deque<request> waiting; ///< requested; the peer answers in this order
  /// So many parts may come although nothing waits for them. Their requests were given up, or made by an
  /// earlier download of the file.
  std::size_t surplus = window_max;
  std::size_t window = 2;         ///< how many may wait
  std::deque<duration> latencies; ///< from request to arrival, of the latest parts
  time_point heard_at{};
  time_point got_at{}; ///< the last whole part, or the first request after a pause
  time_point asked_at{};
  time_point rests_until{};
  std::uint32_t silences = 0; ///< in a row
  std::uint32_t got = 0;
  std::optional<arrival> coming = {};            ///< one of those that wait, or a late one
  std::optional<time_point> due_since = {};      ///< since when its next piece is expected
  duration pace{};                               ///< how long its latest piece took
  std::optional<std::uint32_t> last_offset = {}; ///< of that piece
  bool has_answered = false;                     ///< it has told which parts it has

  /// It sends a part whose request was taken back.
  bool is_late() const { return coming && !awaits(coming->number); }
  bool offers(std::uint32_t number) const { return number < has.size() && has[number]; }
  bool awaits(std::uint32_t number) const {
    return std::ranges::find(waiting, number, &request::number) != waiting.end();
  }
  void add_latency(duration latest) {
    latencies.push_back(latest);
    if (latencies.size() > latencies_max)
      latencies.pop_front();
  }
  /// A whole part has come.
  void learn_speed(time_point requested, time_point now) {
    silences = 0;
    got_at = now;
    add_latency(now - requested);
    if (now - requested < std::clamp(2 * *std::ranges::min_element(latencies), quick, slow / 2))
      window = std::min(window + 1, window_max);
    else if (now - requested > slow)
      window = std::max<std::size_t>(window - 1, 1);
  }
};

} // namespace troupe::blocks
