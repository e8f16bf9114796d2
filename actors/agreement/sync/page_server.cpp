// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/page_server.hpp"

namespace troupe::brb {

namespace {

// Approximate sizes in a page, in bytes.
std::size_t size_in_page(const membership::signed_vote& vote) {
  std::size_t size = vote.body.size() + 128;
  for (const auto& below : vote.all_nested)
    size += below->body.size() + 128;
  return size;
}

std::size_t size_in_page(const certificate& proof) {
  return 256 + proof.payload.size() + proof.seals.size() * sizeof(signature);
}

} // namespace

void page_server::on_request(const peer_id& from, const anti_entropy_request& what) {
  // Peers of other groups ask in every round, which is not worth a line at the usual level.
  if (!view_.group || (what.group != group_id{} && what.group != view_.group))
    return out_.push(refusal{from, view_.group ? brb_errc::foreign_group : brb_errc::no_group, {}, debug});
  log_handling(from);
  if (!may_ask(from))
    return out_.refuse(from, brb_errc::not_invited);
  if (askers_.size() >= askers_max && !askers_.contains(from))
    return out_.refuse(from, brb_errc::overloaded);
  askers_[from].request = what;
  serve();
}

void page_server::serve() {
  const auto now = out_.now();
  auto next = time_point::max();
  for (auto& [peer, one] : askers_) {
    if (!one.request)
      continue;
    auto due = one.paid_until - page_interval * (pages_at_once_max - 1);
    if (one.request->gen < one.last_page.gen || !covers(one.request->delivered, one.last_page.delivered))
      due = std::max(due, one.last_sent + page_lost_after);
    if (due > now) {
      next = std::min(next, due);
      continue;
    }
    auto page = page_for(peer, *one.request);
    one = {std::nullopt, end_of(page), now, std::max(one.paid_until, now) + page_interval};
    journal_.send_when_synced(peer, std::move(page)); // it may contain a new vote of ours
  }
  if (next != time_point::max())
    later_.start(next - now);
}

anti_entropy_page page_server::page_for(const peer_id& peer, const anti_entropy_request& asked) const {
  anti_entropy_page page{*view_.group, {}, {}, false, {}};
  const auto until = readable_until(peer);
  if (!until)
    return page;
  std::size_t size = 0;
  const auto add = [&](auto& list, std::size_t count_max, const auto& item) {
    page.more = page.more || list.size() >= count_max || size >= page_bytes_max;
    if (!page.more) {
      list.push_back(item);
      size += size_in_page(*item);
    }
  };
  for (auto decided = view_.history.upper_bound(asked.gen); decided != view_.history.end(); ++decided)
    if (decided->first <= until->next())
      add(page.votes, page_votes_max, decided->second);
  if (until == view_.gen)
    for (const auto& vote : view_.in_progress)
      add(page.votes, page_votes_max, vote);

  const auto& base = memory_.checkpoint.proof;
  // After a repair, a newcomer may be unable to verify the first certificates of a source.
  const auto lacks_certificates = [&](const auto& one) {
    const auto has = at(asked.delivered, one.first);
    const auto first = has == 0 ? one.second.certificate_of(1) : nullptr;
    return has < one.second.forgotten ||
           (first && view_.was_repaired(first->gen) && at(base->what.delivered, one.first) > 0);
  };
  const bool needs_checkpoint =
    base && base->what.gen <= *until &&
    (asked.wants_checkpoint || std::ranges::any_of(memory_.sources, lacks_certificates));
  if (needs_checkpoint && asked.gen >= *until)
    page.checkpoint = base;
  else if (needs_checkpoint)
    page.more = true; // votes first: without them, the peer does not know the checkpoint's signers
  else
    for (const auto& [id, source] : memory_.sources)
      for (auto has = at(asked.delivered, id); has < source.delivered() && !page.more; ++has) {
        const auto next = source.certificate_of(has + 1);
        // A replaced key may learn that the new one has finished its slots.
        if (!next || next->gen > (id == peer ? until->next() : *until))
          break;
        add(page.certificates, page_certificates_max, next);
      }
  return page;
}

} // namespace troupe::brb
