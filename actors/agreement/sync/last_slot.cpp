// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/last_slot.hpp"

#include "actors/agreement/group/quorum_warning.hpp"

namespace troupe::brb {

last_slot::last_slot(const replica_part& shared, const lock_import& imports,
                     const std::set<peer_id>& connected)
  : replica_part(shared), imports_(imports), connected_(connected),
    again_(out_, [this] { ask_all(std::min(2 * again_after_, import_again_max)); }) {
  if (view_.has_lost_promises)
    out_.log(error, "[BRB] {}", agreement::lost_promises_text);
}

bool last_slot::is_needed() const {
  return !knows_last_slot() && view_.is_member(self_) && !view_.has_lost_promises;
}

void last_slot::on_members_changed() {
  if (view_.is_member(self_) && options_.is_member && !std::exchange(has_told_membership_, true))
    journal_.when_synced(options_.is_member);
  if (std::exchange(asked_in_, view_.group) != view_.group)
    answered_ = {self_};
  // A backup may be from a time when the group was smaller, and this node its own quorum.
  if (!view_.is_member(self_) || !agreement::has_quorum(view_.voters(), answered_))
    memory_.has_last_slot_quorum = false;
  ask_all(import_again_first);
}

void last_slot::count_answers() {
  if (is_needed() && agreement::has_quorum(view_.voters(), answered_) && verifying_.empty())
    memory_.has_last_slot_quorum = true;
}

void last_slot::ask_all(duration again_after) {
  count_answers();
  for (const auto& member : view_.voters())
    ask(member);
  is_needed() ? again_.start(again_after_ = again_after) : again_.stop();
}

void last_slot::ask(const peer_id& peer) {
  if (peer == self_ || !view_.is_member(peer) || !connected_.contains(peer))
    return;
  if (view_.has_lost_promises && view_.is_member(self_))
    out_.send(peer, lock_query{*view_.group, self_, retired_notice});
  else if (is_needed() && !answered_.contains(peer))
    out_.send(peer, lock_query{*view_.group, self_, own_slots_query});
}

// Answers that come after the quorum are read, too. One member may be the only one that has a lock.
void last_slot::on_answer(const peer_id& from, const lock_answer_ptr& what) {
  if (!options_.may_have_signed || !check_group(from, what->group) || !view_.is_member(from) ||
      answered_.contains(from) || verifying_.contains(from))
    return;
  // The members that we know may no longer be those who have our later slots.
  if (what->gen > view_.gen)
    return out_.push(behind{from});
  if (!names_unknown_slot(*what)) {
    answered_.insert(from);
    return count_answers();
  }
  auto checks = imports_.checks_of(*what);
  if (!checks)
    return out_.refuse(from, checks.error());
  if (const auto& proof = what->proof; proof && is_second_header(proof->header))
    checks->push_back({self_, header_digest(options_.network, proof->header), proof->header_seal});
  verifying_.insert(from);
  out_.verify(*checks, [this, from](bool is_valid) {
    verifying_.erase(from);
    if (is_valid)
      return on_promise_lost();
    imports_.refuse_answer(from);
    count_answers();
  });
}

bool last_slot::names_unknown_slot(const lock_answer& what) const {
  const auto last = memory_.of(self_).last_locked();
  return what.delivered > last || (what.proof && is_second_header(what.proof->header)) ||
         std::ranges::any_of(what.locks, [&](const sealed_header& lock) {
           return lock.header.sequence > last || is_second_header(lock.header);
         });
}

bool last_slot::is_second_header(const operation_header& header) const {
  const auto& own = memory_.of(self_);
  if (const auto agreed = own.certificate_of(header.sequence))
    return agreed->header != header;
  const auto lock = own.locks.find(header.sequence);
  return lock != own.locks.end() && lock->second->header != header;
}

void last_slot::on_promise_lost() {
  if (!options_.may_have_signed || view_.has_lost_promises)
    return;
  journal_.write(retired_promise{});
  ask_all(import_again_first);
  out_.log(error, "[BRB] {}", agreement::lost_promises_text);
}

} // namespace troupe::brb
