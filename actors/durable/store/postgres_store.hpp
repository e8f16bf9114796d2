// SPDX-License-Identifier: BSD-3-Clause
// The store in a database of PostgreSQL 15 or later, which processes on several machines can share
// (docs/protocols/durable.md, "PostgreSQL"). The caller owns the store that it opens. All functions block,
// and one thread at a time may use a store.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/runtime/node_context.hpp"

#include <functional>
#include <memory>

namespace troupe::durable {

/// Connects to the database, and creates or migrates the tables. Fails if the tables are those of a later
/// release. If `if_empty` has a text, missing tables are not created, and that text says why.
///
/// `warn` gets a line for each setting of the server that can lose commits. The store keeps the function, and
/// later calls it for each new error. No text contains the password.
expected<std::shared_ptr<actor_store>, explained>
open_postgres_store(const std::string& url, std::shared_ptr<const node_clock> clock,
                    std::function<void(const std::string&)> warn, std::string_view if_empty = {});

/// Returns a view of the store in a transaction that may only read. Unlike open_postgres_store(), it creates
/// and migrates no table.
expected<std::unique_ptr<frozen_store>, explained>
view_postgres_store(const std::string& url, std::shared_ptr<const node_clock> clock);

/// Returns the error if the URL is valid, but the server takes no connection for a reason that may pass: it
/// is down, still a standby, or full. Unlike a wrong password, that is worth waiting for. It may block for
/// some seconds.
std::optional<explained> why_postgres_is_away(const std::string& url,
                                              std::shared_ptr<const node_clock> clock);
/// Returns the first host of the URL, or an empty text for a socket in the file system or an invalid URL.
std::string postgres_host(const std::string& url);

} // namespace troupe::durable
