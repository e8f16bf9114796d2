// SPDX-License-Identifier: BSD-3-Clause
// What an operator lets the gateway serve (docs/reference/files.md, "The gateway"). A site is an address, or
// feed:ID.
#pragma once

#include <string>
#include <vector>

namespace troupe {

struct gateway_rules {
  /// The gateway serves each site at LABEL.localhost. If a domain is given, it also serves LABEL.DOMAIN.
  std::string domain = {};
  /// Other machines get these sites, and those that the node has put, published or pinned. With DOMAIN=SITE,
  /// the site is also served under that host name.
  std::vector<std::string> sites = {};
  std::vector<std::string> blocked = {}; ///< Nobody gets these sites, not even within another folder.
  bool serves_all = false;               ///< Other machines get all that the node can find.
};

} // namespace troupe
