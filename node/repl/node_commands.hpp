// SPDX-License-Identifier: BSD-3-Clause
// The commands of a node that belong to no service: `peer`, `peers`, and those about its actors.
#pragma once

#include "node/node.hpp"

#include <functional>
#include <string_view>
#include <vector>

namespace troupe::repl {

/// They use `on`, so run them only while it exists. `say` gets lines that are printed before the answer.
std::vector<console_command> node_commands(node& on, std::function<void(std::string_view)> say);

} // namespace troupe::repl
