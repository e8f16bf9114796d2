// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/chunks/verdict_book.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::lab {

namespace custody = chunks::custody;

/// Checks only hear of correct nodes, and each scenario has one.
void verdict_book::tell(std::shared_ptr<const service_event> event) const {
  node_index correct = 0;
  while (nodes_.lies(correct))
    ++correct;
  nodes_.tell({nodes_.at().now(), correct, std::move(event)});
}

bool verdict_book::is_blameless(node_index who) const {
  const auto harms_chunks = [who](const fault_spec& fault) {
    return (fault.kind == fault_kind::damage_chunks || fault.style == "lose-chunks") &&
           (fault.nodes.empty() || std::ranges::count(fault.nodes, who) > 0);
  };
  return !nodes_.lies(who) && !nodes_.damaged(who) && std::ranges::none_of(in_.faults, harms_chunks);
}

/// Whether another node is so close that it may keep all chunks which are meant for this one.
bool verdict_book::has_twin(node_index who) const {
  for (node_index i = 0; i < nodes_.size(); ++i)
    if (i != who && custody::bin_at(nodes_.who().id(i), nodes_.who().id(who)) == custody::handed_bins)
      return true;
  return false;
}

void verdict_book::judge_file(const std::string& name, byte_view file, bool is_final) {
  const auto findings = custody::decode_evidence(file).and_then(custody::judge);
  if (!findings)
    return complain(insured_rule::no_false_guilt, name + " cannot be verified: " + findings.error().text);
  for (const auto& [ruled, chain] : *findings) {
    const auto who = nodes_.who().find(chain.back());
    if (!who)
      return complain(insured_rule::losses_blamed, name + " ends at a key that no node has");
    if (ruled.is == custody::outcome::held)
      pointers_ = std::max(pointers_, chain.size() - 1);
    if (ruled.is == custody::outcome::held || (ruled.is == custody::outcome::silent && !is_final))
      continue;
    const auto charge = fmt::format("{} is {}: it {}", node_name(*who),
                                    custody::outcome_names.at(static_cast<std::size_t>(ruled.is)), ruled.why);
    auto& pointers = blamed_[*who][charge];
    pointers = std::max(pointers, chain.size() - 1);
    if (is_blameless(*who))
      complain(insured_rule::no_false_guilt, fmt::format("{} says that {}", name, charge));
    if (is_final && ruled.is == custody::outcome::guilty) // an earlier accusation may have been lost
      cheats_.insert(*who);
  }
}

/// Changes a bit of the file, and a signed bit in a file with the right checksum.
void verdict_book::tamper_with(const std::string& file, custody::verdict trial) {
  auto damaged = custody::encode_evidence(trial);
  damaged[rng_.below(damaged.size())] ^= 1U;
  trial.findings.at(0).answers.at(0).time ^= 1U;
  for (const auto& changed : {damaged, custody::encode_evidence(trial)})
    if (custody::decode_evidence(changed).and_then(custody::judge))
      complain(insured_rule::no_false_guilt, "a verdict about " + file + " is accepted with a changed bit");
}

void verdict_book::add_verdict(const std::string& file, const custody::verdict& trial, bool is_final) {
  ++verdicts_;
  judge_file("a verdict about " + file, custody::encode_evidence(trial), is_final);
  if (custody::outcome_of(trial.chunks) == custody::outcome::guilty)
    tamper_with(file, trial);
  last_tallies_[file] = trial.chunks;
}

void verdict_book::add_cheats(node_index by, const std::set<peer_id>& cheats) {
  noted_by_[by] = cheats;
  for (const auto& cheat : cheats)
    if (const auto who = nodes_.who().find(cheat); who && !is_blameless(*who))
      cheats_.insert(*who);
    else
      complain(insured_rule::no_false_guilt, fmt::format("{} has noted {} as a cheat", node_name(by),
                                                         who ? node_name(*who) : "a stranger"));
}

void verdict_book::add_proof(node_index by, const peer_id& cheat, byte_view proof) {
  if (custody::convicts(proof, cheat))
    judge_file("a proof of " + node_name(by), proof, true);
  else
    complain(insured_rule::cheats_shunned, node_name(by) + " has noted a cheat, but has no proof");
}

/// A verdict has only one example for each node and outcome, so the other chunks are compared by number.
void verdict_book::add_losses(const std::string& file, std::size_t size, std::size_t lost) {
  chunks_ += size;
  lost_ += lost;
  const auto& [held, expired, silent, guilty] = last_tallies_[file];
  const auto blamed = silent + guilty;
  const bool ends_at_root = held == 0 && blamed == 1;
  if (!ends_at_root && (held + blamed != size || blamed < lost))
    complain(insured_rule::losses_blamed,
             fmt::format("{} has lost {} of {} chunks, but a verdict has {} held, and {} guilty or silent",
                         file, lost, size, held, blamed));
}

const std::set<node_index>& verdict_book::convict() {
  for (const auto cheat : cheats_) {
    tell(std::make_shared<conviction_event>(cheat));
    for (const auto& [by, noted] : noted_by_)
      if (!noted.contains(nodes_.who().id(cheat)))
        complain(insured_rule::cheats_shunned,
                 fmt::format("{} does not know that {} is a cheat", node_name(by), node_name(cheat)));
  }
  return cheats_;
}

void verdict_book::close(std::uint64_t evicted, std::size_t late) const {
  for (const auto& [who, role] : in_.roles)
    if (is_faulty_insurer(role) && !blamed_.contains(who) && !has_twin(who))
      complain(insured_rule::cheats_shunned,
               fmt::format("{} has the role {}, but was not found guilty or silent", node_name(who), role));
  auto charges = fmt::format(" cheats, {} policies without them", late);
  for (const auto& [who, all] : blamed_)
    for (const auto& [charge, pointers] : all)
      charges += fmt::format("; {} (after {} pointers)", charge, pointers);
  tell(std::make_shared<insured_event>(insured_rule::cheats_shunned, charges, cheats_.size()));
  tell(std::make_shared<insured_event>(insured_rule::no_false_guilt,
                                       fmt::format(" verdicts, held after up to {} pointers", pointers_),
                                       verdicts_));
  tell(std::make_shared<insured_event>(
    insured_rule::losses_blamed,
    fmt::format(" of {} insured chunks lost, {} chunks deleted to make room", chunks_, evicted), lost_));
}

} // namespace troupe::lab
