// SPDX-License-Identifier: BSD-3-Clause
// The limits on the open flows of one actor, and on those of one end user. Pure.
#pragma once

#include "actors/durable/flows/flow_records.hpp"

namespace troupe::durable {

/// Fails with `overloaded` if the actor has no room for the flow that this call would begin. A stored message
/// has nobody who could try again, so its flow always begins.
expected<void, call_error> check_flow_count(const state_record& actor, const letter& message);

} // namespace troupe::durable
