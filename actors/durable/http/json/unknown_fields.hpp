// SPDX-License-Identifier: BSD-3-Clause
// Finds the values of a message that a program with an older schema would drop without a word
// (docs/protocols/cluster.md, "Workers of different builds"). Pure.
#pragma once

#include <string_view>

namespace troupe::durable {

/// Returns whether `body` has a value, at any depth, that this program's schema of the table has no field
/// for. Returns false if this program has no such table, or if `body` is not valid, as no handler would get
/// such a message.
bool has_unknown_field(std::string_view table, std::string_view body);

} // namespace troupe::durable
