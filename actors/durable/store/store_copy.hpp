// SPDX-License-Identifier: BSD-3-Clause
// Copies all durable actors from one store to another, for example from a data directory to PostgreSQL
// (docs/guides/durable-actors.md, "In PostgreSQL"). The command `durable copy` owns both stores, and the copy
// blocks its thread.
#pragma once

#include "actors/durable/store/actor_store.hpp"

#include <functional>

namespace troupe::durable {

/// No node starts on a store whose catalog has this record. The target has it while a copy is incomplete, as
/// a node would run with some of its actors missing. The source of a move keeps it for good, as its actors
/// would act a second time. No kind can have this name.
constexpr auto unfinished_copy_key = "!unfinished copy";
/// Returns why a store that has that record with this value cannot be used.
std::string objection_to_copied(std::string_view marker);

enum class copy_mode : std::uint8_t {
  move,  ///< The source serves no more.
  clone, ///< The source stays as it is. It may be one that was moved.
};

/// Copies all records, and returns the number of actors. Fails if another process uses either store, or if a
/// record is damaged. The target must be empty or hold an interrupted copy, which is deleted first. Wherever
/// a move is cut short, at most one store serves, and running it again completes it.
///
/// `owner` names this run in the leases, and must be unique. `progress` is called with the size of each
/// copied record.
expected<std::uint64_t, explained> copy_store(actor_store& source, actor_store& target,
                                              const std::string& owner,
                                              const std::function<void(std::size_t)>& progress,
                                              copy_mode mode = copy_mode::move);

} // namespace troupe::durable
