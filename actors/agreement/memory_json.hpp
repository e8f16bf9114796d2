// SPDX-License-Identifier: BSD-3-Clause
// What a snapshot shows of a replica. Pure.
#pragma once

#include "actors/agreement/replica_memory.hpp"

#include <boost/json/object.hpp>

namespace troupe::brb {

/// Of a large value it has only the beginning, and `value_cut` is true.
boost::json::object memory_json(std::string_view type, const replica_memory& memory);

} // namespace troupe::brb
