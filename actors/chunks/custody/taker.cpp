// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/taker.hpp"

#include "actors/chunks/custody/judge.hpp"
#include "actors/overlay/address.hpp"
#include "messages/coding/chunk_kinds.hpp"

#include <algorithm>
#include <bit>

namespace troupe::chunks::custody {

objection objection_to(store::store_errc why) {
  const bool is_full = why == store::store_errc::quota_exceeded || why == store::store_errc::no_space;
  return is_full ? objection::no_room : objection::failed;
}

objection taker::objection_for(const peer_id& peer, const digest& insurers, std::uint64_t until,
                               std::uint64_t now) const {
  if (insurers != insurers_ || !settings_.insurers.has(self_))
    return objection::other_insurers;
  if (cheats_.contains(peer))
    return objection::distrusted;
  return until > now + settings_.days_max * day_seconds + clock_allowance ? objection::too_long
                                                                          : objection::none;
}

// ---- offers

/// Whether the leaves come closer to their chunks here, and lead from the one signed root to the other.
bool taker::is_sound(const sent_by<offer>& offered) const {
  const auto& [peer, leaves] = offered;
  const auto& [log, before, after, seal] = leaves.handover;
  if (log.owner != peer || !settings_.insurers.has(peer) || log.bin >= handed_bins ||
      bin_at(peer, self_) != log.bin)
    return false;
  coding::log_frontier tree{before.size, leaves.peaks};
  if (std::ssize(tree.peaks) != std::popcount(tree.size) || tree.root() != before.root ||
      leaves.addresses.empty())
    return false;
  const auto owner = overlay::address_of(peer).value_or(digest{});
  for (const auto& address : leaves.addresses) {
    if (overlay::proximity(owner, address) != log.bin)
      return false;
    tree.append(leaf_of(address, leaves.until));
  }
  return tree.size == after.size && tree.size <= log_leaves_max && tree.root() == after.root &&
         is_signed_by(peer, leaves.handover);
}

void taker::take(const sent_by<offer>& offered, std::uint64_t now) {
  const auto& [peer, leaves] = offered;
  const auto& next = leaves.handover;
  if (const auto why = objection_for(peer, next.log.insurers, leaves.until, now); why != objection::none)
    return effects_.push(send_to{peer, refusal{why}});
  if (storing_.contains(peer))
    return; // a giver has one open offer, so it has repeated that
  if (!is_sound(offered))
    return effects_.push(punish{peer, "offered leaves that do not fit its log"});
  range extended{next.before.size, next};
  for (const auto& known : taken_[peer]) {
    if (known.latest.log != next.log)
      continue;
    // Otherwise the receipt would cover leaves that were slipped in before these.
    if (is_fork(known.latest, next))
      return effects_.push(accusation{peer, encode_evidence(log_fork{known.latest, next})});
    if (next.before.size >= known.first && next.before.size < known.latest.after.size) // the receipt was lost
      return sign_for(known);
    if (next.before.size == known.latest.after.size)
      extended.first = known.first;
  }
  keep order{peer, {self_, insurers_, leaves.until, leaves.addresses}};
  for (const auto& content : leaves.chunks) {
    const auto address = checked_address(content);
    if (!address || std::ranges::find(leaves.addresses, *address) == leaves.addresses.end())
      return effects_.push(punish{peer, "sent a chunk that it has not offered"});
    order.chunks.emplace_back(*address, content);
  }
  storing_.emplace(peer, extended);
  effects_.push(std::move(order));
}

void taker::stored(const peer_id& peer, const store_result<std::vector<digest>>& missing, bool is_syncing) {
  const auto extended = storing_.at(peer);
  storing_.erase(peer);
  if (!missing)
    return effects_.push(send_to{peer, refusal{objection_to(missing.error())}});
  if (!missing->empty()) {
    refusal answer{is_syncing ? objection::busy : objection::lacks_chunks, *missing};
    answer.wanted.resize(std::min(missing->size(), wanted_max));
    return effects_.push(send_to{peer, std::move(answer)});
  }
  auto& ranges = taken_[peer];
  std::erase_if(ranges, [&](const range& known) { return known.latest.log == extended.latest.log; });
  ranges.push_front(extended);
  ranges.resize(std::min(ranges.size(), logs_max));
  sign_for(extended);
}

void taker::sign_for(const range& taken) {
  effects_.push(
    send_to{taken.latest.log.owner, takeover{taken.latest.log, self_, taken.first, taken.latest.after}});
}

// ---- policies

/// A peer gets one policy at a time. The users of this node have their own limit, and never wait for peers.
void taker::take(const sent_by<policy_terms>& applied, std::uint64_t now) {
  const auto& [peer, terms] = applied;
  const auto why = objection_for(peer, terms.insurers, terms.until, now);
  if (why != objection::none || std::ranges::count(granted_, terms) > 0)
    return effects_.push(send_to{peer, decision{terms, why}});
  effects_.push(send_to{peer, decision{terms, objection::busy}});
  const bool has_turn = peer == self_ || (!applicants_.contains(peer) && applicants_.size() < applicants_max);
  if (has_turn && underwriting_.insert(terms).second) {
    if (peer != self_)
      applicants_.insert(peer);
    effects_.push(underwrite{peer, terms});
  }
}

void taker::underwritten(const peer_id& peer, const decision& result) {
  applicants_.erase(peer);
  underwriting_.erase(result.terms);
  if (result.why == objection::none)
    granted_.push_front(result.terms);
  granted_.resize(std::min(granted_.size(), decisions_max));
  effects_.push(send_to{peer, result});
}

// ---- cheats

/// Only listed nodes are noted, as anybody can make keys and convict them.
void taker::take(const sent_by<accusation>& charge, std::uint64_t) {
  const auto& [cheat, proof] = charge.message;
  if (!settings_.insurers.has(cheat) || cheats_.contains(cheat))
    return;
  // It could not be stored. A cheat might send it, so that the real proof is never passed on.
  if (proof.size() > custody_store::proof_size_max && charge.peer != self_)
    return;
  if (convicts(proof, cheat))
    effects_.push(charge.message);
  else
    effects_.push(punish{charge.peer, "accused a node without a proof"});
}

std::set<peer_id> taker::set_cheats(const std::set<peer_id>& cheats) {
  auto added = cheats;
  std::erase_if(added, [&](const peer_id& cheat) { return cheats_.contains(cheat); });
  cheats_.insert(added.begin(), added.end());
  return added;
}

} // namespace troupe::chunks::custody
