// SPDX-License-Identifier: BSD-3-Clause
// `troupe publish`: puts a version of a site, moves the site's link, and removes old versions.
#pragma once

#include "tools/cli/file_flags.hpp"

namespace troupe::cli {

/// Adds the command. Parsing sets `chosen` if the user has named it.
void add_publish(CLI::App& app, std::function<int()>& chosen);

} // namespace troupe::cli
