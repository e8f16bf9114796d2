// SPDX-License-Identifier: BSD-3-Clause
// What the routes of the API and those of the gateway share. Any thread. Only for actors/folders.
#pragma once

#include "actors/folders/folders_interface.hpp"

namespace troupe::folders {

/// Returns the decoded path. http_request::path is of no use for names with "%2F" in them.
std::string path_in(const http_request& asked);
/// Whether the path begins with anything but an address, so that what it leads to can change.
bool is_in_feed(std::string_view path);
/// Replaces all headers of this name.
void set_header(http_response& answer, const std::string& name, const std::string& value);
/// Returns the answer with the content and the type of a file.
http_response content_at(const tree& of, const place& file);

} // namespace troupe::folders
