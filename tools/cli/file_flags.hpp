// SPDX-License-Identifier: BSD-3-Clause
// The command lines of `troupe put`, `get`, `ls`, `stat`, `rm`, `pin`, `unpin`, `gc` and `check`.
#pragma once

#include <functional>
#include <string>

namespace CLI {
class App;
}

namespace troupe::cli {

/// Sets `chosen` to the function of the given subcommand.
void add_files(CLI::App& app, std::function<int()>& chosen);
/// Likewise for `troupe debts` and `settle`.
void add_payments(CLI::App& app, std::function<int()>& chosen);
/// Likewise for `troupe feed`.
void add_feed(CLI::App& app, std::function<int()>& chosen);
/// Likewise for `troupe challenge` and `verify`.
void add_challenge(CLI::App& app, std::function<int()>& chosen);

/// --api and --token.
struct api_options;
void add_api_options(CLI::App& command, api_options& to);
/// Checks a name that becomes a part of a path of the API. An empty one, for example from an unset shell
/// variable, would ask for something else.
std::string refuse_path(const std::string& value);

} // namespace troupe::cli
