// SPDX-License-Identifier: BSD-3-Clause
// A join needs the joiner's signature. This machine asks joiners for it, and answers sponsors that ask us. A
// node consents if its user allows that, and if it has the same founders and repairs, as it could not vote
// otherwise. Pure; owned by the replica. See docs/protocols/membership.md.
#pragma once

#include "actors/agreement/replica_part.hpp"

namespace troupe::membership {

constexpr std::size_t consents_max = 16;         ///< for joiners asked, sponsors answered, and consents held
constexpr std::size_t joins_per_joiner_max = 4;  ///< commands that wait for one answer
constexpr std::uint64_t consent_window = 16;     ///< generations that we ask a joiner to agree to
constexpr std::uint64_t consent_window_max = 64; ///< generations that a consent may cover
constexpr duration consent_timeout = std::chrono::seconds{3};
/// A script may give `trust` to the joiner and `join` to the sponsor at the same moment. So a joiner that
/// does not trust the sponsor's group yet waits this long before it refuses.
constexpr duration trust_patience = std::chrono::seconds{1};

/// Whether the joiner may be proposed for this generation. Does not check the signature.
bool is_valid_in(const join_consent& consent, generation gen);

/// Gets the error of a command, or nothing if it succeeded.
using completion = std::function<void(std::optional<membership_errc>)>;

class consents : brb::replica_part {
public:
  explicit consents(const replica_part& shared);

  /// The joiner's consent for the next generation, if we have it.
  std::optional<join_consent> held(const peer_id& joiner) const;
  /// Asks the joiner. Errors: overloaded, join_without_consent.
  void ask(const peer_id& joiner, completion done);
  /// A consent is good for one join.
  void forget(const peer_id& joiner) { held_.erase(joiner); }

  void on_request(const peer_id& sponsor, const consent_request& what);
  void on_answer(const peer_id& joiner, const consent_answer& what);
  void on_members_changed();

private:
  struct question {
    consent_request what;
    std::vector<completion> waiting;
    bool answered = false; ///< the answer's signature is being verified
  };

  bool has_group_of(const consent_request& what) const;
  void answer(const peer_id& sponsor, const consent_request& what);
  void finish(const peer_id& joiner, std::optional<membership_errc> wrong);
  void expire();

  requests<peer_id, question> asking_{
    {.timeout = consent_timeout, .attempts_max = 1, .open_max = consents_max}};
  std::map<peer_id, join_consent> held_;
  repair_list held_for_; ///< the repairs that those joiners know
  std::size_t signing_ = 0; ///< answers to sponsors
  std::map<peer_id, consent_request> early_; ///< by sponsor; they wait for `trust`
  brb::timer timeout_;
  brb::timer patience_;
};

} // namespace troupe::membership
