// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/handover.hpp"

#include <algorithm>
#include <utility>

namespace troupe::chunks {
namespace {

constexpr timer_id handover_timer{1};
constexpr std::chrono::seconds looked_every{1};

} // namespace

std::string describe(handover::outcome why) {
  using enum handover::outcome;
  return std::string{"too few full nodes have taken the file: "} +
         (why == no_room     ? "those that are connected have no room for it (connect to one with more space)"
          : why == refused   ? "those that are connected take no files (connect to others)"
          : why == alone     ? "none is connected (check the connections of this node)"
          : why == in_memory ? "those that are connected keep chunks only in memory (start them with --data)"
          : why == too_few
            ? "fewer are connected than copies are wanted (connect to more that run with --data)"
          : why == too_many ? "too many others are being stored (try again later)"
                            : "those that are connected are busy, or do not answer (try again later)");
}

void handover::handle(const file& wanted, time_point now) {
  if (files_.size() >= files_max)
    return effects_.push(over{wanted.id, outcome::too_many});
  files_.emplace(wanted.id, transfer{wanted, now});
  go_on(now);
}

void handover::handle(const progress& news, time_point now) {
  for (auto& [id, sent] : files_) {
    const auto known = sent.peers.find(news.by);
    if (known == sent.peers.end())
      continue;
    auto& peer = known->second;
    if (news.stored == sent.wanted.address && peer.invited_as > 0) // only an invited peer is believed
      peer.at = receiver::phase::complete;
    else if (peer.at != receiver::phase::busy)
      peer.until = now + patience;
  }
  go_on(now);
}

void handover::handle(const refused& refusal, time_point now) {
  const bool is_final = refusal.why == quit_reason::no_room || refusal.why == quit_reason::unknown_stream;
  for (auto& [id, sent] : files_) {
    const auto known = sent.peers.find(refusal.by);
    if (known == sent.peers.end() ||
        (refusal.file && (refusal.file != sent.wanted.address || known->second.invited_as == 0)))
      continue;
    auto& peer = known->second;
    sent.lacks_room |= refusal.why == quit_reason::no_room;
    if (!refusal.file) {
      peer.gets_bins = false;
    } else if (is_final) {
      peer.at = receiver::phase::refused;
    } else if (peer.at == receiver::phase::invited) { // further refusals do not delay the next invitation
      peer.at = receiver::phase::busy;
      peer.until = std::min(peer.until, now + asked_again_after);
    }
  }
  go_on(now);
}

void handover::handle(const moved& to, time_point now) {
  around_ = to.now;
  with_disk_ = *around_;
  std::erase_if(with_disk_.full, [](const auto& neighbour) { return neighbour.is_in_memory; });
  go_on(now);
}

void handover::go_on(time_point now) {
  std::size_t streams = 0;
  for (auto at = files_.begin(); around_ && at != files_.end();) {
    auto& sent = at->second;
    if (const auto end = look_at(sent, streams < streams_max || sent.invitations > 0, now)) {
      effects_.push(over{at->first, *end, fewest_holders(sent, false, now).size(), !with_disk_.full.empty()});
      at = files_.erase(at);
    } else {
      streams += sent.invitations > 0 ? 1 : 0;
      ++at;
    }
  }
  if (!files_.empty())
    effects_.push(arm{handover_timer, looked_every});
}

std::set<peer_id> handover::holders(const transfer& of, std::size_t bin, bool or_getting,
                                    time_point now) const {
  using enum receiver::phase;
  const auto last = of.wanted.last[bin];
  std::set<peer_id> found;
  for (const auto& [id, peer] : of.peers) {
    const auto* subscriber =
      last > 0 && subscribers_ && subscribers_->contains(id) ? &subscribers_->at(id) : nullptr;
    const bool gets_bin = subscriber && subscriber->invited[bin] && peer.gets_bins;
    const bool is_getting = now < peer.until && (gets_bin || peer.at == invited || peer.at == busy);
    if (takers(of).place_of(id) && (peer.at == complete || (subscriber && subscriber->stored[bin] >= last) ||
                                    (or_getting && is_getting)))
      found.insert(id);
  }
  return found;
}

std::set<peer_id> handover::fewest_holders(const transfer& of, bool or_getting, time_point now) const {
  std::optional<std::set<peer_id>> fewest;
  for (std::size_t bin = 0; bin < bin_count; ++bin)
    if (of.wanted.last[bin] > 0)
      if (auto found = holders(of, bin, or_getting, now); !fewest || found.size() < fewest->size())
        fewest = std::move(found);
  return fewest ? *fewest : holders(of, 0, or_getting, now);
}

/// The closest peer that was not invited yet, or else the one whose invitation is the oldest. A full node
/// only invites again those that were busy: it keeps the file, and the bins go on.
std::optional<peer_id> handover::next_for(const transfer& of, std::set<peer_id> without) const {
  std::optional<peer_id> again;
  for (const auto& [id, peer] : of.peers) {
    if (peer.invited_as == 0 || !without.insert(id).second || !takers(of).place_of(id))
      continue;
    const bool may_repeat =
      peer.at == receiver::phase::busy || (around_->is_light && peer.at == receiver::phase::failed);
    if (may_repeat && (!again || peer.invited_as < of.peers.at(*again).invited_as))
      again = id;
  }
  const auto fresh = next_hop(takers(of), of.wanted.address, std::nullopt, without);
  return fresh ? fresh : again;
}

/// Invites more peers if it is time. Returns how the transfer has ended, if it has.
std::optional<handover::outcome> handover::look_at(transfer& sent, bool may_invite, time_point now) {
  const auto connected = takers(sent).full.size();
  const auto copies = sent.wanted.copies > 0 ? sent.wanted.copies
                                             : std::clamp<std::size_t>(connected, 1, upstream::safe_copies);
  for (const auto& neighbour : takers(sent).full)
    sent.peers.try_emplace(neighbour.who, receiver{.until = now + patience});
  for (auto& [id, peer] : sent.peers)
    if (peer.at == receiver::phase::invited && (now >= peer.until || !takers(sent).place_of(id)))
      peer.at = receiver::phase::failed;
  if (fewest_holders(sent, false, now).size() >= copies)
    return outcome::safe;
  if (connected == 0 && !around_->full.empty())
    return outcome::in_memory;
  if (connected == 0)
    return around_->is_light && now - sent.since < alone_max ? std::nullopt : std::optional{outcome::alone};
  sent.since = now;
  if (connected < copies)
    return outcome::too_few;
  for (auto enough = fewest_holders(sent, true, now); may_invite && enough.size() < copies;
       enough = fewest_holders(sent, true, now)) {
    const auto next = next_for(sent, enough);
    const auto has_refused = [](const auto& entry) { return entry.second.at == receiver::phase::refused; };
    if (!next && std::ranges::any_of(sent.peers, has_refused))
      return sent.lacks_room ? outcome::no_room : outcome::refused;
    if (!next || sent.invitations >= invitations_max * copies)
      return outcome::no_answer;
    auto& peer = sent.peers.at(*next);
    peer = {receiver::phase::invited, now + patience, peer.gets_bins, ++sent.invitations};
    effects_.push(invite{*next, sent.wanted.id, sent.wanted.address});
  }
  return std::nullopt;
}

} // namespace troupe::chunks
