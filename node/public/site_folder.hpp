// SPDX-License-Identifier: BSD-3-Clause
// Serves the static files of the public port. The functions keep no state, so a deploy may replace the
// folder, or a link to it, at any time.
#pragma once

#include "messages/types/http.hpp"

#include <filesystem>

namespace troupe {

/// Returns the path with its links resolved, if it then lies within the folder.
std::optional<std::filesystem::path> path_within(const std::filesystem::path& folder,
                                                 const std::filesystem::path& path);

http_response site_response(const std::filesystem::path& folder, const http_request& request);

} // namespace troupe
