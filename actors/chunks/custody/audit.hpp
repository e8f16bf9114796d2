// SPDX-License-Identifier: BSD-3-Clause
// Challenges the chunks of one policy from the root down, follows the pointers, and makes the verdict
// (docs/protocols/custody.md, "Verdicts"). Pure; policyholder_actor runs it.
#pragma once

#include "actors/chunks/custody/insured_walk.hpp"
#include "actors/chunks/custody/judge.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/codec/custody_codec.hpp"

#include <map>

namespace troupe::chunks::custody {

class audit {
public:
  static constexpr std::size_t open_max = 64; ///< chunks that are challenged at the same time
  static constexpr std::size_t tries = 3;
  /// Since the challenge, or since the node's latest answer to another one. So a slow link is no silence.
  static constexpr duration answer_within = std::chrono::seconds{10};
  static constexpr std::size_t informed_max =
    16; ///< insurers that get an accusation, besides those of its chain

  // ---- effects: send_to, the tally so far, and:

  /// A chunk that is not held may still be somewhere. Then those below it can be challenged.
  struct look_for {
    insured_chunk parent;
  };
  /// The last effect.
  using result = expected<verdict, explained>;
  using effect = std::variant<arm, send_to, tally, look_for, result>;

  // ---- inputs: a testimony, and:
  struct looked_for {
    insured_chunk parent;
    bytes content; ///< empty: it was not found
  };

  /// `trial` has a checked policy, the nonce and the time. `samples` and `seed`: see insured_walk. The seed
  /// must not follow from the nonce.
  audit(const peer_id& self, verdict trial, std::uint64_t samples, std::uint64_t seed)
    : self_(self), trial_(std::move(trial)), walk_(trial_.insured.terms, samples, seed) {}

  void start(time_point now);
  void handle(const sent_by<testimony>& answer, time_point now);
  void handle(const looked_for& answer, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  const tally& snapshot() const { return trial_.chunks; }

private:
  struct inquiry {
    insured_chunk subject;
    std::vector<testimony> answers = {};
    duty asked = {};
    time_point asked_at = {};
    std::size_t tried = 0;
  };

  void ask(inquiry open, time_point now);
  void conclude(inquiry over, outcome how);
  void accuse(const peer_id& cheat, const finding& proof);
  void descend(const insured_chunk& parent, const bytes& content);
  void go_on(time_point now);
  void end(result last);

  peer_id self_;
  verdict trial_;
  insured_walk walk_;
  time_point begun_;
  std::multimap<digest, inquiry> open_; // by the hash of the challenge
  std::size_t searches_ = 0;
  std::map<peer_id, time_point> heard_at_;
  std::set<peer_id> silent_; // they are not asked again, as each chunk would take 30 s
  std::map<std::pair<outcome, peer_id>, finding, std::greater<>> findings_;
  bool is_over_ = false;
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks::custody
