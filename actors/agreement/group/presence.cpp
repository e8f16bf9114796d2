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
  reachable_ = {self_};
  for (const auto& member : view_.voters())
    if (is_expected(member) &&
        out_.now() - unheard_since_.try_emplace(member, out_.now()).first->second >= silence_max)
      shown.silent.insert(member);
    else if (connected_.contains(member) && !view_.retired.contains(member))
      reachable_.insert(member);
}

void presence::on_connected(const peer_id& peer) {
  connected_.insert(peer);
  memory_.members.view.retired.erase(peer);
  refresh();
}

void presence::on_disconnected(const peer_id& peer) {
  connected_.erase(peer);
  memory_.members.view.retired.erase(peer);
  memory_.members.view.heard.erase(peer);
  refresh();
}

void presence::on_heard(const peer_id& peer) {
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
