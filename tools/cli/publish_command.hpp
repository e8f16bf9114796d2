// SPDX-License-Identifier: BSD-3-Clause
// `troupe publish`: puts a version of a site, moves the site's link, and removes old versions.
#pragma once

#include "tools/cli/put_command.hpp"

namespace troupe::cli {

struct publish_options : content_options {
  std::string topic;
  unsigned keep = 3; ///< versions, with the new one
  bool lists_versions = false;
  bool goes_back = false;
  std::uint64_t back_to = 0; ///< the number of an update; 0: the version before the present one
};

int run_publish(const publish_options& options);

} // namespace troupe::cli
