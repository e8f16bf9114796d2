// SPDX-License-Identifier: BSD-3-Clause
// Finds the values of a message that a program with an older schema would drop without a word
// (docs/protocols/cluster.md, "Workers of different builds"). Pure.
#pragma once

#include <set>
#include <string>

namespace troupe::durable {

/// The full names of fields and of members of unions, as in "bank.Deposit.memo" or "bank.Pay.how.Card".
using field_names = std::set<std::string, std::less<>>;

/// Returns whether `body` has a value, at any depth, that this program's schema of the table has no field
/// for, or whose field is one of `also_unknown`. Returns false if this program has no such table, or if
/// `body` is not valid, as no handler would get such a message.
bool has_unknown_field(std::string_view table, std::string_view body, const field_names& also_unknown = {});

} // namespace troupe::durable
