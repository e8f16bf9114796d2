// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/agreement_settings.hpp"

#include "actors/agreement/broadcast/coded_payload.hpp"
#include "actors/agreement/group/member_history.hpp"
#include "actors/agreement/group/repairs.hpp"
#include "actors/agreement/packet.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/crypto/base64.hpp"

#include <fmt/format.h>

#include <charconv>

namespace troupe::agreement {
namespace {

constexpr std::size_t lane_name_max = 64; // bytes; peers refuse a session that has a longer one

std::vector<std::string_view> type_names(const own_type& own) {
  std::vector<std::string_view> names;
  for (const auto& known : data_types())
    names.push_back(known.name);
  if (own)
    names.push_back(own->name);
  names.push_back(no_type);
  return names;
}

using number = std::uint64_t;

std::vector<setting> group_settings(const own_type& own) {
  return {
    setting{"type", "data type of the group, the same on all members; none: no agreement",
            std::string{own ? own->name : default_data_type}}
      .one_of(type_names(own))
      .with_flag("TYPE"),
    setting{"opening_balance",
            "for type at2: what each account opens with, the same on all members; a new group needs it; 0: "
            "as the data directory says",
            number{0}}
      .range(0, INT64_MAX)
      .with_flag("AMOUNT"),
    setting{
      "any_opening_balance",
      "for type at2: let each member open its account with any balance, and so make money; debts cannot "
      "be settled",
      false},
    setting{
      "group_changes",
      "who can change the group: more than a third of the members (approved), or any one of them (open); "
      "auto: as the data directory says, and approved for a new one",
      std::string{"auto"}}
      .one_of({"auto", "approved", "open"})
      .with_flag("RULE"),
    setting{"founders", "peer ids of the members that the group began with; the command group prints them",
            std::vector<std::string>{}},
    setting{"repairs", "the trust and untrust commands that the group has had; the command group prints them",
            std::vector<std::string>{}},
    setting{"first_value", "the value that the group began with; the command group next prints it",
            std::string{}},
    setting{"readers", "peer ids of nodes without a vote that may follow the group through this node",
            std::vector<std::string>{}},
    setting{"approve_joins", "peer ids whose join this node approves as soon as another member asks for it",
            std::vector<std::string>{}},
    setting{"approve_leaves", "peer ids whose leave this node approves as soon as another member asks for it",
            std::vector<std::string>{}},
    setting{"anti_entropy", "fetch missing votes and operations: auto (regularly) or manual (on command)",
            std::string{"auto"}}
      .one_of({"auto", "manual"})
      .with_flag("MODE"),
    setting{"members_max", "vote for a join only up to this many members; the same on all members", number{7}}
      .range(1, 32),
    setting{"join_consent", "agree to join the group whose founders this node trusts, when a member asks",
            true},
  };
}

std::vector<setting> operation_settings() {
  return {
    setting{"keep_ids_s", "seconds after its delivery for which a repeat of an operation's id is recognised",
            number{86'400}}
      .range(1, 315'360'000),
    setting{"ids_max", "limit of the ids that are kept; each takes up to 250 bytes of memory",
            number{1'000'000}}
      .range(1, 1'000'000'000),
    setting{"keep_operations_s", "seconds for which a program can still read a delivered operation",
            number{86'400}}
      .range(0, 315'360'000),
    setting{"keep_operations_bytes", "limit of those operations, in memory and on the disk",
            number{32U << 20U}}
      .range(0, number{1} << 40U),
    setting{"batch_operations", "limit of operations in one broadcast; 1: no batches", number{256}}.range(
      1, 1'024),
    setting{"coded_send_min",
            "send payloads of at least this many bytes in fragments, one per member; 0: never",
            number{65'536}}
      .range(0, brb::payload_max),
    setting{"coded_send_members", "send fragments only in groups with at least this many voters", number{7}}
      .range(brb::coded_members_min, brb::signers_max),
    setting{
      "checkpoint_every",
      "deliveries between two checkpoints, or more for a state above 1 MiB; 0: no checkpoints, the whole "
      "history is kept",
      number{1'024}}
      .range(0, 1'000'000),
    setting{"checkpoint_interval_s", "seconds after which a checkpoint is made even with fewer deliveries",
            number{10}}
      .range(1, 86'400),
  };
}

} // namespace

std::vector<setting> agreement_settings(const own_type& own) {
  auto all = group_settings(own);
  all.append_range(operation_settings());
  return all;
}

known_data_type split_rules(std::string_view name) {
  constexpr std::string_view with_balance = "at2-";
  name = name.substr(0, name.find(first_value_infix));
  known_data_type parts{name, nullptr, nullptr};
  parts.needs_approval = name.ends_with(approval_suffix);
  parts.name.remove_suffix(parts.needs_approval ? approval_suffix.size() : 0);
  if (name.starts_with(with_balance))
    std::from_chars(name.data() + with_balance.size(), name.data() + name.size(), parts.opening_balance);
  if (parts.opening_balance > 0)
    parts.name = "at2";
  return parts;
}

known_data_type type_of(const section_values& with, const own_type& own, std::string_view kept) {
  const auto& name = with.text("type");
  const auto& rule = with.text("group_changes");
  const auto before = split_rules(kept);
  auto type = own && own->name == name ? *own : **find_data_type(name);
  type.needs_approval = rule == "auto" ? kept.empty() || before.needs_approval : rule == "approved";
  type.opening_balance = with.number("opening_balance");
  if (type.opening_balance == 0 && !with.flag("any_opening_balance") && before.name == name)
    type.opening_balance = before.opening_balance;
  if (const auto saved = base64_decoded(with.text("first_value")); saved && !saved->empty())
    type.begins_with = std::make_shared<const first_state>(to_bytes(as_bytes(*saved)));
  return type;
}

expected<void, explained> check_first_value(known_data_type type) {
  const auto first = std::exchange(type.begins_with, nullptr);
  if (first && !type.first_value()->load(first->saved))
    return unexpected(explained{fmt::format("agreement.first_value is no value of the type {} with these "
                                            "rules (use the file as the command group prints it)",
                                            type.name)});
  return {};
}

expected<std::set<peer_id>, explained> nodes_in(const section_values& with, std::string_view key) {
  std::set<peer_id> nodes;
  for (const auto& item : with.list(key)) {
    const auto who = parse_peer_id(typed::canonical_id(typed::trimmed(item)));
    if (!who || !who->ed25519_key())
      return unexpected(explained{fmt::format(
        "agreement.{}: '{}' is not the id of a troupe node (write the whole id, such as 12D3KooW..)", key,
        item)});
    nodes.insert(*who);
  }
  return nodes;
}

expected<membership::repair_commands, explained> repairs_in(const section_values& with) {
  const auto& lines = with.list("repairs");
  if (!lines.empty() && with.list("founders").empty())
    return unexpected(explained{"agreement.repairs needs agreement.founders"});
  if (lines.size() > membership::repair_log_max)
    return unexpected(
      explained{fmt::format("agreement.repairs may have at most {} items", membership::repair_log_max)});
  membership::repair_commands all;
  for (const auto& line : lines) {
    const auto repair = membership::parse_repair(line);
    if (!repair)
      return unexpected(explained{fmt::format(
        "agreement.repairs: '{}' is no repair (write a generation, trust or untrust, and a whole id)",
        line)});
    all.push_back(*repair);
  }
  return all;
}

expected<void, explained> check_lists(const section_values& with, bool needs_approval) {
  for (const auto* key : {"approve_joins", "approve_leaves"})
    if (!needs_approval && !with.list(key).empty())
      return unexpected(explained{fmt::format(
        "agreement.{} is only for a group whose changes need approval, and this group is open", key)});
  return {};
}

expected<void, explained> check_rules(const section_values& with) {
  const bool has_balance = with.number("opening_balance") > 0;
  if (has_balance && with.flag("any_opening_balance"))
    return unexpected(explained{"give agreement.opening_balance or agreement.any_opening_balance, not both"});
  if ((has_balance || with.flag("any_opening_balance")) && with.text("type") != "at2")
    return unexpected(explained{fmt::format(
      "agreement.{}opening_balance is only for accounts (add --type at2)", has_balance ? "" : "any_")});
  if (const auto fits = check_lists(with, with.text("group_changes") != "open"); !fits)
    return fits;
  if (!base64_decoded(with.text("first_value")))
    return unexpected(
      explained{"agreement.first_value is no base64 (use the file as the command group prints it)"});
  for (const auto* key : {"founders", "readers", "approve_joins", "approve_leaves"})
    if (const auto nodes = nodes_in(with, key); !nodes)
      return unexpected(nodes.error());
  if (with.list("founders").size() > brb::signers_max)
    return unexpected(explained{fmt::format("agreement.founders may have at most {} ids", brb::signers_max)});
  return repairs_in(with).map([](const auto&) {});
}

expected<void, explained> check_new_group(const section_values& with, const known_data_type& type) {
  if (type.name == "at2" && type.opening_balance == 0 && !with.flag("any_opening_balance"))
    return unexpected(explained{
      "a new group of accounts needs an opening balance: give all members the same --opening-balance AMOUNT "
      "(with agreement.any_opening_balance = true, each member can open its account with as much as it "
      "likes)"});
  if (const auto lane = brb::lane_name(brb::voting_protocol_id, type.name_with_rules());
      lane.size() > lane_name_max)
    return unexpected(explained{fmt::format("the name of the data type {} must be {} bytes shorter",
                                            type.name, lane.size() - lane_name_max)});
  return check_first_value(type);
}

} // namespace troupe::agreement
