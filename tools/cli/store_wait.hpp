// SPDX-License-Identifier: BSD-3-Clause
// Waits for a database that is away when a node or a worker starts. Blocks the command's thread.
#pragma once

#include <functional>
#include <string>

namespace troupe::cli {

/// Returns true at once unless `url` names a server of PostgreSQL whose trouble may pass. Otherwise tries
/// again, with growing pauses. Returns false after 20 s, or once `is_stopped_soon` has returned true, which
/// has to wait for a moment. `say` gets a line for each new reason.
bool await_store(const std::string& url, const std::function<bool()>& is_stopped_soon,
                 const std::function<void(const std::string&)>& say);

} // namespace troupe::cli
