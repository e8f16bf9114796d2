// SPDX-License-Identifier: BSD-3-Clause
// The selling half of the cashier: decides who gets more parts, and takes payments. Pure.
#pragma once

#include "actors/blocks/payments/till.hpp"

#include <deque>

namespace troupe::blocks {

class sales {
public:
  static constexpr std::uint64_t unsigned_max = 24U
                                                << 20; ///< bytes; as many as one download has on their way
  /// Bytes of the shared allowance that one peer can take before its first payment.
  static constexpr std::uint64_t newcomer_max = 4U << 20;
  static constexpr std::uint64_t forgiven_bytes = 1U << 20; ///< as parts get lost or taken back
  static constexpr duration forgiven_every = std::chrono::minutes{1};
  /// So long a part waits for a payment. Then the buyer is told, before it takes its request for lost.
  static constexpr duration patience = std::chrono::seconds{2};
  static constexpr duration standing_lasts = std::chrono::seconds{1}; ///< voters and settings change
  static constexpr std::size_t waiting_max = 4'096;                   ///< 4 parts for each of 1,024 peers

  /// See peer_context::reserve. Answered with till::answer.
  struct reserve {
    std::uint64_t order;
    peer_id peer;
  };
  struct release {
    peer_id peer;
    std::uint64_t bytes;
  };
  struct standing {
    peer_id peer;
    bool is_known;
  };

  explicit sales(till& shared) : till_(&shared) {}

  void open(const peer_id& peer) { buyers_[peer] = {}; }
  void close(const peer_id& peer) { buyers_.erase(peer); }
  void take(const reserve& request, time_point now);
  void take(const release& unsent, time_point now);
  void take(const standing& news, time_point now);
  void take(const from_peer<wire::BlocksPayment>& came, time_point now);
  void take(const verified& result, time_point now);
  /// Does what has become possible. Returns whether something waits.
  bool advance(time_point now);
  /// Returns whether there is more to forgive.
  bool forgive();

private:
  struct buyer {
    bool has_standing = false;
    std::optional<time_point> standing_asked_at;
    ticket checking{};
    signed_total claimed; ///< is being checked; a later payment replaces it
    bool is_awaited = false;
    std::uint64_t shared_bytes = 0;           ///< What it has taken of the shared allowance on this lane.
    std::optional<std::uint64_t> answer_from; ///< it gets its account when this total is stored
  };
  struct waiting_part {
    reserve request;
    time_point until;
  };

  void refresh_standing(const peer_id& peer, buyer& state, time_point now);
  /// Whose account has the peer's unsigned bytes.
  const peer_id& allowance_of(const peer_id& peer) const {
    return till_->book.of(peer).is_customer() ? peer : till_->terms.self;
  }
  bool takes_strangers() const;
  std::optional<bool> decide(const waiting_part& part, time_point now);
  void acknowledge(const peer_id& peer, buyer& state, time_point now);

  till* till_;
  std::map<peer_id, buyer> buyers_; // those with an open lane
  std::deque<waiting_part> waiting_;
  time_point group_due_at_{};
};

} // namespace troupe::blocks
