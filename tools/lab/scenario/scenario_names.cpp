// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/scenario/scenario_names.hpp"

#include "node/peer_layer.hpp"
#include "tools/lab/services/services.hpp"

#include <vector>

namespace troupe::lab {
namespace {

static_assert(name_of(algorithm::bracha) == "bracha");
static_assert(name_of(fault_kind::crash) == "crash" && name_of(fault_kind::torn_write) == "torn-write");
static_assert(name_of(fault_kind::block_actor) == fault_names.back());

constexpr std::array<std::string_view, 4> partition_styles{"halves", "one-way", "bridge", "isolate"};
constexpr std::array<std::string_view, 5> crash_styles{"restart", "lose-disk", "torn-write",
                                                       "flip-checkpoint", "lose-chunks"};
/// The children of the node's supervision tree, by their names there.
std::span<const std::string_view> actor_styles() {
  static const auto all = [] {
    std::vector<std::string_view> names{"any", "store", "crypto"};
    if (linked_peer_layer() != nullptr) // or the fault would find no actor, and the run would prove nothing
      names.emplace_back("peers");
    names.insert(names.end(), services().actors.begin(), services().actors.end());
    return names;
  }();
  return all;
}

} // namespace

const fault_rule& rule_of(fault_kind which) {
  static const std::array<fault_rule, fault_names.size()> rules{{
    {.lasts = true, .styles = partition_styles},             // partition
    {.pair = true, .lasts = true},                           // cut
    {.pair = true},                                          // break
    {.pair = true, .lasts = true},                           // stall
    {.lasts = true},                                         // clog
    {.pair = true, .lasts = true, .conditions = true},       // slow-link
    {.pair = true, .lasts = true},                           // refuse-dials
    {.lasts = true, .styles = crash_styles},                 // crash
    {.lasts = true},                                         // pause
    {.lasts = true, .amount_min = 0.01, .amount_max = 0.99}, // slow
    {.lasts = true, .amount_min = -0.9, .amount_max = 9},    // skew
    {.lasts = true, .offset = true},                         // jump
    {.repeats = false, .lasts = true, .away = true},         // churn
    {.repeats = false, .lasts = true},                       // upgrade
    {.lasts = true},                                         // store-outage
    {.lasts = true},                                         // store-rollback
    {.level = true},                                         // torn-write
    {.level = true},                                         // bit-flip
    {.amount_min = 0.01, .amount_max = 1},                   // damage-chunks
    {.lasts = true, .level = true},                          // no-space
    {.lasts = true, .level = true},                          // sync-fails
    {.nth = true},                                           // throw
    {.styles = actor_styles()},                              // kill-actor
    {.lasts = true, .styles = actor_styles()},               // block-actor
  }};
  return rules[static_cast<std::size_t>(which)];
}

} // namespace troupe::lab
