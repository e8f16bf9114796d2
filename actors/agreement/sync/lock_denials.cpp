// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/lock_denials.hpp"

#include "actors/agreement/broadcast/succession.hpp"
#include "actors/agreement/group/quorum.hpp"
#include "actors/agreement/group/repairs.hpp"

namespace troupe::brb {
namespace {

/// A slot whose holder answers is finished long before this time has passed.
constexpr duration ask_for_denials_every = std::chrono::seconds{5};

} // namespace

lock_denials::lock_denials(const replica_part& shared, const lock_import& imports)
  : replica_part(shared), imports_(imports), again_(out_, [this] { ask(); }) {}

// The new key may have collected echoes in the generation that has just ended.
void lock_denials::on_members_changed() {
  denials_.clear();
}

void lock_denials::on_progress(const peer_id& source) {
  if (!again_.running() && doubted_since(source))
    again_.start(ask_for_denials_every);
}

std::optional<generation> lock_denials::doubted_since(const peer_id& source) const {
  const auto& known = memory_.of(source);
  if (!known.imported || !known.locks.empty() || imports_.is_needed(source) ||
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

std::vector<std::pair<generation, std::set<peer_id>>> lock_denials::members_since(generation since) const {
  std::vector<std::pair<generation, std::set<peer_id>>> all;
  for (const auto& [gen, members] : view_.members) {
    if (gen < since || gen >= view_.gen)
      continue;
    all.emplace_back(gen, members);
    for (const auto& former : membership::former_members(view_, gen))
      all.emplace_back(gen, former);
  }
  return all;
}

void lock_denials::ask() {
  for (const auto& [heir, source] : view_.predecessors) {
    count_denials(source);
    const auto since = doubted_since(source);
    if (!since)
      continue;
    auto asked = view_.voters();
    for (const auto& [gen, members] : members_since(*since))
      asked.insert_range(members);
    asked.erase(self_);
    for (const auto& member : asked)
      out_.send(member, lock_query{*view_.group, source, generation{view_.gen.value() | first_hand_bit}});
    again_.start(ask_for_denials_every);
  }
}

// ---- answering

bool lock_denials::has_clear_import(const peer_id& source) const {
  const auto& known = memory_.of(source);
  return view_.is_member(self_) && known.imported && known.imported->gen == view_.gen &&
         last_slot_in(*known.imported) <= known.last_locked();
}

void lock_denials::on_query(const peer_id& from, const lock_query& what) {
  if (!check_group(from, what.group) || view_.has_lost_promises)
    return;
  // A former member learns no later generation, and locks nothing new.
  if (view_.is_member(self_)) {
    if ((what.gen.value() & ~first_hand_bit) > view_.gen.value())
      return out_.push(behind{from});
    if (!view_.is_member(from) || !view_.is_replaced(what.source))
      return out_.refuse(from, brb_errc::not_invited);
    if (view_.gen > memory_.of(what.source).answered)
      journal_.write(answered_promise{{*view_.group, what.source, view_.gen}});
  }
  const generation gen{view_.gen.value() | first_hand_bit |
                       (has_clear_import(what.source) ? clear_import_bit : 0)};
  const auto last = memory_.of(what.source).last_locked();
  journal_.send_when_synced(
    from, std::make_shared<const lock_answer>(lock_answer{*view_.group, what.source, gen, last, {}, {}, {}}));
}

// ---- counting

// A denial carries no proof. The thresholds in count_denials hold even if all faulty members lie.
void lock_denials::on_answer(const peer_id& from, const lock_answer& what) {
  if (!check_group(from, what.group) || !view_.was_member(from) || !doubted_since(what.source))
    return;
  const auto bits = what.gen.value();
  denials_[what.source][from] = {generation{bits & ~(first_hand_bit | clear_import_bit)}, what.delivered,
                                 (bits & clear_import_bit) != 0};
  count_denials(what.source);
}

/// Drops the open slots of an old key once they cannot have a certificate. There are two proofs of that:
/// - In each earlier generation, so many members deny having had the payload that every quorum includes a
///   correct one of them. The present generation needs no count, as its locks are first-hand.
/// - A correct voter has imported no open slot. This helps if a witness answers only some of the members.
void lock_denials::count_denials(const peer_id& source) {
  const auto since = doubted_since(source);
  if (!since)
    return;
  const auto& known = memory_.of(source);
  auto& told = denials_[source];
  if (!view_.has_lost_promises)
    told[self_] = {view_.gen, known.last_locked()};
  const auto count = [&](const std::set<peer_id>& members, const auto& counts) {
    return static_cast<std::size_t>(std::ranges::count_if(told, [&](const auto& one) {
      return members.contains(one.first) && one.second.last <= known.delivered() && counts(one.second);
    }));
  };
  const auto is_denied = [&](const auto& earlier) {
    const auto& [gen, members] = earlier;
    return count(members, [&](const denial& one) { return one.gen > gen; }) >= witnesses(members.size());
  };
  const auto is_clear = [this](const denial& one) { return one.has_clear_import && one.gen == view_.gen; };
  if (!std::ranges::all_of(members_since(*since), is_denied) &&
      count(view_.voters(), is_clear) <= (view_.voters().size() - 1) / 3)
    return;
  auto cleared = *known.imported;
  cleared.locks.clear();
  journal_.write(imported_promise{std::move(cleared)});
  out_.log(info,
           "[BRB] the open slots of the old key {} have no certificate: its new key need not finish them",
           short_name(source));
  out_.push(locks_imported{source});
}

} // namespace troupe::brb
