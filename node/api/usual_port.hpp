// SPDX-License-Identifier: BSD-3-Clause
// The port at which commands look for a node, and who may leave it when it is taken
// (docs/decisions/0060-safe-defaults.md).
#pragma once

#include "transport/http/http_client.hpp"

#include <algorithm>

namespace troupe {

inline const transport::http_address usual_api_address{"127.0.0.1", 4080};

/// The API of a worker answers /livez with the id of its cluster in this header.
constexpr auto cluster_header = "troupe-cluster";

/// Whether a worker of this cluster has the usual port, so that commands reach the same actors there. Blocks
/// for up to two seconds.
inline bool is_usual_port_with(const std::string& cluster) {
  const auto alive = transport::http_fetch(usual_api_address, {"GET", "/livez"}, std::chrono::seconds{2});
  return alive && std::ranges::count(alive->headers, http_fields::value_type{cluster_header, cluster}) > 0;
}

} // namespace troupe
