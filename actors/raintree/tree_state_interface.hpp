// SPDX-License-Identifier: BSD-3-Clause
// What a snapshot shows of the tree.
#pragma once

#include "actors/raintree/raintree_interface.hpp"
#include "actors/runtime/state_interface.hpp"

namespace troupe::raintree {

state_part tree_state(const tree_handle& address);

} // namespace troupe::raintree
