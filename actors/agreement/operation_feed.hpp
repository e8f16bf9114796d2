// SPDX-License-Identifier: BSD-3-Clause
// Lets a program read the delivered operations page by page. A position counts how many operations of each
// source the program has read, so every node of the group understands it. Pure.
#pragma once

#include "actors/agreement/broadcast/brb_errc.hpp"
#include "actors/agreement/types/data_type.hpp"

namespace troupe::brb {

class replica_memory;

/// The position before the first operation of the group.
inline constexpr const char* from_start = "start";
/// The position after the operations that the node has delivered so far.
inline constexpr const char* from_now = "now";

struct delivered_operation {
  peer_id source;
  std::uint64_t slot = 0;  ///< the number of the source's broadcast, from 1
  std::uint32_t index = 0; ///< within that broadcast, from 0
  command what;
  std::string position; ///< after this operation
};

/// Slots whose operations are part of the value, but which the node does not have.
struct missed_slots {
  peer_id source;
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

struct operation_page {
  std::vector<missed_slots> missed = {}; ///< They come before the operations.
  std::vector<delivered_operation> operations = {};
  std::string position = {};             ///< after this page
  std::optional<std::string> value = {}; ///< only for `from_now`: the value at that position

  bool is_empty() const { return missed.empty() && operations.empty() && !value; }
};

/// Returns the next page after the position. Fails if the node has no group, if its checkpoint is damaged, or
/// if the text is no position of this group. `self` is this node, if it knows all slots that it has used.
expected<operation_page, brb_errc> operations_after(const replica_memory& memory, std::string_view position,
                                                    const peer_id& self = {});

} // namespace troupe::brb
