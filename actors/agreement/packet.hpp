// SPDX-License-Identifier: BSD-3-Clause
// Everything that replicas send to each other. A frame is a verified FlatBuffer, and a packet is its decoded
// content. Pure. The formats are in docs/protocols/brb.md and docs/protocols/membership.md.
#pragma once

#include "messages/codec/frame_reader.hpp"
#include "messages/codec/ids_codec.hpp"
#include "messages/codec/lock_codec.hpp"

#include <variant>

namespace troupe::brb {

inline constexpr const char* protocol_id = "/troupe/brb/2";
inline constexpr const char* voting_protocol_id = "/troupe/membership/1";

using send_ptr = std::shared_ptr<const send_message>;

struct certificate_packet {
  certificate_ptr what;
  bool with_payload = true; ///< false: the receiver has the payload already
};

using packet =
  std::variant<send_ptr, fragment_ptr, echo_message, certificate_packet, delivered_message,
               anti_entropy_request, anti_entropy_page, checkpoint_vote, checkpoint_ptr, state_request,
               state_page, equivocation, lock_query, lock_answer_ptr, ids_query, ids_page,
               membership::signed_vote_ptr, membership::consent_request, membership::consent_answer,
               membership::open_approvals>;

using frame =
  std::variant<flat<wire::BrbSend>, flat<wire::BrbFragment>, flat<wire::BrbEcho>, flat<wire::BrbCertificate>,
               flat<wire::BrbDelivered>, flat<wire::AntiEntropyRequest>, flat<wire::AntiEntropyPage>,
               flat<wire::BrbCheckpointVote>, flat<wire::BrbCheckpoint>, flat<wire::CheckpointStateRequest>,
               flat<wire::CheckpointStatePage>, flat<wire::BrbEvidence>, flat<wire::BrbLockQuery>,
               flat<wire::BrbLocks>, flat<wire::BrbIdsQuery>, flat<wire::BrbIds>, flat<wire::MembershipVote>,
               flat<wire::ConsentRequest>, flat<wire::ConsentAnswer>, flat<wire::OpenApprovals>>;

/// Whether the packet belongs to voting_protocol_id instead of protocol_id.
bool is_voting(const packet& what);

/// The name of a lane between peers. It contains the data type, so nodes of other types get no frames.
std::string lane_name(std::string_view protocol, std::string_view data_type);

frame to_frame(const packet& what);
/// `network` is the name that signatures cover.
expected<packet, agreement_codec_errc> to_packet(const frame& what, std::string_view network);

/// Writes the frames into one chunk, for peer::send_frames.
chunk_ptr write_frames(std::span<const frame> all);
/// Verifies a received frame. Returns nothing if it is invalid or of an unknown type.
std::optional<frame> read_frame(const frame_run& run, const frame_run::item& at);

} // namespace troupe::brb
