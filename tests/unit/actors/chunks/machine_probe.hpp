// SPDX-License-Identifier: BSD-3-Clause
// Gives inputs to a machine of the chunks, and keeps its effects for the test.
#pragma once

#include "actors/chunks/surroundings.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

#include <map>
#include <variant>

namespace troupe::test {

inline peer_id chunk_peer(std::uint8_t number) {
  return key_pair::from_seed({number}).id();
}

/// The node's address is 0. Peers 1, 2 and so on have these proximities to it, each less than 8.
inline chunks::surroundings surroundings_with(std::size_t depth,
                                              const std::vector<std::size_t>& proximities) {
  chunks::surroundings made{{}, depth, {}};
  for (std::uint8_t number = 1; const auto proximity : proximities) {
    made.full.push_back({chunk_peer(number), {static_cast<std::uint8_t>(0x80 >> proximity), number}});
    ++number;
  }
  return made;
}

template <class Machine>
struct machine_probe {
  Machine machine;
  time_point now{std::chrono::hours{1}};
  std::vector<typename Machine::effect> effects = {};

  decltype(auto) give(const auto& input) { return machine.handle(input, now); }

  /// Takes out the effects of one kind.
  template <class Effect>
  std::vector<Effect> take() {
    while (auto next = machine.poll())
      effects.push_back(*std::move(next));
    std::vector<Effect> found;
    std::erase_if(effects, [&](const auto& one) {
      if (const auto* wanted = std::get_if<Effect>(&one))
        found.push_back(*wanted);
      return std::holds_alternative<Effect>(one);
    });
    return found;
  }

  /// Lets time pass. Timers that are due expire at its end.
  void pass(duration span) {
    for (const auto& order : take<arm>())
      timers[order.timer] = now + order.after;
    now += span;
    for (const auto& [timer, due] : std::map{timers})
      if (due <= now) {
        timers.erase(timer);
        machine.expire(timer, now);
      }
  }

  std::map<timer_id, time_point> timers = {};
};

/// The messages of one type among the frames that a machine has sent, decoded.
template <class Table>
auto messages_in(const auto& outlets) {
  std::vector<typename decltype(chunks::decode(std::declval<const Table&>()))::value_type> found;
  for (const auto& [to, frame] : outlets)
    if (frames_in(frame).items.at(0).type == frame_type_v<Table>)
      found.push_back(chunks::decode(*only_frame<Table>(frame)).value());
  return found;
}

} // namespace troupe::test
