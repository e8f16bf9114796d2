// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/lock_denials.hpp"

#include "actors/agreement/broadcast/succession.hpp"
#include "actors/agreement/group/quorum.hpp"

namespace troupe::brb {
namespace {

/// A slot whose holder answers is finished long before this time has passed.
constexpr duration ask_for_denials_every = std::chrono::seconds{5};

} // namespace

lock_denials::lock_denials(const replica_part& shared, const lock_import& imports)
  : replica_part(shared), imports_(imports), again_(out_, [this] { ask(); }) {}

// The new key may have collected echoes in the generation that has just ended.
void lock_denials::on_members_changed() {
  last_slots_.clear();
  for (auto& [source, known] : memory_.sources)
    known.has_void_imports = false;
}

void lock_denials::on_progress(const peer_id& source) {
  if (!again_.running() && doubted_since(source))
    again_.start(ask_for_denials_every);
}

std::optional<generation> lock_denials::doubted_since(const peer_id& source) const {
  const auto& known = memory_.of(source);
  if (!known.imported || known.has_void_imports || !known.locks.empty() || imports_.is_needed(source) ||
      known.imported->delivered > known.delivered() || !view_.is_member(self_) ||
      !std::ranges::contains(keys_to_settle(view_.latest_key(source), memory_), source))
    return std::nullopt;
  std::optional<generation> first;
  auto last = known.delivered();
  for (const auto& lock : known.imported->locks) {
    if (lock.header.sequence <= known.delivered())
      continue;
    // An import keeps two headers of a slot, so a third one could be older than both.
    if (std::exchange(last, lock.header.sequence) == lock.header.sequence)
      return std::nullopt;
    first = std::min(first.value_or(lock.header.gen), lock.header.gen);
  }
  return first;
}

void lock_denials::ask() {
  for (const auto& [heir, source] : view_.predecessors) {
    count_denials(source);
    const auto since = doubted_since(source);
    if (!since)
      continue;
    std::set<peer_id> earlier;
    for (const auto& [gen, members] : view_.members)
      if (gen >= *since && gen < view_.gen)
        earlier.insert_range(members);
    earlier.erase(self_);
    for (const auto& member : earlier)
      out_.send(member, lock_query{*view_.group, source, asked()});
    again_.start(ask_for_denials_every);
  }
}

void lock_denials::on_query(const peer_id& from, const lock_query& what) {
  if (!check_group(from, what.group) || view_.has_lost_promises)
    return;
  const generation gen{what.gen.value() & ~first_hand_bit};
  if (gen > view_.gen)
    return out_.push(behind{from});
  if (!view_.is_member(from) || !view_.is_replaced(what.source))
    return out_.refuse(from, brb_errc::not_invited);
  if (gen > memory_.of(what.source).answered)
    journal_.write(answered_promise{{*view_.group, what.source, gen}});
  const auto last = memory_.of(what.source).last_locked();
  journal_.send_when_synced(from, std::make_shared<const lock_answer>(
                                    lock_answer{*view_.group, what.source, what.gen, last, {}, {}, {}}));
}

// The answer needs no proof, as witnesses() allows for the members that deny a slot falsely.
void lock_denials::on_answer(const peer_id& from, const lock_answer& what) {
  if (!check_group(from, what.group) || what.gen != asked() || !view_.was_member(from) ||
      !doubted_since(what.source))
    return;
  last_slots_[what.source][from] = what.delivered;
  count_denials(what.source);
}

/// Each quorum of a generation has a correct member among that generation's witnesses. That member would have
/// the payload, so no earlier generation has made a certificate. In the present one, locks are first-hand.
void lock_denials::count_denials(const peer_id& source) {
  const auto since = doubted_since(source);
  if (!since)
    return;
  const auto& told = last_slots_[source];
  const auto denies = [&](const peer_id& member) {
    return member == self_ ? !view_.has_lost_promises
                           : told.contains(member) && told.at(member) <= memory_.of(source).delivered();
  };
  for (const auto& [gen, members] : view_.members)
    if (gen >= *since && gen < view_.gen &&
        std::cmp_less(std::ranges::count_if(members, denies), witnesses(members.size())))
      return;
  memory_.sources[source].has_void_imports = true;
  out_.log(info,
           "[BRB] the open slots of the old key {} have no certificate: its new key need not finish them",
           short_name(source));
  out_.push(locks_imported{source});
}

} // namespace troupe::brb
