// SPDX-License-Identifier: BSD-3-Clause
// Serves the files of the web page (node/page). Pure.
#pragma once

#include "node/api/api_handler.hpp"
#include "node/page/page_files.hpp"

namespace troupe {

/// Sends the file, compressed to clients that accept it. `file` must exist as long as the handler.
http_handler serve_file(const page_file& file);

/// The page needs no token: it holds no data, and a browser cannot send one with the first request.
/// With another file in `front`, the page of the node is at /node.
std::vector<guarded_route> page_routes(std::string_view front = "/");

} // namespace troupe
