// SPDX-License-Identifier: BSD-3-Clause
// The command `token`, and the part of `config check` that lists what the public port opens.
#pragma once

#include "tools/cli/commands.hpp"

#include <boost/json/object.hpp>

namespace troupe::cli {

struct token_options : config_options {
  std::string subject;
  std::uint32_t seconds = 3'600;
  std::vector<std::string> claims; ///< Each is NAME=VALUE.
};

int run_token(const token_options& options);
/// With "-", the types go to the standard output.
int run_types(const std::string& file);

/// Returns an empty object if neither the program nor the settings open anything.
boost::json::object public_summary(const node_config& config);
void print_public_summary(const boost::json::object& summary);

} // namespace troupe::cli
