// SPDX-License-Identifier: BSD-3-Clause
// Decides which messages of a shard's outbox are sent to other shards (docs/protocols/durable.md, "Messages
// between actors"). Each receiver has one transfer on its way at a time, and newer messages gather until its
// receipt comes. Pure.
//
// A transfer is never repeated just because its receipt is late: on a slow link, the copies would queue
// behind the first one, and make it slower still. The shipper sends a small probe instead, which takes the
// same way, and repeats the messages only if the receiver says that it lacks them.
#pragma once

#include "actors/durable/shard/shard_data.hpp"
#include "actors/durable/shard/shard_messages.hpp"

#include <set>

namespace troupe::durable {

class shipper {
public:
  /// The pause before the first probe. It doubles with each probe, up to probe_pause_max.
  static constexpr duration first_probe_after = std::chrono::milliseconds{500};
  static constexpr duration probe_pause_max = std::chrono::seconds{2};
  /// Only the start of the outbox is in memory. If the messages for a receiver that is down filled that
  /// window, no other receiver would get any. So after this time without a receipt, they are left in the
  /// store.
  static constexpr duration silent_after = std::chrono::milliseconds{1'500};

  static constexpr duration erased_after = std::chrono::milliseconds{100};

  shipper(shard_id id, std::size_t shards) : id_(id), shards_(shards) {}

  /// Erases the messages that receipts have confirmed, and returns the transfers and probes that are due. The
  /// caller must hold them until the next commit has succeeded, or a receiver could handle a message whose
  /// turn is then undone. With `is_idle`, the erasing would cost a commit of its own, so it waits for up to
  /// erased_after.
  std::vector<transfer> take_transfers(shard_data& data, time_point now, bool is_idle = false);
  void handle(shard_data& data, const receipt& received);
  /// Returns the messages that the shard has sent to itself, and not handled yet. They need not wait for a
  /// commit, as no commit can have their turns without the turns that have sent them.
  transfer own_messages(const shard_data& data) const;
  bool awaits_receipt(shard_id from) const { return in_transit_.contains(from); }
  /// Call this when the shard drops its records. The numbers of transfers go on, so that a late receipt
  /// cannot ask for a later transfer.
  void reset();
  /// Returns when take_transfers() has to be called again, or nullopt if nothing waits.
  std::optional<time_point> next_probe() const;

private:
  struct sent_transfer {
    std::uint64_t number;
    std::uint64_t last_serial;
    time_point sent;
    time_point probe_at;
    duration pause;
  };

  letter_queue::filter for_silent_receivers() const;

  shard_id id_;
  std::size_t shards_;
  std::uint64_t transfers_ = 0;
  std::map<shard_id, sent_transfer> in_transit_; // The transfers without a receipt, by receiver.
  /// The last serial that each receiver has confirmed. Its messages up to there are erased when they are in
  /// the window, which may be much later.
  std::map<shard_id, std::uint64_t> confirmed_;
  std::optional<time_point> erase_at_; // Set while confirmed messages wait for a commit.
  std::set<shard_id> silent_;          // The receivers whose messages are left in the store.
};

} // namespace troupe::durable
