// SPDX-License-Identifier: BSD-3-Clause
// Turns frames into typed messages: makes the sink of a lane. Each payload is verified once, here. It is then
// passed on as flat<T> or batch<T>, together with its flow-control credit. Runs inside the peer actor.
#pragma once

#include "actors/peer/peer_signals.hpp"
#include "actors/runtime/shell/send.hpp"
#include "actors/runtime/shell/typed.hpp"
#include "actors/runtime/trace/active_trace.hpp"
#include "messages/types/flat.hpp"

#include <functional>
#include <typeinfo>
#include <utility>

namespace troupe::peer {

template <class Message>
struct sunk;
template <class Table>
struct sunk<flat<Table>> {
  using table = Table;
  static constexpr bool batched = false;
};
template <class Table>
struct sunk<batch<Table>> {
  using table = Table;
  static constexpr bool batched = true;
};

/// Sends item `at` and, for a batch, the following items of the same type. Frames with a trace context are
/// sent alone, so that the receiver works for one trace at a time. Advances `at` past them. Returns false if
/// an item is invalid.
template <class Message, class Handle>
bool sink_some(const Handle& to, const received& how, const frame_run& run, std::size_t& at) {
  using table = typename sunk<Message>::table;
  const trace_scope traced{run.trace(run.items[at])};
  if constexpr (!sunk<Message>::batched) {
    const auto& item = run.items[at++];
    auto message = flat<table>::adopt(run.owner, run.owner->data() + item.offset, item.length);
    if (!message)
      return false;
    post(to, how, std::move(*message));
    return true;
  } else {
    std::vector<typename batch<table>::item> items;
    items.reserve(run.items.size() - at);
    const bool alone = run.items[at].traced;
    for (; at < run.items.size() && run.items[at].type == frame_type_v<table>; ++at) {
      const auto& item = run.items[at];
      if (!items.empty() && (alone || item.traced))
        break;
      if (!flat<table>::adopt(run.owner, run.owner->data() + item.offset, item.length))
        return false;
      items.push_back({item.offset, item.length});
    }
    post(to, how, batch<table>{run.owner, std::move(items)});
    return true;
  }
}

/// A sink that tells snapshots which actor gets its frames, and what they are called.
struct actor_sink {
  caf::actor receiver;
  std::function<bool(const received&, const frame_run&)> deliver;
  std::vector<std::pair<std::uint16_t, const std::type_info*>> tables = {}; ///< by frame type

  bool operator()(const received& source, const frame_run& run) const { return deliver(source, run); }
};

/// Makes a sink that verifies each frame as one of `Messages`, by its type, and sends (received, message) to
/// the handle. flat<T> sends one message per frame, batch<T> one per sequence of frames of the same type.
template <class... Messages, class Handle>
std::function<bool(const received&, const frame_run&)> deliver_to(Handle to) {
  const auto deliver = [to](const received& how, const frame_run& run) {
    for (std::size_t at = 0; at < run.items.size();) {
      const auto type = run.items[at].type;
      const bool good =
        ((type == frame_type_v<typename sunk<Messages>::table> && sink_some<Messages>(to, how, run, at)) ||
         ...);
      if (!good)
        return false;
    }
    return true;
  };
  return actor_sink{
    caf::actor_cast<caf::actor>(to),
    deliver,
    {{frame_type_v<typename sunk<Messages>::table>, &typeid(typename sunk<Messages>::table)}...}};
}

/// Makes a handler of batch<Table> from a handler of single messages, which it calls in order. A run of small
/// messages then costs one hop between threads instead of one each. If the handler throws, the rest of the
/// batch is lost with the actor, like its mailbox.
template <class Table, class Handler>
auto each_of(Handler one) {
  return [one = std::move(one)](const received& how, const batch<Table>& all) {
    for (std::size_t i = 0; i < all.size(); ++i)
      one(how, all[i]);
  };
}

} // namespace troupe::peer
