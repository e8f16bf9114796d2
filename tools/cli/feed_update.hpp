// SPDX-License-Identifier: BSD-3-Clause
// What `troupe feed put` and `troupe publish` share.
#pragma once

#include "tools/cli/node_api.hpp"

namespace troupe::cli {

struct feed_options : api_options {
  std::string feed; ///< the topic for put, and otherwise the id
  std::string text = "-";
  std::optional<unsigned> copies;
  std::uint64_t number = 0; ///< 0: the latest
  std::uint64_t count = 0;  ///< 0: no end
};

/// Adds an update, and waits for its copies. `print` gets the answer of the node. Returns the exit code.
int put_update(const feed_options& options, const std::function<void(const boost::json::object&)>& print);

} // namespace troupe::cli
