// SPDX-License-Identifier: BSD-3-Clause
// Formats metrics as Prometheus text. Subsystems count in structs of their own; the
// caller converts these first.
#pragma once

#include "actors/runtime/metric.hpp"
#include "transport/http/http_server.hpp"

#include <string>
#include <vector>

namespace troupe {

/// The exposition format 0.0.4. Groups metrics with the same name and uses the help text of the first.
std::string metrics_text(const std::vector<metric>& all);

/// `prefix` begins the names, and `port` names the server in the help texts.
std::vector<metric> http_metrics(const transport::http_counters& server, const std::string& prefix,
                                 const std::string& port);

} // namespace troupe
