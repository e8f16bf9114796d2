// SPDX-License-Identifier: BSD-3-Clause
// The routes below /api/v1/agreement (docs/reference/http-api.md, "The voting group"). Only for this folder.
#pragma once

#include "actors/agreement/agreement_interface.hpp"

namespace troupe::agreement {

std::vector<api_route> group_routes(const group& of, const peer_id& self);

/// The answer to an error of group::execute.
http_response failed_command_response(const std::string& error, bool has_id = false);

} // namespace troupe::agreement
