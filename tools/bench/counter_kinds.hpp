// SPDX-License-Identifier: BSD-3-Clause
// The actors that `troupe bench durable` calls.
#pragma once

#include "actors/durable/api/kind_of.hpp"
#include "counter_generated.h"

#include <atomic>

namespace troupe::bench {

using troupe_counter::AddT;
using troupe_counter::BlockT;
using troupe_counter::CountT;
using troupe_counter::GetT;
using troupe_counter::RemindT;
using troupe_counter::StartT;

struct stored_counter {
  static constexpr auto kind = "counter";
  using takes = durable::messages<AddT, GetT>;
  CountT state;

  CountT on(const AddT&, durable::turn&) { return {++state.value}; }
  CountT on(const GetT&, durable::turn&) const { return state; }
};

/// Each subject may call each of these counters, so that all runs on the public port can have the same keys.
struct open_counter : stored_counter {
  static constexpr auto kind = "open";
  using opens = takes;
  static bool allows(const durable::caller& who, std::string_view) { return !who.subject.empty(); }
};

struct memory_counter {
  static constexpr auto kind = "memory-counter";
  static constexpr bool in_memory = true;
  using takes = durable::messages<AddT, GetT>;
  CountT count;

  CountT on(const AddT&, durable::turn&) { return {++count.value}; }
  CountT on(const GetT&, durable::turn&) const { return count; }
};

/// An actor that misbehaves on request, beside the counters.
struct troublemaker {
  static constexpr auto kind = "troublemaker";
  using takes = durable::messages<BlockT, StartT, RemindT, AddT, GetT>;
  using tasks = durable::messages<BlockT>;
  CountT state;
  /// Handlers and tasks block until this is set.
  static inline std::atomic<bool> is_released{false};
  static inline std::atomic<std::size_t> blocked{0};

  static void block() {
    ++blocked;
    is_released.wait(false);
  }
  void on(const BlockT&, durable::turn&) const { block(); }
  void on(const StartT&, durable::turn& current) const { current.start(BlockT{}); }
  void on(const RemindT& remind, durable::turn& current) const {
    const std::chrono::milliseconds at{remind.at_ms};
    const auto delay = std::chrono::ceil<std::chrono::milliseconds>(at - current.now().time_since_epoch());
    current.set_timer("add", std::max(delay, std::chrono::milliseconds{0}), AddT{});
  }
  void on(const AddT&, durable::turn&) { ++state.value; }
  CountT on(const GetT&, durable::turn&) const { return state; }
  static void run(const BlockT&, durable::task&) { block(); }
};

/// Each Add moves the actor in both indexes.
struct indexed_counter : stored_counter {
  static constexpr auto kind = "indexed";
  static constexpr durable::index by_value{"value", &CountT::value};
  static constexpr durable::index by_digit{"digit", [](const CountT& count) { return count.value % 10; }};
  using keeps = durable::collections<by_value, by_digit>;
};

struct follower {
  static constexpr auto kind = "follower";
  using takes = durable::messages<AddT>;
  CountT state;
  static inline std::atomic<std::size_t> deliveries{0};

  void on(const AddT&, durable::turn&) {
    ++state.value;
    ++deliveries;
  }
};

/// A Count adds so many entries to both collections. Add appends one, Get reads one, and Start sends to all.
struct collector {
  static constexpr auto kind = "collector";
  using takes = durable::messages<CountT, AddT, GetT, StartT>;
  static constexpr durable::stored_log<CountT> log{"log"};
  static constexpr durable::stored_map<std::string, CountT> map{"map"};
  using keeps = durable::collections<log, map>;
  CountT state; ///< The size of the map.

  CountT on(const CountT& more, durable::turn& current) {
    for (const auto until = state.value + more.value; state.value < until; ++state.value) {
      current[log].append(state);
      current[map].put(std::to_string(state.value), state);
    }
    return state;
  }
  CountT on(const AddT&, durable::turn& current) {
    return {static_cast<std::int64_t>(current[log].append(state))};
  }
  CountT on(const GetT&, durable::turn& current) const {
    return current[map]
      .get(std::to_string(current.random() % static_cast<std::uint64_t>(state.value)))
      .value();
  }
  void on(const StartT&, durable::turn& current) { current.send_to_all<follower>(map, AddT{}); }
};

inline std::vector<durable::kind> counter_kinds() {
  return durable::kinds<stored_counter, memory_counter>;
}

} // namespace troupe::bench
