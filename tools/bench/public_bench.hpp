// SPDX-License-Identifier: BSD-3-Clause
// `troupe bench durable --only public`: what calls, idle connections and floods cost on the public port
// (docs/reference/benchmarks.md). The functions block.
#pragma once

#include "messages/types/time.hpp"
#include "node/config/node_config.hpp"

#include <boost/json/object.hpp>

namespace troupe::bench {

/// Returns the figures by their names. Throws std::runtime_error if an answer is wrong.
boost::json::object measure_public(std::size_t keys, duration lasts);

/// Returns the settings of the server in this folder. There are none unless measure_public() has made it.
decltype(node_config::services) public_settings_of(const std::string& folder);

} // namespace troupe::bench
