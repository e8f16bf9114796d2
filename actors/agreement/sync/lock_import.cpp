// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/sync/lock_import.hpp"

#include "actors/agreement/group/quorum.hpp"

namespace troupe::brb {

void add_lock(std::vector<sealed_header>& to, const sealed_header& lock) {
  const auto same_slot =
    std::ranges::equal_range(to, lock.header.sequence, {}, [](auto& one) { return one.header.sequence; });
  if (same_slot.size() < 2 && std::ranges::count(same_slot, lock.header, &sealed_header::header) == 0)
    to.insert(same_slot.end(), lock);
}

lock_import::lock_import(const replica_part& shared)
  : replica_part(shared), again_(out_, [this] { ask_again(); }) {}

// ---- what has to be imported

/// The generations up to `last` that need an import: that of our last join, and later ones in which a member
/// left. Only those count in which the source was a member before.
std::vector<generation> lock_import::changes_until(const peer_id& source, generation last) const {
  std::vector<generation> found;
  const std::set<peer_id>* before = nullptr;
  bool source_before = false;
  for (const auto& [gen, members] : view_.members) {
    if (gen > last || source == self_)
      break;
    const bool joined = before && members.contains(self_) && !before->contains(self_);
    if (joined)
      found.clear();
    if (source_before && (joined || !std::ranges::includes(members, *before)))
      found.push_back(gen);
    source_before = source_before || members.contains(source);
    before = &members;
  }
  return found;
}

const std::set<peer_id>& lock_import::members_before(generation gen) const {
  return std::prev(view_.members.lower_bound(gen))->second;
}

bool lock_import::knew_enough_before(const peer_id& source, generation gen) const {
  if (gen == generation{} || !members_before(gen).contains(self_))
    return false;
  const auto needed = changes_until(source, generation{gen.value() - 1});
  const auto& known = memory_.of(source).imported;
  return needed.empty() || (known && known->gen >= needed.back());
}

void lock_import::on_members_changed() {
  for (const auto& source : memory_.all_sources())
    update(source);
}

void lock_import::update(const peer_id& source) {
  auto changes = view_.is_member(self_) ? changes_until(source, view_.gen) : std::vector<generation>{};
  const auto& known = memory_.of(source).imported;
  std::erase_if(changes, [&](generation gen) { return known && known->gen >= gen; });
  const auto open = open_.find(source);
  if (changes.empty()) {
    open_.erase(source);
  } else if (open != open_.end() && std::ranges::count(changes, open->second.asked) > 0) {
    open->second.changes = std::move(changes);
    open->second.second_hand.clear(); // They were about the members and changes before.
  } else {
    open_.insert_or_assign(source, question{changes, changes.front()});
    rounds_ = 0;
    again_.start(again_after_ = import_again_first);
    ask(source);
  }
}

// ---- asking

void lock_import::ask(const peer_id& source) {
  if (finish_if_complete(source))
    return;
  const auto& open = open_.at(source);
  for (const auto& member : members_before(open.asked))
    if (member != self_ && !open.answers.contains(member))
      out_.send(member, lock_query{*view_.group, source, open.asked});
}

void lock_import::ask_again() {
  const bool try_another = ++rounds_ % import_rounds_per_change == 0;
  std::vector<peer_id> sources;
  for (auto& [source, open] : open_) {
    // Too many members of one generation may be gone, so we also try those of another.
    if (const auto all = open.changes; try_another && all.size() > 1)
      open = {all, open.asked == all.front() ? all.back() : all.front()};
    sources.push_back(source);
  }
  if (!sources.empty())
    again_.start(again_after_ = std::min(2 * again_after_, import_again_max));
  for (const auto& source : sources) {
    // A member takes only one of two queries that come together, so each kind gets its turn.
    if (rounds_ >= second_hand_round && rounds_ % 2 == 1)
      for (const auto& member : view_.voters())
        if (member != self_ && member != source)
          out_.send(member, lock_query{*view_.group, source, second_hand_query()});
    ask(source);
  }
}

bool lock_import::is_wanted(const peer_id& from, const lock_answer& what) const {
  const auto open = open_.find(what.source);
  if (open == open_.end())
    return false;
  if (what.gen == second_hand_query()) // A source imports nothing about itself.
    return view_.is_member(from) && from != what.source && !open->second.second_hand.contains(from);
  return what.gen == open->second.asked && members_before(what.gen).contains(from) &&
         !open->second.answers.contains(from);
}

void lock_import::on_answer(const peer_id& from, const lock_answer_ptr& what) {
  if (!check_group(from, what->group) || !is_wanted(from, *what) ||
      open_.at(what->source).verifying.contains(from))
    return;
  const auto checks = checks_of(*what);
  if (!checks)
    return out_.refuse(from, checks.error());
  open_.at(what->source).verifying.insert(from);
  out_.verify(*checks, [=, this](bool valid) {
    if (!valid)
      refuse_answer(from);
    const auto still = open_.find(what->source);
    if (still == open_.end() || !still->second.verifying.erase(from) || !valid || !is_wanted(from, *what))
      return;
    (what->gen == still->second.asked ? still->second.answers : still->second.second_hand)[from] = what;
    finish_if_complete(what->source);
  });
}

void lock_import::refuse_answer(const peer_id& from) const {
  // The proof may be from before a repair. Once we have fetched its slot, the next answer needs no proof.
  if (view_.repair_log.empty())
    return out_.refuse(from, brb_errc::signature);
  out_.push(behind{from, false});
}

/// Locks need the source's signature. Deliveries that we have not made need a certificate or a checkpoint.
quorum_checks lock_import::checks_of(const lock_answer& what) const {
  quorum_checks checks;
  if (what.delivered > memory_.of(what.source).delivered()) {
    const auto& base = what.base;
    if (what.proof && view_.members_of(what.proof->gen))
      checks = seals_to_verify(options_.network, *what.proof, *view_.members_of(what.proof->gen));
    else if (base && base->what.group == what.group && view_.members_of(base->what.gen) &&
             at(base->what.delivered, what.source) >= what.delivered)
      checks = seals_to_verify(options_.network, *base, *view_.members_of(base->what.gen));
    if (!checks || checks->empty())
      return unexpected(brb_errc::not_enough_signatures_to_form_quorum);
  }
  for (const auto& lock : what.locks) {
    if (lock.header.sequence > what.delivered + window_size)
      return unexpected(brb_errc::malformed);
    checks->push_back({what.source, header_digest(options_.network, lock.header), lock.seal});
  }
  return checks;
}

bool lock_import::finish_if_complete(const peer_id& source) {
  const auto& open = open_.at(source);
  // One correct member that has completed its import knows all that we need.
  const bool is_second_hand = open.second_hand.size() > (view_.voters().size() - 1) / 3;
  if (!is_second_hand && open.answers.size() + knew_enough_before(source, open.asked) <
                           witnesses(members_before(open.asked).size()))
    return false;
  auto result = memory_.of(source).imported.value_or(lock_answer{*view_.group, source, {}, 0, {}, {}, {}});
  result.gen = is_second_hand ? open.changes.back() : open.asked;
  for (const auto& [member, told] : is_second_hand ? open.second_hand : open.answers) {
    result.delivered = std::max(result.delivered, told->delivered);
    for (const auto& lock : told->locks)
      add_lock(result.locks, lock);
  }
  std::erase_if(result.locks, [&](const auto& one) { return one.header.sequence <= result.delivered; });
  journal_.write(imported_promise{result});

  auto all = result.locks;
  for (const auto& [sequence, own] : memory_.of(source).locks)
    all.push_back({own->header, own->seal});
  for (const auto& one : all)
    if (const auto* other = conflict_with(one.header))
      out_.push(suspected{{one.header, one.seal, other->header, other->seal}});
  out_.push(locks_imported{source});
  update(source);
  return true;
}

// ---- what was imported

bool lock_import::allows(const operation_header& header) const {
  const auto& known = memory_.of(header.source).imported;
  return !is_needed(header.source) &&
         (!known || (header.sequence > known->delivered && !conflict_with(header)));
}

const sealed_header* lock_import::conflict_with(const operation_header& header) const {
  if (const auto& known = memory_.of(header.source).imported)
    for (const auto& one : known->locks)
      if (one.header.sequence == header.sequence && one.header != header)
        return &one;
  return nullptr;
}

generation lock_import::last_change(const peer_id& source) const {
  if (const auto open = open_.find(source); open != open_.end())
    return open->second.changes.back();
  const auto& known = memory_.of(source).imported;
  return known ? known->gen : generation{};
}

} // namespace troupe::brb
