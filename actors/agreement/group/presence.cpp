// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/presence.hpp"

namespace troupe::membership {

void presence::refresh() {
  auto& shown = memory_.members.view;
  // Only members tell each other their vectors.
  const auto is_expected = [this](const peer_id& one) {
    return one != self_ && view_.is_member(self_) && view_.is_member(one) && connected_.contains(one) &&
           !view_.heard.contains(one);
  };
  std::erase_if(unheard_since_, [&](const auto& one) { return !is_expected(one.first); });
  shown.silent.clear();
  shown.reachable = {self_};
  for (const auto& member : view_.voters())
    if (is_expected(member) &&
        out_.now() - unheard_since_.try_emplace(member, out_.now()).first->second >= silence_max)
      shown.silent.insert(member);
    else if (connected_.contains(member) && !view_.retired.contains(member))
      shown.reachable.insert(member);
  shown.is_cut_off = is_cut_off();
}

bool presence::is_cut_off() const {
  if (view_.is_member(self_))
    return false;
  bool has_member = false;
  for (const auto& [peer, one] : targets_) {
    if (!view_.is_member(peer))
      continue;
    if (out_.now() - one.since < lag_max || (one.delivered && memory_.has_delivered(*one.delivered)))
      return false;
    has_member = true;
  }
  return has_member;
}

void presence::on_connected(const peer_id& peer) {
  connected_.insert(peer);
  targets_[peer] = {std::nullopt, out_.now()};
  memory_.members.view.retired.erase(peer);
  refresh();
}

void presence::on_disconnected(const peer_id& peer) {
  connected_.erase(peer);
  targets_.erase(peer);
  memory_.members.view.retired.erase(peer);
  memory_.members.view.heard.erase(peer);
  refresh();
}

void presence::on_heard(const peer_id& peer, const brb::delivered_vector& vector) {
  if (const auto known = targets_.find(peer);
      known != targets_.end() &&
      (!known->second.delivered || memory_.has_delivered(*known->second.delivered)))
    known->second = {vector, out_.now()};
  if (memory_.members.view.heard.insert(peer).second)
    refresh();
}

void presence::on_retired(const peer_id& member) {
  if (!view_.is_member(member) || !memory_.members.view.retired.insert(member).second)
    return;
  out_.log(warn, "[MBR] {} has lost data and signs nothing more, so it counts as away", short_name(member));
  refresh();
}

} // namespace troupe::membership
