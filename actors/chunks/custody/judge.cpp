// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/judge.hpp"

#include "actors/chunks/custody/insured_walk.hpp"
#include "actors/overlay/address.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/coding/log_tree.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::chunks::custody {
namespace {

/// Null if the pointer holds.
const char* flaw_in(const policy& insured, const duty& asked, const pointer& next) {
  const auto& receipt = next.receipt;
  const auto bin = bin_at(asked.node, asked.question.address);
  if (receipt.log.insurers != insured.terms.insurers || !insured.insurers.has(receipt.taker))
    return "points to a node that is no insurer of this policy";
  if (receipt.log.owner != asked.node)
    return "shows the receipt of another node";
  if (bin == handed_bins || receipt.log.bin != bin || bin_at(asked.node, receipt.taker) != bin)
    return "points to a node that is not closer to the chunk";
  if (!is_signed_by(receipt.taker, receipt))
    return "shows a forged receipt";
  if (next.index < receipt.first ||
      !coding::is_in_tree(receipt.state.root, leaf_of(asked.question.address, next.until), next.index,
                          receipt.state.size, next.path))
    return "shows a receipt that does not cover the chunk";
  return next.until < insured.terms.until ? "shows a receipt that ends too early" : nullptr;
}

expected<judged_finding, explained> judge_finding(const verdict& trial, const finding& found) {
  if (!is_covered(trial.insured.terms, found.parents, found.address))
    return unexpected(explained{"a chunk does not belong to the insured file"});
  auto asked = duty_after(trial, found.address, std::nullopt);
  std::vector<peer_id> chain{asked.node};
  for (const auto& answer : found.answers) {
    if (answer.question != digest_of(asked.question) || !is_signed_by(asked.node, answer))
      return unexpected(explained{"an answer is not one that the node has signed for this challenge"});
    if (const auto ruled = rule_on(trial.insured, asked, answer)) {
      if (&answer != &found.answers.back())
        return unexpected(explained{"a chain of custody goes on after its end"});
      return judged_finding{*ruled, chain};
    }
    asked = duty_after(trial, found.address, answer.next);
    chain.push_back(asked.node);
  }
  return judged_finding{{}, chain};
}

expected<std::vector<judged_finding>, explained> judge_record(const verdict& trial) {
  if (const auto checked = check_policy(trial.insured); !checked)
    return unexpected(checked.error());
  if (trial.findings.size() > findings_max)
    return unexpected(explained{"it has too many findings"});
  std::vector<judged_finding> all;
  tally shown{};
  for (const auto& found : trial.findings) {
    const auto judged = judge_finding(trial, found);
    if (!judged)
      return unexpected(judged.error());
    ++shown.at(static_cast<std::size_t>(judged->ruled.is));
    all.push_back(*judged);
  }
  if (outcome_of(shown) != outcome_of(trial.chunks) ||
      (all.empty() && trial.time < trial.insured.terms.until))
    return unexpected(explained{"its findings do not support its result"});
  return all;
}

expected<std::vector<judged_finding>, explained> judge_record(const log_fork& both) {
  const auto& owner = both.one.log.owner;
  if (!is_fork(both.one, both.other) || !is_signed_by(owner, both.one) || !is_signed_by(owner, both.other))
    return unexpected(explained{"it does not show two signed roots for one log and size"});
  return std::vector{judged_finding{{outcome::guilty, "has signed two roots for one log and size"}, {owner}}};
}

} // namespace

std::size_t bin_at(const peer_id& node, const digest& address) {
  const auto place = overlay::address_of(node);
  return place ? std::min(overlay::proximity(*place, address), handed_bins) : handed_bins;
}

std::size_t bin_at(const peer_id& node, const peer_id& other) {
  const auto place = overlay::address_of(other);
  return place ? bin_at(node, *place) : handed_bins;
}

expected<insurer_list, explained> parse_insurers(const std::string& network,
                                                 const std::vector<std::string>& ids) {
  std::set<peer_id> members;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const auto member = parse_peer_id(typed::canonical_id(ids[i]));
    if (!member || !member->ed25519_key())
      return unexpected(
        explained{fmt::format("must have whole peer ids (12D3KooW..), and entry {} is none", i + 1)});
    members.insert(*member);
  }
  if (members.size() > insurers_max)
    return unexpected(explained{fmt::format("has more than {} nodes", insurers_max)});
  return insurer_list{network, {members.begin(), members.end()}};
}

expected<void, explained> check_policy(const policy& insured) {
  const auto& terms = insured.terms;
  if (terms.insurers != insured.insurers.hash() ||
      !verify_ed25519(insured.insurer, digest_of(terms), insured.seal))
    return unexpected(explained{"the policy was changed after it was signed"});
  if (!insured.insurers.has(insured.insurer))
    return unexpected(explained{"the policy is signed by a node that is not among its insurers"});
  if (terms.file == terms.index || insured.insurers.members.size() > insurers_max)
    return unexpected(explained{"the policy is malformed"});
  return {};
}

duty duty_after(const verdict& trial, const digest& address, const std::optional<pointer>& last) {
  const auto& insured = trial.insured;
  return {last ? last->receipt.taker : insured.insurer,
          {trial.nonce, address, insured.terms.until, insured.terms.insurers,
           sha256(last ? last->receipt.seal : insured.seal), trial.prefers_pointers}};
}

std::optional<ruling> rule_on(const policy& insured, const duty& asked, const testimony& answer) {
  if (is_chunk_at(asked.question.address, answer.chunk))
    return ruling{outcome::held, "has delivered the chunk"};
  const auto* flaw = answer.chunk.empty() ? "has signed that it lacks the chunk" : "has signed a false chunk";
  if (answer.next)
    flaw = flaw_in(insured, asked, *answer.next);
  if (flaw == nullptr)
    return std::nullopt;
  return answer.time < insured.terms.until ? ruling{outcome::guilty, flaw}
                                           : ruling{outcome::expired, "has no duty any more"};
}

bool is_fork(const log_handover& one, const log_handover& other) {
  for (const auto& left : {one.before, one.after})
    for (const auto& right : {other.before, other.after})
      if (one.log == other.log && left.size == right.size && left.root != right.root)
        return true;
  return false;
}

expected<std::vector<judged_finding>, explained> judge(const evidence& content) {
  return std::visit([](const auto& record) { return judge_record(record); }, content);
}

bool convicts(byte_view file, const peer_id& node) {
  const auto all = decode_evidence(file).and_then(judge);
  return all && std::ranges::any_of(*all, [&](const judged_finding& found) {
           return found.ruled.is == outcome::guilty && found.chain.back() == node;
         });
}

outcome outcome_of(const tally& chunks) {
  for (auto worst = chunks.size(); worst-- > 0;)
    if (chunks.at(worst) > 0)
      return static_cast<outcome>(worst);
  return outcome::expired;
}

} // namespace troupe::chunks::custody
