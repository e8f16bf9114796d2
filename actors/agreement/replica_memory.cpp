// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/replica_memory.hpp"

#include <algorithm>

namespace troupe::brb {

namespace {

// The log may have a run of records twice, as the journal writes unconfirmed ones again.
struct recall {
  replica_memory& memory;

  void operator()(const forced_promise& forced) const { memory.members.force(forced.gen, forced.change); }
  void operator()(const own_vote_promise& own) const {
    memory.members.freeze(own.vote->group);
    memory.members.voted(own.vote->gen);
    memory.own_vote = own.vote;
    if (own.vote->ballot == membership::ballot_kind::super_majority)
      memory.own_lock = own.vote;
  }
  void operator()(const decided_promise& decided) const { memory.members.decide(decided.vote); }
  void operator()(const lock_promise& lock) const {
    const auto& header = lock.what.header;
    memory.members.freeze(header.group);
    if (auto& source = memory.sources[header.source]; header.sequence > source.delivered())
      source.locks[header.sequence] = std::make_shared<const send_message>(lock.what);
  }
  void operator()(const delivered_promise& done) const {
    const auto& header = done.what->header;
    memory.members.freeze(header.group);
    if (auto& source = memory.sources[header.source]; header.sequence == source.delivered() + 1) {
      source.certificates.push_back(done.what);
      source.locks.erase(header.sequence);
    }
  }
  void operator()(const equivocation_promise& proof) const {
    memory.evidence.try_emplace(proof.what.first.source, proof.what);
  }
  void operator()(const imported_promise& imported) const {
    if (auto& known = memory.sources[imported.what.source].imported;
        !known || known->gen <= imported.what.gen)
      known = imported.what;
  }
  void operator()(const answered_promise& answered) const {
    auto& oldest = memory.sources[answered.what.source].answered;
    oldest = std::max(oldest, answered.what.gen);
  }
  void operator()(const approved_promise& approved) const {
    memory.members.freeze(approved.what.group);
    memory.own_approvals = approved.what.all;
  }
  void operator()(const named_promise& named) const { memory.ids.remember(named); }
  void operator()(const inherited_promise& part) const {
    memory.ids.remember(part);
    // A second settlement could finish a slot of the old key whose ids the handover has left out.
    memory.has_settled = memory.has_settled || !part.is_last;
  }
  void operator()(const started_promise& start) const { memory.starts[start.sequence] = start.at_ms; }
  void operator()(const retired_promise&) const { memory.members.view.has_lost_promises = true; }
  void operator()(const covered_promise&) const {} // only matters if the checkpoint is lost: recovery.cpp
};

} // namespace

certificate_ptr source_memory::certificate_of(std::uint64_t sequence) const {
  return sequence > forgotten && sequence <= delivered() ? certificates[sequence - forgotten - 1] : nullptr;
}

void replica_memory::remember(const promise& what) {
  std::visit(recall{*this}, what);
}

void replica_memory::forget(const delivered_vector& covered) {
  for (const auto& [id, up_to] : covered) {
    if (up_to == 0)
      continue; // a faulty proposer must not add sources
    auto& source = sources[id];
    if (up_to > source.delivered()) {
      source.certificates.clear();
      source.forgotten = up_to;
      value_is_current = false;
    }
    for (; source.forgotten + kept_certificates_max < up_to; ++source.forgotten)
      source.certificates.pop_front();
    source.locks.erase(source.locks.begin(), source.locks.upper_bound(up_to));
  }
}

void replica_memory::rebase(stable_checkpoint to) {
  members.freeze(to.proof->what.group);
  forget(to.delivered());
  checkpoint = std::move(to);
  lost.reset();
}

std::set<peer_id> replica_memory::all_sources() const {
  std::set<peer_id> all;
  for (const auto& [gen, those] : members.view.members)
    all.insert(those.begin(), those.end());
  for (const auto& [id, source] : sources)
    all.insert(id);
  return all;
}

const source_memory& replica_memory::of(const peer_id& source) const {
  static const source_memory unknown;
  const auto found = sources.find(source);
  return found == sources.end() ? unknown : found->second;
}

delivered_vector replica_memory::delivered() const {
  delivered_vector result;
  for (const auto& [id, source] : sources)
    if (source.delivered() > 0)
      result.emplace_hint(result.end(), id, source.delivered());
  return result;
}

bool replica_memory::has_delivered(const delivered_vector& wanted) const {
  return std::ranges::all_of(wanted,
                             [this](const auto& one) { return of(one.first).delivered() >= one.second; });
}

std::uint64_t replica_memory::since_checkpoint() const {
  std::uint64_t slots = 0;
  for (const auto& [id, source] : sources)
    slots += source.delivered() - at(checkpoint.delivered(), id);
  return slots;
}

} // namespace troupe::brb
