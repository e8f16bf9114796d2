// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/membership_errc.hpp"

namespace troupe::membership {

std::string_view name(membership_errc code) {
  switch (code) {
  case membership_errc::signature:
    return "Signature";
  case membership_errc::vote_not_for_next_generation:
    return "VoteNotForNextGeneration";
  case membership_errc::join_request_for_existing_member:
    return "JoinRequestForExistingMember";
  case membership_errc::members_at_capacity:
    return "MembersAtCapacity";
  case membership_errc::leave_request_for_non_member:
    return "LeaveRequestForNonMember";
  case membership_errc::merged_votes_must_be_from_same_gen:
    return "MergedVotesMustBeFromSameGen";
  case membership_errc::super_majority_ballot_is_not_super_majority:
    return "SuperMajorityBallotIsNotSuperMajority";
  case membership_errc::non_member:
    return "NonMember";
  case membership_errc::existing_vote_incompatible_with_new_vote:
    return "ExistingVoteIncompatibleWithNewVote";
  case membership_errc::voter_changed_mind:
    return "VoterChangedMind";
  case membership_errc::no_members:
    return "NoMembers";
  case membership_errc::foreign_group:
    return "ForeignGroup";
  case membership_errc::not_an_actor:
    return "NotAnActor";
  case membership_errc::vote_in_progress:
    return "VoteInProgress";
  case membership_errc::overloaded:
    return "Overloaded";
  case membership_errc::join_without_consent:
    return "JoinWithoutConsent";
  case membership_errc::invalid_fault:
    return "InvalidFault";
  case membership_errc::not_approved:
    return "NotApproved";
  case membership_errc::invalid_ballot:
    return "InvalidBallot";
  case membership_errc::quorum_at_risk:
    return "QuorumAtRisk";
  case membership_errc::promises_lost:
    return "PromisesLost";
  case membership_errc::key_replaced:
    return "KeyReplaced";
  case membership_errc::open_group:
    return "OpenGroup";
  case membership_errc::too_late_to_trust:
    return "TooLateToTrust";
  }
  return "Unknown";
}

} // namespace troupe::membership
