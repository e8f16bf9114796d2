// SPDX-License-Identifier: BSD-3-Clause
// `troupe bench durable --only trouble`: what healthy actors lose while others block or have a backlog
// (docs/reference/benchmarks.md).
#pragma once

#include "messages/types/time.hpp"

#include <boost/json/object.hpp>

namespace troupe::bench {

/// Returns the figures by their names. Each rate is measured for the time `lasts`.
boost::json::object measure_trouble(std::size_t keys, duration lasts);

} // namespace troupe::bench
