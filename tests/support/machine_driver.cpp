// SPDX-License-Identifier: BSD-3-Clause
#include "tests/support/machine_driver.hpp"

#include "actors/agreement/broadcast/certificate_check.hpp"
#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "messages/codec/orswot_codec.hpp"

namespace troupe::test {

peer_id actor_number(std::size_t i) {
  std::array<std::uint8_t, 32> key{};
  key[0] = static_cast<std::uint8_t>(i >> 8);
  key[1] = static_cast<std::uint8_t>(i);
  key[31] = 7;
  wire::Key32 raw;
  std::copy(key.begin(), key.end(), reinterpret_cast<std::uint8_t*>(&raw));
  return actor_of(raw);
}

signature stub_sign(const peer_id& signer, byte_view message) {
  const auto first = sha256({signer.multihash(), message});
  const auto second = sha256({first, message});
  signature result;
  std::copy(first.begin(), first.end(), result.begin());
  std::copy(second.begin(), second.end(), result.begin() + 32);
  return result;
}

membership::view view_of(std::size_t members) {
  membership::view made;
  for (std::size_t i = 0; i < members; ++i)
    made.members[made.gen].insert(actor_number(i));
  if (members > 0)
    made.group = make_group_id(cluster_network, made.voters());
  return made;
}

membership::view next_generation(membership::view before, std::initializer_list<std::size_t> members) {
  before.gen = before.gen.next();
  auto& next = before.members[before.gen];
  for (const auto number : members)
    next.insert(actor_number(number));
  return before;
}

brb::send_ptr request_of(const membership::view& in, std::size_t source, std::uint64_t sequence,
                         std::uint64_t value) {
  const auto id = actor_number(source);
  const auto payload = orswot::encode({orswot::action::add, id, sequence, {value}, {}});
  const brb::operation_header header{*in.group, id, sequence, in.gen, sha256(payload), 1};
  return std::make_shared<const brb::send_message>(
    brb::send_message{in.gen, header, stub_sign(id, brb::header_digest(cluster_network, header)), payload});
}

brb::certificate_ptr certificate_of(const membership::view& in, const brb::send_ptr& request,
                                    std::initializer_list<std::size_t> signers) {
  const auto& [gen, header, seal, payload] = *request;
  std::map<peer_id, signature> seals;
  for (const auto number : signers) {
    const auto id = actor_number(number);
    const bool is_header = id == header.source && gen == header.gen;
    seals[id] = is_header ? seal : stub_sign(id, brb::echo_digest(cluster_network, gen, header));
  }
  brb::certificate made{gen, header, seal, {}, {}, payload};
  brb::add_signatures(made, *in.members_of(gen), seals);
  return std::make_shared<const brb::certificate>(std::move(made));
}

brb::stable_checkpoint checkpoint_of(const membership::view& in, std::size_t source, std::uint64_t slots,
                                     std::initializer_list<std::size_t> signers) {
  const auto id = actor_number(source);
  const auto set = data_types().front().make();
  for (std::uint64_t value = 1; value <= slots; ++value)
    set->apply(id, orswot::encode({orswot::action::add, id, value, {value}, {}}));
  const auto state = std::make_shared<const bytes>(set->save());
  brb::checkpoint made{{*in.group, in.gen, {{id, slots}}, sha256(*state), state->size()}, {}, {}};
  std::map<peer_id, signature> seals;
  for (const auto number : signers)
    seals[actor_number(number)] =
      stub_sign(actor_number(number), brb::checkpoint_digest(cluster_network, made.what));
  brb::add_signatures(made, in.voters(), seals);
  return {std::make_shared<const brb::checkpoint>(std::move(made)), state};
}

machine_driver::machine_driver(std::size_t self, std::shared_ptr<brb::replica_memory> from)
  : options{.self = actor_number(self), .network = std::string{cluster_network}}, memory(std::move(from)) {}

machine_driver::machine_driver(std::size_t self, membership::view group)
  : machine_driver(self, std::make_shared<brb::replica_memory>(std::string{cluster_network})) {
  for (const auto& founder : group.members.begin()->second)
    memory->members.force(generation{}, {membership::change_kind::join, founder});
  view = std::move(group);
}

/// Returns whether there were effects.
bool machine_driver::drain() {
  bool any = false;
  for (; auto next = out.poll(); any = true) {
    if (on_effect)
      out.run_for(next->why, [&] { on_effect(next->what); });
    if (auto* job = std::get_if<crypto_job>(&next->what))
      jobs.push_back(std::move(*job));
    else if (std::holds_alternative<persist>(next->what) ||
             std::holds_alternative<brb::save_checkpoint>(next->what))
      writes.push_back(std::move(next->what));
    else
      effects.push_back(std::move(next->what));
  }
  return any;
}

void machine_driver::settle() {
  for (drain();; drain()) {
    if (on_flush)
      on_flush();
    journal.flush();
    if (const bool again = out.flush(); drain() || again)
      continue;
    if (!holds_jobs && !jobs.empty())
      finish_job(0);
    else if (!holds_writes && !writes.empty())
      finish_write(!store_fails);
    else
      return;
  }
}

void machine_driver::pass(duration span) {
  const auto end = out.now() + span;
  for (settle();; settle()) {
    if (const auto at = out.next_wake())
      wakes_.insert(*at);
    if (wakes_.empty() || *wakes_.begin() > end)
      return out.set_time(end);
    const auto at = wakes_.extract(wakes_.begin()).value();
    out.set_time(std::max(at, out.now()));
    out.wake(at);
  }
}

void machine_driver::deliver_up_to(std::size_t source, std::uint64_t last,
                                   std::initializer_list<std::size_t> signers) {
  for (auto next = memory->of(actor_number(source)).delivered() + 1; next <= last; ++next) {
    const auto proof = certificate_of(view, request_of(view, source, next, next), signers);
    journal.write(delivered_promise{proof});
    out.push(brb::delivered{proof});
    settle();
  }
}

void machine_driver::finish_job(std::size_t which) {
  const auto job = std::move(jobs.at(which));
  jobs.erase(jobs.begin() + static_cast<std::ptrdiff_t>(which));
  crypto_result result{job.id, {}, {}};
  for (const auto& check : job.checks)
    result.valid.push_back(stub_sign(check.signer, check.message) == check.seal);
  for (const auto& message : job.to_sign)
    result.signatures.push_back(stub_sign(options.self, message));
  signatures_checked += job.checks.size();
  signatures_made += job.to_sign.size();
  out.on_result(result);
}

void machine_driver::finish_write(bool stored) {
  const auto order = std::move(writes.at(0));
  writes.pop_front();
  if (const auto* promises = std::get_if<persist>(&order)) {
    if (stored)
      records.insert(records.end(), promises->records.begin(), promises->records.end());
    return out.on_result(persisted{promises->id, stored});
  }
  const auto& saved = std::get<brb::save_checkpoint>(order);
  out.on_result(persisted{saved.id, stored && checkpoint_store.write(brb::records_of(saved.what)) && checkpoint_store.write(saved.ids.changes)});
}

void machine_driver::answer_job(std::size_t which) {
  settle();
  finish_job(which);
  settle();
}

void machine_driver::answer_write(bool stored) {
  settle();
  finish_write(stored);
  settle();
}

std::vector<brb::refusal::reason> machine_driver::refused() {
  std::vector<brb::refusal::reason> all;
  for (const auto& one : take<brb::refusal>())
    all.push_back(one.why);
  return all;
}

} // namespace troupe::test
