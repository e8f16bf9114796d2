// SPDX-License-Identifier: BSD-3-Clause
// The store in a database of PostgreSQL 15 or later, which processes on several machines can share
// (docs/protocols/durable.md, "PostgreSQL").
#pragma once

#include "actors/durable/store/actor_store.hpp"

#include <functional>
#include <memory>

namespace troupe::durable {

/// Connects, makes the tables if they are missing, and refuses those of later releases. `warn` gets a line
/// for each setting that can lose commits, and later for each new trouble. No text has the password.
expected<std::shared_ptr<actor_store>, explained>
open_postgres_store(const std::string& url, std::function<void(const std::string&)> warn,
                    bool may_create = true);

/// Whether the URL is valid, but no server takes connections there now. Blocks for some seconds.
bool is_postgres_away(const std::string& url);
/// The first host of the URL. Empty for a socket in the file system.
std::string postgres_host(const std::string& url);

} // namespace troupe::durable
