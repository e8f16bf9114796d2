// SPDX-License-Identifier: BSD-3-Clause
// Makes the OpenAPI document of a server from its routes, so that it has exactly those that are served. What
// it says about the node's own routes is in openapi.json in this folder. Pure.
#pragma once

#include "actors/durable/api/webhook.hpp"
#include "node/api/api_handler.hpp"

namespace troupe {

/// Returns the document as JSON. If several routes have the same path and method, it describes the first one,
/// as the server uses that.
std::string openapi_document(const std::vector<guarded_route>& routes,
                             const std::vector<durable::kind>& kinds, bool needs_token);

/// Returns the document of the public port. Anybody may read it, so it names nothing that is not open.
std::string public_openapi_document(std::vector<durable::kind> kinds,
                                    const std::vector<durable::webhook>& hooks, bool needs_token);

} // namespace troupe
