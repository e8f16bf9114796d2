// SPDX-License-Identifier: BSD-3-Clause
// The command lines of `troupe put`, `get`, `ls`, `stat`, `rm`, `pin`, `unpin`, `gc` and `check`.
#pragma once

#include <functional>
#include <string>

namespace CLI {
class App;
}

namespace troupe::cli {

struct content_options;

/// Sets `chosen` to the function of the given subcommand.
void add_files(CLI::App& app, std::function<int()>& chosen);
/// Likewise for `troupe debts` and `settle`.
void add_payments(CLI::App& app, std::function<int()>& chosen);
/// Adds the flags that `put` and `publish` share.
void add_content_options(CLI::App& put, content_options& to);
/// Like add_files(), for `troupe feed` and `troupe publish`.
void add_feed(CLI::App& app, std::function<int()>& chosen);
/// Likewise for `troupe challenge` and `verify`.
void add_challenge(CLI::App& app, std::function<int()>& chosen);

} // namespace troupe::cli
