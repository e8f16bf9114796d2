// SPDX-License-Identifier: BSD-3-Clause
// The rules of a gateway, parsed for lookups. Pure.
#pragma once

#include "messages/codec/folder_listing.hpp"
#include "messages/types/gateway_rules.hpp"

#include <map>
#include <set>

namespace troupe::folders {

/// An address, or the id of a feed.
struct site_name {
  file_address address;
  bool is_feed = false;

  static std::optional<site_name> parse(std::string_view text);
  std::string text() const;
};

struct site_lists {
  std::string domain;
  bool serves_all = false;
  std::set<std::string> listed = {};                            ///< as site_name::text() writes them
  std::map<std::string, std::string, std::less<>> by_host = {}; ///< The hosts are in lower case.
  std::set<digest> blocked = {};
  /// By the text of the site. Each path has a slash before each name, and one at its end.
  std::multimap<std::string, std::string> blocked_paths = {};

  /// Whether a blocked path of the site leads to or through this one.
  bool blocks(const site_name& site, std::string_view path) const;

  static expected<site_lists, explained> of(const gateway_rules& rules);
};

} // namespace troupe::folders
