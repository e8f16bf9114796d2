// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/accusations.hpp"

namespace troupe::brb {

accusations::accusations(const replica_part& shared)
  : replica_part(shared), again_(out_, [this] {
      again_after_ = std::min(2 * again_after_, expel_again_max);
      expel_accused();
    }) {}

void accusations::on_evidence(const peer_id& from, const equivocation& what) {
  const auto& source = what.first.source;
  if (memory_.evidence.contains(source) || !check_group(from, what.first.group))
    return;
  if (!view_.was_member(source))
    return out_.refuse(from, brb_errc::source_is_not_voting_member);
  if (verifying_ >= evidence_checks_max || memory_.evidence.size() + verifying_ >= accused_max)
    return out_.refuse(from, brb_errc::overloaded);
  ++verifying_;
  const signature_check both[] = {{source, header_digest(options_.network, what.first), what.first_seal},
                                  {source, header_digest(options_.network, what.second), what.second_seal}};
  out_.verify(both, [=, this](bool valid) {
    --verifying_;
    if (!valid)
      return out_.refuse(from, brb_errc::signature);
    if (memory_.evidence.contains(source))
      return;
    out_.log(warn, "[BRB] {} is proven to have signed two headers for slot {}", short_name(source),
             what.first.sequence);
    journal_.write(equivocation_promise{what});
    for (const auto& member : view_.voters())
      send_evidence(member, what);
    expel_accused();
  });
}

void accusations::send_evidence(const peer_id& to, const equivocation& what) {
  if (to != self_ && to != what.first.source)
    journal_.send_when_synced(to, what);
}

void accusations::on_connected(const peer_id& peer) {
  for (const auto& [source, proof] : memory_.evidence)
    if (view_.is_member(peer) && view_.is_member(source))
      send_evidence(peer, proof);
}

void accusations::on_members_changed() {
  again_after_ = expel_again_first; // another vote may have blocked the last proposal
  expel_accused();
}

void accusations::expel_accused() {
  for (const auto& [source, proof] : memory_.evidence) {
    if (!view_.is_member(source) || !view_.is_member(self_))
      continue;
    if (!view_.is_voted_on({membership::change_kind::leave, source}))
      out_.push(expel{source});
    again_.start(again_after_);
  }
}

} // namespace troupe::brb
