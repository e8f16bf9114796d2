// SPDX-License-Identifier: BSD-3-Clause
// Keeps a process from running on the wrong store (docs/guides/clusters.md, "A cluster knows its store"). A
// store has a random id, and names the cluster that it belongs to. A process notes that id in its folder.
// Without the note, a database that has come back empty would pass for a new one, and all actors would seem
// to have no state. So a process that cannot write its note does not make a new store.
//
// The identity is a record of the catalog, so copies and backups keep it. The functions block.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/runtime/node_context.hpp"

#include <filesystem>

namespace troupe::durable {

struct store_identity {
  std::string id = {};      ///< Empty if no process has given the store one yet.
  std::string cluster = {}; ///< Empty if no worker has used the store.
  friend bool operator==(const store_identity&, const store_identity&) = default;
};
actor_store::result<store_identity> read_identity(actor_store& store);
/// Gives the store to this cluster, whichever one it has belonged to. Fails while any process uses the store.
expected<store_identity, explained> give_store_to(actor_store& store, const std::string& cluster,
                                                  const std::string& owner);

/// Gives a new store its id, so that processes which cannot note it accept the store. Fails if it has an id.
expected<store_identity, explained> name_new_store(actor_store& store, const std::string& owner);
/// Makes the processes of `folder` expect this store, which gets an id if it has none.
expected<void, explained> note_store(actor_store& store, const std::filesystem::path& folder,
                                     const std::string& owner);

/// What a process expects of its store.
class store_expectation {
public:
  static constexpr auto file_name = "store.id";

  /// Reads the note in `folder`, which is empty for a node in memory. `cluster` is empty for a node that runs
  /// alone. With `takes_new_store`, the note does not count, and need not be writable.
  static expected<store_expectation, explained> of(const std::filesystem::path& folder, std::string cluster,
                                                   bool takes_new_store = false);

  /// Returns why an empty store is refused, or an empty text if the process may make a new store.
  std::string objection_to_empty() const;
  /// Returns where a process notes its last write, or an empty path. `worker` is empty for a single node.
  std::filesystem::path bookmark_path(const std::string& worker) const;
  /// Fails if the store is not the noted one, or belongs to another cluster. Changes nothing.
  expected<void, explained> check(actor_store& store) const;
  /// Checks the store, gives it an identity if it has none, and notes the id if the folder can be written to.
  /// The result is empty if the store had no room for an identity. `owner` names this process in leases.
  expected<store_identity, explained> settle(actor_store& store, const std::string& owner,
                                             const node_context& context) const;

private:
  store_expectation(std::filesystem::path file, std::string cluster)
    : file_(std::move(file)), cluster_(std::move(cluster)) {}

  expected<store_identity, explained> checked_identity(actor_store& store) const;
  std::string advice() const;

  std::filesystem::path file_;
  std::string cluster_;
  std::string noted_;
  bool takes_new_store_ = false;
  int note_error_ = 0; // The value of errno if there is no note, and none can be written.
};

} // namespace troupe::durable
