// SPDX-License-Identifier: BSD-3-Clause
// Limits the messages between actors that are on their way to one other process (docs/protocols/cluster.md,
// "Calls"). A connection takes any amount without a word, and delivers in order. So without this window, a
// burst of messages on a slow link would make each later call wait for the whole burst. Pure.
#pragma once

#include "actors/durable/shard/shard_messages.hpp"
#include "messages/types/fifo.hpp"

namespace troupe::durable {

/// About how many bytes the transfer takes on a link.
inline std::size_t transfer_bytes(const transfer& messages) {
  constexpr std::size_t overhead = 128;
  std::size_t size = 0;
  for (const auto& [serial, content] : messages.letters)
    size += overhead + content->body.size();
  return size;
}

class transfer_window {
public:
  /// No further transfer is sent while the other process has not yet confirmed the arrival of so many bytes.
  static constexpr std::size_t in_flight_max = 1U << 20U;
  /// Further transfers are dropped while so many bytes wait here. The probes of their shards bring them back.
  static constexpr std::size_t waiting_max = 64U << 20U;

  /// A transfer replaces a waiting one between the same shards, as it has all messages without a receipt.
  void add(transfer messages) {
    const shard_pair between{messages.from, messages.to};
    if (waiting_bytes_ >= waiting_max && !waiting_.contains(between))
      return;
    const auto [place, is_new] = waiting_.try_emplace(between);
    if (is_new)
      order_.push_back(between);
    waiting_bytes_ += transfer_bytes(messages) - transfer_bytes(place->second);
    place->second = std::move(messages);
  }
  /// Whether a transfer between these shards waits. A probe must not overtake it, or it would be reported as
  /// lost.
  bool holds(shard_id from, shard_id to) const { return waiting_.contains({from, to}); }

  /// Returns the next transfer that may be sent.
  std::optional<transfer> take() {
    if (order_.empty() || in_flight_ >= in_flight_max)
      return std::nullopt;
    auto next = std::move(waiting_.extract(order_.front()).mapped());
    order_.pop_front();
    const auto size = transfer_bytes(next);
    waiting_bytes_ -= size;
    in_flight_ += size;
    return next;
  }
  void arrived(std::uint64_t size) { in_flight_ -= std::min<std::uint64_t>(in_flight_, size); }

private:
  using shard_pair = std::pair<shard_id, shard_id>;

  std::map<shard_pair, transfer> waiting_;
  fifo<shard_pair> order_;
  std::size_t waiting_bytes_ = 0;
  std::size_t in_flight_ = 0;
};

} // namespace troupe::durable
