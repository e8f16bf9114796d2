// SPDX-License-Identifier: BSD-3-Clause
// Waits for a database that is away when a node or a worker starts. Blocks the command's thread.
#pragma once

#include <functional>
#include <string>

namespace troupe::cli {

/// Waits until the PostgreSQL server at `url` takes connections. Returns true at once if `url` names no such
/// server, or if waiting cannot help, as with a wrong password. Returns false after 20 s, or if the command
/// is stopped. `is_stopped_soon` makes the pauses: it must wait a moment for a signal, and say whether one
/// has come. `say` gets a line for the log whenever the server's error changes.
bool await_store(const std::string& url, const std::function<bool()>& is_stopped_soon,
                 const std::function<void(const std::string&)>& say);

} // namespace troupe::cli
