// SPDX-License-Identifier: BSD-3-Clause
// The store in the folder `durable` of a data directory, on LMDB and a journal (docs/protocols/durable.md,
// "The store"). The lock of the data directory makes sure that only one process changes it. The workers of
// one machine can share such a folder, too, and then do without the journal.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/runtime/node_context.hpp"

#include <filesystem>
#include <memory>

namespace troupe::durable {

constexpr auto embedded_store_folder = "durable";

/// Makes the folder if it is missing. Refuses network file systems, and formats of later releases.
expected<std::shared_ptr<actor_store>, explained>
open_embedded_store(const std::filesystem::path& folder, std::shared_ptr<const node_clock> clock);

/// The same for one of several processes, which all must use this function. Each operation locks the parent
/// of the folder, so a process that freezes stops the others until it is killed.
expected<std::shared_ptr<actor_store>, explained> open_shared_store(const std::filesystem::path& folder,
                                                                    std::shared_ptr<const node_clock> clock);

/// Copies the store, as it was after one commit, to a new folder. Another process may be using the store, but
/// this one must not have it open. The copy is durable when this returns, and has its name only once it is
/// complete.
expected<void, explained> copy_embedded_store(const std::filesystem::path& folder,
                                              const std::filesystem::path& copy);

} // namespace troupe::durable
