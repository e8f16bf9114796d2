// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/brb_errc.hpp"

#include <utility>

namespace troupe::brb {

std::string_view name(brb_errc code) {
  using enum brb_errc;
  static constexpr std::pair<brb_errc, std::string_view> names[] = {
    {packet_source_is_not_dot, "PacketSourceIsNotDot"},
    {msg_dot_not_the_next_dot, "MsgDotNotTheNextDot"},
    {source_already_has_pending_msg, "SourceAlreadyHasPendingMsg"},
    {message_from_different_generation, "MessageFromDifferentGeneration"},
    {source_is_not_voting_member, "SourceIsNotVotingMember"},
    {data_type_failed_validation, "DataTypeFailedValidation"},
    {signed_validated_for_packet_we_did_not_request, "SignedValidatedForPacketWeDidNotRequest"},
    {msg_dot_not_next_dot_to_be_delivered, "MsgDotNotNextDotToBeDelivered"},
    {not_enough_signatures_to_form_quorum, "NotEnoughSignaturesToFormQuorum"},
    {proof_contains_signatures_from_non_members, "ProofContainsSignaturesFromNonMembers"},
    {proof_contains_invalid_signatures, "ProofContainsInvalidSignatures"},
    {delivered_for_packet_we_did_not_initiate, "DeliveredForPacketWeDidNotInitiate"},
    {delivered_for_packet_we_are_not_waiting_on, "DeliveredForPacketWeAreNotWaitingOn"},
    {signature, "Signature"},
    {invalid_generation, "InvalidGeneration"},
    {foreign_group, "ForeignGroup"},
    {store_failed, "StoreFailed"},
    {we_are_not_voting_member, "WeAreNotVotingMember"},
    {slot_older_than_join, "SlotOlderThanJoin"},
    {payload_missing, "PayloadMissing"},
    {overloaded, "Overloaded"},
    {no_group, "NoGroup"},
    {malformed, "Malformed"},
    {not_invited, "NotInvited"},
    {bad_fragment, "BadFragment"},
    {bad_encoding, "BadEncoding"},
    {checkpoint_damaged, "CheckpointDamaged"},
    {promises_lost, "PromisesLost"},
    {id_reused, "IdReused"},
    {too_many_ids, "TooManyIds"},
    {ids_lost, "IdsLost"},
    {key_replaced, "KeyReplaced"},
    {bad_position, "BadPosition"},
    {not_following, "NotFollowing"},
  };
  for (const auto& [known, text] : names)
    if (known == code)
      return text;
  return "Unknown";
}

} // namespace troupe::brb
