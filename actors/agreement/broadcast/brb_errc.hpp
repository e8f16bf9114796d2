// SPDX-License-Identifier: BSD-3-Clause
// What can be wrong with a broadcast message or command. Some names are those of brb 1.0.10, as the console
// prints them: docs/protocols/brb.md, Errors.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::brb {

enum class brb_errc : std::uint8_t {
  packet_source_is_not_dot = 1,          ///< the sender of a request is not the slot's source
  msg_dot_not_the_next_dot = 2,          ///< the slot lies outside the window and is not held here
  source_already_has_pending_msg = 3,    ///< another header is locked; for a command: the pipeline is full
  message_from_different_generation = 4, ///< the generation is unknown, or too old for a new lock
  source_is_not_voting_member = 5,       ///< the sender is no member of the generation
  data_type_failed_validation = 6, ///< the data type refuses the operation; its reason follows in brackets
  signed_validated_for_packet_we_did_not_request = 7, ///< an echo for an operation we never issued
  msg_dot_not_next_dot_to_be_delivered = 8,           ///< a certificate beyond the window
  not_enough_signatures_to_form_quorum = 9,
  proof_contains_signatures_from_non_members = 10,
  proof_contains_invalid_signatures = 11,
  delivered_for_packet_we_did_not_initiate = 12,   ///< a delivered vector without an entry for us
  delivered_for_packet_we_are_not_waiting_on = 13, ///< it claims more than we ever issued
  signature = 14,                                  ///< an echo or header is not signed by the peer it names
  invalid_generation = 15,       ///< a certificate of a generation not known here, and no room to hold it
  foreign_group = 16,            ///< the message is of another voting group
  store_failed = 18,             ///< the promise log refused the record
  we_are_not_voting_member = 19, ///< asked to echo under a generation we are not in
  slot_older_than_join = 20,     ///< delivered before we joined, so we do not echo it
  payload_missing = 21,          ///< a certificate without payload, and we do not have it either
  overloaded = 22,               ///< a queue of this node is full
  no_group = 23,                 ///< this node is in no voting group
  malformed = 24,                ///< a checkpoint state or lock answer breaks its limits
  not_invited = 25,              ///< only members and joiners under vote may ask this
  bad_fragment = 26,             ///< the fragment does not match its root, or is not the sender's
  bad_encoding = 27,             ///< the source's fragments are not the payload that its header names
  checkpoint_damaged = 30,       ///< this node waits for a new checkpoint and must neither echo nor propose
  promises_lost = 31,            ///< this node has lost its data, and signs nothing more
  id_reused = 32,                ///< the id belongs to another command
  too_many_ids = 33,
  ids_lost = 34,      ///< this node lacks earlier ids, so this one may be a repeat
  key_replaced = 35,  ///< the group replaces this node's key, or has done so
  bad_position = 36,  ///< not a position among the delivered operations of this group
  not_following = 37, ///< this node is no member, and gets nothing from the group
};

std::string_view name(brb_errc code);

} // namespace troupe::brb
