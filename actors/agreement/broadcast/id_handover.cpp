// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/id_handover.hpp"

namespace troupe::brb {
namespace {

constexpr duration ask_for_ids_every = std::chrono::seconds{1};
constexpr std::size_t patient_queries = 2; ///< Commands wait while no more than these are unanswered.

} // namespace

id_handover::id_handover(const replica_part& shared, const std::set<peer_id>& connected)
  : replica_part(shared), connected_(connected), again_(out_, [this] { ask(); }) {}

const peer_id* id_handover::awaited_key() const {
  const auto old = view_.predecessors.find(self_);
  return old != view_.predecessors.end() && memory_.ids.inherited_since() && !memory_.ids.has_all_inherited()
           ? &old->second
           : nullptr;
}

void id_handover::on_progress() {
  if (!memory_.ids.inherited_since() && is_heir() && !awaits_settlement() && !memory_.lost)
    journal_.write(inherited_promise{.since_ms = options_.wall_ms()});
  if (awaited_key() != nullptr && !again_.running())
    ask();
  const auto old = view_.predecessors.find(self_);
  memory_.awaits_ids = old != view_.predecessors.end() && connected_.contains(old->second) &&
                       view_.is_member(self_) && !memory_.ids.has_all_inherited() &&
                       unanswered_ <= patient_queries;
}

void id_handover::ask() {
  const auto* const old = awaited_key();
  if (old == nullptr)
    return again_.stop();
  if (!memory_.lost && connected_.contains(*old)) {
    ++unanswered_;
    out_.send(*old, ids_query{*view_.group, memory_.of(*old).delivered(), memory_.ids.last_inherited()});
  }
  again_.start(ask_for_ids_every);
}

void id_handover::on_page(const peer_id& from, const ids_page& what) {
  const auto* const old = awaited_key();
  if (old == nullptr || *old != from || what.after != memory_.ids.last_inherited() || journal_.is_full() ||
      memory_.ids.size() + what.all.size() > options_.ids_max)
    return;
  unanswered_ = 0;
  journal_.write(inherited_promise{*memory_.ids.inherited_since(), what.all.empty(), 0, what.all});
  journal_.when_synced([this, from, is_last = what.all.empty()] {
    if (is_last)
      out_.log(info, "[BRB] this node has the ids of its old key {}", short_name(from));
    ask();
  });
}

void id_handover::on_query(const peer_id& from, const ids_query& what) {
  const auto heir = view_.predecessors.find(from);
  if (!check_group(from, what.group) || heir == view_.predecessors.end() || heir->second != self_ ||
      view_.has_lost_promises || memory_.of(self_).last_locked() < what.delivered)
    return;
  // Without a slot of ours, the asker may have finished further slots of the key before ours.
  if (what.delivered == 0 && view_.predecessors.contains(self_))
    return;
  if (offered_.empty())
    offered_ = memory_.ids.sorted_up_to(what.delivered);
  const std::span rest{std::ranges::upper_bound(offered_, what.after, {}, &named_operation::id),
                       offered_.end()};
  const auto page = rest.first(std::min(rest.size(), page_ids_max));
  out_.send(from, ids_page{what.after, {page.begin(), page.end()}});
  if (page.empty())
    offered_ = std::vector<named_operation>{};
}

} // namespace troupe::brb
