// SPDX-License-Identifier: BSD-3-Clause
// Parses JSON without changing its numbers. boost::json::parse() does not: before Boost 1.83 it gets the
// last digit of some doubles wrong, it drops the sign of -0, and of two equal keys it silently keeps the
// second. The functions keep no state, and any thread may call them.
#pragma once

#include "messages/types/expected.hpp"

#include <boost/json/value.hpp>

#include <string_view>

namespace troupe::durable {

/// Returns the value of a JSON text. A number that is no 64-bit integer becomes the nearest double, which is
/// infinite if the number is too large. Fails if an object has a key twice, or if arrays and objects are
/// nested deeper than `depth_max`. The error completes "the body ...".
expected<boost::json::value, explained> parse_exactly(std::string_view text, unsigned depth_max);

/// Parses JSON from another service, whose mistakes the user cannot fix. Invalid characters become U+FFFD,
/// and a repeated key keeps its last value. Throws if the text is not JSON.
boost::json::value parse_foreign(std::string_view json);
/// Returns a field of the result of parse_foreign(), or null. A name with a leading slash is a JSON pointer.
const boost::json::value& foreign_field(const boost::json::value& whole, std::string_view name);
/// Returns a part of such a field as text: a string as it is, null as "", and all else as JSON. Each number
/// has the digits that were sent, and one that stands alone has no exponent.
std::string foreign_text(const boost::json::value& value);

} // namespace troupe::durable
