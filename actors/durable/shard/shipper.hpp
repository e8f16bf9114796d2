// SPDX-License-Identifier: BSD-3-Clause
// Decides which messages of a shard's outbox are sent to other shards, and when they are sent again
// (docs/protocols/durable.md, "Messages between actors"). Pure.
#pragma once

#include "actors/durable/shard/shard_data.hpp"
#include "actors/durable/shard/shard_messages.hpp"

#include <set>

namespace troupe::durable {

class shipper {
public:
  static constexpr duration resend_after = std::chrono::milliseconds{500};
  /// A receiver that has sent no receipt for so long must not keep the messages for others out of the window.
  static constexpr duration silent_after = std::chrono::seconds{2};

  shipper(shard_id id, std::size_t shards) : id_(id), shards_(shards) {}

  /// The transfers that are due. They must only be sent after the next commit.
  std::vector<transfer> take_transfers(shard_data& data, time_point now);
  /// Erases the messages that have arrived.
  void handle(shard_data& data, const receipt& received);
  /// When take_transfers() has to be called again, if at all.
  std::optional<time_point> next_resend(const shard_data& data) const;

private:
  void set_silent_aside(shard_data& data, time_point now);
  letter_queue::filter for_silent_receivers() const;

  shard_id id_;
  std::size_t shards_;
  std::map<shard_id, std::uint64_t> in_transit_; // the last serial that was sent to each shard
  std::map<shard_id, time_point> waiting_since_; // for any receipt of that shard
  std::set<shard_id> silent_;                    // their messages are only in the store
  time_point resend_at_{};
};

} // namespace troupe::durable
