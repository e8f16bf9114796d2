// SPDX-License-Identifier: BSD-3-Clause
// What a download knows of one peer: its parts, what it was asked for, and how fast it is. Pure.
#pragma once

#include "actors/blocks/library.hpp"
#include "actors/runtime/machine.hpp"

#include <algorithm>
#include <deque>
#include <map>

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
    std::uint64_t price = 0; ///< that this node pays for each byte of it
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
  std::uint64_t price = 0;                       ///< for each byte
  bool denies_credit = false;                    ///< since its last part

  /// It sends a part whose request was taken back.
  bool is_late() const { return coming && !awaits(coming->number); }
  bool offers(std::uint32_t number) const { return number < has.size() && has[number]; }
  bool awaits(std::uint32_t number) const {
    return std::ranges::find(waiting, number, &request::number) != waiting.end();
  }
  void await(const request& added) {
    if (waiting.empty())
      heard_at = got_at = added.at;
    due_since = due_since.value_or(added.at);
    waiting.push_back(added);
  }
  void add_latency(duration latest) {
    latencies.push_back(latest);
    if (latencies.size() > latencies_max)
      latencies.pop_front();
  }
  /// The first part that waits has come. Returns its price.
  std::uint64_t finish_first(time_point now) {
    const auto first = waiting.front();
    waiting.pop_front();
    learn_speed(first.at, now);
    denies_credit = false;
    last_offset.reset();
    if (waiting.empty())
      due_since.reset();
    return first.price;
  }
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

using part_sources = std::map<peer_id, part_source>;

/// Those that may get more requests, the least busy ones first.
inline std::vector<part_sources::value_type*> free_sources(part_sources& all, time_point now) {
  std::vector<part_sources::value_type*> free;
  for (auto& one : all)
    if (!one.second.has.empty() && one.second.waiting.size() < one.second.window &&
        one.second.rests_until <= now && !one.second.is_late())
      free.push_back(&one);
  std::ranges::stable_sort(free, {}, [](const auto* one) {
    return static_cast<double>(one->second.waiting.size()) / static_cast<double>(one->second.window);
  });
  return free;
}

inline std::size_t late_parts(const part_sources& all) {
  return static_cast<std::size_t>(
    std::ranges::count_if(all, [](const auto& one) { return one.second.is_late(); }));
}

inline bool is_awaited(const part_sources& all, std::uint32_t number) {
  return std::ranges::any_of(all, [&](const auto& one) { return one.second.awaits(number); });
}

} // namespace troupe::blocks
