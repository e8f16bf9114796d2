// SPDX-License-Identifier: BSD-3-Clause
// The buying half of the cashier: adds up what this node owes, stores it, signs it, and sends it until the
// seller has stored it, too. Pure.
#pragma once

#include "actors/blocks/payments/till.hpp"

namespace troupe::blocks {

class purchases {
public:
  /// One sync and one signature serve so many bytes, a third of sales::unsigned_max, or all of this time.
  static constexpr std::uint64_t batch_bytes = 8U << 20;
  static constexpr duration batch_time = std::chrono::milliseconds{50};
  /// The first payment to a seller comes sooner, or the download would stall at sales::newcomer_max.
  static constexpr std::uint64_t first_batch_bytes = 2U << 20;
  static constexpr duration repeated_every = std::chrono::seconds{1}; ///< a payment without an answer
  static constexpr duration patience = std::chrono::seconds{10};      ///< of a flush, with a seller
  static constexpr duration settle_pause = std::chrono::seconds{3};   ///< after a failure
  static constexpr std::size_t flushes_max = 4'096;

  /// The peer has named a price on its lane, so it knows the messages of payments.
  struct price_seen {
    peer_id peer;
  };
  struct part_checked {
    peer_id seller;
    std::uint64_t price; ///< up to price_max
    std::uint32_t bytes;
    bool has_passed;
  };
  /// Answered with till::answer when all purchases so far are stored here, and at their sellers if these
  /// answer. It fails if they cannot be stored here.
  struct flush {
    std::uint64_t order;
  };
  struct settling_ended {
    peer_id peer;
    std::string error; ///< empty: it has worked
  };

  explicit purchases(till& shared) : till_(&shared) {}

  void open(const peer_id& peer);
  void close(const peer_id& peer);
  void take(const price_seen& news, time_point now);
  void take(const part_checked& part, time_point now);
  void take(const flush& request, time_point now);
  void take(const settling_ended& result, time_point now);
  void take(const from_peer<wire::BlocksAccount>& came, time_point now);
  void take(const verified& result, time_point now);
  void take(const signed_off& result, time_point now);
  void fail_flushes();
  /// Does what has become possible. Returns whether something waits.
  bool advance(time_point now);

private:
  struct seller {
    bool is_open = false;
    /// It has told its total. Until then, purchases are held back: this node may have lost its own total.
    bool has_greeted = false;
    std::uint64_t held = 0;
    std::uint64_t spent = 0; ///< since the start
    time_point spent_at{};
    std::optional<std::uint64_t> confirmed; ///< the total that it has stored, as told on this lane
    std::uint64_t compared = 0;             ///< the highest of these for which the replica was read
    std::uint64_t credit = 0;
    std::uint64_t sent = 0; ///< the total of the latest payment
    time_point repeat_at{};
    ticket signing{};
    ticket checking{};
    std::uint64_t claimed = 0; ///< is being checked
    time_point settle_at{};    ///< not earlier
    std::string settle_error;  ///< is logged only once
  };
  struct open_flush {
    std::uint64_t order;
    time_point until;
    std::map<peer_id, std::uint64_t> spent; ///< when it began
  };

  void add(const peer_id& peer, seller& state, std::uint64_t amount, time_point now);
  void confirm(const peer_id& peer, seller& state, std::uint64_t total, time_point now);
  bool pay(const peer_id& peer, seller& state, time_point now);
  bool settle(const peer_id& peer, seller& state, time_point now);
  bool is_done(const open_flush& request, time_point now) const;

  till* till_;
  std::map<peer_id, seller> sellers_; // those with an open lane or an account
  std::vector<open_flush> flushes_;
  std::uint64_t batched_bytes_ = 0;
};

} // namespace troupe::blocks
