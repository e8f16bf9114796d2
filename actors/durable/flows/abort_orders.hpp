// SPDX-License-Identifier: BSD-3-Clause
// What becomes of the steps in a journal when an operator ends their flow by force. Pure.
#pragma once

#include "actors/durable/flows/flow_frame.hpp"

namespace troupe::durable {

/// Returns the cancellations of the flows that this one has asked, and the dead letters that it owes.
/// `replayed` is null if the flow's code could not run.
std::vector<letter> abort_orders(const stored_flow& stored, flow_frame* replayed);

} // namespace troupe::durable
