// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/settlement.hpp"

#include "actors/agreement/broadcast/succession.hpp"
#include "actors/agreement/group/quorum.hpp"
#include "actors/agreement/sync/last_slot.hpp"

namespace troupe::brb {

settlement::settlement(const replica_part& shared, const lock_import& imports, locks& held)
  : replica_part(shared), imports_(imports), locks_(held),
    again_(out_, [this] { ask_all(std::min(2 * again_after_, import_again_max)); }) {}

bool settlement::is_needed() const {
  return awaits_settlement() && view_.is_member(self_) && !view_.has_lost_promises && !memory_.lost;
}

void settlement::on_members_changed() {
  last_slots_.clear();
  rounds_.clear();
  ask_all(import_again_first);
}

void settlement::ask_all(duration again_after) {
  on_progress();
  if (!is_needed())
    return again_.stop();
  for (const auto& old : keys_to_settle(self_, memory_)) {
    const lock_query query{*view_.group, old, own_slots_query};
    out_.send(old, query); // It may be the only one that has a payload.
    for (const auto& member : view_.voters())
      if (member != self_)
        out_.send(member, query);
    for (const auto& [sequence, lock] : memory_.of(old).locks)
      relay(*lock);
  }
  again_.start(again_after_ = again_after);
}

void settlement::on_answer(const peer_id& from, const lock_answer& what) {
  if (!is_needed() || !check_group(from, what.group) || !view_.is_member(from) ||
      view_.latest_key(what.source) != self_)
    return;
  // The answer needs no proof: a member that names too high a slot only withholds its own part of the quorum.
  last_slots_[{from, what.source}] = last_slot_in(what);
  if (what.delivered > memory_.of(what.source).delivered())
    out_.push(behind{from, false});
  on_progress();
}

void settlement::on_progress() {
  if (!is_needed() || !has_settled_before(self_, memory_, imports_))
    return;
  const auto keys = keys_to_settle(self_, memory_);
  const auto is_ready = [&](const peer_id& member) {
    return member == self_ || std::ranges::all_of(keys, [&](const peer_id& old) {
             const auto told = last_slots_.find({member, old});
             return told != last_slots_.end() && told->second <= memory_.of(old).delivered();
           });
  };
  const auto& members = view_.voters();
  memory_.has_settled =
    is_quorum(static_cast<std::size_t>(std::ranges::count_if(members, is_ready)), members.size());
}

// ---- open slots

void settlement::on_offer(const peer_id& from, const send_ptr& what) {
  const auto& header = what->header;
  if (!is_needed() || (from != header.source && !view_.is_member(from)) ||
      header.sequence <= memory_.of(header.source).delivered() ||
      locks_.request_for(header.source, header.sequence))
    return;
  locks_.on_request(self_,
                    std::make_shared<const send_message>(view_.gen, header, what->seal, what->payload));
  out_.verify({}, [this, header](bool) { // runs after the check of that request, which makes the lock
    if (const auto& held = memory_.of(header.source).locks; is_needed() && held.contains(header.sequence))
      relay(*held.at(header.sequence));
  });
}

void settlement::relay(const send_message& lock) {
  const auto& header = lock.header;
  if (!imports_.allows(header) || may_be_superseded(header.source, memory_, imports_))
    return;
  const auto [at, is_new] = rounds_.try_emplace({header.source, header.sequence});
  auto& open = at->second;
  if (is_new) {
    open.request = std::make_shared<const send_message>(view_.gen, header, lock.seal, lock.payload);
    journal_.when_synced([this, gen = view_.gen, header] {
      out_.sign(echo_digest(options_.network, gen, header),
                [this, gen, header](const signature& seal) { count_echo(self_, {gen, header, seal}); });
    });
  }
  for (const auto& member : view_.voters())
    if (member != self_ && !open.echoes.contains(member))
      journal_.send_when_synced(member, open.request);
}

settlement::round* settlement::find(generation gen, const operation_header& header) {
  const auto found = rounds_.find({header.source, header.sequence});
  return found != rounds_.end() && gen == view_.gen && found->second.request->header == header
           ? &found->second
           : nullptr;
}

void settlement::on_echo(const peer_id& from, const echo_message& what) {
  auto* const open = find(what.gen, what.header);
  if (open == nullptr || !view_.is_member(from) || open->echoes.contains(from) ||
      !open->verifying.insert(from).second)
    return;
  const signature_check check{from, echo_digest(options_.network, what.gen, what.header), what.seal};
  out_.verify({&check, 1}, [this, from, what](bool is_valid) {
    if (auto* const still = find(what.gen, what.header))
      still->verifying.erase(from);
    is_valid ? count_echo(from, what) : out_.refuse(from, brb_errc::signature);
  });
}

void settlement::count_echo(const peer_id& member, const echo_message& what) {
  auto* const open = find(what.gen, what.header);
  if (open == nullptr)
    return;
  open->echoes[member] = what.seal;
  const auto& members = view_.voters();
  if (!is_quorum(open->echoes.size(), members.size()))
    return;
  const auto made = std::make_shared<certificate>(
    certificate{what.gen, what.header, open->request->seal, {}, {}, open->request->payload});
  add_signatures(*made, members, open->echoes);
  rounds_.erase({what.header.source, what.header.sequence});
  out_.push(certified{made});
  for (const auto& other : members)
    if (other != self_)
      out_.send(other, certificate_packet{made});
}

} // namespace troupe::brb
