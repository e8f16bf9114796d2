// SPDX-License-Identifier: BSD-3-Clause
// Reads the journal that a single node of the release 0.3.0 kept in front of LMDB (docs/protocols/durable.md,
// "Format 1"). After a crash, that journal has answered commits which LMDB lacks. The functions block, and
// any thread may call them.
#pragma once

#include "actors/durable/store/table.hpp"

#include <filesystem>

namespace troupe::durable {

constexpr auto old_journal_file = "journal";

/// The content of a journal, or the value of errno from reading it.
using journal_content = expected<std::string, int>;
journal_content read_old_journal(const std::filesystem::path& folder);

/// Returns the changes that bring `table` up to date. One of them erases the table's salt, so that no later
/// start replays the journal over newer records.
///
/// If a node may be running, read the journal before the table. Should the node make a checkpoint in between,
/// the table has the journal's changes, and a salt that matches none of its entries. In the other order, the
/// commits of that checkpoint would be lost.
table_result<record_changes> replay_old_journal(const journal_content& journal, const table_walker& table);

} // namespace troupe::durable
