// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/repairs.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"

#include <fmt/ranges.h>

#include <charconv>
#include <sstream>

namespace troupe::membership {

std::optional<digest> digest_of(const repair_list& all) {
  if (all.empty())
    return std::nullopt;
  repair_commands sorted;
  for (const auto& [gen, changes] : all)
    for (const auto& change : changes)
      sorted.emplace_back(gen, change);
  const auto text = fmt::format("{}", fmt::join(lines_of(sorted), "\n"));
  return sha256(as_bytes(text));
}

std::vector<std::set<peer_id>> former_members(const view& now, generation gen) {
  std::set<peer_id> named;
  for (const auto& [each, change] : now.repair_log)
    if (each == gen)
      named.insert(change.who);
  const auto* const members = now.members_of(gen);
  if (members == nullptr)
    return {};
  std::vector all{*members};
  for (const auto& who : named) {
    const auto known = all.size();
    const auto first = named.size() <= repair_steps_max ? 0 : known - 1;
    for (auto each = first; each < known; ++each) {
      auto other = all[each];
      if (other.erase(who) == 0)
        other.insert(who);
      all.push_back(std::move(other));
    }
  }
  return {all.rbegin(), all.rend() - 1};
}

repair_commands missing_from(repair_commands log, const repair_commands& listed) {
  repair_commands missing;
  for (const auto& one : listed)
    if (const auto had = std::ranges::find(log, one); had != log.end())
      log.erase(had);
    else
      missing.push_back(one);
  return missing;
}

std::vector<std::string> lines_of(const repair_commands& all) {
  std::vector<std::string> lines;
  for (const auto& [gen, change] : all)
    lines.push_back(fmt::format("{} {} {}", gen.value(),
                                change.kind == change_kind::join ? "trust" : "untrust",
                                to_base58(change.who)));
  return lines;
}

std::optional<std::pair<generation, reconfig>> parse_repair(std::string_view line) {
  std::istringstream words{std::string{line}};
  std::string number;
  std::string command;
  std::string key;
  std::string rest;
  if (!(words >> number >> command >> key) || words >> rest)
    return std::nullopt;
  std::uint64_t gen = 0;
  const auto* const end = number.data() + number.size();
  const auto [stop, failed] = std::from_chars(number.data(), end, gen);
  const auto who = parse_peer_id(typed::canonical_id(key));
  command = typed::lower_case(command);
  if (failed != std::errc{} || stop != end || !who || !who->ed25519_key() ||
      (command != "trust" && command != "untrust"))
    return std::nullopt;
  return std::pair{generation{gen},
                   reconfig{command == "trust" ? change_kind::join : change_kind::leave, *who}};
}

} // namespace troupe::membership
