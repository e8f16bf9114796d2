// SPDX-License-Identifier: BSD-3-Clause
// Passes the duty for the chunks of each bin on to one insurer in that bin, a run of leaves at a time
// (docs/protocols/custody.md, "Handing over"). It stays with a taker while that works, as one receipt then
// covers all. Pure; insurer_actor runs it.
#pragma once

#include "actors/chunks/custody/custody_store.hpp"
#include "actors/chunks/sync/sync_bins.hpp"
#include "actors/runtime/machine.hpp"

namespace troupe::chunks::custody {

class giver {
public:
  static constexpr duration answer_within = std::chrono::seconds{20};
  /// While the taker gets chunks on its streams, those that it lacks are probably on their way.
  static constexpr duration busy_pause = std::chrono::milliseconds{100};
  static constexpr duration pause_min = std::chrono::seconds{1}; ///< after a failure; it doubles
  static constexpr duration pause_max = std::chrono::minutes{1};
  static constexpr duration skipped_for = std::chrono::minutes{10}; ///< a run that nobody takes
  /// Twice what a whole run needs. A taker that wants more does not keep what it gets.
  static constexpr std::size_t deliveries_max = 2 * run_leaves_max / wanted_max;

  // ---- inputs: custody_state, lane_changed, a takeover or refusal, and the answers of the store:
  struct was_read {
    std::size_t bin;
    store_result<std::optional<offer>> next;
  };
  struct was_saved {
    std::size_t bin;
    store_result<bool> is_accepted;
  };
  /// The store gets the offer_request, and accepts the takeover.
  using effect = std::variant<arm, note, send_to, offer_request, takeover>;

  giver(const peer_id& self, const insurer_list& insurers);

  void start(time_point) {}
  void handle(const custody_state& stored, time_point now);
  void handle(const lane_changed& lane, time_point now);
  void handle(const was_read& answer, time_point now);
  void handle(const sent_by<takeover>& receipt, time_point now);
  void handle(const sent_by<refusal>& answer, time_point now);
  void handle(const was_saved& answer, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  /// The peers that the lane is open to.
  const std::set<peer_id>& snapshot() const { return connected_; }

private:
  enum class phase : std::uint8_t { idle, in_store, offered, paused };
  struct bin_state {
    std::vector<peer_id> takers;
    std::set<peer_id> failed;  ///< those that get their next turn after all others
    bool is_unwelcome = false; ///< a taker has refused this run, and might take another one
    bool has_skipped = false;
    bool rewinds = false; ///< once nothing else is left
    peer_id taker;        ///< empty: one has to be chosen
    phase at = phase::idle;
    bool has_grown = false; ///< since the store was asked
    log_handover offered;
    std::vector<digest> wanted;
    std::size_t deliveries = 0;
    duration pause = pause_min;
  };

  /// The bin in which this peer has to answer an offer.
  std::optional<std::size_t> bin_awaiting(const peer_id& peer) const;
  void read(std::size_t bin);
  void choose_taker(bin_state& state) const;
  void wait(std::size_t bin, phase in, duration time);
  void fail(std::size_t bin, const std::string& why);

  digest insurers_;
  std::vector<bin_state> bins_; // none unless this node is an insurer
  std::set<peer_id> connected_;
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks::custody
