// SPDX-License-Identifier: BSD-3-Clause
// What a long queue for a limit of tasks costs, as a part of `troupe bench durable --only trouble`.
#pragma once

#include <boost/json/object.hpp>

namespace troupe::bench {

/// Adds the figures for a queue of so many tasks, and for one of a hundredth. Throws std::runtime_error if
/// the limit is exceeded.
void measure_queues(std::size_t tasks, boost::json::object& figures);

} // namespace troupe::bench
