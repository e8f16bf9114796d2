// SPDX-License-Identifier: BSD-3-Clause
// `troupe bench durable --only collections`: large maps and logs, indexes and events
// (docs/reference/benchmarks.md).
#pragma once

#include "messages/types/time.hpp"

#include <boost/json/object.hpp>

namespace troupe::bench {

/// Returns the figures by their names. All sizes follow from `keys`, and each rate is measured for the time
/// `lasts`.
boost::json::object measure_collections(std::size_t keys, duration lasts);

} // namespace troupe::bench
