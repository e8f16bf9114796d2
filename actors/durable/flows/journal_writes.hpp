// SPDX-License-Identifier: BSD-3-Clause
// Changes the journal of a flow, whether the flow's record holds it or each turn has a record of its own. The
// caller stores `flow` afterwards, in the commit of `changes`. The functions are pure.
#pragma once

#include "actors/durable/flows/flow_records.hpp"

namespace troupe::durable {

void append_turn(flow_record& flow, std::string turn, record_changes& changes);
void replace_turn(flow_record& flow, std::uint64_t number, std::string turn, record_changes& changes);
/// The turn must not be committed yet.
void drop_last_turn(flow_record& flow, record_changes& changes);
void erase_journal(flow_record& flow, record_changes& changes);
/// Gives each turn a record of its own if the journal has outgrown the flow's record.
void move_long_journal_out(flow_record& flow, record_changes& changes);

} // namespace troupe::durable
