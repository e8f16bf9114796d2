// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/audit.hpp"

#include "messages/coding/chunk_kinds.hpp"

#include <algorithm>

namespace troupe::chunks::custody {

void audit::start(time_point now) {
  begun_ = now;
  if (trial_.time - std::min(trial_.time, clock_allowance) > trial_.insured.terms.until)
    return end(trial_);
  expire({}, now);
}

void audit::end(result last) {
  open_.clear();
  if (!std::exchange(is_over_, true))
    effects_.push(std::move(last));
}

void audit::go_on(time_point now) {
  while (!is_over_ && open_.size() + searches_ < open_max) {
    auto next = walk_.next();
    if (!next)
      break;
    ask({*std::move(next)}, now);
  }
  if (is_over_ || !open_.empty() || searches_ > 0)
    return;
  for (auto& [key, found] : findings_)
    if (trial_.findings.size() < findings_max)
      trial_.findings.push_back(std::move(found));
  end(trial_);
}

void audit::ask(inquiry open, time_point now) {
  open.asked =
    duty_after(trial_, open.subject.address, open.answers.empty() ? std::nullopt : open.answers.back().next);
  open.asked_at = now;
  if (++open.tried > tries)
    silent_.insert(open.asked.node);
  if (silent_.contains(open.asked.node))
    return conclude(std::move(open), outcome::silent);
  auto sent = open.asked.question;
  if (const auto& above = *open.subject.parents; !above.empty() && is_of_other_kind(above.back()))
    sent.parent = above.back();
  effects_.push(send_to{open.asked.node, std::move(sent)});
  const auto question = digest_of(open.asked.question);
  open_.emplace(question, std::move(open));
}

void audit::handle(const sent_by<testimony>& answer, time_point now) {
  const auto& [node, said] = answer;
  const auto known = open_.find(said.question);
  if (known == open_.end() || known->second.asked.node != node || !is_signed_by(node, said))
    return;
  auto open = std::move(open_.extract(known).mapped());
  heard_at_[node] = now;
  const auto ruled = rule_on(trial_.insured, open.asked, said);
  const auto time = trial_.time + static_cast<std::uint64_t>(in_seconds(now - begun_));
  const bool has_false_time = std::max(time, said.time) - std::min(time, said.time) > clock_allowance;
  if (ruled && ruled->is != outcome::held && has_false_time) {
    conclude(std::move(open), outcome::silent);
  } else {
    open.answers.push_back(said);
    open.tried = 0;
    ruled ? conclude(std::move(open), ruled->is) : ask(std::move(open), now);
  }
  go_on(now);
}

void audit::conclude(inquiry over, outcome how) {
  ++trial_.chunks.at(static_cast<std::size_t>(how));
  if (how == outcome::held) {
    descend(over.subject, over.answers.back().chunk);
  } else if (over.subject.is != insured_chunk::kind::data && !silent_.contains(trial_.insured.insurer)) {
    ++searches_;
    effects_.push(look_for{over.subject});
  }
  const auto [entry, is_first] = findings_.try_emplace({how, over.asked.node}, finding{.alike = 0});
  auto& example = entry->second;
  ++example.alike;
  if (is_first || over.answers.size() > example.answers.size()) // the longest chain shows the most
    example = {over.subject.address, *over.subject.parents, std::move(over.answers), example.alike};
  if (is_first && how == outcome::guilty)
    accuse(over.asked.node, example);
}

/// Those that are told pass it on to their peers.
void audit::accuse(const peer_id& cheat, const finding& proof) {
  auto single = trial_;
  single.chunks = {};
  single.chunks.at(static_cast<std::size_t>(outcome::guilty)) = 1;
  single.findings = {proof};
  const auto& members = trial_.insured.insurers.members;
  std::set informed{self_, trial_.insured.insurer};
  for (const auto& member : std::span{members}.first(std::min(members.size(), informed_max)))
    informed.insert(member);
  for (const auto& answer : proof.answers)
    if (answer.next && &answer != &proof.answers.back())
      informed.insert(answer.next->receipt.taker);
  const accusation charge{cheat, encode_evidence(single)};
  for (const auto& node : informed)
    effects_.push(send_to{node, charge});
}

void audit::descend(const insured_chunk& parent, const bytes& content) {
  if (!walk_.descend(parent, content))
    end(unexpected(explained{"the policy is for a tree of chunks that is no file"}));
}

void audit::handle(const looked_for& answer, time_point now) {
  --searches_;
  if (!answer.content.empty())
    descend(answer.parent, answer.content);
  go_on(now);
}

void audit::expire(timer_id, time_point now) {
  if (is_over_)
    return;
  effects_.push(arm{timer_id{1}, std::chrono::milliseconds{500}});
  effects_.push(trial_.chunks);
  for (auto& [question, open] : std::exchange(open_, {})) {
    const auto heard_at = heard_at_.try_emplace(open.asked.node, begun_).first->second;
    if (now - std::max(open.asked_at, heard_at) >= answer_within)
      ask(std::move(open), now);
    else
      open_.emplace(question, std::move(open));
  }
  go_on(now);
}

} // namespace troupe::chunks::custody
