// SPDX-License-Identifier: BSD-3-Clause
// The data types that a node can be started with, by name. All nodes of a group have the same type. Pure.
#pragma once

#include "actors/agreement/types/data_type.hpp"

#include <span>
#include <string_view>

namespace troupe {

inline constexpr std::string_view default_data_type = "orswot";
inline constexpr std::string_view approval_suffix = "+approved";
inline constexpr std::string_view first_value_infix = "+from-";

/// The value that a group begins with in place of an empty one.
struct first_state {
  explicit first_state(bytes state);

  bytes saved;      ///< what data_type::save() has returned
  std::string name; ///< the first half of the SHA-256 of `saved`, in hex
};

struct known_data_type {
  std::string_view name;
  std::unique_ptr<data_type> (*make)();
  /// Describes an operation for the log; `Malformed` for bytes that are not one.
  std::string (*describe)(byte_view operation);
  /// Only for at2: what each account opens with. 0: any balance, and there is no `pay`.
  std::uint64_t opening_balance = 0;
  /// Whether a join or leave needs the approval of more than a third of the members.
  bool needs_approval = false;
  std::shared_ptr<const first_state> begins_with = nullptr; ///< The type must be able to load it.

  /// Like `make`, with the rules of the group.
  std::unique_ptr<data_type> first_value() const;
  /// Such as "at2-100" or "orswot+approved". Lanes, signatures, the group's id and data directories have this
  /// name, so nodes with different rules are never in one group.
  std::string name_with_rules() const;
};

std::span<const known_data_type> data_types();
/// The error lists the known names.
expected<const known_data_type*, explained> find_data_type(std::string_view name);

} // namespace troupe
