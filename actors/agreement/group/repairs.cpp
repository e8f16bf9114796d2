// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group/repairs.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"

#include <fmt/ranges.h>

#include <charconv>
#include <sstream>

namespace troupe::membership {
namespace {

repair_commands flattened(const repair_list& all) {
  repair_commands commands;
  for (const auto& [gen, changes] : all)
    for (const auto& change : changes)
      commands.emplace_back(gen, change);
  return commands;
}

} // namespace

std::optional<digest> digest_of(const repair_list& all) {
  if (all.empty())
    return std::nullopt;
  const auto text = fmt::format("{}", fmt::join(lines_of(flattened(all)), "\n"));
  return sha256(as_bytes(text));
}

std::vector<std::set<peer_id>> former_members(const view& now, generation gen) {
  std::set<reconfig> changes;
  for (const auto* const list : {&now.repairs, &now.undone})
    if (list->contains(gen))
      changes.insert_range(list->at(gen));
  const auto* const members = now.members_of(gen);
  if (members == nullptr)
    return {};
  std::vector all{*members};
  for (const auto& change : changes) {
    const auto known = all.size();
    const auto first = changes.size() <= repair_steps_max ? 0 : known - 1;
    for (auto each = first; each < known; ++each) {
      auto other = all[each];
      if (other.erase(change.who) == 0)
        other.insert(change.who);
      all.push_back(std::move(other));
    }
  }
  return {all.rbegin(), all.rend() - 1};
}

repair_commands commands_of(const view& now) {
  auto commands = flattened(now.repairs);
  for (const auto& [gen, change] : flattened(now.undone))
    commands.insert(commands.end(), {{gen, change}, {gen, opposite_of(change)}});
  return commands;
}

std::vector<std::string> lines_of(const repair_commands& all) {
  std::vector<std::string> lines;
  for (const auto& [gen, change] : all)
    lines.push_back(fmt::format("{} {} {}", gen.value(), change.kind == change_kind::join ? "trust" : "untrust",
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
