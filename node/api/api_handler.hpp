// SPDX-License-Identifier: BSD-3-Clause
// Finds the route of a request and checks who may use it (docs/reference/http-api.md, "Access"). Pure.
#pragma once

#include "actors/runtime/service_interface.hpp"

namespace troupe {

/// What is checked before a route is served.
enum class api_guard : std::uint8_t {
  none, ///< for probes
  host, ///< that no foreign web site sends the request
  token ///< and the token, if there is one, or else the user
};

struct guarded_route {
  api_route route; ///< with its full path
  api_guard guard = api_guard::token;
  bool is_embedders = false; ///< from api_server::options::routes
};

struct api_access {
  std::string host;  ///< the configured one, which requests may name besides localhost and IP addresses
  std::string token; ///< empty: the user of the client decides
  std::string read_token = {}; ///< empty: there is none
  std::string call_token = {}; ///< empty: there is none
  bool has_tls = false;
  bool trusts_local_users = false; ///< Without a token, it admits others than this user and root.
};

/// Whether `added` would get requests that `earlier` serves without it.
bool takes_requests_of(const api_route& added, const api_route& earlier);

/// Serves the routes. A path without `*` goes before one with it. Without a route for `/`, that lists the
/// others.
http_handler api_handler(std::vector<guarded_route> routes, api_access access);

/// Returns the token in the value of an Authorization header, or "".
std::string_view bearer_of(std::string_view authorization);

} // namespace troupe
