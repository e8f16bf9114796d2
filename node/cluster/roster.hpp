// SPDX-License-Identifier: BSD-3-Clause
// What a controller has to remember for the next one: in the store, or in FOLDER/roster.json
// (docs/protocols/cluster.md, "Whole nodes"). Pure.
#pragma once

#include "messages/types/expected.hpp"

#include <map>
#include <set>
#include <string>

namespace troupe::cluster {

struct node_record {
  std::string peer = {};              ///< its id; empty until it has run
  std::set<std::string> holders = {}; ///< the workers that see its data
  bool is_removed = false;            ///< so it is not added again, if a folder still lists it
  bool operator==(const node_record&) const = default;
};

struct roster {
  std::map<std::string, node_record> nodes = {};
  std::set<std::string> drained = {};
  bool operator==(const roster&) const = default;
};

std::string to_text(const roster& content);
/// An empty text is an empty roster. The error completes "it is damaged: ".
expected<roster, explained> roster_from(std::string_view text);

/// Fails unless the name is safe for a directory, and differs from those of workers.
expected<void, explained> check_node_name(std::string_view name);

} // namespace troupe::cluster
