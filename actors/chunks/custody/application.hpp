// SPDX-License-Identifier: BSD-3-Clause
// Asks one insurer after the other for a policy, until one signs it. Pure; policyholder_actor runs it.
#pragma once

#include "actors/runtime/machine.hpp"
#include "messages/codec/custody_codec.hpp"

#include <set>

namespace troupe::chunks::custody {

class application {
public:
  static constexpr std::size_t asked_max = 8; ///< insurers
  static constexpr duration repeated_every = std::chrono::seconds{1};
  static constexpr duration silence_max = std::chrono::seconds{10};
  static constexpr duration work_max = std::chrono::hours{1}; ///< of one insurer

  /// The last effect.
  using result = expected<policy, explained>;
  using effect = std::variant<arm, send_to, result>;

  /// `draft` lacks its insurer and seal. This node is asked first, and then those closest to the file.
  application(const peer_id& self, policy draft, const std::set<peer_id>& cheats);

  void start(time_point now) { ask_next(now); }
  void handle(const sent_by<decision>& answer, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  std::size_t snapshot() const { return waiting_.size(); }

private:
  void ask_next(time_point now);
  void give_up_on_insurer(const char* why, time_point now);

  policy draft_; // with the insurer that is being asked; none after the end
  std::vector<peer_id> waiting_;
  std::string refusals_;
  time_point asked_at_;
  time_point heard_at_;
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks::custody
