// SPDX-License-Identifier: BSD-3-Clause
// Keeps a program from misreading or damaging stored actors (docs/guides/durable-actors.md, "Changing a
// kind"). The catalog is the part of the store that remembers the version and the schema of each kind. These
// functions check a program's kinds by themselves, and against the catalog.
//
// The functions keep no state. Those that take a store block, and run on the thread that may use that store:
// the one that starts the node, and later that of the store's actor.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/store/actor_store.hpp"

#include <functional>

namespace troupe::durable {

/// The HTTP API has this segment where other paths have a kind, so a kind of this name could not be reached.
constexpr std::string_view dead_letters_segment = "dead-letters";

/// Fails if a kind has an invalid name, if two kinds or two messages of one kind share a name, or if its
/// tables fail check_tables().
expected<void, explained> check_kinds(const std::vector<kind>& kinds);

struct catalog_error : explained {
  /// True if the program must not run on this store. False if the store has only failed, so that a later try
  /// may succeed.
  bool is_refusal = true;
};

/// Checks the kinds against the catalog, and changes nothing. Fails if the catalog has a later version of a
/// kind, if a schema has changed in a way that is not allowed, or if the store holds an unfinished copy. The
/// kinds must have passed check_kinds().
///
/// It also fails if a kind has dropped a message or a task of which letters wait. To know that, it reads all
/// waiting letters after such a change, so call it at the start, and never while leases have to be renewed.
expected<void, catalog_error> fit_kinds(const std::vector<kind>& kinds, actor_store& store);
using catalog_records = std::vector<std::optional<std::string>>;
/// Checks like fit_kinds(), but reads no letters. Then writes the versions and schemas to the catalog, which
/// from then on refuses older programs. `owner` names this process in the catalog's lease.
/// `fitting` remembers the records that fit these same kinds, so that a later call need not compare their
/// schemas again.
expected<void, catalog_error> enter_kinds(const std::vector<kind>& kinds, actor_store& store,
                                          const std::string& owner, catalog_records* fitting = nullptr);

/// Returns false if this very build has last called enter_kinds(), or if no program on this store has had
/// flows or indexes.
expected<bool, catalog_error> is_new_build(const std::vector<kind>& kinds, actor_store& store);

using catalog_change = std::function<expected<record_changes, catalog_error>()>;
/// Calls `make` while this process holds the catalog's lease, and commits the changes that it returns. While
/// `is_patient` returns true, it keeps trying to get that lease, whose holder may have been killed.
expected<commit_outcome, catalog_error> change_catalog(actor_store& store, const std::string& owner,
                                                       const catalog_change& make,
                                                       const std::function<bool()>& is_patient = nullptr);

} // namespace troupe::durable
