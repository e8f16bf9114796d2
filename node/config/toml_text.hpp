// SPDX-License-Identifier: BSD-3-Clause
// Parses the TOML that users write: settings and scenarios. toml++ limits only the nesting of arrays and
// inline tables, so this adds the limits without which a file could overflow the stack, or take minutes.
// Pure.
#pragma once

#include "messages/types/expected.hpp"

#include <toml++/toml.h>

#include <string>
#include <string_view>

namespace troupe {

/// Enough for the largest scenario, and for a list of 30,000 peer ids.
constexpr std::size_t toml_bytes_max = std::size_t{2} << 20;
/// Each open bracket or brace is a level, and so is each dot of a key or of a table's name. toml++ visits and
/// destroys levels recursively.
constexpr std::size_t toml_levels_max = 32;
/// Keys, tables and arrays, with each part of a dotted key. toml++ searches its tables one by one.
constexpr std::size_t toml_entries_max = 100'000;

/// An error begins with `file`, and with the line if it has one.
expected<toml::table, explained> parse_toml(std::string_view text, const std::string& file);

} // namespace troupe
