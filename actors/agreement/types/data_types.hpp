// SPDX-License-Identifier: BSD-3-Clause
// The data types that a node can be started with, by name. All nodes of a group have the same type. Pure.
#pragma once

#include "actors/agreement/types/data_type.hpp"

#include <span>
#include <string_view>

namespace troupe {

inline constexpr std::string_view default_data_type = "orswot";

struct known_data_type {
  std::string_view name;
  std::unique_ptr<data_type> (*make)();
  /// Describes an operation for the log; `Malformed` for bytes that are not one.
  std::string (*describe)(byte_view operation);
};

std::span<const known_data_type> data_types();
/// The error lists the known names.
expected<const known_data_type*, explained> find_data_type(std::string_view name);

} // namespace troupe
