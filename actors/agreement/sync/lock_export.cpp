// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/lock_export.hpp"

#include "actors/agreement/sync/last_slot.hpp"

namespace troupe::brb {

void lock_export::on_query(const peer_id& from, const lock_query& what) {
  if (!check_group(from, what.group) || view_.has_lost_promises)
    return;
  if ((what.gen.value() & ~second_hand_bit) > view_.gen.value())
    return out_.push(behind{from});
  if (!view_.is_member(from))
    return out_.refuse(from, brb_errc::not_invited);
  if (!memory_.is_source(what.source))
    return out_.refuse(from, brb_errc::source_is_not_voting_member);
  if (auto& one = askers_[what.source][from]; out_.now() >= one.next_query) {
    one = {what.gen, out_.now() + lock_answers_apart};
    on_progress(what.source);
  }
}

void lock_export::on_progress(const peer_id& source) {
  const auto asking = askers_.find(source);
  if (asking == askers_.end())
    return;
  const auto& known = memory_.sources[source];
  for (auto& [member, one] : asking->second) {
    if (!one.waits_for)
      continue;
    // We cannot answer before we have the locks and deliveries of the members before us.
    const bool asks_for_itself = member == view_.latest_key(source) && one.waits_for == own_slots_query;
    const bool is_second_hand = (one.waits_for->value() & second_hand_bit) != 0;
    const bool knows_enough = asks_for_itself ? !imports_.is_needed(source)
                              : is_second_hand
                                ? !imports_.is_needed(source) && view_.is_member(self_) && source != self_
                                : imports_.knew_enough_before(source, *one.waits_for);
    if (!knows_enough || (known.imported && known.delivered() < known.imported->delivered))
      continue;
    const auto gen = *std::exchange(one.waits_for, std::nullopt);
    if (!is_second_hand && gen > known.answered)
      journal_.write(answered_promise{{*view_.group, source, gen}});
    if (asks_for_itself && member != source)
      for (const auto& [sequence, lock] : known.locks)
        journal_.send_when_synced(member, lock);
    auto answer = own_locks(source, gen);
    if (asks_for_itself && member == source) {
      answer.gen = view_.gen;
      // A second header for one of these slots would be evidence against the source, too.
      for (const auto& waiting : locks_.unlocked(source))
        if (waiting.header.sequence > answer.delivered)
          add_lock(answer.locks, waiting);
    }
    journal_.send_when_synced(member, std::make_shared<const lock_answer>(std::move(answer)));
  }
  std::erase_if(asking->second, [this](const auto& one) {
    return !view_.is_member(one.first) || (!one.second.waits_for && out_.now() >= one.second.next_query);
  });
}

lock_answer lock_export::own_locks(const peer_id& source, generation asked) const {
  const auto& known = memory_.of(source);
  lock_answer result{
    *view_.group, source, asked, known.delivered(), {}, known.certificate_of(known.delivered()), {}};
  if (result.delivered > 0 && !result.proof)
    result.base = memory_.checkpoint.proof;
  for (const auto& [sequence, lock] : known.locks)
    add_lock(result.locks, {lock->header, lock->seal});
  if (known.imported)
    for (const auto& lock : known.imported->locks)
      if (lock.header.sequence > result.delivered)
        add_lock(result.locks, lock);
  return result;
}

} // namespace troupe::brb
