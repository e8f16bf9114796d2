// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/memory_json.hpp"

#include "actors/agreement/types/orswot.hpp"
#include "actors/agreement/types/tree.hpp"
#include "actors/runtime/state_list.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::brb {
namespace {

constexpr std::size_t shown_value_max = 4'096; ///< bytes; up to three times as many in JSON

void add_shown_value(boost::json::object& state, const data_type& value) {
  const auto* const set = dynamic_cast<const orswot::replica*>(&value);
  const auto* const moves = dynamic_cast<const tree::replica*>(&value);
  if (set != nullptr || moves != nullptr)
    state["elements"] = set != nullptr ? set->entries().size() : moves->nodes().size();
  // A tree can only be read as a whole.
  if (moves != nullptr && moves->nodes().size() > shown_value_max) {
    state["value"] = "...";
    state["value_cut"] = true;
    return;
  }
  std::string text = set != nullptr ? "{" : value.read();
  if (set != nullptr) {
    for (auto entry = set->entries().begin(); entry != set->entries().end() && text.size() <= shown_value_max;
         ++entry)
      text += fmt::format("{}{}", text.size() > 1 ? ", " : "", entry->first);
    text += '}';
  }
  state["value"] = printable(text, shown_value_max);
  if (text.size() > shown_value_max)
    state["value_cut"] = true;
}

} // namespace

boost::json::object memory_json(std::string_view type, const replica_memory& memory) {
  boost::json::object state{{"type", type}, {"generation", memory.members.view.gen.value()}};
  add_list(state, "voters", memory.members.view.voters(),
           [](const peer_id& voter) { return short_name(voter); });
  state["operations_delivered"] = memory.counters.delivered.load();
  add_list(state, "sources", memory.sources, [](const auto& source) {
    return boost::json::object{{"node", short_name(source.first)},
                               {"delivered", source.second.delivered()},
                               {"open", source.second.locks.size()}};
  });
  if (memory.checkpoint.proof)
    state["checkpoint"] = to_hex(memory.checkpoint.proof->what.state);
  if (memory.lost || !memory.value)
    state["unavailable"] = "the value is missing, as its checkpoint is damaged";
  else
    add_shown_value(state, *memory.value);
  return state;
}

} // namespace troupe::brb
