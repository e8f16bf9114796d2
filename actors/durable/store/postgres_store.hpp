// SPDX-License-Identifier: BSD-3-Clause
// The store in a database of PostgreSQL 15 or later, which processes on several machines can share
// (docs/protocols/durable.md, "PostgreSQL"). The caller owns the store that it opens. All functions block,
// and one thread at a time may use a store.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/runtime/node_context.hpp"

#include <filesystem>
#include <functional>
#include <memory>

namespace troupe::durable {

struct postgres_terms {
  /// If this has a text, missing tables are not created, and that text says why.
  std::string if_empty = {};
  bool accepts_loss = false; ///< The setting durable.accept_loss.
};
/// Returns that setting for a command or a program that reads no settings of durable actors.
bool accepts_loss_by_variable();

/// Connects to the database, and creates the tables. Fails if the tables are those of a later release, or if
/// the server can lose commits.
///
/// The store keeps `warn`, and later calls it for each new error. No text contains the password.
expected<std::shared_ptr<actor_store>, explained>
open_postgres_store(const std::string& url, std::shared_ptr<const node_clock> clock,
                    std::function<void(const std::string&)> warn, const postgres_terms& terms = {});
/// Until this has succeeded, a store with the tables of an earlier release can only be read. So a program can
/// check that it fits the store before it locks that release out. Does nothing for any other store.
expected<void, explained> migrate_postgres_store(actor_store& store);
/// Fails if the database lacks the write that `file` names, which an earlier process has confirmed. Otherwise
/// the store names its own writes there from now on. Does nothing for any other store.
expected<void, explained> resume_postgres_store(actor_store& store, const std::filesystem::path& file);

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
