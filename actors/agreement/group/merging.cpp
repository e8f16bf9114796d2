// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/merging.hpp"

#include "actors/agreement/group/quorum.hpp"
#include "actors/agreement/group/quorum_warning.hpp"

namespace troupe::membership {

std::vector<peer_id> merging::add(const peer_id& from, const signed_vote_ptr& vote) {
  auto convicted = box_.add(vote);
  if (const auto kept = box_.vote_of(from);
      from != self_ && kept && kept->id == vote->id && !is_binding(*kept))
    renewed_.insert(from);
  return convicted;
}

void merging::reset() {
  box_ = {};
  confirmed_.clear();
  votes_at_resend_.clear();
  renewed_.clear();
}

bool merging::may_propose(const reconfig& change) const {
  const auto own = box_.vote_of(self_);
  return !own || (own->ballot == ballot_kind::propose && own->change == change);
}

election::next_vote merging::respond_to(const signed_vote& latest) {
  if (is_split(votes(), voters()))
    return on_split();
  if (is_decided(votes(), voters())) {
    out_.log(info, "[MBR] Detected super majority over super majorities");
    return cast(ballot_kind::super_majority, super_majorities_for(count(votes()).winner, votes()));
  }
  if (is_super_majority(votes(), voters()))
    return on_super_majority();
  if (votes().contains(self_) || !votes().contains(latest.voter))
    return std::nullopt;
  // We have not voted yet, so we adopt this vote.
  if (latest.ballot != ballot_kind::propose)
    return cast(latest.ballot, latest.nested);
  return make_proposal(options_.network, *view_.group, latest.gen, self_, latest.change, latest.consent);
}

/// Silent members may be faulty, so nobody may wait for them for ever. We merge if no vote has changed for a
/// long time, and a quorum of voters that are not bound is still waiting.
election::next_vote merging::on_resend(duration pause) {
  const bool unchanged = same_positions(std::exchange(votes_at_resend_, votes()), votes());
  const auto waiting = std::exchange(renewed_, {}).size() + 1; // with us
  if (pause >= std::min(stall_after, options_.resend_max) && unchanged &&
      brb::is_quorum(waiting + voters().faulty, voters().members) && !is_super_majority(votes(), voters()))
    return on_split();
  return std::nullopt;
}

election::next_vote merging::on_split() {
  out_.log(debug, "[MBR] Detected split vote");
  const auto proposals = proposals_of(votes());
  std::set<reconfig> changes;
  for (const auto& one : proposals)
    changes.insert(one->change);
  // If our vote binds us, somebody may have seen its changes decided.
  const auto own = box_.vote_of(self_);
  if (!own || (own->changes != changes && (!is_binding(*own) || is_dead(own->changes, votes(), voters()))))
    return cast(ballot_kind::merge, proposals);
  return std::nullopt;
}

/// Changes that were each harmless may together cost the quorum. They then wait for the missing members, or
/// until one voter goes ahead.
bool merging::is_held_back(const std::set<reconfig>& winner) const {
  return winner.size() > 1 && std::ranges::find_first_of(winner, confirmed_) == winner.end() &&
         std::ranges::none_of(votes(), [](const auto& one) { return is_binding(*one.second); }) &&
         agreement::vote_warning(view_.voters(), view_.reachable, winner);
}

election::next_vote merging::on_super_majority() {
  out_.log(info, "[MBR] Detected super majority");
  const auto winner = count(votes()).winner;
  if (is_held_back(winner))
    return std::nullopt;
  if (const auto own = box_.vote_of(self_)) {
    const auto& ours = own->changes;
    if (!std::ranges::includes(winner, ours) ||
        (is_binding(*own) && (ours == winner || !is_dead(ours, votes(), voters()))))
      return std::nullopt;
  }
  out_.log(info, "[MBR] broadcasting super majority");
  return cast(ballot_kind::super_majority, grounds_for(winner, votes()));
}

election::next_vote merging::cast(ballot_kind ballot, const std::vector<signed_vote_ptr>& nested) {
  const auto make = [&](std::vector<fault> proofs) {
    return make_ballot(options_.network, *view_.group, view_.gen.next(), self_, ballot, nested,
                       std::move(proofs));
  };
  auto vote = make(box_.provable_faults());
  if (!vote)
    vote = make({}); // no room for the faults; most quorums do not need them
  if (vote)
    return *std::move(vote);
  out_.log(error, "[MBR] cannot cast: {}", name(vote.error()));
  return std::nullopt;
}

} // namespace troupe::membership
