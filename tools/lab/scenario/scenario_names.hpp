// SPDX-License-Identifier: BSD-3-Clause
// The words in scenario files for the enumerations of scenario.hpp, and the keys of each kind of fault.
// Constant tables, in the order of the enumerations. docs/reference/scenarios.md explains every word.
#pragma once

#include "tools/lab/scenario/scenario.hpp"

#include <array>
#include <span>
#include <string_view>

namespace troupe::lab {

inline constexpr std::array<std::string_view, 3> algorithm_names{"troupe", "brb-1.0.10", "bracha"};
inline constexpr std::array<std::string_view, 2> signatures_names{"stub", "ed25519"};
inline constexpr std::array<std::string_view, 2> expect_names{"pass", "fail"};
inline constexpr std::array<std::string_view, 2> level_names{"byte", "record"};
inline constexpr std::array<std::string_view, 24> fault_names{
  "partition",     "cut",      "break",        "stall",          "clog",       "slow-link",
  "refuse-dials",  "crash",    "pause",        "slow",           "skew",       "jump",
  "churn",         "upgrade",  "store-outage", "store-rollback", "torn-write", "bit-flip",
  "damage-chunks", "no-space", "sync-fails",   "throw",          "kill-actor", "block-actor"};

constexpr std::string_view name_of(algorithm which) {
  return algorithm_names[static_cast<std::size_t>(which)];
}
constexpr std::string_view name_of(signatures which) {
  return signatures_names[static_cast<std::size_t>(which)];
}
constexpr std::string_view name_of(fault_kind which) {
  return fault_names[static_cast<std::size_t>(which)];
}
constexpr std::string_view name_of(fault_level which) {
  return level_names[static_cast<std::size_t>(which)];
}

/// The keys that a kind of fault has besides `kind`, `at` and `nodes`.
struct fault_rule {
  bool repeats = true; ///< has `every` and `count`
  bool pair = false;   ///< `nodes` must be empty or two nodes: from and to
  bool lasts = false;
  bool level = false;
  bool offset = false;
  bool away = false;
  bool nth = false;
  bool conditions = false; ///< has the conditions of a link
  double amount_min = 0;   ///< has `amount` if minimum and maximum differ
  double amount_max = 0;
  std::span<const std::string_view> styles = {}; ///< has `style` if not empty; the first is the default
};
const fault_rule& rule_of(fault_kind which);

} // namespace troupe::lab
