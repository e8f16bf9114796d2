// SPDX-License-Identifier: BSD-3-Clause
// The target in the first line of an HTTP request, such as /api/v1/trace?limit=5, to its parts and back.
// Pure.
#pragma once

#include "messages/types/http.hpp"

namespace troupe::transport {

struct request_target {
  std::string authority; ///< "host:port" if the target is a whole URL, as sent to a proxy; else empty
  std::string path;      ///< as in http_request
  http_fields query = {};
  std::string name = {};     ///< as in http_request
  std::string raw_path = {}; ///< likewise
  std::string raw_query = {};
};

/// Nothing if it is malformed. `*` has itself as its path.
std::optional<request_target> parse_target(std::string_view target);

/// The target for a request with this path and query.
std::string target_of(const http_request& request);

} // namespace troupe::transport
