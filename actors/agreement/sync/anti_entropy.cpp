// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/anti_entropy.hpp"

#include "actors/agreement/group/ballot.hpp"

namespace troupe::brb {

page_end end_of(const anti_entropy_page& page) {
  page_end end;
  for (const auto& vote : page.votes)
    if (membership::is_summary(*vote))
      end.gen = std::max(end.gen, vote->gen);
  for (const auto& one : page.certificates)
    end.delivered[one->header.source] = std::max(at(end.delivered, one->header.source), one->header.sequence);
  return end;
}

// Regular rounds find what no member would send us by itself: docs/decisions/0007-anti-entropy-round.md.
anti_entropy::anti_entropy(const replica_part& shared)
  : replica_part(shared), was_member_(view_.is_member(self_)), was_in_(view_.gen),
    timeout_(out_, [this] { expire(); }), round_(out_, [this] {
      round_.start(options_.anti_entropy_every);
      on_behind({});
    }) {
  if (!options_.manual_anti_entropy)
    round_.start(options_.anti_entropy_every);
}

bool anti_entropy::ask(const peer_id& peer) {
  if (const auto* open = pages_.find(peer); open && open->context.more)
    return true; // we ask for the next page anyway
  if (!pages_.open(peer, peer, out_.now()))
    return false;
  send_request(peer);
  return true;
}

void anti_entropy::send_request(const peer_id& peer) {
  timeout_.start(*pages_.next_timeout(out_.now()));
  auto vector = memory_.delivered();
  while (vector.size() > delivered_max)
    vector.erase(std::prev(vector.end()));
  out_.send(peer, anti_entropy_request{view_.group.value_or(group_id{}), view_.gen, std::move(vector),
                                       memory_.lost.has_value()});
}

void anti_entropy::on_behind(const behind& lack) {
  if (options_.manual_anti_entropy || lack.peer == self_ || (!lack.urgent && pages_.find(*lack.peer)))
    return;
  if (lack.peer)
    return static_cast<void>(ask(*lack.peer));
  for (const bool members : {true, false}) // members first, as there may not be room for all
    for (const auto& peer : connected_)
      if (view_.is_member(peer) == members)
        ask(peer);
}

void anti_entropy::on_connected(const peer_id& peer) {
  connected_.insert(peer);
  on_behind({peer});
}

void anti_entropy::on_disconnected(const peer_id& peer) {
  connected_.erase(peer);
  pages_.forget(peer);
}

// Peers did not answer before we were let in, and we could not use their answers before we trusted them.
void anti_entropy::on_members_changed() {
  if (!was_member_ && (view_.is_member(self_) || view_.gen == was_in_))
    on_behind({});
  was_member_ = view_.is_member(self_);
  was_in_ = view_.gen;
  on_progress();
}

bool anti_entropy::on_page(const peer_id& from, const anti_entropy_page& page) {
  auto* asked = pages_.find(from);
  if (!asked || asked->context.applying)
    return false;
  asked->deadline = out_.now() + page_timeout;
  asked->context = {end_of(page), page.more && !(page.votes.empty() && page.certificates.empty())};
  on_progress();
  return true;
}

void anti_entropy::on_progress() {
  std::vector<peer_id> done;
  for (const auto& [peer, asked] : pages_.all())
    if (const auto& end = asked.context.applying;
        end && view_.gen >= end->gen && memory_.has_delivered(end->delivered))
      done.push_back(peer);
  for (const auto& peer : done)
    if (pages_.close(peer, peer)->context.more)
      ask(peer);
}

// The request or the page was lost, or we could not apply the page.
void anti_entropy::expire() {
  for (auto& late : pages_.expire(out_.now())) {
    late.context = {};
    if (view_.is_member(self_) && pages_.retry(late, late.peer, out_.now()))
      send_request(late.peer);
  }
  if (const auto wait = pages_.next_timeout(out_.now()))
    timeout_.start(*wait);
}

} // namespace troupe::brb
