// SPDX-License-Identifier: BSD-3-Clause
// Decides which duties an insurer takes on: the leaves that other insurers offer, and the policies that any
// node applies for (docs/protocols/custody.md). Times are seconds since 1970. Pure; insurer_actor runs it.
#pragma once

#include "actors/chunks/custody/custody_store.hpp"
#include "actors/runtime/machine.hpp"

#include <deque>

namespace troupe::chunks::custody {

struct insurer_settings {
  insurer_list insurers = {};
  std::uint64_t days_max = 365;
};

objection objection_to(store::store_errc why);

class taker {
public:
  static constexpr std::size_t logs_max = 16;      ///< of each giver, whose latest states are remembered
  static constexpr std::size_t applicants_max = 4; ///< other nodes that are served at the same time
  static constexpr std::size_t decisions_max = 64; ///< that are remembered, as applications are repeated

  // ---- effects: send_to, an accusation for the store, and:

  /// Store the chunks, and insure the leaves. Then call stored().
  struct keep {
    peer_id peer;
    new_leaves leaves;
    std::vector<std::pair<digest, bytes>> chunks = {};
  };
  /// Get all chunks of the file, and insure them. Then call underwritten().
  struct underwrite {
    peer_id peer;
    policy_terms terms;
  };
  struct punish {
    peer_id peer;
    const char* why;
  };
  using effect = std::variant<send_to, accusation, keep, underwrite, punish>;

  taker(const peer_id& self, insurer_settings settings)
    : self_(self), settings_(std::move(settings)), insurers_(settings_.insurers.hash()) {}

  void take(const sent_by<offer>& offered, std::uint64_t now);
  /// `missing`: the result of custody_store::insure. `is_syncing`: chunks are coming on streams.
  void stored(const peer_id& peer, const store_result<std::vector<digest>>& missing, bool is_syncing);
  void take(const sent_by<policy_terms>& applied, std::uint64_t now);
  void underwritten(const peer_id& peer, const decision& result);
  void take(const sent_by<accusation>& charge, std::uint64_t now);
  /// Returns those that are new.
  std::set<peer_id> set_cheats(const std::set<peer_id>& cheats);
  const std::set<peer_id>& cheats() const { return cheats_; }
  std::optional<effect> poll() { return effects_.poll(); }

private:
  /// This node has seen and stored each leaf from `first` to the end of the handover.
  struct range {
    std::uint32_t first = 0;
    log_handover latest = {};
  };

  objection objection_for(const peer_id& peer, const digest& insurers, std::uint64_t until,
                          std::uint64_t now) const;
  bool is_sound(const sent_by<offer>& offered) const;
  void sign_for(const range& taken);

  peer_id self_;
  insurer_settings settings_;
  digest insurers_;
  std::set<peer_id> cheats_;
  std::map<peer_id, std::deque<range>>
    taken_; // by giver, the latest first. After a restart, new ranges begin
  std::map<peer_id, range> storing_;
  std::set<peer_id> applicants_;
  std::set<policy_terms> underwriting_;
  std::deque<policy_terms> granted_; // the latest first
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks::custody
