// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/replica_interface.hpp"
#include "messages/codec/brb_codec.hpp"
#include "tools/lab/cluster/directory.hpp"
#include "tools/lab/cluster/node_life.hpp"
#include "tools/lab/services/agreement/agreement.hpp"
#include "tools/lab/services/agreement/algorithm/broadcast_actor.hpp"
#include "tools/lab/services/agreement/events.hpp"

namespace troupe::lab {
namespace {

/// The echo in a frame.
std::shared_ptr<const service_event> echo_in(const frame_run& run, const frame_run::item& item,
                                             const directory& nodes, node_index to) {
  const auto frame = flat<wire::BrbEcho>::adopt(run.owner, run.owner->data() + item.offset, item.length);
  if (!frame)
    return nullptr;
  const auto message = brb::decode(**frame);
  const auto source = message ? nodes.find(message->header.source) : std::nullopt;
  if (!source)
    return nullptr;
  return std::make_shared<const agreement_event>(
    echoed{{*source, message->header.sequence}, brb::header_digest(lab_network_id, message->header), to});
}

template <class Frame>
frame_kind kind(std::string_view name, bool is_request = false) {
  return {frame_type_v<Frame>, name, is_request};
}

} // namespace

void add_frames(service_tables& to) {
  auto echo = kind<wire::BrbEcho>("brb.echo");
  echo.tells = echo_in;
  to.frames.insert(to.frames.end(), {
                                      kind<wire::BrbSend>("brb.send", true),
                                      kind<wire::BrbFragment>("brb.fragment"),
                                      echo,
                                      kind<wire::BrbCertificate>("brb.cert"),
                                      kind<wire::BrbDelivered>("brb.dlvd"),
                                      kind<wire::AntiEntropyRequest>("brb.aereq"),
                                      kind<wire::AntiEntropyPage>("brb.aepage"),
                                      kind<wire::BrbCheckpointVote>("brb.ckvote"),
                                      kind<wire::BrbCheckpoint>("brb.ck"),
                                      kind<wire::CheckpointStateRequest>("brb.streq"),
                                      kind<wire::CheckpointStatePage>("brb.stpage"),
                                      kind<wire::BrbEvidence>("brb.evidence"),
                                      kind<wire::BrbLockQuery>("brb.lockq"),
                                      kind<wire::BrbLocks>("brb.locks"),
                                      kind<wire::BrbIdsQuery>("brb.idsq"),
                                      kind<wire::BrbIds>("brb.ids"),
                                      kind<wire::MembershipVote>("mbr.vote"),
                                      kind<wire::ConsentRequest>("mbr.consent?"),
                                      kind<wire::ConsentAnswer>("mbr.consent"),
                                      kind<wire::OpenApprovals>("mbr.approvals"),
                                      kind<wire::LabPacket>("lab.packet", true),
                                    });
}

} // namespace troupe::lab
