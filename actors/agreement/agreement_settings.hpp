// SPDX-License-Identifier: BSD-3-Clause
// The settings of agreement: their table, their checks, and the rules of the group that they describe. Pure.
#pragma once

#include "actors/agreement/group/view.hpp"
#include "actors/agreement/types/data_types.hpp"
#include "actors/runtime/setting.hpp"

namespace troupe::agreement {

/// The value of agreement.type that turns agreement off.
constexpr std::string_view no_type = "none";

/// A data type that the embedding program brings.
using own_type = std::optional<known_data_type>;

std::vector<setting> agreement_settings(const own_type& own);

/// Takes a name_with_rules() apart. The result refers to that text, and can make no value.
known_data_type split_rules(std::string_view name);
/// A rule that the settings leave out is that of `kept`, the name_with_rules() of the node's group so far.
known_data_type type_of(const section_values& with, const own_type& own, std::string_view kept);
expected<std::set<peer_id>, explained> nodes_in(const section_values& with, std::string_view key);
expected<membership::repair_commands, explained> repairs_in(const section_values& with);

/// The checks that need no data directory.
expected<void, explained> check_rules(const section_values& with);
expected<void, explained> check_new_group(const section_values& with, const known_data_type& type);
expected<void, explained> check_first_value(known_data_type type);
/// An open group would ignore the lists, and so admit nodes that the operator believes to be kept out.
expected<void, explained> check_lists(const section_values& with, bool needs_approval);

} // namespace troupe::agreement
